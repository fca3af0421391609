# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxetelemetries.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: IOSXETelemetry
    listKind: IOSXETelemetryList
    plural: iosxetelemetries
    singular: iosxetelemetry
    categories:
    - gitops
    shortNames:
    - iosxetel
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
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: 'Subscribes to operational data of one IOS-XE device by gNMI. The network worker serves its numbers on
          `/metrics`.


          Nothing is written to the device.'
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
            description: The device, and what to subscribe to.
            properties:
              deviceRef:
                description: Reference to a CiscoDevice in the same namespace.
                properties:
                  name:
                    description: Name of the CiscoDevice.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              subscriptions:
                description: Each is one gNMI stream, and one login.
                items:
                  description: Paths that the device samples at one interval.
                  properties:
                    name:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      description: A name for messages.
                    paths:
                      description: gNMI paths of operational data, such as `/interfaces/interface[name=Vlan1]/state/counters`.
                      items:
                        maxLength: 512
                        minLength: 2
                        type: string
                      maxItems: 32
                      minItems: 1
                      type: array
                    sampleInterval:
                      x-kubernetes-int-or-string: true
                      description: A duration such as `30s`, or a number of nanoseconds. From one second to one hour; the
                        default is 30 seconds.
                    origin:
                      enum:
                      - openconfig
                      - rfc7951
                      - legacy
                      type: string
                      description: The origin of the paths. The default is `rfc7951` for a path that starts with a module,
                        and else `openconfig`.
                    preservePathPrefix:
                      enum:
                      - true
                      type: boolean
                      description: The module at the start of a path always stays there, as IOS XE requires.
                    mode:
                      enum:
                      - STREAM
                      type: string
                      description: A subscription is always a stream.
                    streamMode:
                      enum:
                      - SAMPLE
                      type: string
                      description: The device always sends samples.
                  required:
                  - paths
                  type: object
                maxItems: 8
                minItems: 1
                type: array
            required:
            - deviceRef
            - subscriptions
            type: object
          status:
            description: The state of the streams. The network worker writes it when it changes.
            properties:
              phase:
                enum:
                - Pending
                - Streaming
                - Degraded
                - Failed
                type: string
                description: '`Streaming` while every subscription delivers numbers, and none is dropped.'
              observedGeneration:
                description: Generation of the object that the status is for.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              conditions:
                description: The condition Ready, with the reason of the phase.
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
