# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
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
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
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
    - name: Delivered
      type: string
      jsonPath: .status.conditions[?(@.type=="Delivered")].status
    - name: Url
      type: string
      jsonPath: .spec.url
      priority: 1
    - name: Rejected
      type: string
      jsonPath: .status.rejected.commit
      priority: 1
      description: Oldest rejected commit
    - name: Suspended
      type: boolean
      jsonPath: .spec.suspend
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A branch or tag of a Git repository, verified commit by commit from a pinned root.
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
            description: The repository to fetch and how to verify it.
            properties:
              url:
                description: Repository URL, starting with https:// or ssh://.
                maxLength: 2048
                minLength: 8
                pattern: ^[!-~]+$
                type: string
                x-kubernetes-validations:
                - message: must start with https:// or ssh:// (file:// only with the local flag)
                  rule: self.startsWith('https://') || self.startsWith('ssh://') || self.startsWith('file://')
                - message: must not hold credentials; name a Secret in credentialsSecretRef
                  rule: '!self.startsWith(''https://'') || !self.split(''/'', 4)[2].contains(''@'')'
                - message: must not hold a password; name a Secret in credentialsSecretRef
                  rule: '!self.startsWith(''ssh://'') || !self.split(''/'', 4)[2].contains(''@'') || !self.split(''/'', 4)[2].split(''@'',
                    2)[0].contains('':'')'
              ref:
                description: The branch or tag to follow.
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
                    description: Tag to follow. It must be an annotated, signed tag; the tag object is verified too.
                type: object
                x-kubernetes-validations:
                - message: name exactly one of branch and tag
                  rule: has(self.branch) != has(self.tag)
              interval:
                default: 60s
                description: Interval between polls, with 10% jitter.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 5s and 24h
                  rule: duration(self) >= duration('5s') && duration(self) <= duration('24h')
              timeout:
                default: 60s
                description: Timeout of one fetch.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              credentialsSecretRef:
                description: 'Secret with the Git credentials.


                  It holds `username` and `password`, or `bearerToken`, or `identity` (an SSH key, with `password` if encrypted),

                  or `githubAppID` and `githubAppPrivateKey`.'
                properties:
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              caConfigMapRef:
                description: ConfigMap whose `ca.crt` replaces the system CA bundle.
                properties:
                  name:
                    description: Name of the ConfigMap.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              knownHostsConfigMapRef:
                description: ConfigMap whose `known_hosts` lists the host keys of the SSH server. Required for ssh:// URLs.
                properties:
                  name:
                    description: Name of the ConfigMap.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              trust:
                description: 'Settings for verifying commits.


                  If omitted, the source is never verified and can serve only Proposals, not Syncs.'
                properties:
                  policyPath:
                    default: .gitops-ctl/trust.yaml
                    description: Path of the trust policy in the repository.
                    maxLength: 4096
                    minLength: 1
                    pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                    type: string
                  root:
                    description: The pinned commit from which verification starts. Changing it establishes a new root of trust.
                    properties:
                      commit:
                        description: ID of the pinned commit. It is trusted without verification.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      policyDigest:
                        description: SHA-256 digest of the trust policy file at that commit.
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
                description: Limits that protect the manager from oversized repositories.
                properties:
                  objects:
                    default: 500000
                    description: Maximum number of Git objects in one fetch.
                    maximum: 10000000
                    minimum: 1
                    type: integer
                  bytes:
                    default: 1073741824
                    description: Maximum number of bytes received in one fetch.
                    maximum: 17179869184
                    minimum: 1024
                    type: integer
                  entries:
                    default: 100000
                    description: Maximum number of files and directories in one tree walk.
                    maximum: 1000000
                    minimum: 1
                    type: integer
                  depth:
                    default: 64
                    description: Maximum directory depth in one tree walk.
                    maximum: 256
                    minimum: 1
                    type: integer
                  commitsPerPass:
                    default: 1000
                    description: Maximum number of commits verified in one reconcile. The next reconcile continues from there.
                    maximum: 100000
                    minimum: 1
                    type: integer
                type: object
                default: {}
              forge:
                description: The forge that hosts the repository. Required for pull requests and for verifying reviews.
                properties:
                  provider:
                    description: API that the forge provides. `plain` is a Git server without pull requests.
                    enum:
                    - github
                    - gitlab
                    - gitea
                    - plain
                    type: string
                  baseURL:
                    description: Base URL of the forge's API.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^https://[!-~]+$
                    type: string
                  project:
                    description: Project path on the forge, such as `net/fabric`.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[!-~]+$
                    type: string
                  credentialsSecretRef:
                    description: Secret with the API token, or with the key of a GitHub App.
                    properties:
                      name:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  webhookSecretRef:
                    description: Secret with the shared secret of the push webhook. A webhook only triggers an immediate poll.
                    properties:
                      name:
                        description: Name of the Secret.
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
                description: The identity that signs proposal commits. Required for Proposals.
                properties:
                  name:
                    description: Name of the proposer in the trust policy.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  email:
                    description: Committer email address of proposal commits.
                    maxLength: 254
                    minLength: 3
                    pattern: ^[^@\s<>]+@[^@\s<>]+$
                    type: string
                  signingKeySecretRef:
                    description: Secret with the SSH or OpenPGP private key.
                    properties:
                      name:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  refresh:
                    default: OnConflict
                    description: When to rebuild an open pull request after its base branch moves. Rebuilding drops its approvals.
                    enum:
                    - Never
                    - OnConflict
                    - Always
                    type: string
                  completePullRequests:
                    type: boolean
                    description: 'Push the resolved files to a pull request that changes only the data, and propose those
                      that the branch lacks.


                      Off if omitted. `forge connect` turns it on, unless it is `false`.'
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
                description: 'Report `SourceStale` if no new commit is observed for this long.


                  This detects a server that keeps serving an old state.'
              suspend:
                default: false
                description: Stop fetching. The accepted revision stays in effect.
                type: boolean
            required:
            - url
            - ref
            type: object
            x-kubernetes-validations:
            - message: 'an ssh url needs knownHostsConfigMapRef: host keys are never taken on trust'
              rule: '!self.url.startsWith(''ssh://'') || has(self.knownHostsConfigMapRef)'
          status:
            description: Progress of fetching and verification.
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
              observed:
                description: The tip of the ref at the last poll.
                properties:
                  revision:
                    description: Commit at the tip.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  at:
                    description: Time at which the manager first observed this commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - revision
                - at
                type: object
              accepted:
                description: The newest verified revision. It is stored before anything from it is applied.
                properties:
                  revision:
                    description: ID of the accepted commit.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  tag:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: ID of the tag object, if the source follows a tag.
                  policyDigest:
                    description: Digest of the trust policy at this revision, against which the next commit is verified.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  keySetDigest:
                    description: Digest of the key fingerprints, roles and revocations in effect.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  root:
                    description: The pinned root commit under which the revision was accepted.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  usedPin:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: 'The last pinned root that was allowed to move the accepted revision back, which each root
                      may do once.


                      Omitted if it equals `root`.'
                  policyPath:
                    maxLength: 4096
                    type: string
                    description: The `spec.trust.policyPath` under which the revision was accepted. Omitted for the default
                      path.
                  verifierVersion:
                    description: Version of the verification rules under which the revision was accepted.
                    maxLength: 64
                    minLength: 1
                    type: string
                  at:
                    description: Time at which the revision was accepted.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reviewEvidence:
                    description: Reviews that authorized the newest 100 forge merges, and older squashes that introduced a
                      value still in use.
                    items:
                      description: The reviews of one forge merge, read once and stored with the accepted revision.
                      properties:
                        merge:
                          description: ID of the merge commit.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        head:
                          description: Head commit of the pull request that was reviewed.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        forge:
                          description: The forge that reported the reviews.
                          maxLength: 256
                          type: string
                        number:
                          description: Number of the pull request.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        readAt:
                          description: Time at which the reviews were read.
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        reviewers:
                          description: The approving reviews that counted.
                          items:
                            description: An approving review that counted toward a merge.
                            properties:
                              person:
                                description: Name of the reviewer in the trust policy.
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              account:
                                description: The reviewer's account on the forge.
                                maxLength: 256
                                type: string
                              at:
                                description: Time of the review.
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
                        inspection:
                          description: 'The authors of a pull request, and where its merge differs from what was reviewed.


                            Present if its reviewers vouched for a squash or for the commits of a bot.'
                          properties:
                            openedBy:
                              description: The account that opened the pull request.
                              maxLength: 256
                              type: string
                            authors:
                              description: The people who opened it or wrote one of its commits. They cannot be the second
                                person of a rule.
                              items:
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              maxItems: 32
                              type: array
                            differences:
                              description: The first paths in which the merged tree differs from the replay of the head. Such
                                a merge authorizes nothing.
                              items:
                                maxLength: 256
                                type: string
                              maxItems: 5
                              type: array
                            recovers:
                              description: The range of the signed recovery with which the reviewed branch starts, if any.
                              maxLength: 256
                              type: string
                            recoveredBy:
                              description: The person who signed that recovery.
                              maxLength: 256
                              type: string
                          type: object
                      required:
                      - merge
                      - head
                      - forge
                      - number
                      - readAt
                      type: object
                    maxItems: 500
                    type: array
                  recoveries:
                    description: The newest recoveries in the accepted history, oldest first.
                    items:
                      description: A signed commit that took the place of rejected commits.
                      properties:
                        commit:
                          description: ID of the recovery commit, or of the merge that brought it in.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        person:
                          description: The person who answers for the whole change from `base` to `commit`.
                          maxLength: 256
                          type: string
                        base:
                          description: The commit that was the last accepted one, and whose policy verified the recovery.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        rejected:
                          description: ID of the oldest rejected commit.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        reason:
                          description: CamelCase reason for which that commit was rejected.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        skipped:
                          description: Number of first-parent commits between `base` and `commit`. They authorize nothing.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      required:
                      - commit
                      - person
                      - base
                      - rejected
                      - reason
                      - skipped
                      type: object
                    maxItems: 20
                    type: array
                  emergencies:
                    description: The newest emergency reverts in the accepted history, oldest first.
                    items:
                      description: A revert that one person made without a review.
                      properties:
                        commit:
                          description: ID of the revert, or of the merge that brought it in.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        revert:
                          description: ID of the commit that the person signed.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        reverts:
                          description: ID of the commit or merge that it takes back.
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                        person:
                          description: The person who signed it.
                          maxLength: 256
                          type: string
                        reason:
                          description: The reason in its trailer.
                          maxLength: 256
                          type: string
                        at:
                          description: Time at which the manager first saw it.
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        passesDeny:
                          description: The trust policy lets it be written during a Deny window.
                          type: boolean
                        isRatified:
                          description: A second person has ratified it.
                          type: boolean
                      required:
                      - commit
                      - revert
                      - reverts
                      - person
                      - reason
                      - at
                      type: object
                    maxItems: 100
                    type: array
                  authoritySince:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: 'Changes above this commit need the authority of the device writes that they decide about.


                      It is the first pinned root, or the last commit that a release without this rule accepted.'
                required:
                - revision
                - policyDigest
                - keySetDigest
                - root
                - verifierVersion
                - at
                type: object
              firstSeen:
                description: 'When each recent tip was first observed, oldest first.


                  Key validity is checked against these times, not commit dates.'
                items:
                  description: The time at which the manager first observed a tip, by its own clock.
                  properties:
                    tip:
                      description: Commit at the tip.
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    firstSeenAt:
                      description: Time of the first observation.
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
                description: The oldest rejected commit after the accepted revision.
                properties:
                  commit:
                    description: ID of the rejected commit.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  reason:
                    description: CamelCase reason for the rejection.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Z][A-Za-z0-9]*$
                    type: string
                  person:
                    description: 'The person who lacked authorization: the signer, or the reviewers of a forge merge.'
                    maxLength: 256
                    type: string
                  key:
                    description: The key that signed the commit, even if the trust policy does not list it.
                    maxLength: 256
                    type: string
                  path:
                    description: Path of the change that was not authorized.
                    maxLength: 4096
                    type: string
                  verb:
                    description: Trust policy verb that the change requires.
                    maxLength: 32
                    type: string
                  rule:
                    description: Trust policy rule that matched the change.
                    maxLength: 256
                    type: string
                  cause:
                    description: Why the trust policy does not allow the change, in one sentence. Omitted for other rejections.
                    maxLength: 1000
                    type: string
                  hint:
                    description: How to resolve the rejection.
                    maxLength: 1000
                    type: string
                  recoverCommand:
                    description: The command that clears the rejection without a force push. Omitted if no recovery can.
                    maxLength: 256
                    type: string
                required:
                - commit
                - reason
                type: object
              restored:
                description: The last restore from a backup.
                properties:
                  backupTime:
                    description: Time at which the backup was made.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  tip:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: The tip at the first poll afterwards. The former installation may have acted on every commit
                      up to it.
                  restoreTime:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: 'For a source that the backup lacks: the time of the restore. Later commits do not wait.'
                required:
                - backupTime
                type: object
              staleFiles:
                description: The device configurations whose resolved files do not match their data.
                properties:
                  since:
                    description: When the first commit with stale files was accepted.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  configs:
                    description: Their names.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 500
                    type: array
                required:
                - since
                - configs
                type: object
              commits:
                description: The results of the last 20 commits of the branch, newest first. Of a merge, only the merge commit
                  is listed.
                items:
                  description: How far one commit got. A forge shows the same as the status `gitops-ctl/verdict`.
                  properties:
                    commit:
                      description: ID of the commit.
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    state:
                      description: '`success` once all that the commit changes has the change. `failure` if it is rejected
                        or has stopped.'
                      enum:
                      - pending
                      - success
                      - failure
                      type: string
                    message:
                      description: A success or a failure in one line. While it is pending, the condition Delivered tells
                        more.
                      maxLength: 1000
                      type: string
                  required:
                  - commit
                  - state
                  type: object
                maxItems: 20
                type: array
              conditions:
                description: Current conditions of the object. After a rejection, `InForce` tells whether `accepted` is still
                  applied.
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
