# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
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
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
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
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Topology
      type: string
      jsonPath: .status.conditions[?(@.type=="TopologyReady")].status
      priority: 1
    - name: Identity
      type: string
      jsonPath: .spec.physicalIdentity
      priority: 1
    - name: Lock
      type: string
      jsonPath: .status.topologyLock.campaignName
      priority: 1
      description: Rollout that has locked the device
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A network device. With managed topology enabled, the manager also represents it as a Node.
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
            x-kubernetes-preserve-unknown-fields: true
            description: Identity and connection settings of the device.
            properties:
              driver:
                description: Device driver. Rollouts support only `XE` (IOS-XE).
                maxLength: 63
                minLength: 1
                type: string
              address:
                description: IP address or host name of the management interface.
                maxLength: 253
                minLength: 1
                type: string
              port:
                maximum: 65535
                minimum: 1
                type: integer
                description: Accepted for compatibility and not used. See `netconfPort` and `gnoi.port`.
              username:
                maxLength: 253
                type: string
                description: User name on the device. Takes precedence over `username` in the credential Secret.
              credentialSecretRef:
                x-kubernetes-preserve-unknown-fields: true
                description: Secret with `username`, `password` and, for NETCONF, `known_hosts`.
                properties:
                  name:
                    description: Name of the Secret. Empty means no Secret.
                    maxLength: 253
                    type: string
                type: object
              tls:
                x-kubernetes-preserve-unknown-fields: true
                description: TLS settings of cisco-virtual-kubelet. Accepted for compatibility and not used; see `gnoi.tls`.
                properties:
                  enabled:
                    type: boolean
                    description: Not used. Set `gnoi.transportSecurity` instead.
                  insecureSkipVerify:
                    type: boolean
                    description: Not used. Certificate verification cannot be turned off.
                  secretRef:
                    x-kubernetes-preserve-unknown-fields: true
                    description: Not used. Set `gnoi.tls.secretRef` instead.
                    properties:
                      name:
                        description: Name of the Secret. Empty means no Secret.
                        maxLength: 253
                        type: string
                    type: object
                type: object
              netconfPort:
                maximum: 65535
                minimum: 1
                type: integer
                description: NETCONF port. Defaults to 830.
              jumpHost:
                description: An SSH server that forwards every NETCONF connection to the device. gNOI does not use it.
                properties:
                  address:
                    description: IP address or host name of the jump host.
                    maxLength: 253
                    minLength: 1
                    type: string
                  port:
                    maximum: 65535
                    minimum: 1
                    type: integer
                    description: SSH port. Defaults to 22.
                  credentialSecretRef:
                    x-kubernetes-preserve-unknown-fields: true
                    description: Secret with the jump host's own `username`, `password` or `privateKey`, and `known_hosts`.
                    properties:
                      name:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                required:
                - address
                - credentialSecretRef
                type: object
              allowSshSha1:
                type: boolean
                description: Permit SHA-1 signatures (`ssh-rsa`) and SHA-1 key exchange if the device has nothing better.
              allowUnconfirmedWrites:
                type: boolean
                description: Permit configuration writes to a device that lacks confirmed commit and cannot roll back automatically.
              gnoi:
                x-kubernetes-preserve-unknown-fields: true
                description: Settings of the gNOI connection, which installs and activates software.
                properties:
                  port:
                    maximum: 65535
                    minimum: 1
                    type: integer
                    description: gNOI port. Defaults to 9339 with TLS and 50052 without.
                  transportSecurity:
                    enum:
                    - auto
                    - tls
                    - plaintext
                    type: string
                    description: Transport of the connection. `auto`, the default, uses TLS if TLS settings or credentials
                      are given.
                  tls:
                    x-kubernetes-preserve-unknown-fields: true
                    description: TLS settings of the gNOI connection.
                    properties:
                      secretRef:
                        x-kubernetes-preserve-unknown-fields: true
                        description: Secret with `ca.crt` and, for mutual TLS, `tls.crt` and `tls.key`.
                        properties:
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                    type: object
                  certificateProvisioning:
                    x-kubernetes-preserve-unknown-fields: true
                    description: The first gNOI certificate of the device. The annotation gitops-ctl.dev/allow-certificate
                      permits its install.
                    properties:
                      certificateID:
                        description: ID of the certificate on the device.
                        maxLength: 64
                        minLength: 1
                        type: string
                      secretRef:
                        x-kubernetes-preserve-unknown-fields: true
                        description: Secret with `tls.crt` and `ca.crt`, and until the install also `ca.key` and `bootstrap.crt`.
                        properties:
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      replaceTargetCABundle:
                        enum:
                        - true
                        description: Acknowledges that provisioning replaces the CA bundle of the device. Must be true.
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
                description: Options of the XE driver.
                properties:
                  gnoi:
                    x-kubernetes-preserve-unknown-fields: true
                    description: gNOI options of the XE driver.
                    properties:
                      certificateProvisioning:
                        x-kubernetes-preserve-unknown-fields: true
                        description: The first gNOI certificate of the device. The annotation gitops-ctl.dev/allow-certificate
                          permits its install.
                        properties:
                          certificateID:
                            description: ID of the certificate on the device.
                            maxLength: 64
                            minLength: 1
                            type: string
                          secretRef:
                            x-kubernetes-preserve-unknown-fields: true
                            description: Secret with `tls.crt` and `ca.crt`, and until the install also `ca.key` and `bootstrap.crt`.
                            properties:
                              name:
                                description: Name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                          replaceTargetCABundle:
                            enum:
                            - true
                            description: Acknowledges that provisioning replaces the CA bundle of the device. Must be true.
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
                description: Serial number or other stable identity of the chassis. Immutable once set.
              nodeName:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: Name of the device's Node. Defaults to the name of this object. Immutable.
              maxPods:
                default: 16
                description: Number of Pods that the Node offers with `appHosting`. Must be between 1 and 110 for a managed
                  device.
                maximum: 2147483647
                minimum: -2147483648
                type: integer
              appHosting:
                description: Lets Pods run on the device as IOS-XE applications.
                properties:
                  namespaces:
                    description: Namespaces whose Pods may run on the device. Removing one removes its applications.
                    items:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    maxItems: 32
                    type: array
                  interface:
                    description: Interface that applications are connected to. They get their addresses by DHCP.
                    enum:
                    - AppGigabitEthernet
                    - VirtualPortGroup
                    - Management
                    type: string
                  vlan:
                    maximum: 4094
                    minimum: 1
                    type: integer
                    description: VLAN of the applications if `AppGigabitEthernet` is a trunk. Without it, the port is used
                      in access mode.
                  packageSources:
                    items:
                      maxLength: 512
                      pattern: ^https://[^/@?# ]+/([^@?# ]+/)?$
                      type: string
                    maxItems: 16
                    type: array
                    description: URLs below which Pods may name a package by digest, such as `https://images.example.net/apps/`.
                required:
                - namespaces
                - interface
                type: object
                x-kubernetes-validations:
                - message: 'vlan needs interface: AppGigabitEthernet'
                  rule: '!has(self.vlan) || self.interface == ''AppGigabitEthernet'''
              taints:
                description: Taints to set on the device's Node.
                items:
                  x-kubernetes-preserve-unknown-fields: true
                  description: A taint to set on the device's Node.
                  properties:
                    key:
                      description: Taint key.
                      maxLength: 317
                      minLength: 1
                      type: string
                    value:
                      description: Taint value.
                      maxLength: 63
                      type: string
                    effect:
                      description: Effect on Pods that do not tolerate the taint.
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
                description: Labels of the Node. They must not conflict with the labels of this object.
                maxProperties: 64
                type: object
                x-kubernetes-validations:
                - message: keys must have 1 to 317 characters
                  rule: self.all(key, key.size() >= 1 && key.size() <= 317)
              region:
                maxLength: 63
                type: string
                description: Region of the device. Must match the label topology.kubernetes.io/region.
              zone:
                maxLength: 63
                type: string
                description: Zone of the device. Must match the label topology.kubernetes.io/zone.
            required:
            - driver
            - address
            type: object
            x-kubernetes-validations:
            - message: 'xe.gnoi.certificateProvisioning needs gnoi.transportSecurity: tls'
              rule: '!has(self.xe) || !has(self.xe.gnoi) || !has(self.xe.gnoi.certificateProvisioning) || (has(self.gnoi)
                && has(self.gnoi.transportSecurity) && self.gnoi.transportSecurity == ''tls'')'
            - message: 'physicalIdentity is written once and cannot change: another chassis is another CiscoDevice'
              rule: '!has(oldSelf.physicalIdentity) || (has(self.physicalIdentity) && self.physicalIdentity == oldSelf.physicalIdentity)'
            - message: set appHosting.namespaces to [] first, which removes the applications from the device
              rule: '!has(oldSelf.appHosting) || has(self.appHosting) || size(oldSelf.appHosting.namespaces) == 0'
          status:
            description: Observed state of the device.
            properties:
              phase:
                enum:
                - Pending
                - Provisioning
                - Ready
                - Error
                - Deleting
                type: string
                description: Lifecycle phase of the device.
              conditions:
                description: Current conditions of the object.
                items:
                  description: One condition of a device.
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
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              nodeIdentity:
                description: Binding between the device and its Node. It never changes, and is cleared when the Node is removed
                  or released.
                properties:
                  nodeName:
                    description: Name of the Node.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  nodeUID:
                    description: UID of the Node.
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    description: UID of this CiscoDevice.
                    maxLength: 128
                    minLength: 1
                    type: string
                  physicalIdentity:
                    description: '`spec.physicalIdentity` in lower case.'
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
                description: The last successful projection of the device's labels onto its Node.
                properties:
                  effectiveLabelHash:
                    description: Hash of the projected labels.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceResourceVersion:
                    description: resourceVersion of the CiscoDevice when the hash last changed.
                    maxLength: 128
                    minLength: 1
                    type: string
                  lastSuccessfulTime:
                    description: Time at which these labels were projected.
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
                description: Timestamped health evidence. Rollouts treat a device whose evidence is stale as unavailable.
                properties:
                  observedAt:
                    description: Time at which the manager recorded the observation.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  nodeReadyHeartbeatTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Heartbeat time of the Node's Ready condition at that time.
                  deviceConditionsHash:
                    description: Hash of the device's phase and conditions at that time.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  conditionObservations:
                    description: Time of the last check of each condition.
                    items:
                      description: The last check of a condition, which can be much more recent than its last transition.
                      properties:
                        type:
                          description: Condition type.
                          maxLength: 63
                          minLength: 1
                          type: string
                        status:
                          description: Condition status at the time of the check.
                          enum:
                          - 'True'
                          - 'False'
                          - Unknown
                          type: string
                        observedGeneration:
                          description: Generation of the device that was checked.
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        observedAt:
                          description: Time of the check.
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
                    description: The latest network sample. Written by the network worker.
                    properties:
                      workerPodUID:
                        description: UID of the worker Pod that took the sample.
                        maxLength: 128
                        minLength: 1
                        type: string
                      collectionStartedAt:
                        description: Time at which collection started.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      collectionEndedAt:
                        description: Time at which collection ended.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      sampleSequence:
                        description: Sequence number, which increases with each sample of a worker Pod.
                        maximum: 9007199254740992
                        minimum: 1
                        type: integer
                      observedAt:
                        description: Time that the sample describes.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      complete:
                        description: True if all interfaces and neighbors could be read, and all switches and routers are
                          listed.
                        type: boolean
                      unknownReason:
                        maxLength: 256
                        type: string
                        description: Why the sample is incomplete.
                      producerRevision:
                        description: Revision of the worker that took the sample.
                        maxLength: 128
                        minLength: 1
                        type: string
                      deviceIdentityHash:
                        maxLength: 71
                        type: string
                        description: Hash of the physical identity of the sampled device.
                      interfaces:
                        description: Interfaces of the device.
                        items:
                          description: Observed state of one interface.
                          properties:
                            name:
                              description: Interface name.
                              maxLength: 256
                              minLength: 1
                              type: string
                            operUp:
                              description: True if the interface is operationally up.
                              type: boolean
                            headroomPercent:
                              maximum: 100
                              minimum: 0
                              type: integer
                              description: Unused capacity in the busier direction, in percent. Absent if the speed or a rate
                                is unknown.
                            capacityBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Interface speed.
                            ingressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Inbound traffic rate.
                            egressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Outbound traffic rate.
                            rateSource:
                              maxLength: 256
                              type: string
                              description: Where the traffic rates were read from.
                          required:
                          - name
                          - operUp
                          type: object
                        maxItems: 64
                        type: array
                      neighbors:
                        description: Adjacencies of the device. Hosts are listed as far as there is room.
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                      otherHosts:
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 1024
                        type: array
                        description: The hosts for which `neighbors` has no room, without phones.
                      lastNeighbors:
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                        description: If no neighbor could be read, those that were read last. They tell whose partner a device
                          that is down is.
                      addressing:
                        description: Host name and addresses in the running configuration, by which neighbors and redundant
                          pairs are recognized.
                        properties:
                          complete:
                            description: True if the configuration could be read, and all gateways are listed.
                            type: boolean
                          hostname:
                            description: Host name of the device.
                            maxLength: 256
                            type: string
                          addresses:
                            description: Addresses of its interfaces.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 256
                            type: array
                          gateways:
                            description: Its HSRP and VRRP addresses. A group that learns its address has the subnet of its
                              interface.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 4096
                            type: array
                        required:
                        - complete
                        type: object
                      otherDownPorts:
                        items:
                          maxLength: 16384
                          type: string
                        maxItems: 256
                        type: array
                        description: The interfaces without a link for which `interfaces` has no room, as ranges such as `GigabitEthernet2/0/1-12`.
                      learnedVlans:
                        items:
                          description: Ports on which the switch has learned addresses in the same VLANs. No address is stored.
                          properties:
                            vlans:
                              description: The VLANs, such as `10,30-32`.
                              maxLength: 16384
                              minLength: 1
                              type: string
                            ports:
                              description: The ports and port channels, as ranges such as `Gi1/0/1-12,14`.
                              items:
                                maxLength: 16384
                                type: string
                              maxItems: 256
                              type: array
                            lastSeen:
                              description: Start of the hour in which they last had an address.
                              format: date-time
                              maxLength: 35
                              pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                              type: string
                          required:
                          - vlans
                          - lastSeen
                          type: object
                        maxItems: 1024
                        type: array
                        description: The VLANs that had hosts on each port in the last day, by the MAC address table.
                      sessionSource:
                        maxLength: 64
                        type: string
                        description: The address from which the device sees the worker's NETCONF session come, if it reports
                          one.
                      routing:
                        description: The neighbors and some routes of a switch with OSPF, EIGRP or BGP. They show what an
                          unmanaged router announces.
                        properties:
                          validUntil:
                            description: Time after which they settle no doubt about an outage.
                            format: date-time
                            maxLength: 35
                            pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                            type: string
                          protocols:
                            description: The protocols of which all neighbors are listed.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 8
                            type: array
                          neighbors:
                            description: Its neighbors in OSPF and EIGRP.
                            items:
                              description: A neighbor in a routing protocol, in any state.
                              properties:
                                protocol:
                                  description: '`OSPF` or `EIGRP`.'
                                  maxLength: 64
                                  type: string
                                address:
                                  description: IPv4 address of the neighbor.
                                  maxLength: 64
                                  type: string
                              required:
                              - protocol
                              type: object
                            maxItems: 256
                            type: array
                          needs:
                            description: The destinations of which all routes are listed.
                            items:
                              description: A destination whose routes were asked for.
                              properties:
                                vrf:
                                  description: VRF of the table. Empty for the global one.
                                  maxLength: 256
                                  type: string
                                address:
                                  description: Address of a DHCP, DNS or AAA server, or `0.0.0.0/0` for the way out.
                                  maxLength: 64
                                  type: string
                              required:
                              - address
                              type: object
                            maxItems: 32
                            type: array
                          routes:
                            description: The routes that lead to one of them.
                            items:
                              description: The best route to a prefix.
                              properties:
                                vrf:
                                  description: VRF of the table. Empty for the global one.
                                  maxLength: 256
                                  type: string
                                prefix:
                                  description: Destination of the route.
                                  maxLength: 64
                                  type: string
                                protocol:
                                  description: Source of the route, such as `OSPF` or `static`.
                                  maxLength: 64
                                  type: string
                                nextHop:
                                  description: Address of its next hop, if it has one.
                                  maxLength: 64
                                  type: string
                                distance:
                                  description: Administrative distance, or 0 if the device reports none.
                                  maximum: 255
                                  minimum: 0
                                  type: integer
                              required:
                              - prefix
                              type: object
                            maxItems: 1056
                            type: array
                        required:
                        - validUntil
                        type: object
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
                    description: The latest network sample that the manager validated and accepted.
                    properties:
                      workerPodUID:
                        description: UID of the worker Pod that took the sample.
                        maxLength: 128
                        minLength: 1
                        type: string
                      collectionStartedAt:
                        description: Time at which collection started.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      collectionEndedAt:
                        description: Time at which collection ended.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      sampleSequence:
                        description: Sequence number, which increases with each sample of a worker Pod.
                        maximum: 9007199254740992
                        minimum: 1
                        type: integer
                      observedAt:
                        description: Time that the sample describes.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      complete:
                        description: True if all interfaces and neighbors could be read, and all switches and routers are
                          listed.
                        type: boolean
                      unknownReason:
                        maxLength: 256
                        type: string
                        description: Why the sample is incomplete.
                      producerRevision:
                        description: Revision of the worker that took the sample.
                        maxLength: 128
                        minLength: 1
                        type: string
                      deviceIdentityHash:
                        maxLength: 71
                        type: string
                        description: Hash of the physical identity of the sampled device.
                      interfaces:
                        description: Interfaces of the device.
                        items:
                          description: Observed state of one interface.
                          properties:
                            name:
                              description: Interface name.
                              maxLength: 256
                              minLength: 1
                              type: string
                            operUp:
                              description: True if the interface is operationally up.
                              type: boolean
                            headroomPercent:
                              maximum: 100
                              minimum: 0
                              type: integer
                              description: Unused capacity in the busier direction, in percent. Absent if the speed or a rate
                                is unknown.
                            capacityBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Interface speed.
                            ingressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Inbound traffic rate.
                            egressBitsPerSecond:
                              maximum: 9007199254740992
                              minimum: 0
                              type: integer
                              description: Outbound traffic rate.
                            rateSource:
                              maxLength: 256
                              type: string
                              description: Where the traffic rates were read from.
                          required:
                          - name
                          - operUp
                          type: object
                        maxItems: 64
                        type: array
                      neighbors:
                        description: Adjacencies of the device. Hosts are listed as far as there is room.
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                      otherHosts:
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 1024
                        type: array
                        description: The hosts for which `neighbors` has no room, without phones.
                      lastNeighbors:
                        items:
                          description: Observed state of one adjacency.
                          properties:
                            identity:
                              description: Unique key of the adjacency, built from its protocol, neighbor ID and interface.
                              maxLength: 512
                              minLength: 1
                              type: string
                            id:
                              maxLength: 256
                              type: string
                              description: ID of the neighbor in its protocol.
                            interface:
                              maxLength: 256
                              type: string
                              description: Local interface of the adjacency.
                            routingDomain:
                              maxLength: 256
                              type: string
                              description: VRF of a routing neighbor; absent for the global table.
                            state:
                              maxLength: 63
                              type: string
                              description: State of the adjacency. The network gate counts only `full` as healthy.
                            source:
                              maxLength: 63
                              type: string
                              description: Protocol that reported the adjacency.
                            role:
                              enum:
                              - Host
                              - Phone
                              type: string
                              description: Set if a CDP or LLDP neighbor is no switch or router. An access point and a server
                                are a `Host`.
                            serial:
                              maxLength: 256
                              type: string
                              description: Serial number that the neighbor announces.
                            addresses:
                              items:
                                maxLength: 64
                                type: string
                              maxItems: 4
                              type: array
                              description: IP addresses that a switch or router announces.
                            remoteInterface:
                              maxLength: 256
                              type: string
                              description: Port of a switch or router at the far end of the cable, as it announces it. By
                                LLDP it is often abbreviated.
                            capability:
                              enum:
                              - Router
                              - Switch
                              type: string
                              description: '`Router` if a switch or router announces that it routes, and `Switch` if it announces
                                only that it switches.'
                          required:
                          - identity
                          type: object
                        maxItems: 64
                        type: array
                        description: If no neighbor could be read, those that were read last. They tell whose partner a device
                          that is down is.
                      addressing:
                        description: Host name and addresses in the running configuration, by which neighbors and redundant
                          pairs are recognized.
                        properties:
                          complete:
                            description: True if the configuration could be read, and all gateways are listed.
                            type: boolean
                          hostname:
                            description: Host name of the device.
                            maxLength: 256
                            type: string
                          addresses:
                            description: Addresses of its interfaces.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 256
                            type: array
                          gateways:
                            description: Its HSRP and VRRP addresses. A group that learns its address has the subnet of its
                              interface.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 4096
                            type: array
                        required:
                        - complete
                        type: object
                      otherDownPorts:
                        items:
                          maxLength: 16384
                          type: string
                        maxItems: 256
                        type: array
                        description: The interfaces without a link for which `interfaces` has no room, as ranges such as `GigabitEthernet2/0/1-12`.
                      learnedVlans:
                        items:
                          description: Ports on which the switch has learned addresses in the same VLANs. No address is stored.
                          properties:
                            vlans:
                              description: The VLANs, such as `10,30-32`.
                              maxLength: 16384
                              minLength: 1
                              type: string
                            ports:
                              description: The ports and port channels, as ranges such as `Gi1/0/1-12,14`.
                              items:
                                maxLength: 16384
                                type: string
                              maxItems: 256
                              type: array
                            lastSeen:
                              description: Start of the hour in which they last had an address.
                              format: date-time
                              maxLength: 35
                              pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                              type: string
                          required:
                          - vlans
                          - lastSeen
                          type: object
                        maxItems: 1024
                        type: array
                        description: The VLANs that had hosts on each port in the last day, by the MAC address table.
                      sessionSource:
                        maxLength: 64
                        type: string
                        description: The address from which the device sees the worker's NETCONF session come, if it reports
                          one.
                      routing:
                        description: The neighbors and some routes of a switch with OSPF, EIGRP or BGP. They show what an
                          unmanaged router announces.
                        properties:
                          validUntil:
                            description: Time after which they settle no doubt about an outage.
                            format: date-time
                            maxLength: 35
                            pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                            type: string
                          protocols:
                            description: The protocols of which all neighbors are listed.
                            items:
                              maxLength: 64
                              type: string
                            maxItems: 8
                            type: array
                          neighbors:
                            description: Its neighbors in OSPF and EIGRP.
                            items:
                              description: A neighbor in a routing protocol, in any state.
                              properties:
                                protocol:
                                  description: '`OSPF` or `EIGRP`.'
                                  maxLength: 64
                                  type: string
                                address:
                                  description: IPv4 address of the neighbor.
                                  maxLength: 64
                                  type: string
                              required:
                              - protocol
                              type: object
                            maxItems: 256
                            type: array
                          needs:
                            description: The destinations of which all routes are listed.
                            items:
                              description: A destination whose routes were asked for.
                              properties:
                                vrf:
                                  description: VRF of the table. Empty for the global one.
                                  maxLength: 256
                                  type: string
                                address:
                                  description: Address of a DHCP, DNS or AAA server, or `0.0.0.0/0` for the way out.
                                  maxLength: 64
                                  type: string
                              required:
                              - address
                              type: object
                            maxItems: 32
                            type: array
                          routes:
                            description: The routes that lead to one of them.
                            items:
                              description: The best route to a prefix.
                              properties:
                                vrf:
                                  description: VRF of the table. Empty for the global one.
                                  maxLength: 256
                                  type: string
                                prefix:
                                  description: Destination of the route.
                                  maxLength: 64
                                  type: string
                                protocol:
                                  description: Source of the route, such as `OSPF` or `static`.
                                  maxLength: 64
                                  type: string
                                nextHop:
                                  description: Address of its next hop, if it has one.
                                  maxLength: 64
                                  type: string
                                distance:
                                  description: Administrative distance, or 0 if the device reports none.
                                  maximum: 255
                                  minimum: 0
                                  type: integer
                              required:
                              - prefix
                              type: object
                            maxItems: 1056
                            type: array
                        required:
                        - validUntil
                        type: object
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
                description: Desired and observed revision of the node worker.
                properties:
                  desiredRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: 'Revision that the worker should run: a hash of its Pod template and the versions of the
                      device''s Secrets.'
                  observedRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Revision that the running worker reported.
                  deploymentUID:
                    maxLength: 128
                    type: string
                    description: UID of the worker's Deployment.
                  deploymentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Generation of the worker's Deployment.
                  podUID:
                    maxLength: 128
                    type: string
                    description: UID of the worker Pod.
                  podStartTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Start time of the worker Pod.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the manager observed this revision.
                  readyHeartbeatTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Heartbeat time of the Node's Ready condition that proved the revision.
                type: object
              networkWorkerRevision:
                description: Desired and observed revision of the network worker.
                properties:
                  desiredRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: 'Revision that the worker should run: a hash of its Pod template and the versions of the
                      device''s Secrets.'
                  observedRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Revision that the running worker reported.
                  deploymentUID:
                    maxLength: 128
                    type: string
                    description: UID of the worker's Deployment.
                  deploymentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Generation of the worker's Deployment.
                  podUID:
                    maxLength: 128
                    type: string
                    description: UID of the worker Pod.
                  podStartTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Start time of the worker Pod.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the manager observed this revision.
                  podReadyTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the worker Pod became ready.
                type: object
              topologyLock:
                description: Lock that reserves the device for one rollout and blocks changes to its identity and topology.
                properties:
                  state:
                    description: '`Active` while the lock is held; `Releasing` just before it is removed.'
                    enum:
                    - Active
                    - Releasing
                    type: string
                  policyEpoch:
                    description: Fleet policy epoch under which the lock was acquired.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  acquisitionID:
                    description: Unique ID of this acquisition of the lock.
                    maxLength: 32
                    minLength: 32
                    pattern: ^[0-9a-f]{32}$
                    type: string
                  campaignNamespace:
                    description: Namespace of the rollout that holds the lock.
                    maxLength: 63
                    minLength: 1
                    type: string
                  campaignName:
                    description: Name of the rollout that holds the lock.
                    maxLength: 253
                    minLength: 1
                    type: string
                  campaignUID:
                    description: UID of the rollout that holds the lock.
                    maxLength: 128
                    minLength: 1
                    type: string
                  planHash:
                    description: Hash of the rollout's frozen plan.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  reservationID:
                    description: ID of the device's reservation in the ledger.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  deviceUID:
                    description: UID of the locked CiscoDevice.
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceGeneration:
                    description: Generation of the CiscoDevice when the lock was acquired.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  nodeUID:
                    description: UID of the device's Node.
                    maxLength: 128
                    minLength: 1
                    type: string
                  projectionHash:
                    description: Hash of the projected Node labels when the lock was acquired.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  acquiredAt:
                    description: Time at which the lock was acquired.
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
                description: The manager's acknowledgement that one upgrade may take the device into maintenance.
                properties:
                  phase:
                    description: Phase of the session. It only advances, and `Settled` is final.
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
                    description: Maintenance protocol. Set together with `purpose`.
                  purpose:
                    enum:
                    - SoftwareMutation
                    - WorkloadDrain
                    type: string
                    description: 'What the session is for: a software change or a workload drain.'
                  sessionToken:
                    description: Unique token of the session.
                    maxLength: 64
                    minLength: 16
                    pattern: ^[!-~]+$
                    type: string
                  lease:
                    description: The Lease through which the worker requested the session.
                    properties:
                      namespace:
                        description: Namespace of the Lease.
                        maxLength: 63
                        minLength: 1
                        type: string
                      name:
                        description: Name of the Lease.
                        maxLength: 253
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the Lease.
                        maxLength: 128
                        minLength: 1
                        type: string
                      holder:
                        description: Holder identity of the Lease.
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
                    description: The IOSXESoftwareUpgrade that the session is for.
                    properties:
                      namespace:
                        description: Namespace of the upgrade.
                        maxLength: 63
                        minLength: 1
                        type: string
                      name:
                        description: Name of the upgrade.
                        maxLength: 253
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the upgrade.
                        maxLength: 128
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    - uid
                    type: object
                  deviceUID:
                    description: UID of the CiscoDevice.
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
                  requestedAt:
                    description: Time at which the worker requested the session.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  acknowledgedAt:
                    description: Time at which the manager acknowledged the request.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  controlRevision:
                    description: Control revision of the upgrade when the session was requested.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  message:
                    description: Human-readable detail about the session.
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
                description: The configuration that the running network worker loaded for this device.
                properties:
                  podUID:
                    description: UID of the worker Pod.
                    maxLength: 128
                    minLength: 1
                    type: string
                  release:
                    description: Release of gitops-ctl that the worker runs. It gets no new grant unless that is the manager's.
                    maxLength: 128
                    type: string
                  observedRevision:
                    description: Configuration revision that the worker loaded.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  loadedAt:
                    description: Time at which the worker loaded it.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  materialValid:
                    description: True if the credentials, TLS material and host keys could be parsed.
                    type: boolean
                  message:
                    description: Why the material is invalid. Never contains secret values.
                    maxLength: 256
                    type: string
                  imageSourceAllow:
                    description: Private networks from which the worker is allowed to download images.
                    items:
                      maxLength: 64
                      minLength: 1
                      type: string
                    maxItems: 16
                    type: array
                  journal:
                    description: State of the worker's claim journal, its on-disk record of requests that it may have sent
                      to the device.
                    properties:
                      id:
                        description: UUID of the journal. A new journal directory has a new UUID.
                        maxLength: 36
                        minLength: 36
                        pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                        type: string
                      sequence:
                        description: Sequence number of the journal's last record for this device.
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      state:
                        description: '`HistoryLost` if the journal is damaged, replaced or older than last reported. That
                          blocks upgrades.'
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
                description: Preflight results, one entry per rollout. Written by the network worker.
                items:
                  description: Results of the read-only preflight checks for one rollout.
                  properties:
                    rolloutUID:
                      description: UID of the rollout.
                      maxLength: 128
                      minLength: 1
                      type: string
                    planHash:
                      description: Hash of the rollout's frozen plan.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    observedAt:
                      description: Time at which the checks ran.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    workerPodUID:
                      description: UID of the worker Pod that ran the checks.
                      maxLength: 128
                      minLength: 1
                      type: string
                    workerRevision:
                      description: Configuration revision of that worker.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    result:
                      description: Overall result of the checks.
                      enum:
                      - Passed
                      - Warned
                      - Failed
                      type: string
                    imageSize:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                      description: Size of the image in bytes, if known.
                    runningVersion:
                      description: Software version that the device was running.
                      maxLength: 128
                      type: string
                    checks:
                      description: Result of each check.
                      items:
                        description: Result of one read-only preflight check.
                        properties:
                          name:
                            description: Name of the check.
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
                            description: Result of the check.
                            enum:
                            - Pass
                            - Warn
                            - Fail
                            - Unknown
                            type: string
                          reason:
                            description: CamelCase reason, unless the check passed.
                            maxLength: 128
                            type: string
                          message:
                            description: Human-readable detail about the result.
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
                    hostedApps:
                      description: Applications on the device that gitops-ctl does not run. The approval must accept their
                        restart.
                      items:
                        maxLength: 128
                        type: string
                      maxItems: 32
                      type: array
                    removals:
                      description: 'What the upgrade removes from flash first: its own earlier copies, and versions that the
                        approval must accept.'
                      items:
                        maxLength: 128
                        type: string
                      maxItems: 32
                      type: array
                    reloadSent:
                      type: boolean
                      description: True if the worker's journal shows that this rollout has told the device to reload. Failed
                        checks then hold nothing.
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
              certificate:
                description: State of `certificateProvisioning`, as the network worker last observed it.
                properties:
                  phase:
                    description: Phase of the provisioning.
                    enum:
                    - CertificateBlocked
                    - CertificateAwaitingConsent
                    - CertificateInstalling
                    - CertificateInstallFailed
                    - CertificateInstalled
                    - AlreadyProvisioned
                    type: string
                  message:
                    description: What an install would do, or what stands in its way. Never contains secret values.
                    maxLength: 1024
                    type: string
                  materialDigest:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: SHA-256 of `tls.crt` followed by `ca.crt`, which a consent names.
                  request:
                    description: Record that the worker may have sent a request to install the gNOI certificate.
                    properties:
                      consent:
                        description: The consent that it used. Nothing is sent again while the annotation has this value.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      requestedAt:
                        description: Time of the claim.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - consent
                    - requestedAt
                    type: object
                  fingerprint:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: SHA-256 of the certificate that the device lists under `certificateID`.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which that certificate expires.
                required:
                - phase
                type: object
              retired:
                description: 'Record that at least two people retired the device in a rollout recovery.


                  A retired device cannot be locked again.'
                properties:
                  rolloutName:
                    description: Name of the rollout that carried the recovery.
                    maxLength: 253
                    minLength: 1
                    type: string
                  rolloutUID:
                    description: UID of that rollout.
                    maxLength: 128
                    minLength: 1
                    type: string
                  leafUID:
                    description: UID of the IOSXESoftwareUpgrade that was recovered.
                    maxLength: 128
                    minLength: 1
                    type: string
                  persons:
                    description: People who attested the retirement.
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 8
                    minItems: 2
                    type: array
                  commit:
                    description: Commit that introduced the recovery.
                    maxLength: 64
                    minLength: 1
                    type: string
                  at:
                    description: Time at which the retirement was recorded.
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
                description: Record of the handoff that releases the device, with its `phase`. One of cisco-virtual-kubelet
                  is preserved.
                type: object
              workerTopology:
                maxLength: 63
                type: string
                description: Worker placement reported by cisco-virtual-kubelet, preserved unchanged.
              workerCapabilities:
                description: Worker capabilities reported by cisco-virtual-kubelet, preserved unchanged.
                items:
                  x-kubernetes-preserve-unknown-fields: true
                  description: Status written by cisco-virtual-kubelet, preserved unchanged.
                  type: object
                maxItems: 64
                type: array
              netAsCode:
                x-kubernetes-preserve-unknown-fields: true
                description: Network as Code status of cisco-virtual-kubelet, preserved unchanged.
                type: object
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
            - message: a sample is accepted only where there is one
              rule: '!has(self.healthObservation) || !has(self.healthObservation.acceptedNetwork) || has(self.healthObservation.network)'
            - message: nodeIdentity must not change, or go away while a rollout has locked the device
              rule: '!has(oldSelf.nodeIdentity) || (has(self.nodeIdentity) ? self.nodeIdentity == oldSelf.nodeIdentity : !has(oldSelf.topologyLock)
                && !has(self.topologyLock))'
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
