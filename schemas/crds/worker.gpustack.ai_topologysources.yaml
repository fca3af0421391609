# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topologysources.worker.gpustack.ai
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: worker.gpustack.ai
  names:
    kind: TopologySource
    listKind: TopologySourceList
    plural: topologysources
    singular: topologysource
    categories:
    - gpustack
    - gitops
    shortNames:
    - toposrc
  scope: Cluster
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
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Defines which Node labels form a topology and where their values come from.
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
            description: The Nodes, the topology levels, and exactly one of `nodeLabels`, `configMap` and `webhook`.
            properties:
              nodeSelector:
                description: Nodes that the source may describe. `{}` selects every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that must have exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    description: Label requirements, all of which must hold.
                    items:
                      description: A requirement on the labels of a Node.
                      properties:
                        key:
                          description: Label key.
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          description: How the label relates to `values`.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist.
                          items:
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 100
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn need values, Exists and DoesNotExist take none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                    maxItems: 100
                    type: array
                type: object
              levels:
                description: Label keys of the topology levels, coarsest first. `kubernetes.io/hostname` is appended automatically.
                items:
                  maxLength: 317
                  minLength: 1
                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                  - message: kubernetes.io/hostname is always the last level and is not listed
                    rule: self != 'kubernetes.io/hostname'
                  - message: topology.gpustack.ai/profile is made from the levels and cannot be one
                    rule: self != 'topology.gpustack.ai/profile'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: must not name the same key twice
                  rule: self.all(level, self.exists_one(other, other == level))
              additionalWritePrefix:
                description: An additional label prefix that snapshots may write, including its trailing slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              detectHardware:
                type: boolean
                description: Give the selected Nodes hardware labels from their resources and NVIDIA's labels, unless they
                  have GPUStack's.
              nodeLabels:
                description: Use the labels that the Nodes already have. Set it to `{}` to select this source type.
                type: object
              configMap:
                description: Read the topology snapshot from a ConfigMap.
                properties:
                  configMapRef:
                    description: The ConfigMap that holds the snapshot.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key of the snapshot in the ConfigMap's `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                required:
                - configMapRef
                - key
                - maxStaleness
                type: object
              webhook:
                description: Poll the topology snapshot over HTTPS.
                properties:
                  url:
                    description: URL of the snapshot. It may have a query, but no user information or fragment.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^[^\x00-\x20\x7f]+$
                    type: string
                    x-kubernetes-validations:
                    - message: must begin with https://
                      rule: self.matches(r'^(?i:https)://')
                    - message: must name a host
                      rule: self.matches(r'^[A-Za-z]+://[^/?#:]')
                    - message: must hold no user info
                      rule: self.matches(r'^[^/]*//[^/?#@]*([/?#]|$)')
                    - message: must hold no fragment
                      rule: self.matches(r'^[^#]*$')
                  pollInterval:
                    description: Interval between polls.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Timeout of one whole reconcile. Must not exceed `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap whose `ca.crt` replaces the system CA bundle.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret whose `token` is sent as a bearer token.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the client certificate in `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                required:
                - url
                - pollInterval
                - timeout
                - maxStaleness
                type: object
                x-kubernetes-validations:
                - message: timeout must not be longer than pollInterval
                  rule: duration(self.timeout) <= duration(self.pollInterval)
                - message: exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef is required
                  rule: has(self.bearerTokenSecretRef) != has(self.tlsClientCertificateSecretRef)
            required:
            - nodeSelector
            - levels
            type: object
            x-kubernetes-validations:
            - message: exactly one of nodeLabels, configMap and webhook is required
              rule: '(has(self.nodeLabels) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1'
            - message: 'nodeLabels writes nothing: no additionalWritePrefix can be given'
              rule: '!has(self.nodeLabels) || !has(self.additionalWritePrefix) || self.additionalWritePrefix == '''''
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                description: The source type that the spec selects.
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied completely. It is kept when reads fail.
                maxLength: 1024
                type: string
              snapshotDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the content of that snapshot, which tells two with the same revision apart.
              appliedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'Hash of all that decides what the source does to its Nodes: generation, snapshot and readiness.'
              plannedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: The last `appliedState` for which all managed ClusterQueues were planned.
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful refresh, from which `maxStaleness` is measured.
              selectedNodes:
                description: Number of Nodes that match the selector.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: Number of NodeFeatures that the last reconcile created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Number of Nodes that another label-writing source also describes.
                maximum: 2147483647
                minimum: 0
                type: integer
              blockedDropDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the Nodes that the newest revision would drop, while that waits for a consent.
              conditions:
                description: Current conditions of the object.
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
                maxItems: 16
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
  - name: v1
    served: true
    storage: false
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Defines which Node labels form a topology and where their values come from.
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
            description: The Nodes, the topology levels, and exactly one of `nodeLabels`, `configMap` and `webhook`.
            properties:
              nodeSelector:
                description: Nodes that the source may describe. `{}` selects every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that must have exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    description: Label requirements, all of which must hold.
                    items:
                      description: A requirement on the labels of a Node.
                      properties:
                        key:
                          description: Label key.
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          description: How the label relates to `values`.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist.
                          items:
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 100
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn need values, Exists and DoesNotExist take none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                    maxItems: 100
                    type: array
                type: object
              levels:
                description: Label keys of the topology levels, coarsest first. `kubernetes.io/hostname` is appended automatically.
                items:
                  maxLength: 317
                  minLength: 1
                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                  - message: kubernetes.io/hostname is always the last level and is not listed
                    rule: self != 'kubernetes.io/hostname'
                  - message: topology.gpustack.ai/profile is made from the levels and cannot be one
                    rule: self != 'topology.gpustack.ai/profile'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: must not name the same key twice
                  rule: self.all(level, self.exists_one(other, other == level))
              additionalWritePrefix:
                description: An additional label prefix that snapshots may write, including its trailing slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              detectHardware:
                type: boolean
                description: Give the selected Nodes hardware labels from their resources and NVIDIA's labels, unless they
                  have GPUStack's.
              nodeLabels:
                description: Use the labels that the Nodes already have. Set it to `{}` to select this source type.
                type: object
              configMap:
                description: Read the topology snapshot from a ConfigMap.
                properties:
                  configMapRef:
                    description: The ConfigMap that holds the snapshot.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key of the snapshot in the ConfigMap's `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                required:
                - configMapRef
                - key
                - maxStaleness
                type: object
              webhook:
                description: Poll the topology snapshot over HTTPS.
                properties:
                  url:
                    description: URL of the snapshot. It may have a query, but no user information or fragment.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^[^\x00-\x20\x7f]+$
                    type: string
                    x-kubernetes-validations:
                    - message: must begin with https://
                      rule: self.matches(r'^(?i:https)://')
                    - message: must name a host
                      rule: self.matches(r'^[A-Za-z]+://[^/?#:]')
                    - message: must hold no user info
                      rule: self.matches(r'^[^/]*//[^/?#@]*([/?#]|$)')
                    - message: must hold no fragment
                      rule: self.matches(r'^[^#]*$')
                  pollInterval:
                    description: Interval between polls.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Timeout of one whole reconcile. Must not exceed `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap whose `ca.crt` replaces the system CA bundle.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret whose `token` is sent as a bearer token.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the client certificate in `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                required:
                - url
                - pollInterval
                - timeout
                - maxStaleness
                type: object
                x-kubernetes-validations:
                - message: timeout must not be longer than pollInterval
                  rule: duration(self.timeout) <= duration(self.pollInterval)
                - message: exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef is required
                  rule: has(self.bearerTokenSecretRef) != has(self.tlsClientCertificateSecretRef)
            required:
            - nodeSelector
            - levels
            type: object
            x-kubernetes-validations:
            - message: exactly one of nodeLabels, configMap and webhook is required
              rule: '(has(self.nodeLabels) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1'
            - message: 'nodeLabels writes nothing: no additionalWritePrefix can be given'
              rule: '!has(self.nodeLabels) || !has(self.additionalWritePrefix) || self.additionalWritePrefix == '''''
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                description: The source type that the spec selects.
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied completely. It is kept when reads fail.
                maxLength: 1024
                type: string
              snapshotDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the content of that snapshot, which tells two with the same revision apart.
              appliedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'Hash of all that decides what the source does to its Nodes: generation, snapshot and readiness.'
              plannedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: The last `appliedState` for which all managed ClusterQueues were planned.
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful refresh, from which `maxStaleness` is measured.
              selectedNodes:
                description: Number of Nodes that match the selector.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: Number of NodeFeatures that the last reconcile created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Number of Nodes that another label-writing source also describes.
                maximum: 2147483647
                minimum: 0
                type: integer
              blockedDropDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the Nodes that the newest revision would drop, while that waits for a consent.
              conditions:
                description: Current conditions of the object.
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
                maxItems: 16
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
  conversion:
    strategy: None
