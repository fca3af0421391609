# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deviceconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: DeviceConfig
    listKind: DeviceConfigList
    plural: deviceconfigs
    singular: deviceconfig
    categories:
    - gitops
    shortNames:
    - devcfg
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
    - name: Device
      type: string
      jsonPath: .spec.deviceRef.name
    - name: Policy
      type: string
      jsonPath: .spec.driftPolicy
    - name: Drift
      type: integer
      jsonPath: .status.drift.total
    - name: Checked
      type: date
      jsonPath: .status.lastDeviceCheck
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Phase
      type: string
      jsonPath: .status.phase
      priority: 1
    - name: Grant
      type: string
      jsonPath: .status.grant.reason
      priority: 1
      description: Why the manager permits a write, or not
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
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Configuration of one device whose driver comes from another package. Deleting it leaves the device as
          it is.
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
            description: Desired configuration of a device, and how it is enforced.
            properties:
              deviceRef:
                description: The CiscoDevice that provides the address, host key and credentials. Immutable.
                properties:
                  name:
                    description: Name of the CiscoDevice.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  replacement:
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                    description: How often the hardware was replaced. A new number needs a new object, which knows nothing
                      of the old hardware.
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
                    description: 'The device''s resolved `configuration` mapping, with the keys of the Network as Code data
                      model.


                      With packed storage, the cluster has it encoded under the single key `$packed`.'
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - inline
                type: object
              modelSource:
                description: Origin of the resolved configuration.
                properties:
                  format:
                    description: Data model that the configuration follows.
                    maxLength: 256
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                    description: Version of the upstream Network as Code module that the data was written for.
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the data.
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolved configuration, Secret references and CLI blocks, as computed by the
                      exporter.
                required:
                - format
                type: object
              yangProfile:
                description: The release and platform that `check` assumes. The worker uses what the device announces.
                properties:
                  release:
                    maxLength: 256
                    type: string
                    description: Release, as the driver names it.
                  platform:
                    maxLength: 256
                    type: string
                    description: Platform, as the driver names it.
                  extraNodes:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 512
                    type: array
                    description: YANG nodes, as `parent/name`, that the device has beyond the model of its release. The worker
                      writes them too.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and repairs drift, `report` only reads, `pause` does not
                  connect.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time, plus the time of the checks.
                maximum: 3600
                minimum: 120
                type: integer
              checks:
                description: How the device's neighbors and interfaces are compared before and after a write.
                properties:
                  mode:
                    enum:
                    - undo
                    - undo-fleet
                    - report
                    - skip
                    type: string
                    description: '`undo`, or no value, takes back a change that loses something. `report` only reports the
                      loss, `skip` reads nothing.


                      `undo-fleet` also takes back a confirmed change if its commit then breaks the network at another device.'
                  outages:
                    enum:
                    - hold
                    - report
                    type: string
                    description: With `undo` or `undo-fleet`, a write that would cause an outage waits for a consent. `report`
                      only previews it.
                  settleSeconds:
                    maximum: 480
                    minimum: 1
                    type: integer
                    description: Time between the write and the comparison. Defaults to the longest hold time of the device's
                      neighbors.
                  ignore:
                    description: Neighbors and interfaces that may be lost. An interface includes the neighbors that the device
                      reports on it.
                    items:
                      maxLength: 100
                      minLength: 1
                      pattern: ^[^\x00-\x20\x7f]+$
                      type: string
                    maxItems: 256
                    type: array
                  expect:
                    description: What must be up after a write, even if it was not before.
                    items:
                      description: A neighbor, interface, route or ping that must work after a write.
                      properties:
                        type:
                          description: The protocol of a neighbor, `Interface`, `Route`, or `Ping` for an address that must
                            answer the device.
                          enum:
                          - BGP
                          - OSPF
                          - ISIS
                          - EIGRP
                          - BFD
                          - HSRP
                          - VRRP
                          - LACP
                          - LLDP
                          - CDP
                          - Interface
                          - Route
                          - Ping
                          type: string
                        name:
                          description: A neighbor by its address, its ID or the local interface; an interface; a prefix; or
                            a virtual or pinged address.
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                        vrf:
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                          description: VRF of a BGP neighbor, a route or a ping. Defaults to the global table.
                        minPrefixes:
                          maximum: 100000000
                          minimum: 1
                          type: integer
                          description: Least number of prefixes that are accepted from a BGP neighbor, in one address family.
                      required:
                      - type
                      - name
                      type: object
                    maxItems: 256
                    type: array
                  group:
                    description: Configurations that are written at the same time, and confirmed on all their devices or on
                      none.
                    properties:
                      name:
                        description: Identifies the change. All members have the same name and list.
                        maxLength: 100
                        minLength: 1
                        pattern: ^[^\x00-\x20\x7f]+$
                        type: string
                      members:
                        description: Names of the IOSXEConfigs and IOSXRConfigs in this namespace, including this one.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 8
                        minItems: 2
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - name
                    - members
                    type: object
                type: object
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              acceptUnverified:
                description: Keys whose values the device is known not to show after a write, as the status names them.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 256
                type: array
              secretRefs:
                description: Configuration values that the worker reads from Secrets.
                items:
                  description: A configuration value taken from a Secret of type `config.cisco.vk/secret` in the same namespace.
                  properties:
                    pointer:
                      description: JSON pointer to the value in `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      description: Name of the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret that holds the value.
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
                description: CLI blocks, sent in this order after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block, unique in this object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
                      description: CLI commands to send. Changing the content sends the block again.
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
              removals:
                items:
                  description: Values that Git does not own, and that the device is to lose.
                  properties:
                    commit:
                      maxLength: 256
                      type: string
                      description: A commit whose data had the values.
                    inline:
                      x-kubernetes-preserve-unknown-fields: true
                      description: That part of the earlier data, without secrets. What `source.inline` lacks is removed,
                        if the device has it as here.
                      type: object
                      x-kubernetes-map-type: atomic
                    foreignEntries:
                      items:
                        maxLength: 256
                        type: string
                      maxItems: 500
                      type: array
                      description: Entries of declared lists, as `status.foreign.ids` names them. One that has changed since
                        is not removed.
                  required:
                  - inline
                  type: object
                maxItems: 64
                type: array
                description: What `commit --deleted-values remove` or `nac remove-foreign` chose to remove. Each item is carried
                  out once.
              driver:
                description: The driver that reads the data, which must be that of the CiscoDevice. Immutable.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - deviceRef
            - source
            - driver
            type: object
            x-kubernetes-validations:
            - message: deviceRef.replacement cannot change in place
              rule: '(has(self.deviceRef.replacement) ? self.deviceRef.replacement : 0) == (has(oldSelf.deviceRef.replacement)
                ? oldSelf.deviceRef.replacement : 0)'
          status:
            description: State of the device relative to the spec.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: Last value of the `gitops-ctl.dev/requested-at` annotation that was handled.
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
                description: Summary of the device's state.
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Commit of the spec that was last applied to the device.
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the spec that was last applied to the device.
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
                description: IOS-XE release that the device runs.
              devicePlatform:
                maxLength: 256
                type: string
                description: Platform that the device announces. It decides which keys exist, and their defaults.
              deviceExtraNodes:
                items:
                  maxLength: 256
                  type: string
                maxItems: 512
                type: array
                description: YANG nodes beyond the model of that release and platform, which the device shows or `yangProfile`
                  declares.
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              byHand:
                description: The changes by hand since the device was last saved to startup.
                properties:
                  unsaved:
                    description: The first 20 that Git does not declare. While there are any, the worker does not save.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  maybeSaved:
                    description: The first 20 that were made in the moment of the worker's last save, which may have kept
                      them.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  lacksFlag:
                    type: boolean
                    description: The device cannot tell that it was saved. `gitops-ctl reconcile` then takes all in `unsaved`
                      as saved.
                  savedEntry:
                    maxLength: 256
                    type: string
                    description: No longer set. The worker clears it.
                  declaredRemovals:
                    description: No longer set. The worker clears it.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 500
                    type: array
                  ownDigest:
                    maxLength: 256
                    type: string
                    description: No longer set. The worker clears it.
                type: object
                x-kubernetes-map-type: atomic
              retained:
                description: The first 10 entries that were removed from Git but are kept because they hold unmanaged configuration.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              rewritten:
                description: The first 10 values that the device keeps in another form. `observed` is that form, or its YANG
                  path.
                items:
                  description: One difference between Git and the device, or a value that is sent along with one. Secrets
                    are redacted.
                  properties:
                    operation:
                      description: Operation that would repair the difference.
                      enum:
                      - create
                      - update
                      - remove
                      - move
                      type: string
                    pointer:
                      description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                      maxLength: 1024
                      type: string
                    path:
                      description: YANG path of the node.
                      maxLength: 1024
                      type: string
                    desired:
                      maxLength: 128
                      type: string
                      description: Value in Git, truncated.
                    observed:
                      maxLength: 128
                      type: string
                      description: Value on the device, truncated.
                    restores:
                      type: boolean
                      description: The data has left Git, and `desired` is what the device had before that data changed it.
                    unverified:
                      type: boolean
                      description: The value was written and did not come back. It is not sent again until it changes in Git
                        or on the device.
                    secret:
                      type: boolean
                      description: The value is a secret, which the write sets, replaces or removes.
                    keptSteps:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: For a removal, the number of nodes at the start of `path` that stay. The others are removed
                        with their content.
                    resent:
                      enum:
                      - VrfChange
                      - SpanningTreeRange
                      - WholeEntry
                      type: string
                      description: The value does not differ. It is sent again because of another change, for this cause.
                  required:
                  - operation
                  type: object
                maxItems: 10
                type: array
              secretValues:
                items:
                  description: Which value of one secret the device has. Each value is given by a keyed fingerprint.
                  properties:
                    source:
                      description: The Secret and its key, as `NAME/KEY`.
                      maxLength: 1024
                      type: string
                    applied:
                      maxLength: 256
                      type: string
                      description: The value that the device has.
                    previous:
                      maxLength: 256
                      type: string
                      description: The value that a write replaced with `applied`. It goes back without a canary.
                    stored:
                      maxLength: 256
                      type: string
                      description: The value in the Secret, if the device does not have it yet.
                    failed:
                      maxLength: 256
                      type: string
                      description: The new value with which the last write failed.
                  required:
                  - source
                  type: object
                maxItems: 256
                type: array
                description: For each secret of the spec, which value the device has.
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                description: State of each top-level key of the configuration.
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      description: Top-level key of the configuration, such as `vlan`.
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      description: State of this key on the device.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Number of differences between Git and the device.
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
                    description: Total number of differences and of values that are sent along with them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: At most 50 of them. Secrets are the last to be left out.
                    items:
                      description: One difference between Git and the device, or a value that is sent along with one. Secrets
                        are redacted.
                      properties:
                        operation:
                          description: Operation that would repair the difference.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path of the node.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                          description: Value in Git, truncated.
                        observed:
                          maxLength: 128
                          type: string
                          description: Value on the device, truncated.
                        restores:
                          type: boolean
                          description: The data has left Git, and `desired` is what the device had before that data changed
                            it.
                        unverified:
                          type: boolean
                          description: The value was written and did not come back. It is not sent again until it changes
                            in Git or on the device.
                        secret:
                          type: boolean
                          description: The value is a secret, which the write sets, replaces or removes.
                        keptSteps:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                          description: For a removal, the number of nodes at the start of `path` that stay. The others are
                            removed with their content.
                        resent:
                          enum:
                          - VrfChange
                          - SpanningTreeRange
                          - WholeEntry
                          type: string
                          description: The value does not differ. It is sent again because of another change, for this cause.
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When a check first found differences that the worker leaves, as it does under `report`.
                  lastChangedBy:
                    maxLength: 256
                    type: string
                    description: The users that the device named for the last change that the worker did not make. Needs `--history`.
                  repairs:
                    description: Number of repairs in quick succession. The worker backs off as it grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the last repair.
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Earliest time of the next repair.
                  changeDigest:
                    maxLength: 256
                    type: string
                    description: Identifies the values that the last change has set, and those that they replaced.
                  changeResends:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: How often that change was found undone as a whole, and was sent again. The worker does that
                      at most twice.
                  appliedUnverified:
                    type: boolean
                    description: A value of the last applied spec did not come back. It stays while a newer spec is only compared.
                type: object
              foreign:
                description: Entries of declared lists that Git lacks, and that stay until they are adopted or their removal
                  is signed.
                properties:
                  ids:
                    description: The first 500 entries, each as its list, its keys and a digest. `spec.removals` names them
                      so.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 500
                    type: array
                  total:
                    description: Number of values that these entries have.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: At most 50 of those values.
                    items:
                      description: One difference between Git and the device, or a value that is sent along with one. Secrets
                        are redacted.
                      properties:
                        operation:
                          description: Operation that would repair the difference.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path of the node.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                          description: Value in Git, truncated.
                        observed:
                          maxLength: 128
                          type: string
                          description: Value on the device, truncated.
                        restores:
                          type: boolean
                          description: The data has left Git, and `desired` is what the device had before that data changed
                            it.
                        unverified:
                          type: boolean
                          description: The value was written and did not come back. It is not sent again until it changes
                            in Git or on the device.
                        secret:
                          type: boolean
                          description: The value is a secret, which the write sets, replaces or removes.
                        keptSteps:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                          description: For a removal, the number of nodes at the start of `path` that stay. The others are
                            removed with their content.
                        resent:
                          enum:
                          - VrfChange
                          - SpanningTreeRange
                          - WholeEntry
                          type: string
                          description: The value does not differ. It is sent again because of another change, for this cause.
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                type: object
                x-kubernetes-map-type: atomic
              reportedLists:
                items:
                  maxLength: 256
                  type: string
                maxItems: 2000
                type: array
                description: Ids of the lists that were compared whole under `report`. The first write removes their foreign
                  entries.
              undeclaredChanges:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Number of settings that were added or changed by hand, and that Git does not declare. Needs `--history`.
              lastUndeclaredChange:
                description: One entry of the device's history, with a change by hand that Git does not declare.
                properties:
                  entry:
                    description: ID of the entry, as in `gitops-ctl nac history`.
                    maxLength: 256
                    type: string
                  at:
                    description: When the change was recorded.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  by:
                    description: The users that the device named, if any.
                    maxLength: 256
                    type: string
                required:
                - entry
                - at
                type: object
                x-kubernetes-map-type: atomic
              history:
                description: The last ten writes, newest first. With packed storage, only those back to the newest success.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      description: Time of the write.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      description: Generation of the spec that was written.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                      description: Commit that introduced that spec.
                    signer:
                      description: Person who signed that commit.
                      maxLength: 256
                      type: string
                    trigger:
                      description: 'Cause of the write: a changed spec, drift on the device, a changed Secret, or a failure
                        on another device.'
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      - Undo
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          description: Number of nodes to create.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          description: Number of values to change.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          description: Number of nodes to remove.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          description: Number of entries to move within an ordered list.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: Number of CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      description: Result of the write. After `Blocked` the change did not stay, and is sent again; that happens
                        at most twice.
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
                      description: CamelCase reason for the result.
                      maxLength: 128
                      type: string
                  required:
                  - at
                  - generation
                  - result
                  type: object
                maxItems: 10
                type: array
              earlierHistory:
                maxLength: 16384
                type: string
                description: With packed storage, the rest of the last ten writes, encoded by the worker.
              cli:
                description: Delivery state of each CLI block.
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block in `spec.cli`.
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
                      description: Delivery state. `Unknown` means that the block was sent but no reply arrived.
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
                      description: Time at which the block reached this state.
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
                description: The changes that the worker would make, as of its last read of the device. Also published in
                  `report` mode.
                properties:
                  generation:
                    description: Generation of the spec that the plan was computed for.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Digest of exactly these changes. A consent annotation refers to it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        description: Number of nodes to create.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        description: Number of values to change.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        description: Number of nodes to remove.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        description: Number of entries to move within an ordered list.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: Number of CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    description: Number of list entries that this object owned before the plan.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    description: Number of owned list entries that the plan removes or empties.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  restored:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: Number of changes that write back what the device had before Git changed it.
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
                  harmless:
                    type: boolean
                    description: The changes cannot disturb traffic, so they may be written at the same time as those of a
                      neighbor.
                  savesStartup:
                    type: boolean
                    description: The write ends with a save of the whole running configuration to the startup configuration.
                  newSecrets:
                    items:
                      maxLength: 1024
                      type: string
                    maxItems: 256
                    type: array
                    description: The new values of secrets that the write carries, as `NAME/KEY@FINGERPRINT`.
                  blockers:
                    items:
                      description: A reason why a plan cannot be written to the device, even with a grant.
                      properties:
                        reason:
                          description: The reason that the condition Ready has for it under `revert`.
                          maxLength: 128
                          type: string
                        message:
                          description: The cause and the fix.
                          maxLength: 1000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    description: The first 10 things that keep this plan from being written, such as a missing Secret.
                  notes:
                    items:
                      maxLength: 1000
                      type: string
                    maxItems: 20
                    type: array
                    description: Notes on the steps of the write, such as the temporary entries of a renumbered ACL, or entries
                      that IOS ignores.
                  absentNodes:
                    items:
                      maxLength: 12
                      type: string
                    maxItems: 5000
                    type: array
                    description: Those of `grant.formerNodes` that the device does not have.
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: The manager's decision on whether the worker may write to the device. Only the manager sets it.
                properties:
                  generation:
                    description: Generation of the spec that the decision applies to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write.


                      `Denied` means that Git does not declare this spec; `ReadOnly` that the drift policy is `report` or
                      `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    description: CamelCase reason for the state.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the state.
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  commits:
                    items:
                      description: What became of the change that one commit made to this configuration.
                      properties:
                        commit:
                          description: Commit that changed the spec.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        result:
                          description: '`Current`: the spec of the grant has the change, so the result of that spec counts
                            for it.


                            `Unchanged`: the device needed no write. `Replaced`: a later commit took a part of it back before
                            the device had it.

                            `Compared`: it was replaced too, but only described a device that was not enforced yet.

                            `Unverified`: the device did not show a written value. `Unknown`: it may have had the change,
                            as before a restore.'
                          enum:
                          - Current
                          - Applied
                          - Unchanged
                          - Unverified
                          - Replaced
                          - Compared
                          - Unknown
                          type: string
                        by:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                          description: The later commit whose write carried the change, or that replaced it.
                        releasedBy:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                          description: '`grant.releasedBy`, from when the grant was for this commit.'
                      required:
                      - commit
                      - result
                      type: object
                    maxItems: 20
                    type: array
                    description: What became of the last 20 commits that changed the spec, newest first. Absent until there
                      is a second one.
                  releasedBy:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: 'The commit that ended the last hold of this spec: a consent, a fix or a revert elsewhere,
                      or declared cables.'
                  earlierCommits:
                    items:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    maxItems: 16
                    type: array
                    description: 'After `commit` has failed: the earlier commits, newest first, that one of its devices still
                      lacks.'
                  baseCommit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: 'Until the device has had a spec: the last commit whose data it matched, or else the first
                      commit of the object.'
                  signer:
                    description: Person who signed that commit.
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    description: Signed consents for the current plan.
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          description: Kind of change that the consent permits.
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: Digest of the plan that the consent is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
                          description: Person who signed the consent.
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
                  defaultCheckMode:
                    type: boolean
                    description: Git has `checks` without a mode, which means `undo`. An object that 0.6.0 stored has `report`
                      there.
                  expectedRoutes:
                    items:
                      description: A destination to which the device and its managed neighbors must keep a route, if they
                        had one.
                      properties:
                        address:
                          description: Address of a DHCP, DNS or AAA server, or `0.0.0.0/0` for the way out.
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                        vrf:
                          description: VRF of the route. Empty for the global table.
                          maxLength: 256
                          type: string
                        mayLose:
                          description: The devices whose loss of it the preview has foreseen.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 200
                          type: array
                      required:
                      - address
                      type: object
                    maxItems: 32
                    type: array
                    description: The routes that the network check expects. If unset, it expects those to the destinations
                      of the samples.
                  siblingKeys:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                    description: Top-level keys that Git gives to other objects of the device. This one leaves them instead
                      of removing them.
                  outageCommits:
                    items:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    maxItems: 16
                    type: array
                    description: 'Set if the write waits for a consent to an outage: the commits that would cause it, newest
                      first.'
                  waitsBehind:
                    type: boolean
                    description: This spec came after those commits, and only waits because its write would carry them along.
                  pendingOutages:
                    items:
                      description: An outage that a write waits for.
                      properties:
                        commits:
                          description: The commits that would cause it, newest first.
                          items:
                            maxLength: 40
                            minLength: 40
                            pattern: ^[0-9a-f]{40}$
                            type: string
                          maxItems: 16
                          type: array
                        consent:
                          description: The consent that this configuration has to give, if any.
                          maxLength: 131072
                          type: string
                        lacksSample:
                          type: boolean
                          description: A sample that it was judged from is missing, so that only a revert or a consent ends
                            it.
                        since:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                          description: When it first held this configuration. A later commit does not change that.
                      required:
                      - commits
                      type: object
                    maxItems: 16
                    type: array
                    description: Each outage that holds the write, also while the reason is another, such as a device that
                      is off.
                  dueConsents:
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
                    description: The consents that the write waits for. `status.verdict.consents` repeats them.
                  waitReason:
                    maxLength: 128
                    type: string
                    description: 'With the reason `Superseded`: the closed window, suspension or pause that the newer spec
                      waits for.'
                  needsSlot:
                    type: boolean
                    description: The device is not counted in the budgets, so the worker asks for a slot before it changes
                      the device.
                  harmlessOnly:
                    type: boolean
                    description: The slot was given without regard to the neighbors, so the worker asks again if its plan
                      is not `harmless`.
                  newSecrets:
                    items:
                      maxLength: 1024
                      type: string
                    maxItems: 256
                    type: array
                    description: 'With a slot for a spec that has secrets: the new values that it is for. For any other, the
                      worker asks again.'
                  singleUse:
                    type: boolean
                    description: The slot ends once the device has this generation, so the worker asks for another before
                      it repairs.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: The Sync's window closes then. The worker starts no write whose rollback timer would end
                      later.
                  stage:
                    description: Set if the Sync has `stages`.
                    properties:
                      name:
                        description: Name of the stage, or `others` if no stage selects the device.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      waitsFor:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: The device of an earlier stage that the write waits for.
                      commit:
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                        description: The commit that waits for that device. Absent if a new secret does.
                      notBefore:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: When the soak of that device ends, or else when the closed window opens.
                      soak:
                        description: Set if later stages wait for a soak of this device.
                        properties:
                          generation:
                            description: Generation with which the device was last seen in sync.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          inSyncSince:
                            format: date-time
                            maxLength: 35
                            pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                            type: string
                            description: Since when it was in sync then.
                          running:
                            description: The soaks that are not over.
                            items:
                              description: A change that the device has, and whose soak is not over.
                              properties:
                                change:
                                  description: A commit, or the value of a secret as in `plan.newSecrets`.
                                  maxLength: 1024
                                  type: string
                                since:
                                  format: date-time
                                  maxLength: 35
                                  pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                                  type: string
                                  description: Since when the device has been in sync with it. Absent until the soak can start
                                    again.
                              required:
                              - change
                              type: object
                            maxItems: 300
                            type: array
                          finished:
                            description: The changes whose soak is over.
                            items:
                              maxLength: 1024
                              type: string
                            maxItems: 300
                            type: array
                        type: object
                    required:
                    - name
                    type: object
                  halt:
                    description: The failure that halts this object, or that halted it before its last change.
                    properties:
                      digest:
                        description: Identifies this failure. The consent to go on refers to it.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      commit:
                        description: Commit whose change failed.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      config:
                        description: Namespace and name of the configuration on which it failed. The object may no longer
                          exist.
                        maxLength: 317
                        type: string
                      result:
                        description: Result of the write.
                        enum:
                        - Applied
                        - Unchanged
                        - Blocked
                        - Failed
                        - RolledBack
                        type: string
                      reason:
                        description: CamelCase reason for the result.
                        maxLength: 128
                        type: string
                      at:
                        description: Time of the result.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      content:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the configuration, CLI blocks and Secret references that failed, if they are
                          known.
                      harm:
                        maxLength: 256
                        type: string
                        description: What was lost, if the change broke the network. Such a halt starts the undo on other
                          devices, and the revert.
                      secret:
                        maxLength: 1024
                        type: string
                        description: 'Set if a new value of a secret failed, and not `commit`: that value, as in `plan.newSecrets`.'
                    required:
                    - digest
                    - commit
                    - config
                    - result
                    - at
                    type: object
                  restore:
                    enum:
                    - Held
                    - Released
                    type: string
                    description: '`Held` if it is not known what the device has, until it needs no change or a signed consent
                      names the plan.'
                  resumes:
                    enum:
                    - Record
                    - Owner
                    type: string
                    description: 'Set for an object that continues an earlier one, until the device has its spec.


                      `Record`: it is judged from the commit that the device had. `Owner`: it also owns what the earlier object
                      owned.'
                  formerNodes:
                    items:
                      maxLength: 12
                      type: string
                    maxItems: 5000
                    type: array
                    description: 'With `Owner`: hashes of the YANG paths that Git has removed from earlier specs. The worker
                      looks for them.'
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: Result of applying one generation to the device. The manager uses it to pace or halt the fleet.
                properties:
                  generation:
                    description: Generation of the spec that was applied.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: 'Result of the attempt.


                      `Blocked` means that nothing was sent, for example because the device is unreachable or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer to the value that was rejected, if known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  spentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Equals `generation` after a success by a worker that obeys `singleUse` and `harmlessOnly`
                      in a grant.
                  at:
                    description: Time of the result.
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
              networkCheck:
                description: The last comparison of the network before and after a write.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Degraded` means that something was lost, or that an expectation is not met.'
                    enum:
                    - Passed
                    - Degraded
                    - Unreadable
                    type: string
                  at:
                    description: Time of the comparison.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  settleSeconds:
                    description: Least time between the write and the comparison.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  compared:
                    description: Number of neighbors, interfaces and routes that were up before the write.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  findings:
                    description: The first 20 losses. With `Passed`, expectations that were unmet before too, and protocols
                      without state.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  proven:
                    description: The expectations that an earlier write has met. If one of them is down before a write, it
                      does not block it.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              checkGaps:
                description: What the check of the last write left out.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  entries:
                    description: One entry for each cause.
                    items:
                      description: Something that the check of a write left out.
                      properties:
                        cause:
                          description: Why it was left out.
                          enum:
                          - NoAnswer
                          - NoAccess
                          - Upgrading
                          - OtherWorker
                          - NotManaged
                          - TooMany
                          - Sampled
                          - StateUnreadable
                          - ChangedNearby
                          - ProtocolNotRead
                          - UnmetBefore
                          - TimerTooLong
                          - ModeReport
                          - ModeSkip
                          - CliBlocks
                          - Undo
                          type: string
                        names:
                          description: The first 20 devices, sessions or protocols. Empty for `Sampled`, and if the gap is
                            about the whole change.
                          items:
                            maxLength: 256
                            type: string
                          maxItems: 20
                          type: array
                        total:
                          description: Number of all of them.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      required:
                      - cause
                      type: object
                    maxItems: 32
                    type: array
                required:
                - generation
                type: object
                x-kubernetes-map-type: atomic
              heldRepair:
                maximum: 9007199254740992
                minimum: 0
                type: integer
                description: Set while this generation is held, and the worker asks for a slot to repair drift from the spec
                  before it.
              undo:
                description: Result of undoing this device's change, after the same commit broke the network at another device.
                properties:
                  generation:
                    description: Generation of the spec that was to be taken back.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Skipped` means that nothing was sent. After `Failed`, no other device of the commit goes
                      back.'
                    enum:
                    - Undone
                    - Skipped
                    - Failed
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  at:
                    description: Time of the result.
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
              inherited:
                type: boolean
                description: The worker has taken over what an earlier object owned, or has found that this is lost. See `grant.resumes`.
              ownership:
                maxLength: 524288
                type: string
                description: The leaves and list entries that this object owns on the device, encoded by the worker.
              attempt:
                maxLength: 524288
                type: string
                description: The worker's record of a write in progress; absent otherwise.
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
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
