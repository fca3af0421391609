# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ciscodevices.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: cisco.vk
  names:
    kind: CiscoDevice
    listKind: CiscoDeviceList
    plural: ciscodevices
    singular: ciscodevice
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
    - name: Driver
      type: string
      jsonPath: .spec.driver
    - name: Address
      type: string
      jsonPath: .spec.address
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Node
      type: string
      jsonPath: .status.nodeIdentity.nodeName
    - name: Topology
      type: string
      jsonPath: .status.conditions[?(@.type=="TopologyReady")].status
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Identity
      type: string
      jsonPath: .spec.physicalIdentity
      priority: 1
    - name: Lock
      type: string
      jsonPath: .status.topologyLock.campaignName
      priority: 1
      description: Campaign that holds the device
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="TopologyReady")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: One network device; in the managed mode it is also a Node.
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
            x-kubernetes-preserve-unknown-fields: true
            description: What the device is and how it is reached.
            properties:
              driver:
                description: '`XE` for IOS-XE; rollouts take no other.'
                maxLength: 63
                minLength: 1
                type: string
              address:
                maxLength: 253
                minLength: 1
                type: string
              port:
                maximum: 65535
                minimum: 1
                type: integer
              username:
                maxLength: 253
                type: string
              credentialSecretRef:
                x-kubernetes-preserve-unknown-fields: true
                description: Secret with `username`, `password` and, for NETCONF, `known_hosts`.
                properties:
                  name:
                    maxLength: 253
                    type: string
                type: object
              tls:
                x-kubernetes-preserve-unknown-fields: true
                description: How the management connection is secured.
                properties:
                  enabled:
                    type: boolean
                  insecureSkipVerify:
                    type: boolean
                  secretRef:
                    x-kubernetes-preserve-unknown-fields: true
                    description: A Secret of the same namespace; without a name there is none.
                    properties:
                      name:
                        maxLength: 253
                        type: string
                    type: object
                type: object
              netconfPort:
                maximum: 65535
                minimum: 1
                type: integer
                description: 'Left out: 830.'
              allowUnconfirmedWrites:
                type: boolean
                description: Permit configuration writes although the device offers no confirmed commit, so that it cannot
                  roll back by itself.
              gnoi:
                x-kubernetes-preserve-unknown-fields: true
                description: gNOI of the device.
                properties:
                  port:
                    maximum: 65535
                    minimum: 1
                    type: integer
                    description: 'Left out: 9339 with TLS, 50052 without.'
                  transportSecurity:
                    enum:
                    - auto
                    - tls
                    - plaintext
                    type: string
                    description: '`auto`: TLS where a TLS member or a credential is given.'
                  tls:
                    x-kubernetes-preserve-unknown-fields: true
                    description: TLS of gNOI.
                    properties:
                      secretRef:
                        x-kubernetes-preserve-unknown-fields: true
                        description: Secret with `ca.crt` and, for mutual TLS, `tls.crt` and `tls.key`.
                        properties:
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                    type: object
                  certificateProvisioning:
                    x-kubernetes-preserve-unknown-fields: true
                    description: 'Accepted and never run: a device that is not provisioned fails its preflight.'
                    properties:
                      certificateID:
                        maxLength: 64
                        minLength: 1
                        type: string
                      secretRef:
                        x-kubernetes-preserve-unknown-fields: true
                        description: A Secret of the same namespace.
                        properties:
                          name:
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      replaceTargetCABundle:
                        enum:
                        - true
                        type: boolean
                    required:
                    - certificateID
                    - secretRef
                    - replaceTargetCABundle
                    type: object
                type: object
                x-kubernetes-validations:
                - message: 'certificateProvisioning needs transportSecurity: tls'
                  rule: '!has(self.certificateProvisioning) || (has(self.transportSecurity) && self.transportSecurity == ''tls'')'
              xe:
                x-kubernetes-preserve-unknown-fields: true
                description: Options of the driver XE.
                properties:
                  gnoi:
                    x-kubernetes-preserve-unknown-fields: true
                    description: gNOI of the driver XE.
                    properties:
                      certificateProvisioning:
                        x-kubernetes-preserve-unknown-fields: true
                        description: 'Accepted and never run: a device that is not provisioned fails its preflight.'
                        properties:
                          certificateID:
                            maxLength: 64
                            minLength: 1
                            type: string
                          secretRef:
                            x-kubernetes-preserve-unknown-fields: true
                            description: A Secret of the same namespace.
                            properties:
                              name:
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                          replaceTargetCABundle:
                            enum:
                            - true
                            type: boolean
                        required:
                        - certificateID
                        - secretRef
                        - replaceTargetCABundle
                        type: object
                    type: object
                type: object
              physicalIdentity:
                maxLength: 128
                minLength: 1
                type: string
                description: Serial number or another stable identity of the chassis; written once.
              nodeName:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: 'Name of the Node; left out: the name of this object.'
              maxPods:
                default: 16
                maximum: 2147483647
                minimum: -2147483648
                type: integer
              taints:
                items:
                  x-kubernetes-preserve-unknown-fields: true
                  description: A taint of the Node.
                  properties:
                    key:
                      maxLength: 317
                      minLength: 1
                      type: string
                    value:
                      maxLength: 63
                      type: string
                    effect:
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                  required:
                  - key
                  - effect
                  type: object
                  x-kubernetes-validations:
                  - message: topology.cisco.vk/uninitialized is a taint of the manager
                    rule: self.key != 'topology.cisco.vk/uninitialized'
                maxItems: 64
                type: array
              labels:
                additionalProperties:
                  maxLength: 63
                  type: string
                description: Labels of the Node; they must agree with the labels of this object.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: keys must have 1 to 317 characters
                  rule: self.all(key, key.size() >= 1 && key.size() <= 317)
              region:
                maxLength: 63
                type: string
                description: Must agree with the label topology.kubernetes.io/region.
              zone:
                maxLength: 63
                type: string
                description: Must agree with the label topology.kubernetes.io/zone.
            required:
            - driver
            - address
            type: object
            x-kubernetes-validations:
            - message: 'xe.gnoi.certificateProvisioning needs gnoi.transportSecurity: tls'
              rule: '!has(self.xe) || !has(self.xe.gnoi) || !has(self.xe.gnoi.certificateProvisioning) || (has(self.gnoi)
                && has(self.gnoi.transportSecurity) && self.gnoi.transportSecurity == ''tls'')'
            - message: 'physicalIdentity is written once: another chassis is another CiscoDevice'
              rule: '!has(oldSelf.physicalIdentity) || (has(self.physicalIdentity) && self.physicalIdentity == oldSelf.physicalIdentity)'
          status:
            description: What is known about the device, and who works on it.
            properties:
              phase:
                enum:
                - Pending
                - Provisioning
                - Ready
                - Error
                - Deleting
                type: string
              conditions:
                items:
                  description: One condition of a device.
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
              nodeIdentity:
                description: The Node of the device; bound once.
                properties:
                  nodeName:
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  physicalIdentity:
                    description: In lower case.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9._:/]*[a-z0-9])?$
                    type: string
                required:
                - nodeName
                - nodeUID
                - deviceUID
                - physicalIdentity
                type: object
              topologyProjection:
                description: What was projected to the Node last.
                properties:
                  effectiveLabelHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceResourceVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                  lastSuccessfulTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - effectiveLabelHash
                - sourceResourceVersion
                - lastSuccessfulTime
                type: object
              healthObservation:
                description: Dated evidence of health.
                properties:
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  nodeReadyHeartbeatTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  deviceConditionsHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  conditionObservations:
                    items:
                      description: When a condition was checked last; its transition may be much older.
                      properties:
                        type:
                          maxLength: 63
                          minLength: 1
                          type: string
                        status:
                          enum:
                          - 'True'
                          - 'False'
                          - Unknown
                          type: string
                        observedGeneration:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        observedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                      required:
                      - type
                      - status
                      - observedAt
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
                  network:
                    description: The latest sample of the network worker.
                    properties:
                      workerPodUID:
                        maxLength: 128
                        minLength: 1
                        type: string
                      collectionStartedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      collectionEndedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      sampleSequence:
                        maximum: 9007199254740992
                        minimum: 1
                        type: integer
                      observedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      complete:
                        type: boolean
                      unknownReason:
                        maxLength: 256
                        type: string
                      producerRevision:
                        maxLength: 128
                        minLength: 1
                        type: string
                      deviceIdentityHash:
                        maxLength: 71
                        type: string
                      interfaces:
                        items:
                          description: One interface.
                          properties:
                            name:
                              maxLength: 256
                              minLength: 1
                              type: string
                            operUp:
                              type: boolean
                            headroomPercent:
                              maximum: 100
                              minimum: 0
                              type: integer
                            capacityBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            ingressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            egressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            rateSource:
                              maxLength: 256
                              type: string
                          required:
                          - name
                          - operUp
                          type: object
                        maxItems: 64
                        type: array
                      neighbors:
                        items:
                          description: One adjacency.
                          properties:
                            identity:
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                            interface:
                              maxLength: 256
                              type: string
                            routingDomain:
                              maxLength: 256
                              type: string
                            state:
                              maxLength: 63
                              type: string
                            source:
                              maxLength: 63
                              type: string
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                    required:
                    - workerPodUID
                    - collectionStartedAt
                    - collectionEndedAt
                    - sampleSequence
                    - observedAt
                    - complete
                    - producerRevision
                    type: object
                    x-kubernetes-validations:
                    - message: an incomplete sample needs unknownReason
                      rule: self.complete || (has(self.unknownReason) && self.unknownReason != '')
                  acceptedNetwork:
                    description: The sample that the manager accepted last.
                    properties:
                      workerPodUID:
                        maxLength: 128
                        minLength: 1
                        type: string
                      collectionStartedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      collectionEndedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      sampleSequence:
                        maximum: 9007199254740992
                        minimum: 1
                        type: integer
                      observedAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      complete:
                        type: boolean
                      unknownReason:
                        maxLength: 256
                        type: string
                      producerRevision:
                        maxLength: 128
                        minLength: 1
                        type: string
                      deviceIdentityHash:
                        maxLength: 71
                        type: string
                      interfaces:
                        items:
                          description: One interface.
                          properties:
                            name:
                              maxLength: 256
                              minLength: 1
                              type: string
                            operUp:
                              type: boolean
                            headroomPercent:
                              maximum: 100
                              minimum: 0
                              type: integer
                            capacityBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            ingressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            egressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                            rateSource:
                              maxLength: 256
                              type: string
                          required:
                          - name
                          - operUp
                          type: object
                        maxItems: 64
                        type: array
                      neighbors:
                        items:
                          description: One adjacency.
                          properties:
                            identity:
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                            interface:
                              maxLength: 256
                              type: string
                            routingDomain:
                              maxLength: 256
                              type: string
                            state:
                              maxLength: 63
                              type: string
                            source:
                              maxLength: 63
                              type: string
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                    required:
                    - workerPodUID
                    - collectionStartedAt
                    - collectionEndedAt
                    - sampleSequence
                    - observedAt
                    - complete
                    - producerRevision
                    type: object
                    x-kubernetes-validations:
                    - message: an incomplete sample needs unknownReason
                      rule: self.complete || (has(self.unknownReason) && self.unknownReason != '')
                required:
                - observedAt
                - deviceConditionsHash
                type: object
              workerRevision:
                description: The node plane.
                properties:
                  desiredRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  deploymentUID:
                    maxLength: 128
                    type: string
                  deploymentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  podUID:
                    maxLength: 128
                    type: string
                  podStartTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  readyHeartbeatTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                type: object
              networkWorkerRevision:
                description: The network plane.
                properties:
                  desiredRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  deploymentUID:
                    maxLength: 128
                    type: string
                  deploymentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  podUID:
                    maxLength: 128
                    type: string
                  podStartTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  podReadyTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                type: object
              topologyLock:
                description: Freezes the device for one campaign.
                properties:
                  state:
                    enum:
                    - Active
                    - Releasing
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  acquisitionID:
                    maxLength: 32
                    minLength: 32
                    pattern: ^[0-9a-f]{32}$
                    type: string
                  campaignNamespace:
                    maxLength: 63
                    minLength: 1
                    type: string
                  campaignName:
                    maxLength: 253
                    minLength: 1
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
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  projectionHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  acquiredAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - state
                - policyEpoch
                - acquisitionID
                - campaignNamespace
                - campaignName
                - campaignUID
                - planHash
                - reservationID
                - deviceUID
                - deviceGeneration
                - nodeUID
                - projectionHash
                - acquiredAt
                type: object
                x-kubernetes-validations:
                - message: 'a lock must not change: release it and acquire another'
                  rule: self.policyEpoch == oldSelf.policyEpoch && self.acquisitionID == oldSelf.acquisitionID && self.campaignNamespace
                    == oldSelf.campaignNamespace && self.campaignName == oldSelf.campaignName && self.campaignUID == oldSelf.campaignUID
                    && self.planHash == oldSelf.planHash && self.reservationID == oldSelf.reservationID && self.deviceUID
                    == oldSelf.deviceUID && self.deviceGeneration == oldSelf.deviceGeneration && self.nodeUID == oldSelf.nodeUID
                    && self.projectionHash == oldSelf.projectionHash && self.acquiredAt == oldSelf.acquiredAt
                - message: a lock goes from Active to Releasing
                  rule: oldSelf.state == 'Active' || self.state == 'Releasing'
              maintenanceSession:
                description: The acknowledged maintenance of a device by one leaf.
                properties:
                  phase:
                    enum:
                    - Acknowledged
                    - Active
                    - Recovering
                    - Settled
                    type: string
                  protocolVersion:
                    enum:
                    - rollout-v1
                    - pdb-drain-v1
                    type: string
                  purpose:
                    enum:
                    - SoftwareMutation
                    - WorkloadDrain
                    type: string
                  sessionToken:
                    maxLength: 64
                    minLength: 16
                    pattern: ^[!-~]+$
                    type: string
                  lease:
                    description: The Lease of a session.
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
                      holder:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    - uid
                    - holder
                    type: object
                  operation:
                    description: The leaf of a session.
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
                    required:
                    - namespace
                    - name
                    - uid
                    type: object
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeName:
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  acknowledgedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  message:
                    maxLength: 256
                    type: string
                required:
                - phase
                - sessionToken
                - lease
                - operation
                - deviceUID
                - nodeName
                - nodeUID
                - requestedAt
                - acknowledgedAt
                - controlRevision
                type: object
                x-kubernetes-validations:
                - message: protocolVersion and purpose come together
                  rule: has(self.protocolVersion) == has(self.purpose)
                - message: a session must not change before it is settled; only a drain may become a software change
                  rule: oldSelf.phase == 'Settled' || (self.sessionToken == oldSelf.sessionToken && self.operation == oldSelf.operation
                    && self.deviceUID == oldSelf.deviceUID && self.nodeName == oldSelf.nodeName && self.nodeUID == oldSelf.nodeUID
                    && self.requestedAt == oldSelf.requestedAt && self.lease.__namespace__ == oldSelf.lease.__namespace__
                    && self.lease.name == oldSelf.lease.name && self.lease.uid == oldSelf.lease.uid && ((has(self.purpose)
                    == has(oldSelf.purpose) && (!has(self.purpose) || self.purpose == oldSelf.purpose) && has(self.protocolVersion)
                    == has(oldSelf.protocolVersion) && (!has(self.protocolVersion) || self.protocolVersion == oldSelf.protocolVersion)
                    && self.lease.holder == oldSelf.lease.holder) || (has(oldSelf.purpose) && oldSelf.purpose == 'WorkloadDrain'
                    && has(self.purpose) && self.purpose == 'SoftwareMutation' && self.lease.holder == 'software-upgrade/'
                    + self.operation.uid)))
                - message: a session goes from Acknowledged to Active to Settled, by way of Recovering or not, and never back
                  rule: oldSelf.phase == 'Settled' || self.phase == oldSelf.phase || (oldSelf.phase == 'Acknowledged' && self.phase
                    in ['Active', 'Recovering', 'Settled']) || (oldSelf.phase == 'Active' && self.phase in ['Recovering',
                    'Settled']) || (oldSelf.phase == 'Recovering' && self.phase == 'Settled')
                - message: a drain session is settled only after Recovering
                  rule: self.phase != 'Settled' || oldSelf.phase in ['Recovering', 'Settled'] || !has(self.protocolVersion)
                    || self.protocolVersion != 'pdb-drain-v1'
                - message: a settled session must not change; another session has another token
                  rule: oldSelf.phase != 'Settled' || self.sessionToken != oldSelf.sessionToken || self == oldSelf
              workerReport:
                description: What the running worker loaded for this device.
                properties:
                  podUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  observedRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  loadedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  materialValid:
                    description: Whether credential, TLS and host keys could be read; never what is in them.
                    type: boolean
                  message:
                    maxLength: 256
                    type: string
                  imageSourceAllow:
                    description: Networks that image servers may be in although they are private.
                    items:
                      maxLength: 64
                      minLength: 1
                      type: string
                    maxItems: 16
                    type: array
                  journal:
                    description: The claim journal that serves the device.
                    properties:
                      id:
                        maxLength: 36
                        minLength: 36
                        pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                        type: string
                      sequence:
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      state:
                        enum:
                        - Ready
                        - HistoryLost
                        type: string
                    required:
                    - id
                    - sequence
                    - state
                    type: object
                required:
                - podUID
                - observedRevision
                - loadedAt
                - materialValid
                - journal
                type: object
              preflight:
                items:
                  description: What the read-only checks for one campaign gave.
                  properties:
                    rolloutUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                    planHash:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    observedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    workerPodUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                    workerRevision:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    result:
                      enum:
                      - Passed
                      - Warned
                      - Failed
                      type: string
                    imageSize:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    runningVersion:
                      maxLength: 128
                      type: string
                    checks:
                      items:
                        description: One read-only check.
                        properties:
                          name:
                            enum:
                            - Netconf
                            - Gnoi
                            - Source
                            - Spool
                            - FlashSpace
                            - InstallMode
                            - Quiescent
                            - SavedConfiguration
                            type: string
                          status:
                            enum:
                            - Pass
                            - Warn
                            - Fail
                            - Unknown
                            type: string
                          message:
                            maxLength: 256
                            type: string
                        required:
                        - name
                        - status
                        type: object
                      maxItems: 16
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                  required:
                  - rolloutUID
                  - planHash
                  - observedAt
                  - workerPodUID
                  - workerRevision
                  - result
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - rolloutUID
                x-kubernetes-list-type: map
              retired:
                description: The device does not come back as this object, by the word of two persons.
                properties:
                  rolloutName:
                    maxLength: 253
                    minLength: 1
                    type: string
                  rolloutUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  leafUID:
                    maxLength: 128
                    minLength: 1
                    type: string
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
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - rolloutName
                - rolloutUID
                - leafUID
                - persons
                - commit
                - at
                type: object
              legacyHandoff:
                x-kubernetes-preserve-unknown-fields: true
                description: Described by another manager; kept as it is.
                type: object
              workerTopology:
                maxLength: 63
                type: string
              workerCapabilities:
                items:
                  x-kubernetes-preserve-unknown-fields: true
                  description: Described by another manager; kept as it is.
                  type: object
                maxItems: 64
                type: array
              netAsCode:
                x-kubernetes-preserve-unknown-fields: true
                description: Described by another manager; kept as it is.
                type: object
            type: object
            x-kubernetes-validations:
            - message: a sample is accepted only where there is one
              rule: '!has(self.healthObservation) || !has(self.healthObservation.acceptedNetwork) || has(self.healthObservation.network)'
            - message: nodeIdentity must not change or go away once it is set
              rule: '!has(oldSelf.nodeIdentity) || (has(self.nodeIdentity) && self.nodeIdentity == oldSelf.nodeIdentity)'
            - message: retired must not change or go away once it is set
              rule: '!has(oldSelf.retired) || (has(self.retired) && self.retired == oldSelf.retired)'
            - message: a new lock is Active
              rule: has(oldSelf.topologyLock) || !has(self.topologyLock) || self.topologyLock.state == 'Active'
            - message: a lock is cleared only after Releasing
              rule: '!has(oldSelf.topologyLock) || has(self.topologyLock) || oldSelf.topologyLock.state == ''Releasing'''
            - message: a retired device takes no new lock
              rule: has(oldSelf.topologyLock) || !has(self.topologyLock) || !has(self.retired)
            - message: a session must not go away before it is settled
              rule: '!has(oldSelf.maintenanceSession) || has(self.maintenanceSession) || oldSelf.maintenanceSession.phase
                == ''Settled'''
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: 'the name of the Node must have at most 63 characters: give spec.nodeName'
          rule: '(has(self.spec.nodeName) ? self.spec.nodeName : self.metadata.name).size() <= 63'
        - message: the status must not be taken away
          rule: '!has(oldSelf.status) || has(self.status)'
        - message: 'nodeName must not change: another Node is another CiscoDevice'
          rule: '(has(self.spec.nodeName) ? self.spec.nodeName : self.metadata.name) == (has(oldSelf.spec.nodeName) ? oldSelf.spec.nodeName
            : oldSelf.metadata.name)'
