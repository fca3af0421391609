# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkcontrollerconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: NetworkControllerConfig
    listKind: NetworkControllerConfigList
    plural: networkcontrollerconfigs
    singular: networkcontrollerconfig
    categories:
    - gitops
    shortNames:
    - nccfg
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
    - name: Controller
      type: string
      jsonPath: .spec.controllerRef.name
    - name: Scope
      type: string
      jsonPath: .spec.scope
    - name: Mode
      type: string
      jsonPath: .spec.mode
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Drift
      type: integer
      jsonPath: .status.driftCount
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Checked
      type: date
      jsonPath: .status.lastControllerCheck
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Network as Code intent for a NetworkController. By default it is only compared, and deleting it changes
          nothing.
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
            description: Desired configuration of some sections of a controller, and how it is enforced.
            properties:
              controllerRef:
                description: Reference to a NetworkController in the same namespace.
                properties:
                  name:
                    description: Name of the NetworkController. Immutable.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                    x-kubernetes-validations:
                    - message: must not change
                      rule: self == oldSelf
                required:
                - name
                type: object
              scope:
                default: global
                description: Part of the controller that this object describes. Each section of a scope has one owner. Immutable.
                maxLength: 253
                minLength: 1
                pattern: ^[A-Za-z0-9][A-Za-z0-9._:/-]*$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              managedSections:
                description: Sections of the document that are compared and, in apply mode, written. Others are ignored.
                items:
                  maxLength: 63
                  minLength: 1
                  pattern: ^[a-z][a-z0-9_]*$
                  type: string
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              source:
                description: The resolved document. Its only top-level key is that of the model, such as `catalyst_center`.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-map-type: atomic
                    description: The document itself.
                  configMapRef:
                    description: A ConfigMap key that holds the document as YAML or JSON.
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
                type: object
                x-kubernetes-validations:
                - message: set exactly one of inline and configMapRef
                  rule: has(self.inline) != has(self.configMapRef)
              modelSource:
                description: Data model and origin of the document.
                properties:
                  format:
                    description: Data model, such as `netascode-catalyst-center`.
                    maxLength: 63
                    minLength: 1
                    pattern: ^netascode-[a-z0-9]+(-[a-z0-9]+)*$
                    type: string
                  modelVersion:
                    description: Version of the data model. The adapter must be qualified for it.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                    type: string
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Files, defaults and templates are already merged; the worker expands nothing.
                    type: boolean
                  schemaDigest:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Digest of the schema that the document was validated against.
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the document.
                  sourceRevision:
                    maxLength: 256
                    type: string
                    description: Revision of the data that the document was resolved from.
                required:
                - format
                - modelVersion
                type: object
              moduleArguments:
                x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-map-type: atomic
                description: Arguments of the project's Terraform module, such as `managed_sites`. An unknown one forbids
                  apply mode.
              secretRefs:
                description: Values of the document that come from Secrets.
                items:
                  description: A value of the document that the worker takes from a Secret.
                  properties:
                    section:
                      description: One of `managedSections`.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    path:
                      description: JSON pointer to the value, relative to the section.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    source:
                      description: An alias in `intentSecretSources` of the NetworkController.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                      type: string
                  required:
                  - section
                  - path
                  - source
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - section
                - path
                x-kubernetes-list-type: map
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the controller.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 720h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('720h')
              mode:
                default: report
                description: '`report` only reads. `apply` also writes, and is refused if the adapter is not qualified for
                  it.'
                enum:
                - report
                - apply
                type: string
              prunePolicy:
                default: Retain
                description: 'In apply mode, `Delete` removes entries that this object owns and that the document no longer
                  has. Under

                  `Retain`, only the parts that it created are removed, such as a feature of a profile that stays.'
                enum:
                - Retain
                - Delete
                type: string
              deletionPolicy:
                default: Retain
                description: In apply mode, `Delete` removes the entries that this object owns when the object is deleted.
                enum:
                - Retain
                - Delete
                type: string
              ownershipPolicy:
                enum:
                - Created
                - Declared
                type: string
                description: This object owns the entries that it created. With `Declared`, also those that it found in apply
                  mode.
              writeOnlyPolicy:
                enum:
                - OnChange
                - Send
                type: string
                description: Passwords and day-N templates of existing entries are sent when they change. `Send` also sends
                  them once.
              taskTimeout:
                default: 30m
                description: Time limit of an asynchronous task on the controller.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1ms and 720h
                  rule: duration(self) >= duration('1ms') && duration(self) <= duration('720h')
            required:
            - controllerRef
            - managedSections
            - source
            - modelSource
            type: object
            x-kubernetes-validations:
            - message: the section of each entry of secretRefs must be in managedSections
              rule: '!has(self.secretRefs) || self.secretRefs.all(ref, ref.section in self.managedSections)'
          status:
            description: Result of the last comparison and of the last write.
            properties:
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Waiting
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
                description: Summary of the conditions.
              observedGeneration:
                description: Generation of the spec that the status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the managed sections, without secret values, at the last verified apply.
              lastObservedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the document and of the list of differences. Without drift it is that of the document.
              lastAppliedTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last verified apply.
              lastControllerCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last comparison that changed the status. An unchanged result is not written.
              controllerAPIVersion:
                description: API version that the comparison used.
                maxLength: 128
                type: string
              lastAppliedSourceRevision:
                description: '`modelSource.sourceRevision` at the last verified apply.'
                maxLength: 256
                type: string
              sectionStatus:
                description: State of each managed section.
                items:
                  description: State of one managed section.
                  properties:
                    name:
                      description: Name of the section.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    state:
                      description: Result of the last comparison or write.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - Applying
                      - ApplyError
                      - Unsupported
                      - Skipped
                      type: string
                    resourceCount:
                      description: Number of entries that the document declares in the section.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    message:
                      description: Counts, the keys that the adapter does not cover, or the cause of an error.
                      maxLength: 1024
                      type: string
                  required:
                  - name
                  - state
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              tasks:
                description: Changes that have failed or have not been read back yet.
                items:
                  description: A change that was submitted to the controller.
                  properties:
                    id:
                      description: ID of the controller's task, or of the entry if there is no task.
                      maxLength: 512
                      minLength: 1
                      type: string
                    section:
                      description: Section that the task changes.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    operation:
                      description: What the task does.
                      maxLength: 128
                      type: string
                    phase:
                      description: Last known state. `Unknown` never counts as success.
                      enum:
                      - Accepted
                      - Running
                      - Succeeded
                      - Failed
                      - Unknown
                      type: string
                    submittedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the task was submitted.
                    message:
                      description: Why the task failed, or why its state is unknown.
                      maxLength: 1024
                      type: string
                  required:
                  - id
                  - section
                  - phase
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              driftCount:
                description: Number of differences, including those that `drift` leaves out.
                maximum: 2147483647
                minimum: 0
                type: integer
              drift:
                description: The first 50 differences.
                items:
                  description: One difference between the document and the controller, without the values.
                  properties:
                    section:
                      description: Section of the entry.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    resource:
                      description: Kind and name of the entry.
                      maxLength: 512
                      minLength: 1
                      type: string
                    path:
                      description: JSON pointer to the value that differs.
                      maxLength: 1024
                      type: string
                    change:
                      description: What an apply would do.
                      enum:
                      - Add
                      - Update
                      - Delete
                      type: string
                    detected:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the difference was first seen.
                    message:
                      description: Further explanation.
                      maxLength: 1024
                      type: string
                  required:
                  - section
                  - resource
                  - change
                  type: object
                maxItems: 50
                type: array
              uncomparedCount:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Number of entries whose passwords or day-N templates could not be compared, and have not been
                  sent.
              uncompared:
                description: The kind and name of the first 50 of them.
                items:
                  maxLength: 512
                  type: string
                maxItems: 50
                type: array
              retained:
                description: 'Up to 50 entries that the last change removed from the document, and that were not deleted.
                  Parts of a

                  declared object are listed for as long as they exist.'
                items:
                  maxLength: 512
                  type: string
                maxItems: 50
                type: array
              lastHandledReconcileAt:
                description: The `gitops-ctl.dev/requested-at` annotation that the last finished reconcile saw.
                maxLength: 256
                type: string
              journal:
                description: Packed record of the entries that this object manages and of its unfinished changes. Do not edit
                  it.
                maxLength: 786432
                type: string
              checkpoint:
                description: Packed progress of a long comparison that has not ended, from which a restarted worker resumes.
                maxLength: 786432
                type: string
              sealedRefusals:
                description: The answer to `gitops-ctl explain --refusals`, encrypted to a key that only that command had.
                maxLength: 131072
                type: string
              conditions:
                description: Ready, IntentValid, IntentSecretsReady, AdapterAvailable, OwnershipAcquired and RemoteCleanup.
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
