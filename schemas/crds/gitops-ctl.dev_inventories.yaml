# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: inventories.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Inventory
    listKind: InventoryList
    plural: inventories
    singular: inventory
    categories:
    - gitops
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Sync
      type: string
      jsonPath: .spec.owner.sync
    - name: Shard
      type: integer
      jsonPath: .spec.shard
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: A list of the objects that a Sync may have in its cluster. Only the manager writes it.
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
            description: One shard of a Sync's inventory.
            properties:
              owner:
                description: The Sync that owns the listed objects.
                properties:
                  sync:
                    description: Name of the Sync, in the namespace of the Inventory.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  uid:
                    description: UID of the Sync.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                  id:
                    description: Owner ID, in the form `<UID of kube-system>/<namespace>/<GitSource>/<Sync>`.
                    maxLength: 700
                    minLength: 1
                    type: string
                required:
                - sync
                - uid
                - id
                type: object
              shard:
                description: Index of this shard, from 0.
                maximum: 9999
                minimum: 0
                type: integer
              entries:
                description: The objects in this shard.
                items:
                  description: An object that the Sync may have created.
                  properties:
                    group:
                      description: API group of the object. Empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    version:
                      description: API version of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    kind:
                      description: Kind of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Namespace of the object. Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      description: Name of the object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object. Empty until the object has been observed.
                      maxLength: 64
                      pattern: ^[-0-9a-zA-Z]*$
                      type: string
                    declaredDigest:
                      description: Digest of the manifest in Git. For a hook, it identifies the step that applied it.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    appliedDigest:
                      description: Digest of the live values of the declared fields, as the API server returned them.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    pruneDisabled:
                      type: boolean
                      description: True if the last applied manifest excluded the object from pruning.
                    pruneBase:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: 'Size of the inventory when the manifest was removed, if it has grown since.


                        `prune.maxPercent` is measured against this number.'
                    ignored:
                      type: boolean
                      description: 'True if the latest manifest had apply mode `Ignore` or was in an ignored file.


                        The object is kept when the Sync is deleted.'
                    failed:
                      type: boolean
                      description: 'True if the object has `ttlSecondsAfterFinished` and failed.


                        It still counts as failed after Kubernetes deletes it.'
                    file:
                      maxLength: 4096
                      type: string
                      description: Path of the file that declares the object.
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: Line of the manifest in that file. Not written by this release.
                  required:
                  - version
                  - kind
                  - name
                  type: object
                maxItems: 2000
                type: array
              hooks:
                description: The latest run of the Sync's hooks. Only in shard 0.
                properties:
                  number:
                    description: Number of the run, from 1.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  revision:
                    description: The commit that started the run.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  digest:
                    description: Digest of the rendered objects and hooks.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  inputs:
                    description: Digest of the latest commit and Sync generation that rendered them.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  operation:
                    description: Which Helm hooks run. `FinishInstall` runs `pre-upgrade` and `post-install`, after an unfinished
                      install.
                    enum:
                    - Install
                    - FinishInstall
                    - Upgrade
                    type: string
                  phase:
                    description: Whether the run is before (`Pre`), among (`During`) or after (`Post`) the applies, or `Done`.
                    enum:
                    - Pre
                    - During
                    - Post
                    - Done
                    type: string
                  step:
                    description: Number of finished steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  steps:
                    description: Number of steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the hooks of the current step were created.
                  failure:
                    maxLength: 1000
                    type: string
                    description: The hook that failed, and why.
                  request:
                    maxLength: 256
                    type: string
                    description: Value of `gitops-ctl.dev/requested-at` at the failure. Another value runs the hook again.
                required:
                - number
                - revision
                - digest
                - inputs
                - operation
                - phase
                - step
                - steps
                type: object
            required:
            - owner
            type: object
        required:
        - spec
        type: object
