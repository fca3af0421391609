# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gitsources.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: GitSource
    listKind: GitSourceList
    plural: gitsources
    singular: gitsource
    categories:
    - gitops
    shortNames:
    - gsrc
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
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Revision
      type: string
      jsonPath: .status.accepted.revision
      description: Newest accepted commit
    - name: Since
      type: date
      jsonPath: .status.conditions[?(@.type=="Ready")].lastTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Url
      type: string
      jsonPath: .spec.url
      priority: 1
    - name: Rejected
      type: string
      jsonPath: .status.rejected.commit
      priority: 1
      description: Oldest refused commit
    - name: Suspended
      type: boolean
      jsonPath: .spec.suspend
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: One ref of one Git repository, verified commit by commit from a pinned root.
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
            description: What is fetched, and who is trusted.
            properties:
              url:
                description: 'Address of the repository: https or ssh.'
                maxLength: 2048
                minLength: 8
                pattern: ^[!-~]+$
                type: string
                x-kubernetes-validations:
                - message: must start with https:// or ssh:// (file:// only with the local flag)
                  rule: self.startsWith('https://') || self.startsWith('ssh://') || self.startsWith('file://')
                - message: 'must not hold credentials: name a Secret in credentialsSecretRef'
                  rule: '!self.startsWith(''https://'') || !self.split(''/'', 4)[2].contains(''@'')'
                - message: 'must not hold a password: name a Secret in credentialsSecretRef'
                  rule: '!self.startsWith(''ssh://'') || !self.split(''/'', 4)[2].contains(''@'') || !self.split(''/'', 4)[2].split(''@'',
                    2)[0].contains('':'')'
              ref:
                description: Branch or tag.
                properties:
                  branch:
                    maxLength: 244
                    minLength: 1
                    pattern: ^[^\x00-\x20\x7f~^:?*\[\]\\/.{}](\.?[^\x00-\x20\x7f~^:?*\[\]\\/.{}])*(/[^\x00-\x20\x7f~^:?*\[\]\\/.{}](\.?[^\x00-\x20\x7f~^:?*\[\]\\/.{}])*)*$
                    type: string
                    x-kubernetes-validations:
                    - message: must be the short name of the branch or tag, without refs/
                      rule: '!self.startsWith(''refs/'')'
                    - message: must not start with a dash
                      rule: '!self.startsWith(''-'')'
                    description: Branch to follow.
                  tag:
                    maxLength: 244
                    minLength: 1
                    pattern: ^[^\x00-\x20\x7f~^:?*\[\]\\/.{}](\.?[^\x00-\x20\x7f~^:?*\[\]\\/.{}])*(/[^\x00-\x20\x7f~^:?*\[\]\\/.{}](\.?[^\x00-\x20\x7f~^:?*\[\]\\/.{}])*)*$
                    type: string
                    x-kubernetes-validations:
                    - message: must be the short name of the branch or tag, without refs/
                      rule: '!self.startsWith(''refs/'')'
                    - message: must not start with a dash
                      rule: '!self.startsWith(''-'')'
                    description: Tag to follow; it must be an annotated, signed tag.
                type: object
                x-kubernetes-validations:
                - message: name exactly one of branch and tag
                  rule: has(self.branch) != has(self.tag)
              interval:
                default: 60s
                description: Time between two polls, varied by a tenth.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 5s and 24h
                  rule: duration(self) >= duration('5s') && duration(self) <= duration('24h')
              timeout:
                default: 60s
                description: Deadline of one fetch.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              credentialsSecretRef:
                description: Secret with `username` and `password`, or `bearerToken`, or `identity` (an SSH key; `password`
                  when encrypted).
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              caConfigMapRef:
                description: ConfigMap whose `ca.crt` replaces the system's authorities.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              knownHostsConfigMapRef:
                description: ConfigMap whose `known_hosts` lists the host keys of an ssh server.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              trust:
                description: 'Left out: the source is never verified, and feeds Proposals only, never a Sync.'
                properties:
                  policyPath:
                    default: .gitops-ctl/trust.yaml
                    description: Path of the trust policy in the repository.
                    maxLength: 4096
                    minLength: 1
                    pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                    type: string
                  root:
                    description: Where judging starts; another value is a new root.
                    properties:
                      commit:
                        description: Pinned commit; itself not judged.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      policyDigest:
                        description: SHA-256 of the trust policy's bytes at that commit.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                    required:
                    - commit
                    - policyDigest
                    type: object
                required:
                - root
                type: object
              limits:
                description: Bounds against hostile and accidental size.
                properties:
                  objects:
                    default: 500000
                    description: Objects that one fetch may bring.
                    maximum: 10000000
                    minimum: 1
                    type: integer
                  bytes:
                    default: 1073741824
                    description: Bytes that one fetch may receive.
                    maximum: 17179869184
                    minimum: 1024
                    type: integer
                  entries:
                    default: 100000
                    description: Files and folders of one tree walk.
                    maximum: 1000000
                    minimum: 1
                    type: integer
                  depth:
                    default: 64
                    description: Nested folders of one tree walk.
                    maximum: 256
                    minimum: 1
                    type: integer
                  commitsPerPass:
                    default: 1000
                    description: Commits that are judged in one pass; the next pass goes on.
                    maximum: 100000
                    minimum: 1
                    type: integer
                type: object
                default: {}
              forge:
                description: Needed for pull requests and for review evidence.
                properties:
                  provider:
                    description: Interface that the forge speaks.
                    enum:
                    - github
                    - gitlab
                    - gitea
                    - plain
                    type: string
                  baseURL:
                    description: Address of the forge's API.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^https://[!-~]+$
                    type: string
                  project:
                    description: Project as the forge names it, such as `net/fabric`.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[!-~]+$
                    type: string
                  credentialsSecretRef:
                    description: Token for the API.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  webhookSecretRef:
                    description: Shared secret of the push webhook; a push only makes the next poll come at once.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                required:
                - provider
                - baseURL
                - project
                type: object
              proposer:
                description: Needed for proposals.
                properties:
                  name:
                    description: Name of the proposer in the trust policy.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  email:
                    description: Committer address of the proposals.
                    maxLength: 254
                    minLength: 3
                    pattern: ^[^@\s<>]+@[^@\s<>]+$
                    type: string
                  signingKeySecretRef:
                    description: SSH or OpenPGP private key.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  refresh:
                    default: OnConflict
                    description: 'When an open pull request is rebuilt because its base moved, which drops approvals: `Never`,
                      `OnConflict` or `Always`.'
                    enum:
                    - Never
                    - OnConflict
                    - Always
                    type: string
                required:
                - name
                - email
                - signingKeySecretRef
                type: object
              maxTipAge:
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1h and 8784h
                  rule: duration(self) >= duration('1h') && duration(self) <= duration('8784h')
                description: 'Alarm `SourceStale` when no newer tip was seen for so long: a server that serves an old state
                  looks like silence.'
              suspend:
                default: false
                description: No fetch; what was accepted stays in force.
                type: boolean
            required:
            - url
            - ref
            type: object
            x-kubernetes-validations:
            - message: 'an ssh url needs knownHostsConfigMapRef: host keys are never taken on trust'
              rule: '!self.url.startsWith(''ssh://'') || has(self.knownHostsConfigMapRef)'
          status:
            description: How far the source was fetched, judged and accepted.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: The last `requested-at` annotation that was answered.
              observed:
                description: The tip at the last poll.
                properties:
                  revision:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  at:
                    description: Own time at which this revision was seen first.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - revision
                - at
                type: object
              accepted:
                description: 'The accepted revision: durable, written before any effect of it.'
                properties:
                  revision:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  tag:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Id of the tag object, when a tag is followed.
                  policyDigest:
                    description: Digest of the policy at this revision, which judges the next commit.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  keySetDigest:
                    description: Digest over fingerprints, roles and revocations in force.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  root:
                    description: The pinned commit under which it was accepted.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  usedPin:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: The last pin that had its one chance to move the revision back; left out when that is `root`.
                  policyPath:
                    maxLength: 4096
                    type: string
                    description: The `spec.trust.policyPath` under which it was accepted; left out for the default path.
                  verifierVersion:
                    maxLength: 64
                    minLength: 1
                    type: string
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reviewEvidence:
                    items:
                      description: The reviews of one merge by the forge, read once and kept with the acceptance.
                      properties:
                        merge:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        head:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        forge:
                          maxLength: 256
                          type: string
                        number:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        readAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        reviewers:
                          items:
                            description: One counted review.
                            properties:
                              person:
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              account:
                                maxLength: 256
                                type: string
                              at:
                                format: date-time
                                maxLength: 35
                                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                                type: string
                            required:
                            - person
                            - account
                            - at
                            type: object
                          maxItems: 32
                          type: array
                      required:
                      - merge
                      - head
                      - forge
                      - number
                      - readAt
                      type: object
                    maxItems: 100
                    type: array
                required:
                - revision
                - policyDigest
                - keySetDigest
                - root
                - verifierVersion
                - at
                type: object
              firstSeen:
                description: Oldest first.
                items:
                  description: When one tip was seen for the first time, by our own clock.
                  properties:
                    tip:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    firstSeenAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - tip
                  - firstSeenAt
                  type: object
                maxItems: 200
                type: array
              rejected:
                description: The oldest refused commit above the accepted revision.
                properties:
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  reason:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Z][A-Za-z0-9]*$
                    type: string
                  person:
                    description: 'Who was judged: the signer, or the reviewers of a merge by the forge.'
                    maxLength: 256
                    type: string
                  key:
                    description: The key that signed, also when the policy lists it for nobody.
                    maxLength: 256
                    type: string
                  path:
                    maxLength: 4096
                    type: string
                  verb:
                    maxLength: 32
                    type: string
                  rule:
                    maxLength: 256
                    type: string
                  hint:
                    maxLength: 1000
                    type: string
                required:
                - commit
                - reason
                type: object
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
