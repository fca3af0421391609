# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosmachines.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosMachine
    listKind: TalosMachineList
    plural: talosmachines
    singular: talosmachine
    categories:
    - gitops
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
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
    - name: Role
      type: string
      jsonPath: .spec.role
    - name: KubeProxy
      type: string
      jsonPath: .status.observed.kubeProxy
      description: kube-proxy setting of the active configuration
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Address
      type: string
      jsonPath: .spec.address
      priority: 1
    - name: Version
      type: string
      jsonPath: .status.observed.version
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A machine of a TalosCluster.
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
            description: Address and role of the machine.
            properties:
              clusterRef:
                description: The TalosCluster that the machine belongs to. Immutable.
                properties:
                  name:
                    description: Name of the TalosCluster.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              address:
                description: IP address or host name of the Talos API, with an optional port that defaults to 50000.
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
              endpoint:
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
                description: A control plane that proxies calls to `address`, if the worker cannot reach the machine directly.
              nodeName:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: Name of the machine's Node. Defaults to the name of this object.
              role:
                description: Role of the machine. It is checked against the type that the machine reports.
                enum:
                - controlplane
                - worker
                type: string
              configSecretRef:
                description: Secret whose key `machineconfig.yaml` holds a machine configuration rendered by another tool.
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
            required:
            - clusterRef
            - address
            - role
            type: object
          status:
            description: Observed state of the machine.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              observed:
                description: The worker's last observation of the machine. It holds hashes and paths, never configuration
                  values.
                properties:
                  at:
                    description: Time of the observation.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  release:
                    description: Release of gitops-ctl that the worker runs. No new `spec.cni.helm` is authorized unless that
                      is the manager's.
                    maxLength: 128
                    type: string
                  version:
                    description: Talos version.
                    maxLength: 128
                    type: string
                  type:
                    description: Machine type that the machine reports.
                    maxLength: 32
                    type: string
                  hash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the active configuration.
                  kubeProxy:
                    enum:
                    - enabled
                    - disabled
                    type: string
                    description: Whether the active configuration enables kube-proxy.
                  rendersKubeProxy:
                    type: boolean
                    description: True if this control plane renders the kube-proxy manifest. Omitted on workers and while
                      unknown.
                  pending:
                    description: Differences between the active configuration and the one in `configSecretRef`.
                    items:
                      description: A difference between a machine's active configuration and the one in `configSecretRef`.
                      properties:
                        path:
                          description: Document kind or dotted path of the difference. Values are never shown.
                          maxLength: 512
                          minLength: 1
                          type: string
                        class:
                          description: What the change requires to take effect, such as a reboot.
                          enum:
                          - safe
                          - kube-proxy
                          - reboot
                          - install
                          - api-server
                          - unsupported
                          - unknown
                          type: string
                      required:
                      - path
                      - class
                      type: object
                    maxItems: 200
                    type: array
                required:
                - at
                type: object
              rebootPaths:
                description: Pending configuration paths that require a reboot. Empty if only the kube-proxy migration is
                  pending.
                items:
                  maxLength: 512
                  minLength: 1
                  type: string
                maxItems: 200
                type: array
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
            type: object
        required:
        - spec
        type: object
