# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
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
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
    - name: Wanted
      type: string
      jsonPath: .spec.cni.kubeProxy
      description: Mode declared in Git
    - name: Set
      type: string
      jsonPath: .status.cni.kubeProxy
      description: Mode that the machines are configured for
    - name: Live
      type: string
      jsonPath: .status.cni.observedMode
      description: Mode observed in the cluster
    - name: Lock
      type: string
      jsonPath: .status.lock.holder
      description: Operation that holds the cluster lock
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
    - name: Helm
      type: string
      jsonPath: .status.cni.helm.reason
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: 'A Talos cluster: whether kube-proxy or Cilium serves its Services, and how its machines are maintained.'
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
            description: Credentials, CNI settings and maintenance of the cluster.
            properties:
              talosconfigSecretRef:
                description: Secret whose key `talosconfig` grants the role os:admin. The cluster worker mounts it.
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
              kubeconfigSecretRef:
                description: 'Secret whose key `kubeconfig` grants restricted access.


                  If omitted, the worker uses the admin kubeconfig from Talos.'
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
              contract:
                enum:
                - v1.13
                - v1.14
                type: string
                description: Talos machine configuration format. Defaults to the format that the machines already use.
              cni:
                description: Which component implements Services, and how to migrate between them.
                properties:
                  kubeProxy:
                    default: enabled
                    description: 'Desired mode: `enabled` for kube-proxy, `replaced` for Cilium.


                      A change takes effect only if the annotation ichor.maesh.dev/confirm-kube-proxy-switch has the same
                      value.'
                    enum:
                    - enabled
                    - replaced
                    type: string
                  preset:
                    default: cilium
                    description: The cluster's CNI. Only `cilium` can be observed, and therefore migrated.
                    enum:
                    - cilium
                    - custom
                    type: string
                  handover:
                    default: disabled
                    description: 'How the CNI is deployed: as a Talos inline manifest (`disabled`), an application in `git`,
                      or by a `helmJob`.'
                    enum:
                    - disabled
                    - git
                    - helmJob
                    type: string
                  helm:
                    description: 'The Job that deploys Cilium. Required with `handover: helmJob`, and allowed only with it.'
                    properties:
                      image:
                        description: Image with Helm 4 and `/bin/sh`, pinned by digest.
                        maxLength: 512
                        minLength: 1
                        pattern: ^[a-z0-9][-A-Za-z0-9._:/]*@sha256:[0-9a-f]{64}$
                        type: string
                      serviceAccountName:
                        description: ServiceAccount of the Job, in kube-system of the target cluster. It must be able to install
                          the chart.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      repository:
                        default: https://helm.cilium.io
                        description: The https:// or oci:// repository that has the chart `cilium`.
                        maxLength: 512
                        minLength: 1
                        pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                        type: string
                      version:
                        description: Exact version of the chart, 1.14 or newer.
                        maxLength: 64
                        minLength: 5
                        pattern: ^[0-9]{1,4}\.[0-9]{1,4}\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$
                        type: string
                      digest:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the chart's manifest in an oci:// repository. Helm rejects any other content.
                      releaseName:
                        default: cilium
                        description: Name of the Helm release in kube-system.
                        maxLength: 53
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      values:
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-map-type: atomic
                        description: All Helm values of the release, except for the kube-proxy mode. They are not secret.
                    required:
                    - image
                    - serviceAccountName
                    - version
                    type: object
                    x-kubernetes-validations:
                    - message: digest needs an oci:// repository
                      rule: '!has(self.digest) || (has(self.repository) && self.repository.startsWith(''oci://''))'
                  values:
                    description: 'Location of Cilium''s Helm values in Git. Allowed only with `handover: git`.'
                    properties:
                      sourceRef:
                        description: The GitSource of the repository with Cilium's values, in the same namespace. It does
                          not need `trust`.
                        properties:
                          name:
                            description: Name of the GitSource.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - name
                        type: object
                      path:
                        description: File or directory to search, relative to the repository root. Empty for the root.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      shape:
                        default: auto
                        description: 'Layout of the values.


                          A is a plain values file, B and C a Flux HelmRelease, D to G an Argo CD Application, H kustomize
                          `helmCharts`, I an

                          umbrella chart, and J a Talos inline manifest. `auto` proposes a change only if exactly one location
                          matches.'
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
                        description: The HelmRelease, Application or other object that deploys Cilium.
                        properties:
                          kind:
                            description: Kind of the object.
                            maxLength: 63
                            minLength: 1
                            pattern: ^[A-Z][A-Za-z0-9]*$
                            type: string
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                            description: Namespace of the object.
                        required:
                        - kind
                        - name
                        type: object
                      documentIndex:
                        maximum: 100000
                        minimum: 0
                        type: integer
                        description: Index of the YAML document in the file, from 0.
                      keyPrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Dot-separated keys under which the values are nested.
                      alsoSets:
                        description: Other files that hold the same values and are changed together with them.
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
                    description: kube-proxy image, used if the machine configuration names none. `{version}` is the Kubernetes
                      version.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-z0-9]([-A-Za-z0-9._:/@]|\{version\})*$
                    type: string
                  deniedVersions:
                    description: Component versions that a cluster without kube-proxy must not run. They never stop the way
                      back.
                    items:
                      description: A version range with which kube-proxy must not be removed.
                      properties:
                        component:
                          description: Component that the range applies to.
                          enum:
                          - cilium
                          - talos
                          - kubernetes
                          type: string
                        versions:
                          description: Version range. Bounds separated by a space or comma must all hold; `||` separates alternatives.
                          maxLength: 256
                          minLength: 1
                          pattern: ^(\*|(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,| ) ?(\^|~|=|!=|<=?|>=?)?
                            ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*( ?\|\| ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,|
                            ) ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*)*)$
                          type: string
                        reason:
                          description: Explanation that is shown when the migration is blocked.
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
                    description: 'Features that a migration may break, and that must not block it.


                      To `enabled`, each is named by its Helm value, such as `bpf.masquerade`. To `replaced`, the message
                      of the pause

                      gives the name, such as `istio`.'
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                  maxParallelWorkers:
                    default: 1
                    description: Number of worker machines to change concurrently. Control planes are changed one at a time.
                    maximum: 1000
                    minimum: 1
                    type: integer
                  consentCleanup:
                    default: true
                    description: Open a pull request that removes the consent annotation after it has been used.
                    type: boolean
                  operation:
                    description: Controls to resume or cancel the running operation, or to break its lock.
                    properties:
                      resume:
                        default: 0
                        description: Increase this counter to retry the failed step.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cancel:
                        default: false
                        description: Cancel a migration that has changed no machine yet, or stop maintenance before its next
                          change.
                        type: boolean
                      breakLock:
                        default: false
                        description: End a paused operation and release the cluster lock. Nothing is reverted.
                        type: boolean
                    type: object
                    default: {}
                type: object
                x-kubernetes-validations:
                - message: 'values are looked for with handover: git only'
                  rule: '!has(self.values) || (has(self.handover) && self.handover == ''git'')'
                - message: 'set handover: helmJob and helm together'
                  rule: has(self.helm) == (has(self.handover) && self.handover == 'helmJob')
                default: {}
              machineConfig:
                description: Patches to roll out to the machines. Setting or changing it needs the verb `install`.
                properties:
                  patches:
                    description: The patches, applied in order to the active configuration, before the TalosConfigPatches.
                      What earlier patches added and these lack is removed.
                    items:
                      description: A strategic merge patch for the configuration of some machines.
                      properties:
                        name:
                          description: Name of the patch, for messages.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        patch:
                          description: One or more YAML documents, as for `talosctl patch machineconfig`. It must not contain
                            secrets.
                          maxLength: 262144
                          minLength: 1
                          type: string
                        roles:
                          description: Machine roles that the patch applies to. Empty means all roles.
                          items:
                            enum:
                            - controlplane
                            - worker
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: set
                        machines:
                          description: Names of the TalosMachines that the patch applies to. Empty means all machines.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 500
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - patch
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  reboot:
                    default: ifNeeded
                    description: When a machine whose configuration changes is rebooted. `never` refuses a change that needs
                      a reboot.
                    enum:
                    - ifNeeded
                    - always
                    - never
                    type: string
                  drain:
                    default: true
                    description: Cordon a Node and evict its Pods before its machine reboots.
                    type: boolean
                  drainTimeoutSeconds:
                    maximum: 86400
                    minimum: 1
                    type: integer
                    description: How long the Pods of a Node may take to leave it before the rollout pauses. Defaults to 300.
                  minReadySeconds:
                    default: 30
                    description: How long a changed machine must stay healthy before the next one starts.
                    maximum: 1200
                    minimum: 0
                    type: integer
                  rerun:
                    default: 0
                    description: Increase this counter to roll the same patches out again, such as after a change by hand.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
              kubernetes:
                description: Version to upgrade Kubernetes to. Setting or changing it needs the verb `install`.
                properties:
                  version:
                    description: 'Release to upgrade to, such as `1.36.3`: in the minor version that runs, or in the next
                      one.'
                    maxLength: 16
                    minLength: 1
                    pattern: ^v?1\.[1-9][0-9]{0,2}\.(0|[1-9][0-9]{0,2})$
                    type: string
                  rerun:
                    default: 0
                    description: Increase this counter to run the same upgrade again, such as for a machine that was on hold.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - version
                type: object
            required:
            - talosconfigSecretRef
            type: object
          status:
            description: Observed mode, consent and lock of the cluster.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              cni:
                description: The configured and the observed kube-proxy mode.
                properties:
                  kubeProxy:
                    enum:
                    - enabled
                    - replaced
                    type: string
                    description: Mode that the machines are configured for. It takes precedence over the spec.
                  observedMode:
                    enum:
                    - enabled
                    - replaced
                    - mixed
                    - unknown
                    type: string
                    description: Mode that the worker last observed in the cluster.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which `observedMode` was first observed.
                  consumedConsent:
                    description: The last consent to a kube-proxy migration that was used. It cannot start another operation.
                    properties:
                      commit:
                        description: Commit that introduced the value of the consent annotation.
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      target:
                        description: Mode that the consent was given for.
                        enum:
                        - enabled
                        - replaced
                        type: string
                      operationUID:
                        description: UID of the TalosOperation that used the consent.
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
                    description: 'Commit of the consent that was already in Git when this object was first observed, or empty.


                      That consent starts no operation.'
                  drift:
                    description: A difference between the cluster and its configured kube-proxy mode, detected after the migration
                      ended.
                    properties:
                      reason:
                        description: CamelCase reason for the drift.
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        description: Human-readable explanation of the drift.
                        maxLength: 2000
                        type: string
                      since:
                        description: Time at which the drift was first detected.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - reason
                    - since
                    type: object
                  authorizedHelmHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of `spec.cni.helm` as signed in Git. The worker creates a Job only if the live field
                      has this hash.
                  helm:
                    description: State of Cilium's Helm release, as reported by the cluster worker.
                    properties:
                      reason:
                        description: '`Applied` if the release is up to date; otherwise what it is waiting for, or why it
                          failed.'
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        description: Human-readable explanation of the reason.
                        maxLength: 2000
                        type: string
                      specHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Hash of the `spec.cni.helm` that this status describes.
                      job:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the latest Job.
                      appliedValuesHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Hash of the image, the chart and the effective values that were last applied.
                    required:
                    - reason
                    type: object
                type: object
              lock:
                description: The operation that has the exclusive right to change the cluster. The lock does not expire.
                properties:
                  holder:
                    description: Name of the TalosOperation that holds the lock.
                    maxLength: 317
                    minLength: 1
                    type: string
                  operationUID:
                    description: UID of that TalosOperation.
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
                    description: Time at which the lock was acquired.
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
              maintenance:
                description: The last maintenance operation of each kind.
                items:
                  description: The last request of one kind that started an operation. It cannot start another one.
                  properties:
                    kind:
                      description: Kind of the operation.
                      enum:
                      - config
                      - kubernetes
                      type: string
                    commit:
                      description: Commit that introduced the request.
                      maxLength: 64
                      minLength: 40
                      pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                      type: string
                    otherCommits:
                      description: Commits that introduced the other parts of a rollout with TalosConfigPatches.
                      items:
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      maxItems: 256
                      type: array
                    digest:
                      description: Hash of the request.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    operationUID:
                      description: UID of the TalosOperation.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    succeeded:
                      description: True if the operation succeeded.
                      type: boolean
                    machines:
                      items:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      maxItems: 500
                      type: array
                      description: The TalosMachines that have the patches. Any other gets them in an operation of its own,
                        unless it is on hold.
                    inheritedRemoval:
                      maxLength: 64
                      type: string
                      description: The commit that had removed a patch before the upgrade from 0.5.0 or earlier. It starts
                        no rollout. Empty if there is none.
                    hasOverwritten:
                      type: boolean
                      description: True once `added[].overwritten` covers the patches. Releases up to 0.6.0 did not record
                        it.
                  required:
                  - kind
                  - commit
                  - digest
                  - operationUID
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - kind
                x-kubernetes-list-type: map
              prepared:
                items:
                  description: A machine that may have a change staged, or its Node cordoned, for a reboot.
                  properties:
                    name:
                      description: Name of the TalosMachine, which may have been deleted since.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    address:
                      description: Address of its Talos API.
                      maxLength: 261
                      minLength: 1
                      type: string
                    endpoint:
                      maxLength: 261
                      minLength: 1
                      type: string
                      description: The control plane that proxies calls to it.
                    nodeName:
                      description: Name of its Node.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      description: Role of the machine.
                      enum:
                      - controlplane
                      - worker
                      type: string
                    operationUID:
                      description: UID of the TalosOperation that prepared it.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    hashStaged:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the staged configuration. Omitted once the machine has accepted its reboot.
                    problem:
                      maxLength: 2000
                      type: string
                      description: What is left although no operation needs it, and why the worker cannot take it back yet.
                  required:
                  - name
                  - address
                  - nodeName
                  - role
                  - operationUID
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
                description: The machines that are prepared for a reboot. The worker writes them, and takes back what no operation
                  needs.
              added:
                items:
                  description: What patches have added to some machines. A rollout removes those settings that its patches
                    lack.
                  properties:
                    machines:
                      description: Names of the TalosMachines.
                      items:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      maxItems: 1000
                      type: array
                    settings:
                      description: The settings. During a rollout, they include those that a machine is about to get or to
                        lose.
                      items:
                        description: A value, a list item, or a mapping or list as such, that a machine had only once a patch
                          was rolled out.
                        properties:
                          id:
                            description: Hash of its place and value.
                            maxLength: 64
                            minLength: 1
                            type: string
                          name:
                            description: Its place in the configuration. Empty for a mapping or list as such.
                            maxLength: 200
                            type: string
                        required:
                        - id
                        type: object
                      maxItems: 10000
                      type: array
                    overwritten:
                      items:
                        description: A value of a machine that a patch has replaced or deleted.
                        properties:
                          id:
                            description: Hash of its place and the patch's value, or `deleted-` and a hash of its name.
                            maxLength: 64
                            minLength: 1
                            type: string
                          name:
                            description: Its place in the configuration.
                            maxLength: 200
                            type: string
                          place:
                            description: Hash of the place that the patch sets or deletes.
                            maxLength: 64
                            minLength: 1
                            type: string
                          earlier:
                            maxLength: 1024
                            type: string
                            description: The machine's own value, as YAML. Omitted if it may be secret, was deleted, or is
                              not known.
                        required:
                        - id
                        - name
                        - place
                        type: object
                      maxItems: 10000
                      type: array
                      description: The values that patches have replaced. A rollout restores those that its patches no longer
                        set.
                  required:
                  - machines
                  - settings
                  type: object
                maxItems: 1000
                type: array
                description: The settings that patches have added to the machines. The worker writes them.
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
