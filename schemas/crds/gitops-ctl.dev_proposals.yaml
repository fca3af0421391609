# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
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
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Number
      type: integer
      jsonPath: .status.number
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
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
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: One change of files in Git, proposed as one signed commit on one branch in one pull request.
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
            description: What shall change in Git, for what, and until when.
            properties:
              sourceRef:
                description: A GitSource of the same namespace; one without `trust` is enough.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              subject:
                description: The object that the change is for.
                properties:
                  apiVersion:
                    maxLength: 317
                    minLength: 1
                    pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?v[0-9][a-z0-9]*$
                    type: string
                  kind:
                    maxLength: 63
                    minLength: 1
                    pattern: ^[A-Z][A-Za-z0-9]*$
                    type: string
                  namespace:
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                    description: Left out for cluster-scoped objects.
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  uid:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                    description: The one operation that asks; the Proposal's own UID when left out.
                required:
                - apiVersion
                - kind
                - name
                type: object
              reason:
                description: Purpose, such as `cni/<cluster>/<target>`; with the subject it names the branch.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9./]*[a-z0-9])?$
                type: string
              changes:
                description: 'Empty: nothing is wanted any more; an open pull request that nobody changed is closed.'
                items:
                  description: One edit of one file.
                  properties:
                    file:
                      description: Path inside the repository.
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
                      description: JSON pointer in the document.
                      maxLength: 1024
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    inner:
                      description: Way into text inside text, outermost first.
                      items:
                        description: A place inside the text that the scalar before it holds.
                        properties:
                          document:
                            description: Index of the document in that text, from 0.
                            maximum: 100000
                            minimum: 0
                            type: integer
                          pointer:
                            maxLength: 1024
                            pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                            type: string
                        required:
                        - pointer
                        type: object
                      maxItems: 4
                      type: array
                    op:
                      description: '`add`: the key is missing and its mapping is there; `replace`: one scalar; `remove`: a
                        key, and parents left empty.'
                      enum:
                      - add
                      - replace
                      - remove
                      type: string
                    from:
                      description: Value that the place must hold now; not for `add`.
                      x-kubernetes-preserve-unknown-fields: true
                    to:
                      description: Value that it shall hold; not for `remove`.
                      x-kubernetes-preserve-unknown-fields: true
                  required:
                  - file
                  - pointer
                  - op
                  type: object
                maxItems: 64
                type: array
              expires:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: An open pull request is closed then.
            required:
            - sourceRef
            - subject
            - reason
            type: object
          status:
            description: How far the pull request is.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReopenAt:
                maxLength: 256
                type: string
                description: The last `reopen-at` annotation that was answered.
              phase:
                enum:
                - Pending
                - Open
                - Merged
                - Closed
                - Superseded
                - Expired
                type: string
              source:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: The GitSource through which the branch was pushed.
              repository:
                description: Host and path of its repository.
                maxLength: 2048
                type: string
              repositoryID:
                description: The forge's id of that repository; another one under the same name gets nothing until a person
                  asks for it.
                maxLength: 64
                type: string
              branch:
                maxLength: 128
                type: string
              number:
                description: Of the pull request; 0 while there is none, and for plain Git.
                maximum: 2147483647
                minimum: 0
                type: integer
              url:
                maxLength: 2048
                type: string
              headCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The commit that we pushed last.
              baseCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Tip of the base branch that it was made on.
              contentHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Over path, mode and bytes of the changed files.
              pushing:
                description: 'A push that was begun: written before it, so that its commit is known as ours whatever happens
                  then.'
                properties:
                  branch:
                    maxLength: 128
                    minLength: 1
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                required:
                - branch
                - commit
                type: object
              declined:
                description: Content that a person has closed a pull request for.
                items:
                  maxLength: 71
                  minLength: 71
                  pattern: ^sha256:[0-9a-f]{64}$
                  type: string
                maxItems: 20
                type: array
              reviews:
                items:
                  description: One review as the forge tells it.
                  properties:
                    user:
                      maxLength: 256
                      type: string
                    state:
                      maxLength: 32
                      type: string
                    commit:
                      description: Head that was reviewed.
                      maxLength: 64
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    counts:
                      description: The present head is the one that was reviewed, and the review was not taken back.
                      type: boolean
                  required:
                  - user
                  - state
                  - at
                  type: object
                maxItems: 50
                type: array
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
            type: object
        required:
        - spec
        type: object
