# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxesoftwareupgrades.ops.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ops.cisco.vk
  names:
    kind: IOSXESoftwareUpgrade
    listKind: IOSXESoftwareUpgradeList
    plural: iosxesoftwareupgrades
    singular: iosxesoftwareupgrade
    categories:
    - gitops
    shortNames:
    - xeupgrade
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
    - name: Target
      type: string
      jsonPath: .spec.targetVersion
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Running
      type: string
      jsonPath: .status.runningVersion
      description: Version that the device runs
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Progress
      type: integer
      jsonPath: .status.transferProgress.percent
      priority: 1
    - name: Admission
      type: string
      jsonPath: .status.managerAdmission.state
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: One device and one operation of a campaign; only leaves that the manager made are run.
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
            description: What is done to one device.
            properties:
              deviceRef:
                description: A CiscoDevice of the same namespace.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              imageSource:
                description: 'Where the image comes from: one of `url`, `configMapRef`, `preinstalled`, `deviceFile` and `localPath`.'
                properties:
                  url:
                    maxLength: 2048
                    minLength: 1
                    pattern: ^(https?|tftp|ftp|scp|sftp)://[^/?#@]+([/?#][^@]*)?$
                    type: string
                  sha256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: Digest of what `url` serves.
                  urlSecretRef:
                    description: An object of the same namespace.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  configMapRef:
                    description: An object of the same namespace.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  preinstalled:
                    description: The version is on the device already, and is only activated.
                    type: object
                  deviceFile:
                    description: A file that lies on the device.
                    properties:
                      path:
                        maxLength: 128
                        minLength: 1
                        pattern: ^(flash|bootflash|harddisk):.+$
                        type: string
                      sha256:
                        maxLength: 64
                        minLength: 64
                        pattern: ^[0-9a-f]{64}$
                        type: string
                    required:
                    - path
                    - sha256
                    type: object
                  localPath:
                    maxLength: 128
                    minLength: 1
                    pattern: ^(flash|bootflash|harddisk):.+$
                    type: string
                    description: 'Deprecated: use `preinstalled` or `deviceFile`.'
                  localPathSHA256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: Deprecated.
                type: object
                x-kubernetes-validations:
                - message: give exactly one of url, configMapRef, preinstalled, deviceFile and localPath
                  rule: '(has(self.url) ? 1 : 0) + (has(self.configMapRef) ? 1 : 0) + (has(self.preinstalled) ? 1 : 0) + (has(self.deviceFile)
                    ? 1 : 0) + (has(self.localPath) ? 1 : 0) == 1'
                - message: sha256 is needed with url, and with nothing else
                  rule: has(self.url) == has(self.sha256)
                - message: urlSecretRef is for ftp, scp and sftp
                  rule: '!has(self.urlSecretRef) || (has(self.url) && self.url.matches(''^(ftp|scp|sftp)://''))'
                - message: localPathSHA256 is for localPath
                  rule: '!has(self.localPathSHA256) || has(self.localPath)'
              targetVersion:
                maxLength: 128
                minLength: 1
                pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                type: string
              maxTransferBytesPerSecond:
                maximum: 1099511627776
                minimum: 1
                type: integer
              requireNetworkEvidence:
                default: false
                description: 'True: no change begins without fresh evidence of the network around the device.'
                type: boolean
              strategy:
                default: Reload
                description: '`ISSU` is refused before anything is sent.'
                enum:
                - Reload
                - ISSU
                - NoReboot
                - PrepareOnly
                type: string
              rollbackOnFailure:
                default: true
                type: boolean
              maintenanceWindow:
                description: When device changes may begin.
                properties:
                  notBefore:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: After this no further change begins; one that has begun goes on.
                type: object
                x-kubernetes-validations:
                - message: notBefore must not be later than notAfter
                  rule: '!has(self.notBefore) || !has(self.notAfter) || timestamp(self.notBefore) <= timestamp(self.notAfter)'
              resumePolicy:
                default: Retry
                description: Deprecated and ignored.
                enum:
                - Retry
                - Abort
                type: string
              maxRetries:
                default: 3
                description: Deprecated and ignored.
                maximum: 10
                minimum: 0
                type: integer
              installTimeoutSeconds:
                default: 3600
                maximum: 86400
                minimum: 60
                type: integer
              rebootTimeoutSeconds:
                default: 1800
                maximum: 86400
                minimum: 60
                type: integer
            required:
            - deviceRef
            - imageSource
            - targetVersion
            type: object
            x-kubernetes-validations:
            - message: must not change
              rule: self == oldSelf
          status:
            description: Where the operation stands.
            properties:
              phase:
                enum:
                - Pending
                - Resolving
                - Staging
                - Transferring
                - TransferInterrupted
                - Validating
                - Activating
                - AwaitingReachability
                - Verifying
                - RollingBack
                - Succeeded
                - Failed
                - PreflightFailed
                - ValidationFailed
                - RolledBack
                - RebootTimeout
                - Cancelled
                - Prepared
                - PreparedInvalidated
                - StagedForNextBoot
                type: string
              executionModel:
                maxLength: 63
                type: string
                description: '`AtMostOnceV1`; another value is left alone.'
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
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
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              transferProgress:
                description: Bytes of the image that went to the device.
                properties:
                  bytesTransferred:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  totalBytes:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  percent:
                    maximum: 100
                    minimum: 0
                    type: integer
                required:
                - bytesTransferred
                type: object
              sourceDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
              sourceSize:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              preparedReceipt:
                description: Proof of an installed and not activated version.  It permits no activation.
                properties:
                  protocolVersion:
                    enum:
                    - prepare-v1
                    type: string
                  upgradeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUID:
                    maxLength: 128
                    type: string
                  physicalIdentity:
                    maxLength: 128
                    type: string
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  campaignUID:
                    maxLength: 128
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  managedProtocolVersion:
                    enum:
                    - rollout-v1
                    - rollout-byte-pacing-v1
                    - rollout-staged-activation-v1
                    - rollout-network-evidence-v1
                    type: string
                  policyUID:
                    maxLength: 128
                    type: string
                  policyResourceVersion:
                    maxLength: 128
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  workerRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceDigest:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSize:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  sourceIdentityHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSecretUID:
                    maxLength: 128
                    type: string
                  trustIdentityHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  contentBinding:
                    enum:
                    - source-digest-install-claim-v1
                    type: string
                  targetVersion:
                    maxLength: 128
                    type: string
                  validatedVersion:
                    maxLength: 128
                    type: string
                  runningVersion:
                    maxLength: 128
                    type: string
                  individualSupervisorInstall:
                    type: boolean
                  primarySupervisorInstalled:
                    type: boolean
                  standbySupervisorInstalled:
                    type: boolean
                  standbySupervisorID:
                    maxLength: 128
                    type: string
                  standbyRunningVersion:
                    maxLength: 128
                    type: string
                  installStartedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  stagingOperationID:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  managedMutationClaims:
                    items:
                      description: One device change that the worker was about to make; made at most once.
                      properties:
                        stage:
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        reservationID:
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                          type: string
                        policyEpoch:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        controlRevision:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        claimedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                      required:
                      - stage
                      - reservationID
                      - policyEpoch
                      - controlRevision
                      - claimedAt
                      type: object
                    maxItems: 3
                    type: array
                    x-kubernetes-list-map-keys:
                    - stage
                    x-kubernetes-list-type: map
                  preparedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  receiptHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                required:
                - protocolVersion
                - upgradeUID
                - deviceUID
                - sourceDigest
                - sourceIdentityHash
                - contentBinding
                - targetVersion
                - validatedVersion
                - runningVersion
                - primarySupervisorInstalled
                - installStartedAt
                - preparedAt
                - receiptHash
                type: object
                x-kubernetes-validations:
                - message: campaignUID and planHash come together or not at all
                  rule: has(self.campaignUID) == has(self.planHash)
              stagingOperationID:
                maxLength: 36
                minLength: 36
                pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                type: string
              stagingRequested:
                type: boolean
              inventoryState:
                enum:
                - Absent
                - Present
                - Installed
                - ProvisionedUncommitted
                - ProvisionedCommitted
                - InProgress
                - Invalid
                - Unknown
                type: string
              runningVersion:
                maxLength: 128
                type: string
              previousVersion:
                maxLength: 128
                type: string
              validatedVersion:
                maxLength: 128
                type: string
              stackMembers:
                description: Chassis serial numbers of a stack before the upgrade. All must be back before the commit. Empty
                  for one chassis.
                items:
                  maxLength: 128
                  type: string
                maxItems: 32
                type: array
              individualSupervisorInstall:
                type: boolean
              primarySupervisorInstallRequested:
                type: boolean
              standbySupervisorInstallRequested:
                type: boolean
              primarySupervisorInstalled:
                type: boolean
              standbySupervisorInstalled:
                type: boolean
              primarySupervisorActivationRequested:
                type: boolean
              standbySupervisorActivationRequested:
                type: boolean
              standbySupervisorActivated:
                type: boolean
              noRebootActivationAccepted:
                type: boolean
              rollbackActivationRequested:
                type: boolean
              startTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              installStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              activationControlStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              activationStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              rollbackStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              completionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              failureReason:
                maxLength: 128
                type: string
              message:
                maxLength: 2000
                type: string
              retryCount:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Unused.
              workerControl:
                description: What the worker has seen, and what it will do.
                properties:
                  observedAdmissionState:
                    enum:
                    - Pending
                    - Granted
                    - Revoked
                    - Settled
                    type: string
                  observedPolicyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  effectiveState:
                    enum:
                    - Denied
                    - Ready
                    - Paused
                    - Cancelled
                    - Claimed
                    - Settled
                    type: string
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  message:
                    maxLength: 256
                    type: string
                required:
                - observedAdmissionState
                - observedPolicyEpoch
                - observedControlRevision
                - observedWorkerConfigRevision
                - effectiveState
                - updatedAt
                type: object
              workerDrain:
                description: 'The worker''s side of a drain: what runs on the device.'
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    type: string
                  observedSessionToken:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  observedPolicyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedWorkerPodUID:
                    maxLength: 128
                    type: string
                  inventoryRevision:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  inventoryObservedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  inventoryComplete:
                    type: boolean
                  remainingAuthorizedPodUIDs:
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  foreignDeviceWorkloadCount:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  unknownDeviceWorkloadCount:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 256
                    type: string
                required:
                - protocolVersion
                - observedSessionToken
                - observedPolicyEpoch
                - observedControlRevision
                - observedWorkerConfigRevision
                - inventoryRevision
                - inventoryObservedAt
                - inventoryComplete
                - updatedAt
                type: object
                x-kubernetes-validations:
                - message: a change of the inventory needs a larger inventoryRevision
                  rule: self == oldSelf || self.inventoryRevision > oldSelf.inventoryRevision
                - message: the session of the inventory must not change
                  rule: self.protocolVersion == oldSelf.protocolVersion && self.observedSessionToken == oldSelf.observedSessionToken
                    && self.observedPolicyEpoch == oldSelf.observedPolicyEpoch
                - message: observedControlRevision must never fall
                  rule: '!has(oldSelf.observedControlRevision) || (has(self.observedControlRevision) && self.observedControlRevision
                    >= oldSelf.observedControlRevision)'
              managedMutationClaims:
                items:
                  description: A claim of this leaf; nothing of it ever changes.
                  properties:
                    stage:
                      enum:
                      - Staging
                      - PrimaryInstall
                      - StandbyInstall
                      - StandbyActivation
                      - PrimaryActivation
                      - RollbackActivation
                      type: string
                    reservationID:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                      type: string
                    policyEpoch:
                      maximum: 9007199254740992
                      minimum: 1
                      type: integer
                    controlRevision:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    claimedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - stage
                  - reservationID
                  - policyEpoch
                  - controlRevision
                  - claimedAt
                  type: object
                  x-kubernetes-validations:
                  - message: a claim must not change
                    rule: self.reservationID == oldSelf.reservationID && self.policyEpoch == oldSelf.policyEpoch && self.controlRevision
                      == oldSelf.controlRevision && self.claimedAt == oldSelf.claimedAt
                maxItems: 6
                type: array
                x-kubernetes-list-map-keys:
                - stage
                x-kubernetes-list-type: map
              preparedInvalidation:
                description: What the worker saw on the device.
                properties:
                  requestHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  nativeEvidenceHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  workerRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  workerPodUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  runningVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                  targetState:
                    enum:
                    - Absent
                    - Installed
                    type: string
                required:
                - requestHash
                - nativeEvidenceHash
                - observedAt
                - workerRevision
                - workerPodUID
                - runningVersion
                - targetState
                type: object
              installCommit:
                description: The at-most-once marker of the install commit.
                properties:
                  state:
                    enum:
                    - Requested
                    - Committed
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Absent when the device committed without our request.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - state
                type: object
                x-kubernetes-validations:
                - message: a requested commit needs requestedAt
                  rule: self.state != 'Requested' || has(self.requestedAt)
                - message: requestedAt must not change or go away once it is set
                  rule: '!has(oldSelf.requestedAt) || (has(self.requestedAt) && self.requestedAt == oldSelf.requestedAt)'
                - message: a commit stays committed
                  rule: oldSelf.state == 'Requested' || self.state == 'Committed'
                - message: what was requested must not be taken back
                  rule: oldSelf.state != 'Requested' || has(self.requestedAt)
              managerAdmission:
                description: Whether the worker may change the device, and for which campaign, device and policy.
                properties:
                  state:
                    enum:
                    - Pending
                    - Granted
                    - Revoked
                    - Settled
                    type: string
                  protocolVersion:
                    enum:
                    - rollout-v1
                    - rollout-byte-pacing-v1
                    - rollout-staged-activation-v1
                    - rollout-network-evidence-v1
                    type: string
                  campaignUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  policyUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  policyResourceVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  ledgerUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  topologyLockID:
                    maxLength: 32
                    minLength: 32
                    pattern: ^[0-9a-f]{32}$
                    type: string
                  leafUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  physicalIdentity:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  revocationReason:
                    enum:
                    - PolicyEpochTransition
                    - AdministratorPolicyChanged
                    - SourceIdentityChanged
                    - CampaignCancelled
                    - TargetIdentityChanged
                    - CampaignTargetFailed
                    - RecoveryAttested
                    type: string
                  networkEvidenceHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  networkEvidenceProducerRevision:
                    maxLength: 128
                    minLength: 1
                    type: string
                  networkEvidenceWorkerPodUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  networkEvidenceSampleSequence:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  networkEvidenceNotAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - state
                - policyEpoch
                - deviceGeneration
                - updatedAt
                type: object
                x-kubernetes-validations:
                - message: a Granted admission needs its protocol, all identities, the policy version, lock and control revision
                  rule: self.state != 'Granted' || (has(self.protocolVersion) && has(self.campaignUID) && has(self.planHash)
                    && has(self.policyUID) && has(self.ledgerUID) && has(self.reservationID) && has(self.leafUID) && has(self.deviceUID)
                    && has(self.physicalIdentity) && has(self.nodeUID) && has(self.policyResourceVersion) && has(self.topologyLockID)
                    && has(self.controlRevision))
                - message: a Pending admission needs topologyLockID
                  rule: self.state != 'Pending' || has(self.topologyLockID)
                - message: revocationReason is needed with the state Revoked, and with no other
                  rule: (self.state == 'Revoked') == has(self.revocationReason)
                - message: the five members of the network evidence come together or not at all
                  rule: has(self.networkEvidenceProducerRevision) == has(self.networkEvidenceHash) && has(self.networkEvidenceWorkerPodUID)
                    == has(self.networkEvidenceHash) && has(self.networkEvidenceSampleSequence) == has(self.networkEvidenceHash)
                    && has(self.networkEvidenceNotAfter) == has(self.networkEvidenceHash)
                - message: a Pending admission must not carry network evidence
                  rule: self.state != 'Pending' || !has(self.networkEvidenceHash)
                - message: an admission goes from Pending to Granted or Revoked to Settled; Revoked becomes Pending again
                    only for a new policy epoch
                  rule: self.state == oldSelf.state || (oldSelf.state == 'Revoked' && has(oldSelf.revocationReason) && oldSelf.revocationReason
                    == 'PolicyEpochTransition' && self.state == 'Pending' && self.policyEpoch > oldSelf.policyEpoch) || (oldSelf.state
                    == 'Pending' && self.state in ['Granted', 'Revoked']) || (oldSelf.state == 'Granted' && self.state in
                    ['Revoked', 'Settled']) || (oldSelf.state == 'Revoked' && self.state == 'Settled')
                - message: protocolVersion must not change or go away once it is set
                  rule: '!has(oldSelf.protocolVersion) || (has(self.protocolVersion) && self.protocolVersion == oldSelf.protocolVersion)'
                - message: campaignUID must not change or go away once it is set
                  rule: '!has(oldSelf.campaignUID) || (has(self.campaignUID) && self.campaignUID == oldSelf.campaignUID)'
                - message: planHash must not change or go away once it is set
                  rule: '!has(oldSelf.planHash) || (has(self.planHash) && self.planHash == oldSelf.planHash)'
                - message: policyUID must not change or go away once it is set
                  rule: '!has(oldSelf.policyUID) || (has(self.policyUID) && self.policyUID == oldSelf.policyUID)'
                - message: ledgerUID must not change or go away once it is set
                  rule: '!has(oldSelf.ledgerUID) || (has(self.ledgerUID) && self.ledgerUID == oldSelf.ledgerUID)'
                - message: reservationID must not change or go away once it is set
                  rule: '!has(oldSelf.reservationID) || (has(self.reservationID) && self.reservationID == oldSelf.reservationID)'
                - message: leafUID must not change or go away once it is set
                  rule: '!has(oldSelf.leafUID) || (has(self.leafUID) && self.leafUID == oldSelf.leafUID)'
                - message: deviceUID must not change or go away once it is set
                  rule: '!has(oldSelf.deviceUID) || (has(self.deviceUID) && self.deviceUID == oldSelf.deviceUID)'
                - message: physicalIdentity must not change or go away once it is set
                  rule: '!has(oldSelf.physicalIdentity) || (has(self.physicalIdentity) && self.physicalIdentity == oldSelf.physicalIdentity)'
                - message: nodeUID must not change or go away once it is set
                  rule: '!has(oldSelf.nodeUID) || (has(self.nodeUID) && self.nodeUID == oldSelf.nodeUID)'
                - message: policyResourceVersion changes only when a leaf is re-armed for a new policy epoch
                  rule: '!has(oldSelf.policyResourceVersion) || (has(self.policyResourceVersion) && self.policyResourceVersion
                    == oldSelf.policyResourceVersion) || (has(self.policyResourceVersion) && (oldSelf.state == ''Revoked''
                    && has(oldSelf.revocationReason) && oldSelf.revocationReason == ''PolicyEpochTransition'' && self.state
                    == ''Pending'' && self.policyEpoch > oldSelf.policyEpoch))'
                - message: topologyLockID changes only when a leaf is re-armed for a new policy epoch
                  rule: '!has(oldSelf.topologyLockID) || (has(self.topologyLockID) && self.topologyLockID == oldSelf.topologyLockID)
                    || (has(self.topologyLockID) && (oldSelf.state == ''Revoked'' && has(oldSelf.revocationReason) && oldSelf.revocationReason
                    == ''PolicyEpochTransition'' && self.state == ''Pending'' && self.policyEpoch > oldSelf.policyEpoch))'
                - message: policyEpoch must never fall
                  rule: '!has(oldSelf.policyEpoch) || (has(self.policyEpoch) && self.policyEpoch >= oldSelf.policyEpoch)'
                - message: controlRevision must never fall
                  rule: '!has(oldSelf.controlRevision) || (has(self.controlRevision) && self.controlRevision >= oldSelf.controlRevision)'
                - message: network evidence is replaced only while Granted and only by evidence that holds longer; it goes
                    away only when a leaf is re-armed
                  rule: '!has(oldSelf.networkEvidenceHash) || (!has(self.networkEvidenceHash) && (oldSelf.state == ''Revoked''
                    && has(oldSelf.revocationReason) && oldSelf.revocationReason == ''PolicyEpochTransition'' && self.state
                    == ''Pending'' && self.policyEpoch > oldSelf.policyEpoch)) || (has(self.networkEvidenceHash) && ((self.networkEvidenceHash
                    == oldSelf.networkEvidenceHash && self.networkEvidenceProducerRevision == oldSelf.networkEvidenceProducerRevision
                    && self.networkEvidenceWorkerPodUID == oldSelf.networkEvidenceWorkerPodUID && self.networkEvidenceSampleSequence
                    == oldSelf.networkEvidenceSampleSequence && self.networkEvidenceNotAfter == oldSelf.networkEvidenceNotAfter)
                    || (oldSelf.state == ''Granted'' && self.state == ''Granted'' && timestamp(self.networkEvidenceNotAfter)
                    > timestamp(oldSelf.networkEvidenceNotAfter))))'
              managerControl:
                description: Pause and cancel, as far as this leaf is concerned.
                properties:
                  revision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                  cancel:
                    type: boolean
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                required:
                - revision
                - updatedAt
                type: object
                x-kubernetes-validations:
                - message: revision must never fall
                  rule: '!has(oldSelf.revision) || (has(self.revision) && self.revision >= oldSelf.revision)'
                - message: a change of the control needs a larger revision
                  rule: self == oldSelf || self.revision > oldSelf.revision
                - message: a cancelled leaf stays cancelled
                  rule: '!has(oldSelf.cancel) || !oldSelf.cancel || (has(self.cancel) && self.cancel)'
              managerDrain:
                description: The manager's side of a drain.
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    type: string
                  state:
                    enum:
                    - Preparing
                    - Guarded
                    - Evicting
                    - Drained
                    - Promoting
                    - Promoted
                    - Recovering
                    - Settled
                    type: string
                  sessionToken:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUnschedulableBefore:
                    type: boolean
                  maintenanceTaintPresentBefore:
                    type: boolean
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  drainDeadline:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  recoveryDeadline:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  pods:
                    items:
                      description: One Pod of a drain.
                      properties:
                        namespace:
                          maxLength: 63
                          minLength: 1
                          type: string
                        name:
                          maxLength: 253
                          minLength: 1
                          type: string
                        uid:
                          maxLength: 128
                          minLength: 1
                          type: string
                        eligibilityHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        placementHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        controller:
                          description: An exact object of the API server.
                          properties:
                            apiVersion:
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              maxLength: 64
                              minLength: 1
                              type: string
                            namespace:
                              maxLength: 63
                              minLength: 1
                              type: string
                            name:
                              maxLength: 253
                              minLength: 1
                              type: string
                            uid:
                              maxLength: 128
                              minLength: 1
                              type: string
                            generation:
                              maximum: 9007199254740992
                              minimum: 1
                              type: integer
                          required:
                          - apiVersion
                          - kind
                          - namespace
                          - name
                          - uid
                          - generation
                          type: object
                        workloadController:
                          description: An exact object of the API server.
                          properties:
                            apiVersion:
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              maxLength: 64
                              minLength: 1
                              type: string
                            namespace:
                              maxLength: 63
                              minLength: 1
                              type: string
                            name:
                              maxLength: 253
                              minLength: 1
                              type: string
                            uid:
                              maxLength: 128
                              minLength: 1
                              type: string
                            generation:
                              maximum: 9007199254740992
                              minimum: 1
                              type: integer
                          required:
                          - apiVersion
                          - kind
                          - namespace
                          - name
                          - uid
                          - generation
                          type: object
                        pdbs:
                          items:
                            description: The PodDisruptionBudget of a Pod, as it was when the Pod was selected.
                            properties:
                              apiVersion:
                                maxLength: 64
                                minLength: 1
                                type: string
                              kind:
                                maxLength: 64
                                minLength: 1
                                type: string
                              namespace:
                                maxLength: 63
                                minLength: 1
                                type: string
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                              uid:
                                maxLength: 128
                                minLength: 1
                                type: string
                              generation:
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              observedGeneration:
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              currentHealthy:
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              desiredHealthy:
                                maximum: 1000000
                                minimum: 0
                                type: integer
                              expectedPods:
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              disruptionsAllowed:
                                maximum: 1000000
                                minimum: 1
                                type: integer
                            required:
                            - apiVersion
                            - kind
                            - namespace
                            - name
                            - uid
                            - generation
                            - observedGeneration
                            - currentHealthy
                            - desiredHealthy
                            - expectedPods
                            - disruptionsAllowed
                            type: object
                            x-kubernetes-validations:
                            - message: the status of the budget must be of its generation
                              rule: self.observedGeneration == self.generation
                            - message: the counts of the budget contradict each other
                              rule: self.expectedPods >= self.currentHealthy && self.currentHealthy >= self.desiredHealthy
                          maxItems: 1
                          minItems: 1
                          type: array
                          x-kubernetes-list-map-keys:
                          - uid
                          x-kubernetes-list-type: map
                        terminationGracePeriodSeconds:
                          maximum: 600
                          minimum: 1
                          type: integer
                        phase:
                          enum:
                          - Selected
                          - Protected
                          - EvictionRequested
                          - TerminationObserved
                          - DeviceClean
                          - Released
                          - Complete
                          type: string
                        protectedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        evictionRequestedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deletionObservedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deletionObservedInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        deviceCleanAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        releasedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deviceCleanInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                      required:
                      - namespace
                      - name
                      - uid
                      - eligibilityHash
                      - controller
                      - pdbs
                      - terminationGracePeriodSeconds
                      - phase
                      type: object
                      x-kubernetes-validations:
                      - message: a clean device needs an inventory that is newer than the one at the termination
                        rule: '!has(self.deviceCleanAt) || (has(self.deviceCleanInventoryRevision) && self.deviceCleanInventoryRevision
                          > (has(self.deletionObservedInventoryRevision) ? self.deletionObservedInventoryRevision : 0))'
                      - message: the phase of a Pod must neither go back nor skip its evidence
                        rule: self.phase == oldSelf.phase || (oldSelf.phase == 'Selected' && self.phase in ['Protected', 'Complete'])
                          || (oldSelf.phase == 'Protected' && self.phase in ['EvictionRequested', 'TerminationObserved', 'Released'])
                          || (oldSelf.phase == 'EvictionRequested' && self.phase in ['TerminationObserved']) || (oldSelf.phase
                          == 'TerminationObserved' && self.phase in ['DeviceClean']) || (oldSelf.phase == 'DeviceClean' &&
                          self.phase in ['Released']) || (oldSelf.phase == 'Released' && self.phase in ['Complete'])
                      - message: what a Pod was selected by must not change
                        rule: self.eligibilityHash == oldSelf.eligibilityHash && has(self.placementHash) == has(oldSelf.placementHash)
                          && (!has(self.placementHash) || self.placementHash == oldSelf.placementHash)
                      - message: protectedAt must not change or go away once it is set
                        rule: '!has(oldSelf.protectedAt) || (has(self.protectedAt) && self.protectedAt == oldSelf.protectedAt)'
                      - message: evictionRequestedAt must not change or go away once it is set
                        rule: '!has(oldSelf.evictionRequestedAt) || (has(self.evictionRequestedAt) && self.evictionRequestedAt
                          == oldSelf.evictionRequestedAt)'
                      - message: deletionObservedAt must not change or go away once it is set
                        rule: '!has(oldSelf.deletionObservedAt) || (has(self.deletionObservedAt) && self.deletionObservedAt
                          == oldSelf.deletionObservedAt)'
                      - message: deletionObservedInventoryRevision must not change or go away once it is set
                        rule: '!has(oldSelf.deletionObservedInventoryRevision) || (has(self.deletionObservedInventoryRevision)
                          && self.deletionObservedInventoryRevision == oldSelf.deletionObservedInventoryRevision)'
                      - message: deviceCleanAt must not change or go away once it is set
                        rule: '!has(oldSelf.deviceCleanAt) || (has(self.deviceCleanAt) && self.deviceCleanAt == oldSelf.deviceCleanAt)'
                      - message: releasedAt must not change or go away once it is set
                        rule: '!has(oldSelf.releasedAt) || (has(self.releasedAt) && self.releasedAt == oldSelf.releasedAt)'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - uid
                    x-kubernetes-list-type: map
                required:
                - protocolVersion
                - state
                - sessionToken
                - reservationID
                - policyEpoch
                - controlRevision
                - nodeUID
                - nodeUnschedulableBefore
                - maintenanceTaintPresentBefore
                - startedAt
                - drainDeadline
                - updatedAt
                type: object
                x-kubernetes-validations:
                - message: drainDeadline must be later than startedAt
                  rule: timestamp(self.drainDeadline) > timestamp(self.startedAt)
                - message: recoveryDeadline is needed in Recovering and Settled, and in no other state
                  rule: has(self.recoveryDeadline) == (self.state in ['Recovering', 'Settled'])
                - message: a drain must neither go back nor skip its recovery
                  rule: self.state == oldSelf.state || (oldSelf.state == 'Preparing' && self.state in ['Guarded', 'Recovering'])
                    || (oldSelf.state == 'Guarded' && self.state in ['Evicting', 'Recovering']) || (oldSelf.state == 'Evicting'
                    && self.state in ['Drained', 'Recovering']) || (oldSelf.state == 'Drained' && self.state in ['Promoting',
                    'Recovering']) || (oldSelf.state == 'Promoting' && self.state in ['Promoted', 'Recovering']) || (oldSelf.state
                    == 'Promoted' && self.state in ['Recovering']) || (oldSelf.state == 'Recovering' && self.state in ['Settled'])
                - message: what a drain is about must not change
                  rule: self.protocolVersion == oldSelf.protocolVersion && self.sessionToken == oldSelf.sessionToken && self.reservationID
                    == oldSelf.reservationID && self.policyEpoch == oldSelf.policyEpoch && self.nodeUID == oldSelf.nodeUID
                    && self.nodeUnschedulableBefore == oldSelf.nodeUnschedulableBefore && self.maintenanceTaintPresentBefore
                    == oldSelf.maintenanceTaintPresentBefore && self.startedAt == oldSelf.startedAt && self.drainDeadline
                    == oldSelf.drainDeadline
                - message: controlRevision must never fall
                  rule: '!has(oldSelf.controlRevision) || (has(self.controlRevision) && self.controlRevision >= oldSelf.controlRevision)'
                - message: recoveryDeadline is extended only while Recovering and with a larger control revision
                  rule: '!has(oldSelf.recoveryDeadline) || (has(self.recoveryDeadline) && (self.recoveryDeadline == oldSelf.recoveryDeadline
                    || (timestamp(self.recoveryDeadline) > timestamp(oldSelf.recoveryDeadline) && oldSelf.state == ''Recovering''
                    && self.state == ''Recovering'' && self.controlRevision > oldSelf.controlRevision)))'
                - message: the Pods of a drain are those that it was published with
                  rule: '(has(self.pods) ? self.pods.size() : 0) == (has(oldSelf.pods) ? oldSelf.pods.size() : 0) && (!has(oldSelf.pods)
                    || oldSelf.pods.all(old, self.pods.exists(new, new.uid == old.uid)))'
              managerInvalidation:
                description: Request to look once more at a prepared device and to give its preparation up.
                properties:
                  receiptHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  campaignUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 256
                    minLength: 1
                    type: string
                required:
                - receiptHash
                - planHash
                - campaignUID
                - controlRevision
                - requestedBy
                - requestedAt
                - reason
                type: object
              managerRecovery:
                description: What two persons attested; written once.
                properties:
                  outcome:
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  claims:
                    items:
                      description: A claim that two persons gave back.
                      properties:
                        stage:
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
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
                  persons:
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 8
                    minItems: 2
                    type: array
                  commit:
                    maxLength: 64
                    minLength: 1
                    type: string
                  recordedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - outcome
                - claims
                - persons
                - commit
                - recordedAt
                type: object
            type: object
            x-kubernetes-validations:
            - message: the phase Prepared needs preparedReceipt
              rule: '!has(self.phase) || self.phase != ''Prepared'' || has(self.preparedReceipt)'
            - message: the phase PreparedInvalidated needs preparedReceipt and preparedInvalidation
              rule: '!has(self.phase) || self.phase != ''PreparedInvalidated'' || (has(self.preparedReceipt) && has(self.preparedInvalidation))'
            - message: preparedInvalidation needs its request, the phase PreparedInvalidated and the receipt's runningVersion
              rule: '!has(self.preparedInvalidation) || (has(self.managerInvalidation) && has(self.phase) && self.phase ==
                ''PreparedInvalidated'' && has(self.preparedReceipt) && self.preparedInvalidation.runningVersion == self.preparedReceipt.runningVersion)'
            - message: managerInvalidation must name the receipt, the plan and the campaign of preparedReceipt
              rule: '!has(self.managerInvalidation) || (has(self.preparedReceipt) && self.managerInvalidation.receiptHash
                == self.preparedReceipt.receiptHash && has(self.preparedReceipt.planHash) && self.managerInvalidation.planHash
                == self.preparedReceipt.planHash && has(self.preparedReceipt.campaignUID) && self.managerInvalidation.campaignUID
                == self.preparedReceipt.campaignUID)'
            - message: managerInvalidation needs a settled admission under a cancelled control, or a settled drain
              rule: '!has(self.managerInvalidation) || (has(self.managerAdmission) && self.managerAdmission.state == ''Settled''
                && has(self.managerControl) && has(self.managerControl.cancel) && self.managerControl.cancel && !(has(self.managerControl.pause)
                && self.managerControl.pause) && self.managerControl.revision >= self.managerInvalidation.controlRevision)
                || (has(self.managerDrain) && self.managerDrain.state == ''Settled'' && (!has(self.managerDrain.pods) || self.managerDrain.pods.all(pod,
                pod.phase == ''Complete'')) && has(self.managerControl) && self.managerInvalidation.controlRevision > self.managerControl.revision)'
            - message: workerDrain must be of the session and the epoch of managerDrain
              rule: '!has(self.workerDrain) || (has(self.managerDrain) && self.workerDrain.observedSessionToken == self.managerDrain.sessionToken
                && self.workerDrain.observedPolicyEpoch == self.managerDrain.policyEpoch && self.workerDrain.observedControlRevision
                <= self.managerDrain.controlRevision)'
            - message: managerAdmission must not go away
              rule: '!has(oldSelf.managerAdmission) || has(self.managerAdmission)'
            - message: managerControl must not go away
              rule: '!has(oldSelf.managerControl) || has(self.managerControl)'
            - message: managerDrain must not go away
              rule: '!has(oldSelf.managerDrain) || has(self.managerDrain)'
            - message: workerDrain must not go away
              rule: '!has(oldSelf.workerDrain) || has(self.workerDrain)'
            - message: installCommit must not go away
              rule: '!has(oldSelf.installCommit) || has(self.installCommit)'
            - message: a claim must not go away
              rule: '!has(oldSelf.managedMutationClaims) || oldSelf.managedMutationClaims.all(old, has(self.managedMutationClaims)
                && self.managedMutationClaims.exists(new, new.stage == old.stage))'
            - message: 'stagingRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.stagingRequested) || !oldSelf.stagingRequested || (has(self.stagingRequested) && self.stagingRequested)'
            - message: 'primarySupervisorInstallRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.primarySupervisorInstallRequested) || !oldSelf.primarySupervisorInstallRequested || (has(self.primarySupervisorInstallRequested)
                && self.primarySupervisorInstallRequested)'
            - message: 'standbySupervisorInstallRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.standbySupervisorInstallRequested) || !oldSelf.standbySupervisorInstallRequested || (has(self.standbySupervisorInstallRequested)
                && self.standbySupervisorInstallRequested)'
            - message: 'primarySupervisorActivationRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.primarySupervisorActivationRequested) || !oldSelf.primarySupervisorActivationRequested ||
                (has(self.primarySupervisorActivationRequested) && self.primarySupervisorActivationRequested)'
            - message: 'standbySupervisorActivationRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.standbySupervisorActivationRequested) || !oldSelf.standbySupervisorActivationRequested ||
                (has(self.standbySupervisorActivationRequested) && self.standbySupervisorActivationRequested)'
            - message: 'rollbackActivationRequested must not be taken back: the device may have the request'
              rule: '!has(oldSelf.rollbackActivationRequested) || !oldSelf.rollbackActivationRequested || (has(self.rollbackActivationRequested)
                && self.rollbackActivationRequested)'
            - message: preparedReceipt must not change or go away once it is set
              rule: '!has(oldSelf.preparedReceipt) || (has(self.preparedReceipt) && self.preparedReceipt == oldSelf.preparedReceipt)'
            - message: managerInvalidation must not change or go away once it is set
              rule: '!has(oldSelf.managerInvalidation) || (has(self.managerInvalidation) && self.managerInvalidation == oldSelf.managerInvalidation)'
            - message: preparedInvalidation must not change or go away once it is set
              rule: '!has(oldSelf.preparedInvalidation) || (has(self.preparedInvalidation) && self.preparedInvalidation ==
                oldSelf.preparedInvalidation)'
            - message: managerRecovery must not change or go away once it is set
              rule: '!has(oldSelf.managerRecovery) || (has(self.managerRecovery) && self.managerRecovery == oldSelf.managerRecovery)'
            - message: an invalidated preparation stays invalidated
              rule: '!has(oldSelf.phase) || oldSelf.phase != ''PreparedInvalidated'' || (has(self.phase) && self.phase ==
                ''PreparedInvalidated'')'
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: a grant with requireNetworkEvidence needs networkEvidenceHash and a protocol that checks it
          rule: '!has(self.status) || !has(self.status.managerAdmission) || self.status.managerAdmission.state != ''Granted''
            || !has(self.spec.requireNetworkEvidence) || !self.spec.requireNetworkEvidence || (has(self.status.managerAdmission.networkEvidenceHash)
            && has(self.status.managerAdmission.protocolVersion) && self.status.managerAdmission.protocolVersion in [''rollout-network-evidence-v1'',
            ''rollout-staged-activation-v1''])'
        - message: a grant of a preparation or of a preinstalled version needs rollout-staged-activation-v1
          rule: '!has(self.status) || !has(self.status.managerAdmission) || self.status.managerAdmission.state != ''Granted''
            || !((has(self.spec.strategy) && self.spec.strategy == ''PrepareOnly'') || has(self.spec.imageSource.preinstalled))
            || (has(self.status.managerAdmission.protocolVersion) && self.status.managerAdmission.protocolVersion == ''rollout-staged-activation-v1'')'
        - message: the status must not be taken away
          rule: '!has(oldSelf.status) || has(self.status)'
