# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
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
        description: Which objects a Sync may have in its cluster; written by the manager only.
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
            description: One shard of the record.
            properties:
              owner:
                description: Whose objects these are.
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
                    description: '`<UID of kube-system>/<namespace>/<GitSource>/<Sync>`.'
                    maxLength: 700
                    minLength: 1
                    type: string
                required:
                - sync
                - uid
                - id
                type: object
              shard:
                maximum: 9999
                minimum: 0
                type: integer
              entries:
                items:
                  description: One object that may exist.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    version:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: Empty until the object was seen.
                      maxLength: 64
                      pattern: ^[-0-9a-zA-Z]*$
                      type: string
                    declaredDigest:
                      description: Of what Git declares.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    appliedDigest:
                      description: Of the live values of the declared fields, as the server returned them.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    pruneDisabled:
                      type: boolean
                      description: 'True: the document last applied said that the object is never pruned.'
                    pruneBase:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: 'Entries that the inventory had when the document went, if it has grown since: what `prune.maxPercent`
                        is a share of.'
                    ignored:
                      type: boolean
                      description: 'True: its newest document was in mode `Ignore` or in an ignored file; the object stays
                        when the Sync is deleted.'
                    failed:
                      type: boolean
                      description: 'True: the object has `ttlSecondsAfterFinished` and was seen to fail; it counts as failed
                        after its removal too.'
                    file:
                      maxLength: 4096
                      type: string
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - version
                  - kind
                  - name
                  type: object
                maxItems: 2000
                type: array
            required:
            - owner
            type: object
        required:
        - spec
        type: object
