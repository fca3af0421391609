# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: modeldeployments.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: ModelDeployment
    listKind: ModelDeploymentList
    plural: modeldeployments
    singular: modeldeployment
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
    - name: Queue
      type: string
      jsonPath: .spec.queueName
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Runs the roles of a model server as groups of Pods that Kueue places by topology and admits together.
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
            description: The roles and the queue that admits them.
            properties:
              queueName:
                description: Kueue LocalQueue in the same namespace.
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
              modelDigests:
                description: Digests of the models that the Pods read. New Pods prefer Nodes whose NodeModelStore lists them.
                items:
                  maxLength: 71
                  minLength: 71
                  pattern: ^sha256:[0-9a-f]{64}$
                  type: string
                maxItems: 8
                type: array
                x-kubernetes-list-type: set
              roles:
                description: The roles. If there are several, none starts before all have quota.
                items:
                  description: One part of a model server, such as prefill or decode.
                  properties:
                    name:
                      description: Name of the role.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    replicas:
                      default: 1
                      description: Number of replicas. Each is one Kueue Workload and is placed on its own.
                      maximum: 256
                      minimum: 0
                      type: integer
                    size:
                      default: 1
                      description: Number of Pods in each replica. They are admitted and replaced together.
                      maximum: 256
                      minimum: 1
                      type: integer
                    topology:
                      description: Where the Pods of one replica may run.
                      properties:
                        requiredLevel:
                          description: Label key of a topology level. All Pods of a replica run on Nodes that have the same
                            value of this label.
                          maxLength: 63
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                      required:
                      - requiredLevel
                      type: object
                    template:
                      description: The template of a role's Pods.
                      properties:
                        metadata:
                          description: Metadata of every Pod of a role.
                          properties:
                            labels:
                              additionalProperties:
                                maxLength: 63
                                pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                                type: string
                              description: Labels of the Pods.
                              maxProperties: 64
                              type: object
                            annotations:
                              additionalProperties:
                                maxLength: 65536
                                type: string
                              description: Annotations of the Pods.
                              maxProperties: 64
                              type: object
                          type: object
                        spec:
                          x-kubernetes-preserve-unknown-fields: true
                          description: A Kubernetes Pod spec. `gitops-ctl check` validates it, and the API server when the
                            Pods are created.
                          type: object
                      required:
                      - spec
                      type: object
                  required:
                  - name
                  - template
                  type: object
                maxItems: 8
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
            required:
            - queueName
            - roles
            type: object
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              roles:
                description: Replica counts by role.
                items:
                  description: Replica counts of one role.
                  properties:
                    name:
                      description: Name of the role.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    replicas:
                      description: Number of desired replicas.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    admittedReplicas:
                      description: Number of replicas that Kueue has admitted.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    readyReplicas:
                      description: Number of replicas whose Pods are all ready.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    updatedReplicas:
                      description: Number of replicas that were created from the current spec.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - name
                  type: object
                maxItems: 8
                type: array
              waiting:
                description: The first 64 replicas that are not ready, those without quota first.
                items:
                  description: A replica that is not ready.
                  properties:
                    role:
                      description: Name of the role.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    replica:
                      description: Index of the replica, from 0.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    message:
                      description: What it waits for. While it has no quota, this is Kueue's message.
                      maxLength: 1000
                      type: string
                  required:
                  - role
                  - replica
                  - message
                  type: object
                maxItems: 64
                type: array
              conditions:
                description: Ready, QuotaReserved, ModelPreferred with `modelDigests` and, if a change is needed, Stalled.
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
