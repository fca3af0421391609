# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxeconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: IOSXEConfig
    listKind: IOSXEConfigList
    plural: iosxeconfigs
    singular: iosxeconfig
    categories:
    - gitops
    shortNames:
    - iosxecfg
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Device
      type: string
      jsonPath: .spec.deviceRef.name
    - name: Policy
      type: string
      jsonPath: .spec.driftPolicy
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Grant
      type: string
      jsonPath: .status.grant.reason
      description: Why the manager does or does not permit a write
    - name: Drift
      type: integer
      jsonPath: .status.drift.total
    - name: Checked
      type: date
      jsonPath: .status.lastDeviceCheck
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Commit
      type: string
      jsonPath: .status.lastAppliedCommit
      priority: 1
    - name: Mode
      type: string
      jsonPath: .status.transactionMode
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Configuration of one IOS-XE device. Deleting the object leaves the device as it is.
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
            description: Desired configuration of a device, and how it is enforced.
            properties:
              deviceRef:
                description: Address, host key and credentials come from this device. Immutable.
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
              source:
                description: The desired configuration.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    description: The device's resolved `configuration` mapping, with the keys of the Network as Code data
                      model.
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - inline
                type: object
              modelSource:
                description: Origin of the resolved configuration.
                properties:
                  format:
                    enum:
                    - netascode-iosxe
                    default: netascode-iosxe
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolver's input.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and undoes foreign changes, `report` never writes, `pause`
                  makes no contact.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Time between two comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time.
                maximum: 3600
                minimum: 120
                type: integer
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              secretRefs:
                items:
                  description: A value of the configuration that comes from a Secret of type `config.cisco.vk/secret` in the
                    same namespace.
                  properties:
                    pointer:
                      description: JSON pointer into `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - pointer
                  - name
                  - key
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-map-keys:
                - pointer
                x-kubernetes-list-type: map
              cli:
                description: Sent in this order, after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
                      maxLength: 60000
                      minLength: 1
                      type: string
                  required:
                  - name
                  - content
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            required:
            - deviceRef
            - source
            type: object
          status:
            description: State of the device relative to the spec.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: The last `requested-at` annotation that was answered.
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
              lastDeviceCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: When the device was last read. While nothing changes, this is updated once an hour, not after
                  every check.
              deviceRelease:
                maxLength: 256
                type: string
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              retained:
                description: The first ten entries that left Git but stay on the device, because they hold configuration of
                  others.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Differences between Git and the device.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              drift:
                description: Differences found by the last check.
                properties:
                  total:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: The first fifty.
                    items:
                      description: One difference between Git and the device. Secrets are redacted.
                      properties:
                        operation:
                          description: What a repair would do.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`; empty for a node that has left Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                        observed:
                          maxLength: 128
                          type: string
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  repairs:
                    description: Repairs in quick succession; the worker backs off as this grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                type: object
              history:
                description: The last ten writes, newest first.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    signer:
                      maxLength: 256
                      type: string
                    trigger:
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
                      maxLength: 128
                      type: string
                  required:
                  - at
                  - generation
                  - result
                  type: object
                maxItems: 10
                type: array
              cli:
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    digest:
                      description: Digest of the content that `state` refers to.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    state:
                      description: '`Unknown`: the block was sent, but no reply arrived.'
                      enum:
                      - Pending
                      - Sending
                      - Sent
                      - Failed
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - name
                  - digest
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              plan:
                description: The changes that the worker would make, as of its last read of the device.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Identifies exactly these changes; a consent names it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  consentsNeeded:
                    description: Consents that this plan needs, whether or not they have been given.
                    items:
                      enum:
                      - MassRemoval
                      - ManagementChange
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: Written by the manager only.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write. `Denied`: Git does not declare this spec. `ReadOnly`: `report`
                      or `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  signer:
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: The plan that it is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
                          maxLength: 256
                          type: string
                      required:
                      - type
                      - digest
                      type: object
                    maxItems: 2
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
                  secrets:
                    description: Secrets that the spec in Git references; the worker is given access to these.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 256
                    type: array
                  allowUnconfirmedWrites:
                    description: The CiscoDevice opts in to writes without a confirmed commit, both in Git and in the cluster.
                    type: boolean
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: The result of bringing one generation to the device. The manager paces and stops the fleet by
                  it.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Blocked`: nothing was sent, for a cause that lies with the device, such as being unreachable
                      or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer of the value that was refused, where it is known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              ownership:
                maxLength: 524288
                type: string
                description: The leaves and list entries that this object owns on the device, encoded by the worker.
              attempt:
                maxLength: 524288
                type: string
                description: The worker's record of a write in progress; absent otherwise.
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
