# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: proposals.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Proposal
    listKind: ProposalList
    plural: proposals
    singular: proposal
    categories:
    - gitops
    shortNames:
    - prop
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
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Number
      type: integer
      jsonPath: .status.number
    - name: Purpose
      type: string
      jsonPath: .spec.reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Branch
      type: string
      jsonPath: .status.branch
      priority: 1
    - name: Url
      type: string
      jsonPath: .status.url
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A change to files in Git, proposed by a controller as one signed commit in a pull request.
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
            description: The requested change.
            properties:
              sourceRef:
                description: The GitSource of the repository, in the same namespace. It does not need `trust`.
                properties:
                  name:
                    description: Name of the GitSource.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              subject:
                description: The object on whose behalf the change is proposed.
                properties:
                  apiVersion:
                    description: API version of the object.
                    maxLength: 317
                    minLength: 1
                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?v[0-9][a-z0-9]*$
                    type: string
                  kind:
                    description: Kind of the object.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[A-Z][A-Za-z0-9]*$
                    type: string
                  namespace:
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                    description: Namespace of the object. Omitted for cluster-scoped objects.
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  uid:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                    description: UID of the operation that requests the change. Defaults to the UID of the Proposal.
                required:
                - apiVersion
                - kind
                - name
                type: object
              reason:
                description: Purpose of the change, such as `cni/<cluster>/<target>`. It determines the branch name, with
                  the subject.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9./]*[a-z0-9])?$
                type: string
              changes:
                description: Edits to propose. Without these or one of the next three, the pull request is closed, unless
                  a user changed it.
                items:
                  description: One edit to one file.
                  properties:
                    file:
                      description: Path of the file in the repository.
                      maxLength: 4096
                      minLength: 1
                      pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                      type: string
                    document:
                      description: Index of the document in the file, from 0.
                      maximum: 100000
                      minimum: 0
                      type: integer
                    pointer:
                      description: JSON pointer into the document.
                      maxLength: 1024
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    inner:
                      description: Further locations, outermost first, if `pointer` refers to a string that contains YAML.
                      items:
                        description: A location inside YAML that is embedded in a string value.
                        properties:
                          document:
                            description: Index of the document in the embedded YAML, from 0.
                            maximum: 100000
                            minimum: 0
                            type: integer
                          pointer:
                            description: JSON pointer into that document.
                            maxLength: 1024
                            pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                            type: string
                        required:
                        - pointer
                        type: object
                      maxItems: 4
                      type: array
                    op:
                      description: 'Type of the edit.


                        `add` inserts a missing key into an existing mapping, `replace` changes a scalar, and `remove` deletes
                        a key and

                        any parents left empty.'
                      enum:
                      - add
                      - replace
                      - remove
                      type: string
                    from:
                      description: Value that the location must currently have. Not used with `add`.
                      x-kubernetes-preserve-unknown-fields: true
                    to:
                      description: New value. Not used with `remove`.
                      x-kubernetes-preserve-unknown-fields: true
                  required:
                  - file
                  - pointer
                  - op
                  type: object
                maxItems: 64
                type: array
              revert:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: A commit of the base branch to take back, instead of `changes`.
              resolve:
                type: boolean
                description: Write the resolved files of the base branch that do not match their data, instead of `changes`.
              ratify:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: An emergency commit whose ratification to add, instead of `changes`.
              expires:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the pull request is closed if it is still open.
            required:
            - sourceRef
            - subject
            - reason
            type: object
          status:
            description: State of the branch and its pull request.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReopenAt:
                maxLength: 256
                type: string
                description: Last value of the `gitops-ctl.dev/reopen-at` annotation that was handled.
              phase:
                enum:
                - Pending
                - Open
                - Merged
                - Closed
                - Superseded
                - Expired
                type: string
                description: Lifecycle phase of the proposal.
              source:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: Name of the GitSource through which the branch was pushed.
              repository:
                description: Host and path of the repository.
                maxLength: 2048
                type: string
              repositoryID:
                description: 'The forge''s ID of the repository.


                  If another repository takes its name, nothing is pushed until a user requests it.'
                maxLength: 64
                type: string
              branch:
                description: Name of the proposal branch.
                maxLength: 128
                type: string
              number:
                description: Number of the pull request. 0 if there is none, as with a plain Git server.
                maximum: 2147483647
                minimum: 0
                type: integer
              url:
                description: URL of the pull request.
                maxLength: 2048
                type: string
              headCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The commit that the controller pushed last.
              baseCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Tip of the base branch on which that commit was built.
              contentHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the paths, modes and contents of the changed files.
              pushing:
                description: A push in progress. It is recorded first, so that the controller recognizes its commit after
                  a crash.
                properties:
                  branch:
                    description: Branch being pushed.
                    maxLength: 128
                    minLength: 1
                    type: string
                  commit:
                    description: Commit being pushed.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                required:
                - branch
                - commit
                type: object
              declined:
                description: Content hashes whose pull request a user closed. They are not proposed again automatically.
                items:
                  maxLength: 71
                  minLength: 71
                  pattern: ^sha256:[0-9a-f]{64}$
                  type: string
                maxItems: 20
                type: array
              reviews:
                description: Reviews of the pull request.
                items:
                  description: A review as reported by the forge.
                  properties:
                    user:
                      description: The reviewer's account on the forge.
                      maxLength: 256
                      type: string
                    state:
                      description: State of the review.
                      maxLength: 32
                      type: string
                    commit:
                      description: Head commit that was reviewed.
                      maxLength: 64
                      type: string
                    at:
                      description: Time of the review.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    counts:
                      description: True if the review is of the current head and has not been dismissed.
                      type: boolean
                  required:
                  - user
                  - state
                  - at
                  type: object
                maxItems: 50
                type: array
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
