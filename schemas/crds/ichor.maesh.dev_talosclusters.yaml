# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosclusters.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosCluster
    listKind: TalosClusterList
    plural: talosclusters
    singular: taloscluster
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
    - name: Wanted
      type: string
      jsonPath: .spec.cni.kubeProxy
      description: Mode that Git asks for
    - name: Set
      type: string
      jsonPath: .status.cni.kubeProxy
      description: Mode that the machines are switched to
    - name: Live
      type: string
      jsonPath: .status.cni.observedMode
      description: Mode that the cluster shows
    - name: Lock
      type: string
      jsonPath: .status.lock.holder
      description: Operation that holds the cluster
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Drift
      type: string
      jsonPath: .status.cni.drift.reason
      priority: 1
    - name: Handover
      type: string
      jsonPath: .spec.cni.handover
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A cluster of Talos machines, as far as its kube-proxy is concerned.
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
            description: One cluster of Talos machines.
            properties:
              talosconfigSecretRef:
                description: Secret with the key talosconfig, role os:admin; mounted by the cluster worker.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              kubeconfigSecretRef:
                description: 'Secret with the key kubeconfig, with narrow rights; left out: the one that Talos gives to administrators.'
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              contract:
                enum:
                - v1.13
                - v1.14
                type: string
                description: 'Form of the machine configuration; left out: the form that the machines use already.'
              cni:
                description: Who serves Services.
                properties:
                  kubeProxy:
                    default: enabled
                    description: Wanted mode.  A change needs the annotation ichor.maesh.dev/confirm-kube-proxy-switch with
                      the same value.
                    enum:
                    - enabled
                    - replaced
                    type: string
                  preset:
                    default: cilium
                    description: The CNI; only `cilium` can be read, and so switched.
                    enum:
                    - cilium
                    - custom
                    type: string
                  handover:
                    default: disabled
                    description: '`git`: the CNI is an application from Git; `disabled`: it is an inline manifest of the machines.'
                    enum:
                    - disabled
                    - git
                    type: string
                  values:
                    description: Where the values of Cilium lie.
                    properties:
                      sourceRef:
                        description: A GitSource of the same namespace; without `trust` it feeds proposals only.
                        properties:
                          name:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - name
                        type: object
                      path:
                        description: File or folder, relative to the root; empty for the root.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      shape:
                        default: auto
                        description: Form of the values; `auto` proposes only where exactly one place fits.
                        enum:
                        - auto
                        - A
                        - B
                        - C
                        - D
                        - E
                        - F
                        - G
                        - H
                        - I
                        - J
                        type: string
                      object:
                        description: The HelmRelease, Application or other object to look at.
                        properties:
                          kind:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[A-Z][A-Za-z0-9]*$
                            type: string
                          name:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - kind
                        - name
                        type: object
                      documentIndex:
                        maximum: 100000
                        minimum: 0
                        type: integer
                        description: Document of the file, from 0.
                      keyPrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Keys above the values, with dots between them.
                      alsoSets:
                        description: Further files that hold the same values and are changed with them.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - sourceRef
                    type: object
                  proxyImage:
                    default: registry.k8s.io/kube-proxy:v{version}
                    description: Image of kube-proxy where the configuration names none.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-z0-9]([-A-Za-z0-9._:/@]|\{version\})*$
                    type: string
                  deniedVersions:
                    description: Versions that stop a switch before it begins.
                    items:
                      description: Versions that a switch must not meet.
                      properties:
                        component:
                          enum:
                          - cilium
                          - talos
                          - kubernetes
                          type: string
                        versions:
                          description: Bounds with a space or a comma between them hold together, `||` starts another range.
                          maxLength: 256
                          minLength: 1
                          pattern: ^(\*|(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,| ) ?(\^|~|=|!=|<=?|>=?)?
                            ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*( ?\|\| ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,|
                            ) ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*)*)$
                          type: string
                        reason:
                          description: Shown when the switch stops.
                          maxLength: 500
                          minLength: 1
                          type: string
                      required:
                      - component
                      - versions
                      - reason
                      type: object
                    maxItems: 64
                    type: array
                  ignoredFeatures:
                    description: Helm values of Cilium features, such as `bpf.masquerade`, that need the replacement and do
                      not stop the switch to `enabled`.
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                  maxParallelWorkers:
                    default: 1
                    description: Workers that are changed at the same time; control planes go one at a time.
                    maximum: 1000
                    minimum: 1
                    type: integer
                  consentCleanup:
                    default: true
                    description: A pull request removes the consent once it is spent.
                    type: boolean
                  operation:
                    description: Resume, cancel, or break the lock.
                    properties:
                      resume:
                        default: 0
                        description: 'Raised: the failed step is tried again.'
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cancel:
                        default: false
                        description: 'True: the operation ends while no machine was touched yet.'
                        type: boolean
                      breakLock:
                        default: false
                        description: 'True: a paused operation ends and lets go of the cluster; nothing is undone.'
                        type: boolean
                    type: object
                    default: {}
                type: object
                x-kubernetes-validations:
                - message: 'values are looked for with handover: git only'
                  rule: '!has(self.values) || (has(self.handover) && self.handover == ''git'')'
                default: {}
            required:
            - talosconfigSecretRef
            type: object
          status:
            description: Mode, consent and lock.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              cni:
                description: Which side serves Services.
                properties:
                  kubeProxy:
                    enum:
                    - enabled
                    - replaced
                    type: string
                    description: Mode that the machines are switched to; it wins over spec.
                  observedMode:
                    enum:
                    - enabled
                    - replaced
                    - mixed
                    - unknown
                    type: string
                    description: What the worker saw last.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When that value was seen first.
                  consumedConsent:
                    description: The consent that was spent last.
                    properties:
                      commit:
                        description: Commit that introduced the value of the annotation.
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      target:
                        enum:
                        - enabled
                        - replaced
                        type: string
                      operationUID:
                        maxLength: 64
                        minLength: 1
                        pattern: ^[-0-9a-zA-Z]+$
                        type: string
                    required:
                    - commit
                    - target
                    - operationUID
                    type: object
                  inheritedConsent:
                    maxLength: 64
                    type: string
                    description: Commit of the consent that stood in Git when this object was first seen, empty for none;
                      it starts nothing.
                  drift:
                    description: What differs from the mode after the switch has ended.
                    properties:
                      reason:
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        maxLength: 2000
                        type: string
                      since:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - reason
                    - since
                    type: object
                type: object
              lock:
                description: Who may change this cluster now; it has no expiry.
                properties:
                  holder:
                    description: Name of the object that holds it.
                    maxLength: 317
                    minLength: 1
                    type: string
                  operationUID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                  kind:
                    description: Kind of the operation.
                    maxLength: 63
                    minLength: 1
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - holder
                - operationUID
                - kind
                - since
                type: object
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
