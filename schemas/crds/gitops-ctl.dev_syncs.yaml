# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: syncs.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Sync
    listKind: SyncList
    plural: syncs
    singular: sync
    categories:
    - gitops
    shortNames:
    - gsync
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
    - name: Revision
      type: string
      jsonPath: .status.lastAppliedRevision
      description: Commit that the cluster shows
    - name: Since
      type: date
      jsonPath: .status.conditions[?(@.type=="Ready")].lastTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Source
      type: string
      jsonPath: .spec.sourceRef.name
      priority: 1
    - name: Path
      type: string
      jsonPath: .spec.path
      priority: 1
    - name: Objects
      type: integer
      jsonPath: .status.counts.objects
      priority: 1
    - name: Held
      type: integer
      jsonPath: .status.counts.held
      priority: 1
    - name: Drifted
      type: integer
      jsonPath: .status.counts.drifted
      priority: 1
    - name: Suspended
      type: boolean
      jsonPath: .spec.suspend
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A folder of a verified source, kept equal to the cluster.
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
            description: What is applied, as whom, and how strictly.
            properties:
              sourceRef:
                description: Where the documents come from.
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
                description: Folder of the documents, relative to the root; empty for the root.
                maxLength: 1024
                pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                type: string
              targetNamespace:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
                description: Namespace of namespaced documents that name none.
              serviceAccountName:
                description: Every apply, prune and Secret read is made as this ServiceAccount of the same namespace.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              kubeConfigSecretRef:
                description: Sends the documents to another cluster; the ServiceAccount is then one there.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  key:
                    default: kubeconfig
                    maxLength: 253
                    minLength: 1
                    pattern: ^[-._a-zA-Z0-9]+$
                    type: string
                required:
                - name
                type: object
              interval:
                default: 10m
                description: Time between two safety comparisons; changes and drift do not wait for it.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              prune:
                description: Removal of objects that left Git.
                properties:
                  enabled:
                    default: false
                    description: 'False: they stay and are listed as kept.'
                    type: boolean
                  maxPercent:
                    default: 25
                    description: Largest share of the inventory that goes without a consent, once more than five objects would
                      go.
                    maximum: 100
                    minimum: 0
                    type: integer
                  allowEmpty:
                    default: false
                    description: 'True: an empty set of documents may remove everything without a consent.'
                    type: boolean
                  delay:
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 0s and 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                    description: How long a removal stays pending, so that a mistaken commit can be taken back; no time when
                      left out.
                  skipSafeguards:
                    description: 'Safeguards to switch off: the consent for volumes and for CRDs with objects, keeping what
                      is in use, the keep marks of other tools.'
                    items:
                      enum:
                      - DataLoss
                      - InUse
                      - ForeignKeepMarks
                      type: string
                    maxItems: 3
                    type: array
                    x-kubernetes-list-type: set
                type: object
                default: {}
              deletionPolicy:
                default: Orphan
                description: What happens to the objects when the Sync is deleted.
                enum:
                - Orphan
                - Delete
                type: string
              drift:
                default: Correct
                description: Whether a foreign change is repaired or only shown.
                enum:
                - Correct
                - Report
                type: string
              onDocumentError:
                default: HoldObject
                description: Whether a document error holds its object, or everything.
                enum:
                - HoldObject
                - HoldUnit
                type: string
              dryRun:
                default: false
                description: A dry run of each stage before its apply.
                type: boolean
              dependsOn:
                description: Syncs of the same namespace that must be Ready at their newest revision.
                items:
                  maxLength: 253
                  minLength: 1
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              wait:
                default: false
                description: Ready only when every object is healthy.
                type: boolean
              timeout:
                default: 5m
                description: How long objects may take to become healthy.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              healthChecks:
                description: Objects to wait for, and CEL rules of health.
                items:
                  description: The health of one object, or the meaning of health for a kind.
                  properties:
                    group:
                      description: API group; empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: 'Waited for by name; left out: the expressions hold for every object of the kind.'
                    inProgress:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked first.
                    failed:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked second.
                    current:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked last.
                  required:
                  - kind
                  type: object
                  x-kubernetes-validations:
                  - message: give a name, or the expression current, or both
                    rule: has(self.name) || has(self.current)
                  - message: inProgress and failed need the expression current beside them
                    rule: has(self.current) || !(has(self.inProgress) || has(self.failed))
                maxItems: 64
                type: array
              suspend:
                default: false
                description: No apply, no prune, no drift repair.
                type: boolean
            required:
            - sourceRef
            - serviceAccountName
            type: object
          status:
            description: What was tried, what is in the cluster, and what waits.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: The last `requested-at` annotation that was answered.
              lastAttemptedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              lastAppliedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              counts:
                description: Objects of the Sync as the last finished pass left them; while a pass is at work, the numbers
                  are those before it.
                properties:
                  objects:
                    description: Declared in the revision of that pass.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  applied:
                    description: In the cluster as declared.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  held:
                    description: Held back; see `held`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  drifted:
                    description: Different in the cluster; see `drift`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  unhealthy:
                    description: Not, or not yet, healthy.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  kept:
                    description: No longer declared, and kept on purpose or until nothing uses them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  terminating:
                    description: Pruned, and not gone yet.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
              inventory:
                description: 'The Inventory objects of the Sync: `<name>-0` and following.'
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  shards:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                type: object
              held:
                description: The first fifty; `counts.held` is the number.
                items:
                  description: One object that stays as it is in the cluster, and why.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    reason:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      maxLength: 1000
                      type: string
                    file:
                      maxLength: 4096
                      type: string
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    since:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - reason
                  - since
                  type: object
                maxItems: 50
                type: array
              drift:
                description: The first fifty; `counts.drifted` is the number.
                items:
                  description: One object whose live state differs from what was applied.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    change:
                      enum:
                      - Missing
                      - Changed
                      type: string
                    pointers:
                      description: Declared fields that differ; values are never shown here.
                      items:
                        maxLength: 512
                        type: string
                      maxItems: 20
                      type: array
                    more:
                      description: Fields that differ beside these.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    manager:
                      description: Field manager that wrote last, when it is known.
                      maxLength: 256
                      type: string
                    since:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - change
                  - since
                  type: object
                maxItems: 50
                type: array
              lastPrune:
                description: The last removal that was carried out; a consent for its set is spent with it.
                properties:
                  digest:
                    description: Digest of the set, as the annotation allow-prune names it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  count:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  consentCommit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced the consent, when one was needed.
                required:
                - digest
                - count
                - at
                type: object
              recreated:
                description: The last fifty, the newest first.
                items:
                  description: An object that was deleted and made again under a signed consent, which is spent with it.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object that went, as the annotation recreate names it.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    consentCommit:
                      description: Commit that introduced the consent.
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - uid
                  - consentCommit
                  - at
                  type: object
                maxItems: 50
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
        x-kubernetes-validations:
        - message: a Sync must not depend on itself
          rule: '!has(self.spec.dependsOn) || !self.spec.dependsOn.exists(name, name == self.metadata.name)'
