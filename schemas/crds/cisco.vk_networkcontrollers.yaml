# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkcontrollers.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: cisco.vk
  names:
    kind: NetworkController
    listKind: NetworkControllerList
    plural: networkcontrollers
    singular: networkcontroller
    categories:
    - gitops
    shortNames:
    - netctrl
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
    - name: Type
      type: string
      jsonPath: .spec.type
    - name: Endpoint
      type: string
      jsonPath: .spec.endpoint
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Version
      type: string
      jsonPath: .status.controllerVersion
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A network controller such as Catalyst Center. Deleting the object changes nothing on the controller.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object.
          kind:
            type: string
            description: Kind of this object.
          metadata:
            type: object
          spec:
            description: Identity, credentials and limits of the endpoint.
            properties:
              type:
                description: 'Adapter that talks to the endpoint: `catalyst-center`, `sdwan` or `nexus-dashboard`. Immutable.'
                maxLength: 63
                minLength: 1
                pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              endpoint:
                description: 'HTTPS URL of the controller. Immutable: another endpoint is another NetworkController.'
                maxLength: 2048
                pattern: ^https://[^\x00-\x20\x7f@?#/:][^\x00-\x20\x7f@?#]*$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              credentialSecretRef:
                description: Secret with `username` and `password`. It is mounted into the worker and may be rotated in place.
                properties:
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              intentSecretSources:
                description: The only Secret values that configurations may use.
                items:
                  description: A Secret value that NetworkControllerConfigs of this controller may use under an alias.
                  properties:
                    alias:
                      description: Name by which `secretRefs[].source` selects the value.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                      type: string
                    name:
                      description: Name of the Secret, in the same namespace.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - alias
                  - name
                  - key
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - alias
                x-kubernetes-list-type: map
              tls:
                description: How the certificate of the endpoint is verified.
                properties:
                  caConfigMapRef:
                    description: PEM bundle of the trusted CAs. Without it, the system's CAs are trusted.
                    properties:
                      name:
                        description: Name of the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      key:
                        description: Key in the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[-._a-zA-Z0-9]+$
                        type: string
                    required:
                    - name
                    - key
                    type: object
                  insecureSkipVerify:
                    default: false
                    description: 'Accept any certificate. For labs only: whoever intercepts the connection receives the credentials.'
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: set either caConfigMapRef or insecureSkipVerify, not both
                  rule: '!(has(self.caConfigMapRef) && has(self.insecureSkipVerify) && self.insecureSkipVerify)'
              deviceAdoption:
                description: Creation of CiscoDevices from the controller's inventory.
                properties:
                  enabled:
                    default: false
                    description: Create and update a CiscoDevice for each supported device.
                    type: boolean
                  prunePolicy:
                    enum:
                    - Retain
                    - Delete
                    type: string
                    description: Another spelling of `removal.policy`, in which `Delete` means `Prune`.
                  removal:
                    description: What happens to an adopted CiscoDevice whose switch has left its fabric.
                    properties:
                      policy:
                        enum:
                        - Retain
                        - Prune
                        type: string
                        description: '`Prune` deletes the CiscoDevice. Unset, it is `Retain`.'
                      gracePeriod:
                        default: 24h
                        description: How long the switch must be missing before its CiscoDevice is deleted.
                        maxLength: 20
                        minLength: 2
                        pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                        type: string
                        x-kubernetes-validations:
                        - message: must be between 10m and 720h
                          rule: duration(self) >= duration('10m') && duration(self) <= duration('720h')
                      maxPrunePercent:
                        default: 25
                        description: Nothing is deleted while more than this share of the adopted devices is due. One device
                          is always allowed.
                        maximum: 100
                        minimum: 1
                        type: integer
                    type: object
                  defaults:
                    description: Access settings of adopted CiscoDevices. The worker copies the names and never reads the
                      Secrets.
                    properties:
                      username:
                        description: User name on the devices.
                        maxLength: 128
                        minLength: 1
                        type: string
                      credentialSecretRef:
                        description: Secret with the credentials of the devices.
                        properties:
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - name
                        type: object
                      tls:
                        description: The `spec.tls` of adopted CiscoDevices.
                        properties:
                          enabled:
                            type: boolean
                            description: Copied to `tls.enabled` of the CiscoDevice.
                          insecureSkipVerify:
                            type: boolean
                            description: Copied to `tls.insecureSkipVerify` of the CiscoDevice.
                          secretRef:
                            description: Copied to `tls.secretRef` of the CiscoDevice.
                            properties:
                              name:
                                description: Name of the Secret.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                        type: object
                    required:
                    - username
                    - credentialSecretRef
                    type: object
                  scopeOverrides:
                    description: Access settings that differ by scope.
                    items:
                      description: Access settings for the devices of one scope. A field that is not set keeps its default.
                      properties:
                        scope:
                          description: Exact name of the scope, such as a fabric.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                          type: string
                        username:
                          maxLength: 128
                          minLength: 1
                          type: string
                          description: User name on the devices.
                        credentialSecretRef:
                          description: Secret with the credentials of the devices.
                          properties:
                            name:
                              description: Name of the Secret.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                          required:
                          - name
                          type: object
                        tls:
                          description: The `spec.tls` of adopted CiscoDevices.
                          properties:
                            enabled:
                              type: boolean
                              description: Copied to `tls.enabled` of the CiscoDevice.
                            insecureSkipVerify:
                              type: boolean
                              description: Copied to `tls.insecureSkipVerify` of the CiscoDevice.
                            secretRef:
                              description: Copied to `tls.secretRef` of the CiscoDevice.
                              properties:
                                name:
                                  description: Name of the Secret.
                                  maxLength: 253
                                  minLength: 1
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                  type: string
                              required:
                              - name
                              type: object
                          type: object
                      required:
                      - scope
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - scope
                    x-kubernetes-list-type: map
                type: object
                x-kubernetes-validations:
                - message: enabled needs defaults
                  rule: '!has(self.enabled) || !self.enabled || has(self.defaults)'
                - message: set either removal.policy or prunePolicy
                  rule: '!has(self.prunePolicy) || !has(self.removal) || !has(self.removal.policy)'
              preferredAPIVersion:
                maxLength: 128
                minLength: 1
                pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                type: string
                description: API version that the adapter should use.
              connection:
                description: Limits on the worker's use of the endpoint.
                properties:
                  requestTimeout:
                    default: 30s
                    description: Time limit of one request, including its reply.
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 1ms and 24h
                      rule: duration(self) >= duration('1ms') && duration(self) <= duration('24h')
                  healthCheckInterval:
                    default: 1m
                    description: Interval between health probes.
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 30s and 24h
                      rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
                  maxConcurrentRequests:
                    default: 4
                    description: Maximum number of requests in flight.
                    maximum: 64
                    minimum: 1
                    type: integer
                  rateLimit:
                    description: Token bucket for the requests to the endpoint. Defaults to 5 requests per second with a burst
                      of 10.
                    properties:
                      requestsPerSecond:
                        description: Sustained request rate.
                        maximum: 10000
                        minimum: 1
                        type: integer
                      burst:
                        description: Number of requests that may be sent at once after an idle period.
                        maximum: 10000
                        minimum: 1
                        type: integer
                    required:
                    - requestsPerSecond
                    - burst
                    type: object
                type: object
                default: {}
              paused:
                default: false
                description: Stop the worker. Status and configurations are kept.
                type: boolean
            required:
            - type
            - endpoint
            - credentialSecretRef
            type: object
          status:
            description: Observed state of the endpoint. It holds no credentials and no configuration values.
            properties:
              phase:
                enum:
                - Pending
                - Connecting
                - Ready
                - Degraded
                - Error
                - Paused
                type: string
                description: Summary of the conditions.
              observedGeneration:
                description: Generation of the spec that the status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              controllerVersion:
                description: Software version that the controller reports.
                maxLength: 128
                type: string
              apiVersion:
                description: API version in use.
                maxLength: 128
                type: string
              workerRelease:
                description: Release of gitops-ctl that the worker runs. It gets no new grant unless that is the manager's.
                maxLength: 128
                type: string
              lastAttemptTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last health probe before the status last changed. An unchanged result is not written.
              lastSuccessfulConnectionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful health probe before the status last changed.
              capabilities:
                description: Features of the endpoint. The worker replaces the whole list.
                items:
                  description: A feature that the worker found at the endpoint.
                  properties:
                    name:
                      description: Name of the feature, such as `inventory`.
                      maxLength: 63
                      minLength: 1
                      type: string
                    supported:
                      description: Whether the feature worked the last time it was used.
                      type: boolean
                    message:
                      description: Counts, or why the feature is not available.
                      maxLength: 512
                      type: string
                  required:
                  - name
                  - supported
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              netAsCode:
                description: The Network as Code model that the adapter accepts.
                properties:
                  format:
                    description: Required value of `modelSource.format`.
                    maxLength: 63
                    minLength: 1
                    pattern: ^netascode-[a-z0-9]+(-[a-z0-9]+)*$
                    type: string
                  stripe:
                    description: The top-level key of a document.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z][a-z0-9_]*$
                    type: string
                  modelVersions:
                    description: Accepted values of `modelSource.modelVersion`.
                    items:
                      maxLength: 128
                      minLength: 1
                      pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                  sections:
                    description: Accepted entries of `managedSections`.
                    items:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                required:
                - format
                - stripe
                type: object
              worker:
                description: The worker of this endpoint.
                properties:
                  name:
                    description: Name of the worker's ServiceAccount, RoleBinding and ConfigMap.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  deploymentName:
                    description: Name of the worker's Deployment.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  readyReplicas:
                    description: Number of ready Pods.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                - deploymentName
                type: object
              grants:
                description: Which configs may write. Omitted if neither the controller nor a config in apply mode comes from
                  a Sync.
                properties:
                  generation:
                    description: Generation of the NetworkController that the decisions apply to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  configs:
                    description: One entry for each config in apply mode.
                    items:
                      description: The manager's decision on whether one config in apply mode may write.
                      properties:
                        name:
                          description: Name of the NetworkControllerConfig.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        state:
                          description: '`Waiting` means that the cluster differs from Git, and `Denied` that Git does not
                            declare the write.'
                          enum:
                          - Granted
                          - Waiting
                          - Denied
                          type: string
                        message:
                          description: Why the config may not write.
                          maxLength: 1000
                          type: string
                        specDigest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the last spec that equaled the one in Git.
                        sourceDigest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the text that Git declares in the source ConfigMap.
                      required:
                      - name
                      - state
                      type: object
                    maxItems: 1024
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - generation
                type: object
              conditions:
                description: Ready, EndpointUnique, AdapterAvailable, WorkerAvailable, Authenticated and APICompatible.
                items:
                  description: A status condition that follows the kstatus conventions.
                  properties:
                    type:
                      description: Condition type, in CamelCase.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    status:
                      description: Status of the condition.
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    reason:
                      description: CamelCase reason for the status.
                      maxLength: 128
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      description: Human-readable explanation of the status.
                      maxLength: 2000
                      type: string
                    observedGeneration:
                      description: Generation of the object that the condition was computed for.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    lastTransitionTime:
                      description: Time at which the status last changed.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - type
                  - status
                  - reason
                  - lastTransitionTime
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              verdict:
                description: What `gitops-ctl status` says of the object. Only the manager writes it, and nothing acts on
                  it.
                properties:
                  ready:
                    description: '`True` if the object is as Git says. `Unknown` while that is under way or not known.'
                    enum:
                    - 'True'
                    - 'False'
                    - Unknown
                    type: string
                  reason:
                    description: The cause in one word. `gitops-ctl explain REASON` explains it.
                    maxLength: 128
                    minLength: 1
                    type: string
                  message:
                    description: The cause, and the next command if a person has to act.
                    maxLength: 2000
                    type: string
                  observedGeneration:
                    description: Generation of the object that was judged.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  consents:
                    items:
                      description: A consent that something waits for. It counts once it is in Git, in a commit by someone
                        who may give it.
                      properties:
                        annotation:
                          description: Key of the annotation.
                          maxLength: 256
                          type: string
                        field:
                          description: 'For the approval of a rollout, which is no annotation: the path of the field. Its
                            value is JSON.'
                          maxLength: 256
                          type: string
                        value:
                          description: The value that it needs.
                          maxLength: 131072
                          type: string
                        given:
                          description: 'Set if Git has another value, which does not count: the start of that value.'
                          maxLength: 256
                          type: string
                        object:
                          description: 'Set if it belongs on another object: that one, as `<Kind>.<group>/<namespace>/<name>`.'
                          maxLength: 640
                          type: string
                        file:
                          description: The file that declares the object, if it is known.
                          maxLength: 4096
                          type: string
                      required:
                      - value
                      type: object
                    maxItems: 20
                    type: array
                    description: The consents that are due, each with the key and the value of its annotation.
                required:
                - ready
                - reason
                type: object
            type: object
        required:
        - spec
        type: object
