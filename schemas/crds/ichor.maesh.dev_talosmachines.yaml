# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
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
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
    - name: Role
      type: string
      jsonPath: .spec.role
    - name: KubeProxy
      type: string
      jsonPath: .status.observed.kubeProxy
      description: What its configuration says
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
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
        description: One machine of a TalosCluster.
        properties:
          apiVersion:
            type: string
            description: Version of the schema of this object.
          kind:
            type: string
            description: Kind of this object.
          metadata:
            type: object
          spec:
            description: One machine and where it answers.
            properties:
              clusterRef:
                description: The cluster that it belongs to.
                properties:
                  name:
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
                description: IP address or name of the Talos API; the port is 50000 where none is given.
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
              endpoint:
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
                description: A control plane that forwards every call to `address`, for a machine that the worker cannot reach
                  itself.
              nodeName:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: 'Name of its Node; left out: the name of this object.'
              role:
                description: Checked against what the machine says.
                enum:
                - controlplane
                - worker
                type: string
              configSecretRef:
                description: 'Secret with the key machineconfig.yaml: a configuration that somebody else rendered.'
                properties:
                  name:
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
            description: What was seen, and what waits.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              observed:
                description: What the worker saw of one machine; hashes and paths, never configuration.
                properties:
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  version:
                    description: Version of Talos.
                    maxLength: 128
                    type: string
                  type:
                    description: Type that the machine says it has.
                    maxLength: 32
                    type: string
                  hash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Of the active configuration.
                  kubeProxy:
                    enum:
                    - enabled
                    - disabled
                    type: string
                    description: What the active configuration says.
                  rendersKubeProxy:
                    type: boolean
                    description: Whether this control plane renders the manifest of kube-proxy; left out on workers, and while
                      Talos does not say.
                  pending:
                    description: Differences to the supplied base.
                    items:
                      description: One difference between what a machine has and its supplied base.
                      properties:
                        path:
                          maxLength: 512
                          minLength: 1
                          type: string
                        class:
                          description: What it needs to take effect.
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
                description: Pending paths that need a reboot; empty while the only one is a pending switch.
                items:
                  maxLength: 512
                  minLength: 1
                  type: string
                maxItems: 200
                type: array
              conditions:
                items:
                  description: One condition in the kstatus convention.
                  properties:
                    type:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    status:
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    reason:
                      maxLength: 128
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      maxLength: 2000
                      type: string
                    observedGeneration:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    lastTransitionTime:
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
