# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxesoftwarerollouts.ops.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ops.cisco.vk
  names:
    kind: IOSXESoftwareRollout
    listKind: IOSXESoftwareRolloutList
    plural: iosxesoftwarerollouts
    singular: iosxesoftwarerollout
    categories:
    - gitops
    shortNames:
    - xerollout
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
    - name: Target
      type: string
      jsonPath: .spec.plan.targetVersion
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Planned
      type: integer
      jsonPath: .status.counts.planned
    - name: Succeeded
      type: integer
      jsonPath: .status.counts.succeeded
    - name: Failed
      type: integer
      jsonPath: .status.counts.failed
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Rolls out one software version to up to 500 IOS-XE devices.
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
            description: The rollout plan, its approvals and its controls.
            properties:
              plan:
                description: What to roll out, where and how fast. Immutable; create a new rollout to change it.
                properties:
                  requestedBy:
                    description: User who made the request. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Time of the request. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  targets:
                    description: The devices to upgrade, all in the namespace of the rollout.
                    properties:
                      selector:
                        description: Label selector for the CiscoDevices.
                        properties:
                          matchLabels:
                            additionalProperties:
                              maxLength: 63
                              type: string
                            description: Labels that must have exactly these values.
                            maxProperties: 32
                            type: object
                            x-kubernetes-validations:
                            - message: keys must have 1 to 96 characters
                              rule: self.all(key, key.size() >= 1 && key.size() <= 96)
                          matchExpressions:
                            description: Label requirements, all of which must hold.
                            items:
                              description: A requirement on the labels of a CiscoDevice.
                              properties:
                                key:
                                  description: Label key.
                                  maxLength: 96
                                  minLength: 1
                                  type: string
                                operator:
                                  description: How the label relates to `values`.
                                  enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                                  type: string
                                values:
                                  description: Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist.
                                  items:
                                    maxLength: 63
                                    pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                    type: string
                                  maxItems: 32
                                  type: array
                                  x-kubernetes-list-type: set
                              required:
                              - key
                              - operator
                              type: object
                              x-kubernetes-validations:
                              - message: In and NotIn need values, Exists and DoesNotExist take none
                                rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                            maxItems: 32
                            type: array
                        type: object
                      allowAll:
                        default: false
                        description: Must be true if the selector is empty, to confirm that all devices are meant, and false
                          otherwise.
                        type: boolean
                      maxTargets:
                        default: 100
                        description: Planning fails if more devices match. The fleet policy may set a lower limit.
                        maximum: 500
                        minimum: 1
                        type: integer
                      device:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the only CiscoDevice to upgrade. It needs an empty selector, and is its own canary.
                      devices:
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 500
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: set
                        description: Names of the CiscoDevices to upgrade. It needs an empty selector. Planning fails if one
                          does not exist.
                    required:
                    - selector
                    type: object
                    x-kubernetes-validations:
                    - message: 'give a selector that is not empty, or an empty one together with allowAll: true'
                      rule: has(self.device) || has(self.devices) || (has(self.allowAll) && self.allowAll) == ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0))
                    - message: device needs an empty selector, without allowAll
                      rule: '!has(self.device) || (!(has(self.allowAll) && self.allowAll) && ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0)))'
                    - message: devices needs an empty selector, without device and allowAll
                      rule: '!has(self.devices) || (!has(self.device) && !(has(self.allowAll) && self.allowAll) && ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0)))'
                  image:
                    description: The software image, identified by its digest.
                    properties:
                      sha256:
                        description: SHA-256 digest of the image file, in hex.
                        maxLength: 64
                        minLength: 64
                        pattern: ^[0-9a-f]{64}$
                        type: string
                      imageFamily:
                        description: 'Must equal the label operations.cisco.vk/image-family of every target.


                          With `targets.device`, the value `unspecified` accepts any family.'
                        maxLength: 63
                        minLength: 1
                        pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                        type: string
                      sources:
                        description: Locations of the image. Exactly one must have no device selector.
                        items:
                          description: 'A location of the image: a server, the worker''s image directory, or the flash of
                            each device.'
                          properties:
                            name:
                              description: Name of the source, unique in this plan.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            deviceSelector:
                              description: Devices that use this source. If omitted or empty, it serves every device that
                                no other source matches.
                              properties:
                                matchLabels:
                                  additionalProperties:
                                    maxLength: 63
                                    type: string
                                  description: Labels that must have exactly these values.
                                  maxProperties: 32
                                  type: object
                                  x-kubernetes-validations:
                                  - message: keys must have 1 to 96 characters
                                    rule: self.all(key, key.size() >= 1 && key.size() <= 96)
                                matchExpressions:
                                  description: Label requirements, all of which must hold.
                                  items:
                                    description: A requirement on the labels of a CiscoDevice.
                                    properties:
                                      key:
                                        description: Label key.
                                        maxLength: 96
                                        minLength: 1
                                        type: string
                                      operator:
                                        description: How the label relates to `values`.
                                        enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                        type: string
                                      values:
                                        description: Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist.
                                        items:
                                          maxLength: 63
                                          pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                          type: string
                                        maxItems: 32
                                        type: array
                                        x-kubernetes-list-type: set
                                    required:
                                    - key
                                    - operator
                                    type: object
                                    x-kubernetes-validations:
                                    - message: In and NotIn need values, Exists and DoesNotExist take none
                                      rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size()
                                        > 0)
                                  maxItems: 32
                                  type: array
                              type: object
                            priority:
                              description: If several sources match a device, the one with the lowest value is used.
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$
                              type: string
                              description: https or sftp URL of the image, without user information, query or fragment.
                            urlSecretRef:
                              description: Secret with the login and host key of the sftp server. Required for sftp and not
                                allowed for https.
                              properties:
                                name:
                                  description: Name of the Secret.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                            catalystCenter:
                              x-kubernetes-preserve-unknown-fields: true
                              description: 'An image stored in Catalyst Center. Not supported: a rollout that uses it is stored
                                but not planned.'
                              type: object
                            localPath:
                              maxLength: 128
                              minLength: 1
                              pattern: ^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$
                              type: string
                              description: Path of an image file that is already on each device. Nothing is sent to the device.
                            localPathSHA256:
                              maxLength: 64
                              pattern: ^[0-9a-f]{64}$
                              type: string
                              description: SHA-256 digest of the file at `localPath`. If given, it must equal `image.sha256`.
                            deviceFile:
                              description: An image file that is already on each device. It means the same as `localPath`
                                with `localPathSHA256`.
                              properties:
                                path:
                                  description: 'Path of the file on flash:, bootflash: or harddisk:.'
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$
                                  type: string
                                sha256:
                                  description: SHA-256 digest of the file, in hex.
                                  maxLength: 64
                                  minLength: 64
                                  pattern: ^[0-9a-f]{64}$
                                  type: string
                              required:
                              - path
                              - sha256
                              type: object
                            stored:
                              type: boolean
                              description: If true, the worker reads the image from its image directory, where it is stored
                                under `image.sha256`.
                          required:
                          - name
                          - priority
                          type: object
                          x-kubernetes-validations:
                          - message: 'give exactly one of url, localPath, deviceFile and catalystCenter, or stored: true'
                            rule: '(has(self.url) ? 1 : 0) + (has(self.localPath) ? 1 : 0) + (has(self.deviceFile) ? 1 : 0)
                              + (has(self.catalystCenter) ? 1 : 0) + (has(self.stored) && self.stored ? 1 : 0) == 1'
                          - message: localPathSHA256 is for localPath
                            rule: '!has(self.localPathSHA256) || has(self.localPath)'
                          - message: an sftp source needs urlSecretRef, any other source must not have it
                            rule: has(self.urlSecretRef) == (has(self.url) && self.url.startsWith('sftp://'))
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                    required:
                    - sha256
                    - imageFamily
                    - sources
                    type: object
                    x-kubernetes-validations:
                    - message: 'exactly one source must be for all devices: without deviceSelector, or with an empty one'
                      rule: self.sources.exists_one(source, !has(source.deviceSelector) || ((!has(source.deviceSelector.matchLabels)
                        || source.deviceSelector.matchLabels.size() == 0) && (!has(source.deviceSelector.matchExpressions)
                        || source.deviceSelector.matchExpressions.size() == 0)))
                  targetVersion:
                    description: Software version that the devices must run afterwards.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                    type: string
                  strategy:
                    default: Reload
                    description: 'How the version is activated.


                      `Reload` installs and reboots, `NoReboot` activates for the next boot, although a switch may reload
                      all the same,

                      and `PrepareOnly` installs and leaves activation to `activationWindow` or to a second approval.'
                    enum:
                    - Reload
                    - NoReboot
                    - PrepareOnly
                    type: string
                  rollbackOnFailure:
                    default: true
                    description: Activate the previous version again if the device boots into neither the target nor the previous
                      version.
                    type: boolean
                  installTimeoutSeconds:
                    default: 3600
                    description: Timeout for installing the image on one device. A transfer to it times out only after this
                      long without progress.
                    maximum: 86400
                    minimum: 60
                    type: integer
                  rebootTimeoutSeconds:
                    default: 1800
                    description: Timeout for one device to activate and reboot. A device that is later is still committed
                      while it can be.
                    maximum: 86400
                    minimum: 60
                    type: integer
                  maintenanceWindow:
                    description: Period in which a device's first change and every activation may start.
                    properties:
                      notBefore:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: No change starts before this time.
                      notAfter:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: No change starts after this time. Changes in progress continue.
                    type: object
                    x-kubernetes-validations:
                    - message: notBefore must not be later than notAfter
                      rule: '!has(self.notBefore) || !has(self.notAfter) || timestamp(self.notBefore) <= timestamp(self.notAfter)'
                  activationWindow:
                    description: Period in which the devices of a PrepareOnly plan are reloaded. The approval of the plan
                      covers these reloads.
                    properties:
                      notBefore:
                        description: No reload starts before this time.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      notAfter:
                        description: No reload starts after this time, until the window repeats.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      repeat:
                        enum:
                        - Daily
                        type: string
                        description: With `Daily`, the window opens at the same hours each day, until every device is upgraded.
                      timeZone:
                        maxLength: 64
                        minLength: 1
                        type: string
                        description: IANA time zone, such as Europe/Berlin, whose clock changes a repeated window follows.
                          The default is UTC.
                    required:
                    - notBefore
                    - notAfter
                    type: object
                    x-kubernetes-validations:
                    - message: timeZone is for a window that repeats
                      rule: '!has(self.timeZone) || has(self.repeat)'
                    - message: notBefore must be earlier than notAfter
                      rule: timestamp(self.notBefore) < timestamp(self.notAfter)
                  canaries:
                    description: The devices to upgrade first, for each cohort.
                    items:
                      description: The devices of one cohort that are upgraded first.
                      properties:
                        name:
                          description: 'The cohort: a value of the label operations.cisco.vk/qualification-cohort.'
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        devices:
                          description: Names of the canary CiscoDevices.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 100
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - devices
                      type: object
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  untried:
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                    description: Devices that go last, one at a time, and whose cohort needs no canary, such as a lone core
                      switch.
                  pauseAfterCanary:
                    default: true
                    description: Pause when the canaries are healthy, until a user resumes the rollout.
                    type: boolean
                  budgets:
                    description: Limits on how many devices the rollout affects concurrently. The fleet policy can only lower
                      them.
                    properties:
                      maxConcurrentTransfers:
                        default: 1
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        default: 1
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Additional limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      keepRedundantApart:
                        type: boolean
                        description: If true, devices that are cabled to each other or back each other up are never reloaded
                          at the same time.
                      inWaves:
                        type: boolean
                        description: 'If true, devices go in the waves of a configuration change, which double up to `maxUnavailable`.


                          The plan''s limits then replace those of the default fleet policy, but never an administrator''s.
                          It implies

                          `keepRedundantApart`, and a device waits while its redundant partner is down.'
                    type: object
                    default: {}
                  workloads:
                    description: How to handle workloads that run on a target.
                    properties:
                      policy:
                        default: BlockIfRunning
                        description: '`BlockIfRunning` does not upgrade a device that runs workloads. `Drain` evicts them
                          first.'
                        enum:
                        - BlockIfRunning
                        - Drain
                        type: string
                      drain:
                        description: Limits of a workload drain. None may exceed `workloadDrain` of the fleet policy.
                        properties:
                          namespaces:
                            description: Namespaces whose Pods may be evicted.
                            items:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          timeoutSeconds:
                            description: Timeout of the drain. Must be at least `maxTerminationGraceSeconds` + 120.
                            maximum: 7200
                            minimum: 300
                            type: integer
                          maxPods:
                            description: Maximum number of Pods to evict from one device.
                            maximum: 32
                            minimum: 1
                            type: integer
                          maxTerminationGraceSeconds:
                            description: Limit to which the termination grace period of an evicted Pod is shortened.
                            maximum: 600
                            minimum: 30
                            type: integer
                        required:
                        - namespaces
                        - timeoutSeconds
                        - maxPods
                        - maxTerminationGraceSeconds
                        type: object
                        x-kubernetes-validations:
                        - message: timeoutSeconds must be at least maxTerminationGraceSeconds + 120
                          rule: self.timeoutSeconds >= self.maxTerminationGraceSeconds + 120
                    type: object
                    x-kubernetes-validations:
                    - message: 'drain is needed with policy: Drain, and with no other'
                      rule: has(self.drain) == (has(self.policy) && self.policy == 'Drain')
                    default: {}
                  health:
                    description: Health requirements for the targets.
                    properties:
                      maxObservationAgeSeconds:
                        default: 300
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      canarySoakSeconds:
                        default: 600
                        description: How long a canary must stay healthy after its upgrade. 0 selects the default.
                        maximum: 604800
                        minimum: 0
                        type: integer
                      waveSoakSeconds:
                        default: 300
                        description: How long any other device must stay healthy after its upgrade. 0 selects the default.
                        maximum: 604800
                        minimum: 0
                        type: integer
                      network:
                        description: Network health that a target must show before each change and after the last one.
                        properties:
                          enabled:
                            description: Enforce the gate.
                            type: boolean
                          requireCompleteEvidence:
                            default: true
                            description: Reject network samples that are incomplete.
                            type: boolean
                          requiredInterfaces:
                            description: Interfaces that must appear in the sample.
                            items:
                              maxLength: 256
                              minLength: 1
                              pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requiredNeighbors:
                            description: Neighbors that must appear in the sample, by ID or by full adjacency identity.
                            items:
                              maxLength: 512
                              minLength: 1
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requireInterfacesUp:
                            type: boolean
                            description: Require the listed interfaces to be up, or all interfaces if none is listed.
                          requireNeighborsFull:
                            type: boolean
                            description: 'Require state `full` of the listed neighbors, or of all if none is listed.


                              A neighbor known only through CDP is never full.'
                          minimumHeadroomPercent:
                            maximum: 100
                            minimum: 0
                            type: integer
                            description: Minimum unused capacity of every required interface, in percent.
                        required:
                        - enabled
                        type: object
                        x-kubernetes-validations:
                        - message: minimumHeadroomPercent needs at least one of requiredInterfaces
                          rule: '!has(self.minimumHeadroomPercent) || (has(self.requiredInterfaces) && self.requiredInterfaces.size()
                            > 0)'
                      comparison:
                        description: 'Compares a device''s neighbors, interfaces and configuration before its reload and before
                          the install commit.


                          If this is omitted, the parts that can be read before the reload are compared.'
                        properties:
                          enabled:
                            description: If true, a device is not reloaded until all parts can be read. If false, nothing
                              is compared.
                            type: boolean
                          convergenceSeconds:
                            maximum: 3600
                            minimum: 1
                            type: integer
                            description: How long a loss may last after the boot before the upgrade is aborted. Defaults to
                              900.
                          ignore:
                            items:
                              maxLength: 256
                              minLength: 1
                              type: string
                            maxItems: 64
                            minItems: 1
                            type: array
                            description: Neighbors, interfaces and configuration paths that may be lost, as the findings name
                              them.
                        required:
                        - enabled
                        type: object
                    type: object
                    default: {}
                required:
                - requestedBy
                - requestedAt
                - targets
                - image
                - targetVersion
                - canaries
                type: object
                x-kubernetes-validations:
                - message: 'activationWindow is for strategy: PrepareOnly'
                  rule: '!has(self.activationWindow) || (has(self.strategy) && self.strategy == ''PrepareOnly'')'
                - message: with targets.device, that device is the only canary, of the cohort unspecified
                  rule: '!has(self.targets.device) || (self.canaries.size() == 1 && self.canaries[0].name == ''unspecified''
                    && self.canaries[0].devices == [self.targets.device])'
              approval:
                description: Approval to run exactly the published plan. Immutable once set.
                properties:
                  planHash:
                    description: Hash of the approved plan. Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  approvedBy:
                    description: User who approved. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
                    description: Time of the approval. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  acceptedRestarts:
                    items:
                      description: A hosted application that the upgrade may restart with its device.
                      properties:
                        device:
                          description: Name of the CiscoDevice.
                          maxLength: 253
                          minLength: 1
                          type: string
                        application:
                          description: Name of the application, as `show app-hosting list` has it.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - device
                      - application
                      type: object
                    maxItems: 400
                    type: array
                    description: Hosted applications that may restart. Any other application keeps its device from being upgraded.
                  acceptedDown:
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 500
                    type: array
                    description: 'Devices of `status.downDevices` that do not count as unavailable, if the plan has `budgets.inWaves`.


                      They still hold back their redundant partners, and still count in an administrator''s fleet policy.'
                  acceptedRemovals:
                    items:
                      description: Something that the upgrade may remove from flash.
                      properties:
                        name:
                          description: A version whose packages are inactive, or the path of an image that gitops-ctl copied,
                            as the preflight lists it.
                          maxLength: 128
                          minLength: 1
                          type: string
                        devices:
                          description: Names of the CiscoDevices.
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 500
                          minItems: 1
                          type: array
                      required:
                      - name
                      - devices
                      type: object
                    maxItems: 64
                    type: array
                    description: What may be removed from flash. Any other version stays. Copies that gitops-ctl made are
                      always removed.
                required:
                - planHash
                - approvedBy
                - approvedAt
                type: object
              activationApproval:
                description: Approval to activate the software of a PrepareOnly rollout within a time window. Immutable once
                  set.
                properties:
                  planHash:
                    description: Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  receipts:
                    description: The receipts of the prepared devices, one for every target.
                    items:
                      description: Reference to the record that the software was installed, but not activated, on one device.
                      properties:
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the IOSXESoftwareUpgrade that prepared the device.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          description: '`status.preparedReceipt.receiptHash` of that upgrade.'
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                  notBefore:
                    description: Start of the activation window.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  notAfter:
                    description: End of the activation window.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  approvedBy:
                    description: User who approved. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
                    description: Time of the approval. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - planHash
                - receipts
                - notBefore
                - notAfter
                - approvedBy
                - approvedAt
                type: object
                x-kubernetes-validations:
                - message: notBefore must be earlier than notAfter
                  rule: timestamp(self.notBefore) < timestamp(self.notAfter)
              preparationInvalidation:
                description: Request to abandon the prepared devices of a cancelled rollout. Nothing is deleted from the devices.
                properties:
                  planHash:
                    description: Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  requestedBy:
                    description: User who made the request. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Time of the request. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    description: Why the preparation is abandoned.
                    maxLength: 256
                    minLength: 1
                    type: string
                  receipts:
                    description: The receipts to invalidate.
                    items:
                      description: Reference to the record that the software was installed, but not activated, on one device.
                      properties:
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the IOSXESoftwareUpgrade that prepared the device.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          description: '`status.preparedReceipt.receiptHash` of that upgrade.'
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                required:
                - planHash
                - requestedBy
                - requestedAt
                - reason
                - receipts
                type: object
              recovery:
                description: Attestation by two people about a device whose upgrade outcome cannot be observed.
                properties:
                  leafUID:
                    description: UID of the IOSXESoftwareUpgrade, as listed in `status.targets`.
                    maxLength: 128
                    minLength: 1
                    type: string
                  claims:
                    description: All claims of that upgrade. Empty if it has none.
                    items:
                      description: Reference to an entry in the upgrade's `status.managedMutationClaims`.
                      properties:
                        stage:
                          description: Stage of the claim.
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
                          description: Time of the claim.
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                      required:
                      - stage
                      - claimedAt
                      type: object
                    maxItems: 6
                    type: array
                    x-kubernetes-list-map-keys:
                    - stage
                    x-kubernetes-list-type: map
                  outcome:
                    description: 'The attested outcome.


                      `DeviceRetired` means that the device will not return as this object. `OutcomeVerifiedByHand` means
                      that a person

                      verified that no operation is in progress on it.'
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  reason:
                    description: Why the recovery is needed.
                    maxLength: 256
                    minLength: 1
                    type: string
                required:
                - leafUID
                - claims
                - outcome
                - reason
                type: object
              control:
                description: Pauses, resumes or cancels the rollout.
                properties:
                  revision:
                    description: Must increase with every change to `control`. Revision 0 requests nothing.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                    description: Start no further device changes. Changes in progress continue.
                  cancel:
                    type: boolean
                    description: Cancel the rollout. This cannot be undone.
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                    description: User who made the request. The Sync fills it in from the signed commit.
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the request. The Sync fills it in from the signed commit.
                  reason:
                    maxLength: 256
                    type: string
                    description: Why the change was requested.
                required:
                - revision
                type: object
                x-kubernetes-validations:
                - message: 'revision 0 asks for nothing: no pause, cancel, requester, time or reason'
                  rule: self.revision > 0 || (!(has(self.pause) && self.pause) && !(has(self.cancel) && self.cancel) && !has(self.requestedBy)
                    && !has(self.requestedAt) && !has(self.reason))
                - message: a revision above 0 needs requestedBy and requestedAt
                  rule: self.revision == 0 || (has(self.requestedBy) && has(self.requestedAt))
            required:
            - plan
            type: object
            x-kubernetes-validations:
            - message: 'activationApproval is for plans with strategy: PrepareOnly'
              rule: '!has(self.activationApproval) || (has(self.plan.strategy) && self.plan.strategy == ''PrepareOnly'')'
            - message: a plan with activationWindow takes no activationApproval
              rule: '!has(self.activationApproval) || !has(self.plan.activationWindow)'
            - message: 'preparationInvalidation is for cancelled plans with strategy: PrepareOnly'
              rule: '!has(self.preparationInvalidation) || (has(self.plan.strategy) && self.plan.strategy == ''PrepareOnly''
                && has(self.control) && has(self.control.cancel) && self.control.cancel)'
            - message: 'plan must not change: another campaign is another rollout'
              rule: self.plan == oldSelf.plan
            - message: approval must neither change nor go away
              rule: '!has(oldSelf.approval) || (has(self.approval) && self.approval == oldSelf.approval)'
            - message: activationApproval must neither change nor go away
              rule: '!has(oldSelf.activationApproval) || (has(self.activationApproval) && self.activationApproval == oldSelf.activationApproval)'
            - message: preparationInvalidation must neither change nor go away
              rule: '!has(oldSelf.preparationInvalidation) || (has(self.preparationInvalidation) && self.preparationInvalidation
                == oldSelf.preparationInvalidation)'
            - message: control.revision must not fall, and control must not go away
              rule: '!has(oldSelf.control) || oldSelf.control.revision == 0 || (has(self.control) && self.control.revision
                >= oldSelf.control.revision)'
            - message: a change of control needs a larger revision than the live one
              rule: '!has(oldSelf.control) || !has(self.control) || self.control == oldSelf.control || self.control.revision
                > oldSelf.control.revision'
            - message: a cancelled campaign stays cancelled
              rule: '!has(oldSelf.control) || !has(oldSelf.control.cancel) || !oldSelf.control.cancel || (has(self.control)
                && has(self.control.cancel) && self.control.cancel)'
          status:
            description: Progress of the rollout. Only the manager writes it.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                enum:
                - AwaitingApproval
                - Paused
                - Executing
                - Soaking
                - Cancelling
                - Succeeded
                - Failed
                - Cancelled
                type: string
                description: Phase of the rollout.
              frozenPlan:
                description: The plan resolved against the fleet. Approvals refer to its hash. Immutable once set.
                properties:
                  hash:
                    description: Hash of the frozen plan.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  encodedSizeBytes:
                    description: Size of the encoded plan.
                    maximum: 655360
                    minimum: 1
                    type: integer
                  createdAt:
                    description: Time at which the plan was frozen.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  campaignGeneration:
                    description: Generation of the rollout when the plan was frozen.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: The fleet policy when the plan was frozen.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  riskGroupMembershipHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the members of the fleet policy's risk groups when the plan was frozen.
                  targets:
                    description: The target devices.
                    items:
                      description: A target device as it was when the plan was frozen.
                      properties:
                        deviceName:
                          description: Name of the CiscoDevice.
                          maxLength: 253
                          minLength: 1
                          type: string
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        deviceGeneration:
                          description: Generation of the CiscoDevice.
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        physicalIdentity:
                          description: Physical identity of the chassis.
                          maxLength: 128
                          minLength: 1
                          type: string
                        nodeName:
                          description: Name of the device's Node.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        nodeUID:
                          description: UID of the device's Node.
                          maxLength: 128
                          minLength: 1
                          type: string
                        driver:
                          enum:
                          - XE
                          description: Driver of the device.
                          type: string
                        imageFamily:
                          description: Value of the device's label operations.cisco.vk/image-family.
                          maxLength: 63
                          minLength: 1
                          type: string
                        source:
                          description: The image source that was selected for a target.
                          properties:
                            name:
                              description: Name of the source in `spec.plan.image.sources`.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            priority:
                              description: Priority of the source.
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              description: URL of the image, its path if it is on the device, or `sha256:DIGEST` if it is
                                in the image directory.
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$|^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$|^sha256:[0-9a-f]{64}$
                              type: string
                            sha256:
                              description: SHA-256 digest of the image file, in hex.
                              maxLength: 64
                              minLength: 64
                              pattern: ^[0-9a-f]{64}$
                              type: string
                            secretName:
                              maxLength: 253
                              minLength: 1
                              type: string
                              description: Name of the source's Secret. Set only for sftp.
                            secretUID:
                              maxLength: 128
                              minLength: 1
                              type: string
                              description: UID of the source's Secret. Set only for sftp.
                          required:
                          - name
                          - priority
                          - url
                          - sha256
                          type: object
                          x-kubernetes-validations:
                          - message: an sftp source is frozen with name and UID of its Secret, an https source without
                            rule: has(self.secretName) == self.url.startsWith('sftp://') && has(self.secretUID) == self.url.startsWith('sftp://')
                        qualificationCohort:
                          description: Value of the device's label operations.cisco.vk/qualification-cohort.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          type: string
                        workerProtocolVersion:
                          description: Rollout protocol that the device's worker supports.
                          maxLength: 32
                          minLength: 1
                          type: string
                        projectionHash:
                          description: Hash of the labels projected onto the Node.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        topology:
                          description: The device's values of the topology labels that the fleet policy requires.
                          items:
                            description: One topology label of a target.
                            properties:
                              key:
                                description: Label key.
                                maxLength: 96
                                minLength: 1
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                type: string
                              value:
                                description: Label value.
                                maxLength: 63
                                minLength: 1
                                pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                type: string
                            required:
                            - key
                            - value
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-map-keys:
                          - key
                          x-kubernetes-list-type: map
                        riskGroups:
                          description: Risk groups of the fleet policy that the device belongs to.
                          items:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          maxItems: 16
                          type: array
                        maxTransferBytesPerSecond:
                          maximum: 1099511627776
                          minimum: 1
                          type: integer
                          description: Rate limit of the image transfer. Omitted if there is none.
                        canaryCohort:
                          maxLength: 63
                          type: string
                          description: Cohort for which the device is a canary. Omitted for other devices.
                        wave:
                          description: 0 for canaries, 2 for untried devices, and 1 for all others.
                          maximum: 100
                          minimum: 0
                          type: integer
                        childName:
                          description: Name of the IOSXESoftwareUpgrade that is created for the device.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - deviceName
                      - deviceUID
                      - deviceGeneration
                      - physicalIdentity
                      - nodeName
                      - nodeUID
                      - driver
                      - imageFamily
                      - source
                      - qualificationCohort
                      - workerProtocolVersion
                      - projectionHash
                      - topology
                      - wave
                      - childName
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                required:
                - hash
                - encodedSizeBytes
                - createdAt
                - campaignGeneration
                - policy
                - targets
                type: object
                x-kubernetes-map-type: atomic
              intentHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the requested plan without cluster-specific values such as UIDs. Equivalent plans have
                  the same hash.
              effectivePolicy:
                description: The fleet policy limits currently in effect for this rollout.
                properties:
                  epoch:
                    description: Policy epoch. It increases with each policy change that takes effect.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: A snapshot of the fleet policy and its limits.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  updatedAt:
                    description: Time at which this epoch took effect.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - epoch
                - policy
                - updatedAt
                type: object
              policyTransition:
                description: A pending policy change. No device is admitted until all unused grants of the old epoch are revoked.
                properties:
                  epoch:
                    description: The next policy epoch.
                    maximum: 9007199254740992
                    minimum: 2
                    type: integer
                  policy:
                    description: The fleet policy that will take effect.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  startedAt:
                    description: Time at which the transition started.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - epoch
                - policy
                - startedAt
                type: object
              approval:
                description: Result of validating `spec.approval`.
                properties:
                  planHash:
                    description: Plan hash that the approval names.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    description: True if the approval is valid.
                    type: boolean
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  validatedAt:
                    description: Time at which the approval was validated.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: The approver, according to the signed commit.
                    maxLength: 253
                    type: string
                  commit:
                    description: Commit that introduced the approval.
                    maxLength: 64
                    type: string
                required:
                - planHash
                - valid
                - reason
                - validatedAt
                type: object
              activation:
                description: Result of validating `spec.activationApproval`. Once accepted, it holds until its signer or commit
                  is revoked.
                properties:
                  planHash:
                    description: Plan hash that the approval names.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    description: True if the approval is valid.
                    type: boolean
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  validatedAt:
                    description: Time at which the approval was validated.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: The approver, according to the signed commit.
                    maxLength: 253
                    type: string
                  commit:
                    description: Commit that introduced the approval.
                    maxLength: 64
                    type: string
                  authorizationHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the approved receipts, window and approver.
                required:
                - planHash
                - valid
                - reason
                - validatedAt
                type: object
              control:
                description: Progress of propagating `spec.control` to the upgrades.
                properties:
                  requestedRevision:
                    description: Revision of `spec.control`.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  effectiveRevision:
                    description: Control revision that is in effect on every upgrade.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pausePending:
                    type: boolean
                    description: True if a pause was requested and is not yet in effect on every upgrade.
                  paused:
                    type: boolean
                    description: True if the pause is in effect.
                  cancellationPending:
                    type: boolean
                    description: True if cancellation was requested and is not yet in effect on every upgrade.
                  cancelled:
                    type: boolean
                    description: True if the cancellation is in effect.
                required:
                - requestedRevision
                - effectiveRevision
                type: object
              counts:
                description: Number of targets in each phase. Zero counts are omitted.
                properties:
                  total:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Number of targets.
                  planned:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Planned or WaitingForAdmission.
                  admitted:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Admitted.
                  inProgress:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Running, Soaking or Cancelling.
                  succeeded:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Succeeded.
                  failed:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Failed.
                  blocked:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Blocked.
                  cancelled:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Cancelled.
                type: object
              expectedWaves:
                maximum: 500
                minimum: 0
                type: integer
                description: Number of waves in which the cabling lets the devices of a plan with `budgets.inWaves` reload.
              downDevices:
                description: For such a plan, the devices that are down, except those that it is upgrading.
                items:
                  description: A device of the fleet that does not answer.
                  properties:
                    name:
                      description: Name of the CiscoDevice, as `namespace/name` if it is in another namespace.
                      maxLength: 253
                      minLength: 1
                      type: string
                    holdsBack:
                      description: Targets that are not reloaded while it is down, because it is their redundant partner.
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 16
                      type: array
                  required:
                  - name
                  type: object
                maxItems: 500
                type: array
              returnedDevices:
                description: Devices of `approval.acceptedDown` that were seen healthy since. They count if they go down again.
                items:
                  maxLength: 253
                  minLength: 1
                  type: string
                maxItems: 500
                type: array
              targets:
                description: Progress of each target, in the order of the frozen plan.
                items:
                  description: Progress of one target.
                  properties:
                    deviceName:
                      description: Name of the CiscoDevice.
                      maxLength: 253
                      minLength: 1
                      type: string
                    deviceUID:
                      description: UID of the CiscoDevice.
                      maxLength: 128
                      minLength: 1
                      type: string
                    leafName:
                      description: Name of the target's IOSXESoftwareUpgrade.
                      maxLength: 253
                      type: string
                    leafUID:
                      description: UID of the target's IOSXESoftwareUpgrade, once it exists.
                      maxLength: 128
                      type: string
                    phase:
                      description: Phase of the target.
                      enum:
                      - Planned
                      - WaitingForAdmission
                      - Admitted
                      - Running
                      - Soaking
                      - Succeeded
                      - Failed
                      - Blocked
                      - Cancelling
                      - Cancelled
                      type: string
                    reason:
                      description: CamelCase reason for the phase.
                      maxLength: 128
                      type: string
                    message:
                      description: Human-readable explanation of the phase.
                      maxLength: 512
                      type: string
                    lastTransitionTime:
                      description: Time of the target's last transition.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    transferPercent:
                      maximum: 100
                      minimum: 0
                      type: integer
                      description: How much of the image was sent, while it is being sent.
                    abortTimerEndsAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the device reloads the previous version unless it is committed.
                  required:
                  - deviceName
                  - deviceUID
                  - phase
                  - lastTransitionTime
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - deviceUID
                x-kubernetes-list-type: map
              recoveries:
                description: Progress of each recovery requested in `spec.recovery`.
                items:
                  description: Progress of one recovery.
                  properties:
                    leafUID:
                      description: UID of the IOSXESoftwareUpgrade being recovered.
                      maxLength: 128
                      minLength: 1
                      type: string
                    deviceUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                      description: UID of its CiscoDevice. Omitted if the upgrade does not belong to this rollout.
                    outcome:
                      description: The attested outcome.
                      enum:
                      - DeviceRetired
                      - OutcomeVerifiedByHand
                      type: string
                    state:
                      description: '`Held` until the recovery is valid, `Accepted` while it is executed, and `Settled` when
                        it is complete.'
                      enum:
                      - Held
                      - Accepted
                      - Settled
                      type: string
                    reason:
                      description: CamelCase reason for the state.
                      maxLength: 128
                      type: string
                    persons:
                      description: People who attested the outcome.
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 8
                      type: array
                    commit:
                      description: Commit that introduced the recovery.
                      maxLength: 64
                      type: string
                    recordedAt:
                      description: Time at which the recovery was recorded.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    settledAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the recovery completed.
                  required:
                  - leafUID
                  - outcome
                  - state
                  - recordedAt
                  type: object
                  x-kubernetes-validations:
                  - message: a recovery goes from Held to Accepted to Settled, and never back
                    rule: oldSelf.state == 'Held' || self.state == 'Settled' || (oldSelf.state == 'Accepted' && self.state
                      == 'Accepted')
                  - message: the outcome of an accepted recovery must not change
                    rule: oldSelf.state == 'Held' || (self.outcome == oldSelf.outcome && self.deviceUID == oldSelf.deviceUID)
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - leafUID
                x-kubernetes-list-type: map
              conditions:
                description: Current conditions of the object.
                items:
                  description: One condition of a rollout.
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
                      maxLength: 512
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
              message:
                description: Human-readable summary of the rollout's state.
                maxLength: 512
                type: string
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
            x-kubernetes-validations:
            - message: policyTransition must be to the epoch after the one in force
              rule: '!has(self.policyTransition) || (has(self.effectivePolicy) && self.policyTransition.epoch == self.effectivePolicy.epoch
                + 1)'
            - message: a published plan must neither change nor go away
              rule: '!has(oldSelf.frozenPlan) || (has(self.frozenPlan) && self.frozenPlan == oldSelf.frozenPlan)'
            - message: intentHash must not change or go away once it is set
              rule: '!has(oldSelf.intentHash) || (has(self.intentHash) && self.intentHash == oldSelf.intentHash)'
            - message: the policy epoch must neither fall nor go away
              rule: '!has(oldSelf.effectivePolicy) || (has(self.effectivePolicy) && self.effectivePolicy.epoch >= oldSelf.effectivePolicy.epoch)'
            - message: an accepted recovery must not go away
              rule: '!has(oldSelf.recoveries) || oldSelf.recoveries.all(old, old.state == ''Held'' || (has(self.recoveries)
                && self.recoveries.exists(new, new.leafUID == old.leafUID)))'
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: approval.planHash must be the hash of the published plan, status.frozenPlan.hash
          rule: '!has(self.spec.approval) || (has(self.status) && has(self.status.frozenPlan) && self.status.frozenPlan.hash
            == self.spec.approval.planHash)'
        - message: preparationInvalidation needs the hash of the published plan and the phase Cancelled
          rule: '!has(self.spec.preparationInvalidation) || (has(self.status) && has(self.status.frozenPlan) && self.status.frozenPlan.hash
            == self.spec.preparationInvalidation.planHash && has(self.status.phase) && self.status.phase == ''Cancelled'')'
        - message: recovery needs a campaign that has targets
          rule: '!has(self.spec.recovery) || (has(self.status) && has(self.status.targets) && size(self.status.targets) >
            0)'
        - message: the status must not be taken away
          rule: '!has(oldSelf.status) || has(self.status)'
        - message: recovery.leafUID must be the UID of a leaf in status.targets
          rule: '!has(self.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || (has(self.status) && has(self.status.targets) && self.status.targets.exists(target,
            has(target.leafUID) && target.leafUID == self.spec.recovery.leafUID))'
        - message: an accepted recovery must neither change nor go away; once it is settled, only one for another leaf may
            replace it
          rule: '!has(oldSelf.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || !has(oldSelf.status) || !has(oldSelf.status.recoveries) || !oldSelf.status.recoveries.exists(entry,
            entry.leafUID == oldSelf.spec.recovery.leafUID && (entry.state == ''Accepted'' || (entry.state == ''Settled''
            && !(has(self.spec.recovery) && self.spec.recovery.leafUID != oldSelf.spec.recovery.leafUID))))'
        - message: there is an accepted or settled recovery for this leaf already
          rule: '!has(self.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || !has(self.status) || !has(self.status.recoveries) || !self.status.recoveries.exists(entry,
            entry.leafUID == self.spec.recovery.leafUID && entry.state != ''Held'')'
