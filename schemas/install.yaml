# Generated from charts/gitops-ctl by `python tools/render_install.py`; do not edit.
apiVersion: v1
kind: Namespace
metadata:
  name: gitops-ctl-system
  labels:
    app.kubernetes.io/part-of: gitops-ctl
    pod-security.kubernetes.io/enforce: restricted
---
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: syncs.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Sync
    listKind: SyncList
    plural: syncs
    singular: sync
    categories:
    - gitops
    shortNames:
    - gsync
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
      jsonPath: .status.lastAppliedRevision
      description: Last commit that was fully applied
    - name: Since
      type: date
      jsonPath: .status.conditions[?(@.type=="Ready")].lastTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Source
      type: string
      jsonPath: .spec.sourceRef.name
      priority: 1
    - name: Path
      type: string
      jsonPath: .spec.path
      priority: 1
    - name: Objects
      type: integer
      jsonPath: .status.counts.objects
      priority: 1
    - name: Held
      type: integer
      jsonPath: .status.counts.held
      priority: 1
    - name: Drifted
      type: integer
      jsonPath: .status.counts.drifted
      priority: 1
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
        description: Keeps a cluster in sync with a directory of a verified GitSource.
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
            description: The manifests to apply and how to apply them.
            properties:
              sourceRef:
                description: The GitSource that provides the manifests.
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
              path:
                description: Directory of the manifests, relative to the repository root. Empty for the root.
                maxLength: 1024
                pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                type: string
              targetNamespace:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
                description: Default namespace for namespaced manifests that do not set one.
              render:
                description: Build the manifests with Kustomize or Helm. If omitted, the files under `path` are applied as
                  they are.
                properties:
                  remote:
                    description: A directory in another Git repository, at another revision or in an OCI artifact. It stands
                      in for `spec.path`.
                    properties:
                      url:
                        description: HTTPS URL of the Git repository, or `oci://` and the name of the artifact without a tag.
                        maxLength: 1024
                        minLength: 1
                        pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                        type: string
                      ref:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: 'The branch or tag that `render --pin` looks up. It is never followed: only the pin decides
                          what is rendered.'
                      commit:
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                        description: 'For a Git repository: the commit to use.'
                      digest:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: 'For an OCI artifact: the digest of its manifest.'
                      path:
                        description: The directory, relative to the root of the repository or artifact.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      valuesFiles:
                        description: Values files for `helm`, relative to the root of the repository or artifact. All other
                          values win over them.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      secretRef:
                        description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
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
                    - url
                    type: object
                    x-kubernetes-validations:
                    - message: pin a Git repository by commit, and an OCI artifact by digest
                      rule: 'self.url.startsWith(''oci://'') ? !has(self.commit) : !has(self.digest)'
                  helm:
                    description: Renders a chart with `helm template`. The release's namespace is `spec.targetNamespace`.
                    properties:
                      chart:
                        description: A remote chart. If omitted, `spec.path` is the chart's directory.
                        properties:
                          repository:
                            description: URL of the directory with `index.yaml`, or `oci://` and the path above the chart.
                            maxLength: 1024
                            minLength: 1
                            pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                            type: string
                          name:
                            description: Name of the chart.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[!-~]+$
                            type: string
                          version:
                            description: Exact version of the chart.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[!-~]+$
                            type: string
                          digest:
                            maxLength: 71
                            minLength: 71
                            pattern: ^sha256:[0-9a-f]{64}$
                            type: string
                            description: Digest of the archive, or of the OCI manifest. Nothing is rendered without it; `render
                              --pin` prints it.
                          secretRef:
                            description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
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
                        - repository
                        - name
                        - version
                        type: object
                      releaseName:
                        maxLength: 53
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the release. Defaults to the name of the Sync.
                      valuesFiles:
                        description: Values files, relative to the repository root. A later file wins.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      valuesYaml:
                        maxLength: 262144
                        minLength: 1
                        type: string
                        description: Values as YAML text, which can contain `null`. They win over the files.
                      values:
                        x-kubernetes-preserve-unknown-fields: true
                        description: Values that win over all others.
                        type: object
                        x-kubernetes-map-type: atomic
                      skipCrds:
                        default: false
                        description: Leave out the chart's `crds/` directory.
                        type: boolean
                      kubeVersion:
                        maxLength: 64
                        pattern: ^[!-~]+$
                        type: string
                        description: Kubernetes version in `.Capabilities`. Defaults to the version that the pinned Helm was
                          built for.
                      apiVersions:
                        description: API versions to add to `.Capabilities`, such as `monitoring.coreos.com/v1`.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        maxItems: 256
                        type: array
                    type: object
                  jsonnet:
                    description: Evaluates Jsonnet files, each to an object or a list of objects, and adds these to what `kustomize`
                      builds.
                    properties:
                      files:
                        description: The files, relative to the repository root, or to that of `remote`.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 256
                        minItems: 1
                        type: array
                      libs:
                        description: Directories, relative to that root, for imports that are not beside the importing file.
                          A later one wins.
                        items:
                          maxLength: 1024
                          pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                          type: string
                        maxItems: 32
                        type: array
                      extVars:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Strings for `std.extVar`.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      extCode:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Expressions for `std.extVar`.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      tlas:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Strings for the arguments of a file that is a function.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      tlaCode:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Expressions for the arguments of a file that is a function.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                    required:
                    - files
                    type: object
                  kustomize:
                    description: Builds `spec.path`, or the output of `helm`, with `kustomize build`. The fields edit its
                      kustomization.
                    properties:
                      namespace:
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                        description: Namespace of all namespaced objects. Unlike `spec.targetNamespace`, it replaces the one
                          that they have.
                      namePrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Prefix for all names.
                      nameSuffix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Suffix for all names.
                      components:
                        description: Components to add, relative to `spec.path`.
                        items:
                          maxLength: 1024
                          minLength: 1
                          type: string
                        maxItems: 64
                        type: array
                      patches:
                        description: Patches to add.
                        items:
                          description: A strategic merge patch or a JSON patch.
                          properties:
                            patch:
                              description: The patch, as YAML or JSON text.
                              maxLength: 262144
                              minLength: 1
                              type: string
                            target:
                              description: Selects the objects to patch, as in a kustomization.
                              properties:
                                group:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: API group.
                                version:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: API version.
                                kind:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Kind.
                                namespace:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Namespace, as a regular expression.
                                name:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Name, as a regular expression.
                                labelSelector:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Label selector.
                                annotationSelector:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Annotation selector.
                              type: object
                          required:
                          - patch
                          type: object
                        maxItems: 128
                        type: array
                      images:
                        description: Images to replace.
                        items:
                          description: Replaces parts of an image reference.
                          properties:
                            name:
                              description: The image to replace, without a tag.
                              maxLength: 1024
                              minLength: 1
                              type: string
                            newName:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new name.
                            newTag:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new tag.
                            digest:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new digest.
                          required:
                          - name
                          type: object
                        maxItems: 128
                        type: array
                      replicas:
                        description: Replica counts to set.
                        items:
                          description: Sets the replicas of a workload.
                          properties:
                            name:
                              description: Name of the workload.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            count:
                              description: Number of replicas.
                              maximum: 2147483647
                              minimum: 0
                              type: integer
                          required:
                          - name
                          - count
                          type: object
                        maxItems: 128
                        type: array
                      commonLabels:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Labels for all objects, their Pod templates and their selectors.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      commonAnnotations:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Annotations for all objects and their Pod templates.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  plugin:
                    description: Runs a plugin that the operator has installed, in `spec.path`. It gets the variables of an
                      Argo CD plugin.
                    properties:
                      name:
                        description: Name of the plugin, followed by `-` and its version if it has one.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                      inputs:
                        description: Files and directories that it can read besides `spec.path`, relative to the repository
                          root or that of `remote`.
                        items:
                          maxLength: 1024
                          pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                          type: string
                        maxItems: 64
                        type: array
                      env:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Variables, which it gets as `ARGOCD_ENV_<name>`. The values are not expanded.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      parameters:
                        description: Parameters.
                        items:
                          description: A parameter of a plugin, which gets it in `ARGOCD_APP_PARAMETERS` and as `PARAM_<NAME>`.
                          properties:
                            name:
                              description: Name of the parameter.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            string:
                              maxLength: 65536
                              type: string
                              description: Its value, if that is a text.
                            array:
                              items:
                                maxLength: 65536
                                type: string
                              maxItems: 256
                              type: array
                              description: Its value, if that is a list.
                            map:
                              additionalProperties:
                                maxLength: 65536
                                type: string
                              maxProperties: 512
                              type: object
                              x-kubernetes-map-type: atomic
                              description: Its value, if that is a mapping.
                          required:
                          - name
                          type: object
                        maxItems: 64
                        type: array
                      appName:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: '`ARGOCD_APP_NAME`. Defaults to the name of the Sync.'
                      kubeVersion:
                        maxLength: 64
                        pattern: ^[!-~]+$
                        type: string
                        description: '`KUBE_VERSION`. Defaults to the version that the pinned Helm was built for.'
                      apiVersions:
                        description: '`KUBE_API_VERSIONS`.'
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        maxItems: 256
                        type: array
                    required:
                    - name
                    type: object
                  substitute:
                    description: Replaces `${NAME}` in the rendered objects, with the syntax of Flux.
                    properties:
                      variables:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Values by name. They win over the files.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      files:
                        description: Files with ConfigMaps whose `data` are variables, relative to the repository root. A
                          later file wins.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      undefined:
                        default: Fail
                        description: Whether a variable without a value or default fails the render (`Fail`) or is empty,
                          as in Flux (`Empty`).
                        enum:
                        - Fail
                        - Empty
                        type: string
                    type: object
                  labels:
                    additionalProperties:
                      maxLength: 65536
                      type: string
                    description: Labels for the metadata of all objects.
                    maxProperties: 512
                    type: object
                    x-kubernetes-map-type: atomic
                  annotations:
                    additionalProperties:
                      maxLength: 65536
                      type: string
                    description: Annotations for the metadata of all objects.
                    maxProperties: 512
                    type: object
                    x-kubernetes-map-type: atomic
                  ignore:
                    description: Files to leave out of a directory without a kustomization, as the lines of a `.gitops-ctlignore`
                      in it.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 1000
                    type: array
                  exclude:
                    description: Rendered objects that are neither applied nor pruned.
                    items:
                      description: Selects rendered objects by the fields that are set.
                      properties:
                        group:
                          description: API group. Empty for the core group.
                          maxLength: 253
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                          type: string
                        kind:
                          maxLength: 63
                          minLength: 1
                          pattern: ^[A-Za-z][A-Za-z0-9]*$
                          type: string
                          description: Kind. If omitted, all kinds of the group.
                        namespace:
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                          description: Namespace in the rendered object.
                        name:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                          description: Name.
                      type: object
                      x-kubernetes-validations:
                      - message: a kind starts with a capital letter, unless group is that of a CRD
                        rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                    maxItems: 256
                    type: array
                  charts:
                    description: Pins for the remote dependencies in `Chart.yaml` and for the `helmCharts` of kustomizations.
                    items:
                      description: A chart in an HTTPS repository or an OCI registry.
                      properties:
                        repository:
                          description: URL of the directory with `index.yaml`, or `oci://` and the path above the chart.
                          maxLength: 1024
                          minLength: 1
                          pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                          type: string
                        name:
                          description: Name of the chart.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        version:
                          description: Exact version of the chart.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        digest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the archive, or of the OCI manifest. Nothing is rendered without it; `render
                            --pin` prints it.
                        secretRef:
                          description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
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
                      - repository
                      - name
                      - version
                      type: object
                    maxItems: 64
                    type: array
                  remotes:
                    description: Pins for the URLs in kustomizations. A Git URL whose `ref` is a full commit ID needs none.
                    items:
                      description: The pin of a URL that a kustomization lists as a resource or component.
                      properties:
                        url:
                          description: The URL, exactly as the kustomization has it.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        commit:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                          description: 'For a directory in a Git repository: the commit to use.'
                        digest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: 'For a single file: the digest of its content.'
                        secretRef:
                          description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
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
                      - url
                      type: object
                      x-kubernetes-validations:
                      - message: give a commit or a digest, not both
                        rule: '!(has(self.commit) && has(self.digest))'
                    maxItems: 64
                    type: array
                  hooks:
                    default: Hold
                    description: Whether the install, upgrade and sync hooks of Helm and Argo CD are held, left out (`Skip`)
                      or run.
                    enum:
                    - Hold
                    - Skip
                    - Run
                    type: string
                  randomValues:
                    default: Hold
                    description: Whether objects that a chart renders differently each time are held, or created once and
                      never updated.
                    enum:
                    - Hold
                    - CreateOnce
                    type: string
                type: object
                x-kubernetes-validations:
                - message: set helm, kustomize or both, or else only plugin
                  rule: (has(self.helm) || has(self.kustomize)) != has(self.plugin)
                - message: 'jsonnet needs kustomize; set kustomize: {}'
                  rule: '!has(self.jsonnet) || has(self.kustomize)'
              decryption:
                description: Decrypt Secrets that are encrypted with SOPS. If omitted, they are held.
                properties:
                  secretRef:
                    description: Secret whose values hold age identities. It is read from the manager's cluster, as the Sync's
                      ServiceAccount.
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
                - secretRef
                type: object
              serviceAccountName:
                description: ServiceAccount in the same namespace that is impersonated for every apply, prune and Secret read.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              kubeConfigSecretRef:
                description: Secret with the kubeconfig of a remote cluster to apply to. The ServiceAccount is then one in
                  that cluster.
                properties:
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  key:
                    default: kubeconfig
                    description: Key in the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[-._a-zA-Z0-9]+$
                    type: string
                required:
                - name
                type: object
              interval:
                default: 10m
                description: Interval between full resyncs. New commits and drift are handled immediately.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              prune:
                description: Settings for deleting objects that were removed from Git.
                properties:
                  enabled:
                    default: false
                    description: Delete objects that were removed from Git. If false, they stay and are counted as kept.
                    type: boolean
                  maxPercent:
                    default: 25
                    description: 'Largest percentage of the inventory that may be pruned without a consent.


                      Applies when more than five objects would be pruned.'
                    maximum: 100
                    minimum: 0
                    type: integer
                  allowEmpty:
                    default: false
                    description: Allow an empty set of manifests to prune everything without a consent.
                    type: boolean
                  delay:
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 0s and 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                    description: Time to wait before pruning, so that a mistaken commit can be reverted. Defaults to no delay.
                  skipSafeguards:
                    description: 'Safeguards to turn off.


                      `DataLoss` requires a consent to prune volumes and CRDs that have objects, `InUse` keeps objects that
                      are in use,

                      and `ForeignKeepMarks` honors the keep annotations of other tools.'
                    items:
                      enum:
                      - DataLoss
                      - InUse
                      - ForeignKeepMarks
                      type: string
                    maxItems: 3
                    type: array
                    x-kubernetes-list-type: set
                type: object
                default: {}
              deletionPolicy:
                default: Orphan
                description: Whether the managed objects are kept (`Orphan`) or deleted (`Delete`) when the Sync is deleted.
                enum:
                - Orphan
                - Delete
                type: string
              drift:
                default: Correct
                description: Whether changes made outside Git are reverted (`Correct`) or only reported (`Report`).
                enum:
                - Correct
                - Report
                type: string
              ignoreFields:
                description: Fields that Git sets only when it creates the object. Later changes are not drift.
                items:
                  description: Fields that Git sets only when it creates the object. Later changes are not drift.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                      description: API group of the objects; empty for the core group. Defaults to any.
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                      description: Kind of the objects. Defaults to any.
                    namespace:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      description: Namespace of the objects. Defaults to any.
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: Name of the object. Defaults to any.
                    paths:
                      description: JSON pointers, such as `/spec/replicas`. A step may be `*`, or `key=value` to select list
                        items.
                      items:
                        maxLength: 512
                        minLength: 2
                        pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                        type: string
                      maxItems: 64
                      type: array
                    managers:
                      description: Field managers whose fields are ignored, such as `kube-controller-manager`.
                      items:
                        maxLength: 128
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: must not be a field manager of gitops-ctl
                          rule: '!self.startsWith(''gitops-ctl'')'
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: set
                  type: object
                  x-kubernetes-validations:
                  - message: give paths, or managers, or both
                    rule: (has(self.paths) && size(self.paths) > 0) || (has(self.managers) && size(self.managers) > 0)
                  - message: a kind starts with a capital letter, unless group is that of a CRD
                    rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                maxItems: 64
                type: array
              takeOverFrom:
                description: 'Field managers of the tool that applied these objects before, such as `kustomize-controller`.


                  Conflicts with them are forced, and what only they declared is removed, except from Pod templates.'
                items:
                  maxLength: 128
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - message: must not be a field manager of gitops-ctl
                    rule: '!self.startsWith(''gitops-ctl'')'
                maxItems: 16
                type: array
                x-kubernetes-list-type: set
              syncWaves:
                type: boolean
                description: Order objects by `argocd.argoproj.io/sync-wave`. A wave waits until the earlier ones are healthy.
              windows:
                description: Periods that allow or deny changes. While closed, the Sync does not apply, prune or repair drift.
                items:
                  description: A recurring period in which the Sync may, or may not, change the cluster.
                  properties:
                    kind:
                      description: With `Allow` windows, the Sync writes only during one of them. `Deny` takes precedence.
                      enum:
                      - Allow
                      - Deny
                      type: string
                    schedule:
                      description: Start of the window, as a cron expression with five fields.
                      maxLength: 128
                      minLength: 9
                      type: string
                    duration:
                      description: Length of the window.
                      maxLength: 20
                      minLength: 2
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      type: string
                      x-kubernetes-validations:
                      - message: must be between 1m and 8784h
                        rule: duration(self) >= duration('1m') && duration(self) <= duration('8784h')
                    timeZone:
                      default: UTC
                      description: IANA time zone of the schedule, such as `Europe/Berlin`.
                      maxLength: 64
                      minLength: 1
                      type: string
                  required:
                  - kind
                  - schedule
                  - duration
                  type: object
                maxItems: 32
                type: array
              stages:
                description: The order in which its devices get a change, and the windows of each. Devices that none selects
                  come last.
                items:
                  description: Devices that get a change together, after those of the earlier stages.
                  properties:
                    name:
                      description: Name of the stage, for status and previews.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    selector:
                      description: Selects CiscoDevices by their labels in Git. A device is in the first stage that selects
                        it.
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
                    soak:
                      maxLength: 20
                      minLength: 2
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      type: string
                      x-kubernetes-validations:
                      - message: must be between 0s and 720h
                        rule: duration(self) >= duration('0s') && duration(self) <= duration('720h')
                      description: How long its devices must stay in sync with a change before later stages get it. Defaults
                        to no wait.
                    windows:
                      description: Its `Allow` windows replace those of the Sync. A `Deny` window of either counts.
                      items:
                        description: A recurring period in which the Sync may, or may not, change the cluster.
                        properties:
                          kind:
                            description: With `Allow` windows, the Sync writes only during one of them. `Deny` takes precedence.
                            enum:
                            - Allow
                            - Deny
                            type: string
                          schedule:
                            description: Start of the window, as a cron expression with five fields.
                            maxLength: 128
                            minLength: 9
                            type: string
                          duration:
                            description: Length of the window.
                            maxLength: 20
                            minLength: 2
                            pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                            type: string
                            x-kubernetes-validations:
                            - message: must be between 1m and 8784h
                              rule: duration(self) >= duration('1m') && duration(self) <= duration('8784h')
                          timeZone:
                            default: UTC
                            description: IANA time zone of the schedule, such as `Europe/Berlin`.
                            maxLength: 64
                            minLength: 1
                            type: string
                        required:
                        - kind
                        - schedule
                        - duration
                        type: object
                      maxItems: 16
                      type: array
                  required:
                  - name
                  - selector
                  type: object
                  x-kubernetes-validations:
                  - message: others is the stage of the devices that no stage selects
                    rule: self.name != 'others'
                maxItems: 16
                type: array
              devicesAtOnce:
                x-kubernetes-int-or-string: true
                maximum: 10000
                minimum: 1
                pattern: ^([1-9][0-9]?|100)%$
                description: 'How many of its devices are configured at the same time: a number, or a share such as `25%`.


                  A fleet policy that an administrator wrote stays the upper bound. If omitted, the fleet policy alone decides.'
              onDocumentError:
                default: HoldObject
                description: Whether an invalid manifest holds only its own object (`HoldObject`) or the whole Sync (`HoldUnit`).
                enum:
                - HoldObject
                - HoldUnit
                type: string
              dryRun:
                default: false
                description: Validate each stage with a server-side dry run before applying it.
                type: boolean
              dependsOn:
                description: Syncs in the same namespace that must first be Ready at their latest revision.
                items:
                  maxLength: 253
                  minLength: 1
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              wait:
                default: false
                description: Report Ready only when every object is healthy, apart from this Sync and the Syncs that depend
                  on it.
                type: boolean
              timeout:
                default: 5m
                description: Time that objects may take to become healthy, and that each hook may take to finish.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              healthChecks:
                description: Objects to wait for, and custom health rules.
                items:
                  description: An object to wait for, or CEL expressions that define health for a kind.
                  properties:
                    group:
                      description: API group of the object. Empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      description: Kind of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      description: Namespace of the object.
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: Name of the object to wait for. If omitted, the expressions apply to every object of the
                        kind.
                    inProgress:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true while it is progressing. Evaluated first.
                    failed:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true if it has failed. Evaluated second.
                    current:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true if it is healthy. Evaluated last.
                  required:
                  - kind
                  type: object
                  x-kubernetes-validations:
                  - message: give a name, or the expression current, or both
                    rule: has(self.name) || has(self.current)
                  - message: inProgress and failed need the expression current beside them
                    rule: has(self.current) || !(has(self.inProgress) || has(self.failed))
                  - message: a kind starts with a capital letter, unless group is that of a CRD
                    rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                maxItems: 64
                type: array
              suspend:
                default: false
                description: Stop applying, pruning and repairing drift, and hold every write to its devices, controllers
                  and machines.
                type: boolean
            required:
            - sourceRef
            - serviceAccountName
            type: object
            x-kubernetes-validations:
            - message: each stage needs a name of its own
              rule: '!has(self.stages) || self.stages.all(a, self.stages.exists_one(b, b.name == a.name))'
          status:
            description: Result of the last reconcile.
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
              lastAttemptedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The last commit that the Sync tried to apply.
              lastAppliedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The last commit that was applied completely, with no object held.
              counts:
                description: Object counts as of the last completed reconcile.
                properties:
                  objects:
                    description: Number of objects declared in Git.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  applied:
                    description: Number of objects that match Git.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  held:
                    description: Number of objects that are held. See `status.held`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  drifted:
                    description: Number of objects that have drifted. See `status.drift`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  unhealthy:
                    description: Number of objects that are not healthy, or not yet.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  kept:
                    description: Number of objects that were removed from Git but are kept, deliberately or because they are
                      in use.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  terminating:
                    description: Number of pruned objects that are still terminating.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
              inventory:
                description: The Inventory objects of the Sync, named `<name>-0`, `<name>-1` and so on.
                properties:
                  name:
                    description: Name prefix of the Inventory objects.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  shards:
                    description: Number of Inventory objects.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: Total number of entries.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                type: object
              held:
                description: The first 50 held objects. `counts.held` has the total.
                items:
                  description: An object that the Sync leaves unchanged because of a problem or a missing consent.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    reason:
                      description: CamelCase reason for the hold.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      description: Human-readable explanation of the hold.
                      maxLength: 1000
                      type: string
                    file:
                      description: Path of the file that declares the object.
                      maxLength: 4096
                      type: string
                    line:
                      description: Line in that file, or 0 if unknown.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    since:
                      description: Time since which the object has been held.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    recreateUid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                      description: 'With the reason `RecreateRequired`: the value for the annotation `gitops-ctl.dev/recreate`.'
                    consent:
                      description: The consent that would release it. `status.verdict.consents` repeats it.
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
                  required:
                  - object
                  - reason
                  - since
                  type: object
                maxItems: 50
                type: array
              drift:
                description: The first 50 drifted objects. `counts.drifted` has the total.
                items:
                  description: An object whose live state differs from what was applied.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    change:
                      description: Whether the object was deleted or modified.
                      enum:
                      - Missing
                      - Changed
                      type: string
                    pointers:
                      description: JSON pointers to the declared fields that differ. Values are never shown.
                      items:
                        maxLength: 512
                        type: string
                      maxItems: 20
                      type: array
                    more:
                      description: Number of differing fields not listed in `pointers`.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    manager:
                      description: Field manager that wrote last, if known.
                      maxLength: 256
                      type: string
                    since:
                      description: Time at which the drift was first detected.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - change
                  - since
                  type: object
                maxItems: 50
                type: array
              kept:
                description: The first objects that a prune keeps intentionally.
                items:
                  description: An object that was removed from Git but is kept in the cluster.
                  properties:
                    object:
                      description: The object, as in `held`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    message:
                      description: Why it is kept.
                      maxLength: 1000
                      type: string
                  required:
                  - object
                  type: object
                maxItems: 50
                type: array
              blockedPruneDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'While a prune needs a consent: the value for the annotation `gitops-ctl.dev/allow-prune`.'
              lastPrune:
                description: The last completed prune. A consent for that set of objects cannot be used again.
                properties:
                  digest:
                    description: Digest of the set of pruned objects, as used in the `allow-prune` annotation.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  count:
                    description: Number of pruned objects.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  at:
                    description: Time of the prune.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  consentCommit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced the consent, if one was required.
                required:
                - digest
                - count
                - at
                type: object
              hooks:
                description: The latest run of a Sync's hooks. There is one run for each version of the rendered objects.
                properties:
                  number:
                    description: Number of the run, from 1.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  revision:
                    description: The commit that started the run.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  digest:
                    description: Digest of the rendered objects and hooks.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  inputs:
                    description: Digest of the latest commit and Sync generation that rendered them.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  operation:
                    description: Which Helm hooks run. `FinishInstall` runs `pre-upgrade` and `post-install`, after an unfinished
                      install.
                    enum:
                    - Install
                    - FinishInstall
                    - Upgrade
                    type: string
                  phase:
                    description: Whether the run is before (`Pre`), among (`During`) or after (`Post`) the applies, or `Done`.
                    enum:
                    - Pre
                    - During
                    - Post
                    - Done
                    type: string
                  step:
                    description: Number of finished steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  steps:
                    description: Number of steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the hooks of the current step were created.
                  failure:
                    maxLength: 1000
                    type: string
                    description: The hook that failed, and why.
                  request:
                    maxLength: 256
                    type: string
                    description: Value of `gitops-ctl.dev/requested-at` at the failure. Another value runs the hook again.
                required:
                - number
                - revision
                - digest
                - inputs
                - operation
                - phase
                - step
                - steps
                type: object
              recreated:
                description: The last 50 recreated objects, newest first.
                items:
                  description: An object that was deleted and recreated under a signed consent, which cannot be used again.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the deleted object, as given in the `recreate` annotation.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    consentCommit:
                      description: Commit that introduced the consent.
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    at:
                      description: Time at which the object was recreated.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - uid
                  - consentCommit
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
        x-kubernetes-validations:
        - message: a Sync must not depend on itself
          rule: '!has(self.spec.dependsOn) || !self.spec.dependsOn.exists(name, name == self.metadata.name)'
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: inventories.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Inventory
    listKind: InventoryList
    plural: inventories
    singular: inventory
    categories:
    - gitops
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Sync
      type: string
      jsonPath: .spec.owner.sync
    - name: Shard
      type: integer
      jsonPath: .spec.shard
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: A list of the objects that a Sync may have in its cluster. Only the manager writes it.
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
            description: One shard of a Sync's inventory.
            properties:
              owner:
                description: The Sync that owns the listed objects.
                properties:
                  sync:
                    description: Name of the Sync, in the namespace of the Inventory.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  uid:
                    description: UID of the Sync.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                  id:
                    description: Owner ID, in the form `<UID of kube-system>/<namespace>/<GitSource>/<Sync>`.
                    maxLength: 700
                    minLength: 1
                    type: string
                required:
                - sync
                - uid
                - id
                type: object
              shard:
                description: Index of this shard, from 0.
                maximum: 9999
                minimum: 0
                type: integer
              entries:
                description: The objects in this shard.
                items:
                  description: An object that the Sync may have created.
                  properties:
                    group:
                      description: API group of the object. Empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    version:
                      description: API version of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    kind:
                      description: Kind of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Namespace of the object. Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      description: Name of the object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object. Empty until the object has been observed.
                      maxLength: 64
                      pattern: ^[-0-9a-zA-Z]*$
                      type: string
                    declaredDigest:
                      description: Digest of the manifest in Git. For a hook, it identifies the step that applied it.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    appliedDigest:
                      description: Digest of the live values of the declared fields, as the API server returned them.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    pruneDisabled:
                      type: boolean
                      description: True if the last applied manifest excluded the object from pruning.
                    pruneBase:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: 'Size of the inventory when the manifest was removed, if it has grown since.


                        `prune.maxPercent` is measured against this number.'
                    ignored:
                      type: boolean
                      description: 'True if the latest manifest had apply mode `Ignore` or was in an ignored file.


                        The object is kept when the Sync is deleted.'
                    failed:
                      type: boolean
                      description: 'True if the object has `ttlSecondsAfterFinished` and failed.


                        It still counts as failed after Kubernetes deletes it.'
                    file:
                      maxLength: 4096
                      type: string
                      description: Path of the file that declares the object.
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: Line of the manifest in that file. Not written by this release.
                  required:
                  - version
                  - kind
                  - name
                  type: object
                maxItems: 2000
                type: array
              hooks:
                description: The latest run of the Sync's hooks. Only in shard 0.
                properties:
                  number:
                    description: Number of the run, from 1.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  revision:
                    description: The commit that started the run.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  digest:
                    description: Digest of the rendered objects and hooks.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  inputs:
                    description: Digest of the latest commit and Sync generation that rendered them.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  operation:
                    description: Which Helm hooks run. `FinishInstall` runs `pre-upgrade` and `post-install`, after an unfinished
                      install.
                    enum:
                    - Install
                    - FinishInstall
                    - Upgrade
                    type: string
                  phase:
                    description: Whether the run is before (`Pre`), among (`During`) or after (`Post`) the applies, or `Done`.
                    enum:
                    - Pre
                    - During
                    - Post
                    - Done
                    type: string
                  step:
                    description: Number of finished steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  steps:
                    description: Number of steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the hooks of the current step were created.
                  failure:
                    maxLength: 1000
                    type: string
                    description: The hook that failed, and why.
                  request:
                    maxLength: 256
                    type: string
                    description: Value of `gitops-ctl.dev/requested-at` at the failure. Another value runs the hook again.
                required:
                - number
                - revision
                - digest
                - inputs
                - operation
                - phase
                - step
                - steps
                type: object
            required:
            - owner
            type: object
        required:
        - spec
        type: object
---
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: topologysources.worker.gpustack.ai
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: worker.gpustack.ai
  names:
    kind: TopologySource
    listKind: TopologySourceList
    plural: topologysources
    singular: topologysource
    categories:
    - gpustack
    - gitops
    shortNames:
    - toposrc
  scope: Cluster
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
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Defines which Node labels form a topology and where their values come from.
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
            description: The Nodes, the topology levels, and exactly one of `nodeLabels`, `configMap` and `webhook`.
            properties:
              nodeSelector:
                description: Nodes that the source may describe. `{}` selects every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that must have exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    description: Label requirements, all of which must hold.
                    items:
                      description: A requirement on the labels of a Node.
                      properties:
                        key:
                          description: Label key.
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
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
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 100
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn need values, Exists and DoesNotExist take none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                    maxItems: 100
                    type: array
                type: object
              levels:
                description: Label keys of the topology levels, coarsest first. `kubernetes.io/hostname` is appended automatically.
                items:
                  maxLength: 317
                  minLength: 1
                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                  - message: kubernetes.io/hostname is always the last level and is not listed
                    rule: self != 'kubernetes.io/hostname'
                  - message: topology.gpustack.ai/profile is made from the levels and cannot be one
                    rule: self != 'topology.gpustack.ai/profile'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: must not name the same key twice
                  rule: self.all(level, self.exists_one(other, other == level))
              additionalWritePrefix:
                description: An additional label prefix that snapshots may write, including its trailing slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              detectHardware:
                type: boolean
                description: Give the selected Nodes hardware labels from their resources and NVIDIA's labels, unless they
                  have GPUStack's.
              nodeLabels:
                description: Use the labels that the Nodes already have. Set it to `{}` to select this source type.
                type: object
              configMap:
                description: Read the topology snapshot from a ConfigMap.
                properties:
                  configMapRef:
                    description: The ConfigMap that holds the snapshot.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key of the snapshot in the ConfigMap's `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                required:
                - configMapRef
                - key
                - maxStaleness
                type: object
              webhook:
                description: Poll the topology snapshot over HTTPS.
                properties:
                  url:
                    description: URL of the snapshot. It may have a query, but no user information or fragment.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^[^\x00-\x20\x7f]+$
                    type: string
                    x-kubernetes-validations:
                    - message: must begin with https://
                      rule: self.matches(r'^(?i:https)://')
                    - message: must name a host
                      rule: self.matches(r'^[A-Za-z]+://[^/?#:]')
                    - message: must hold no user info
                      rule: self.matches(r'^[^/]*//[^/?#@]*([/?#]|$)')
                    - message: must hold no fragment
                      rule: self.matches(r'^[^#]*$')
                  pollInterval:
                    description: Interval between polls.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Timeout of one whole reconcile. Must not exceed `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap whose `ca.crt` replaces the system CA bundle.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret whose `token` is sent as a bearer token.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the client certificate in `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                required:
                - url
                - pollInterval
                - timeout
                - maxStaleness
                type: object
                x-kubernetes-validations:
                - message: timeout must not be longer than pollInterval
                  rule: duration(self.timeout) <= duration(self.pollInterval)
                - message: exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef is required
                  rule: has(self.bearerTokenSecretRef) != has(self.tlsClientCertificateSecretRef)
            required:
            - nodeSelector
            - levels
            type: object
            x-kubernetes-validations:
            - message: exactly one of nodeLabels, configMap and webhook is required
              rule: '(has(self.nodeLabels) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1'
            - message: 'nodeLabels writes nothing: no additionalWritePrefix can be given'
              rule: '!has(self.nodeLabels) || !has(self.additionalWritePrefix) || self.additionalWritePrefix == '''''
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                description: The source type that the spec selects.
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied completely. It is kept when reads fail.
                maxLength: 1024
                type: string
              snapshotDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the content of that snapshot, which tells two with the same revision apart.
              appliedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'Hash of all that decides what the source does to its Nodes: generation, snapshot and readiness.'
              plannedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: The last `appliedState` for which all managed ClusterQueues were planned.
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful refresh, from which `maxStaleness` is measured.
              selectedNodes:
                description: Number of Nodes that match the selector.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: Number of NodeFeatures that the last reconcile created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Number of Nodes that another label-writing source also describes.
                maximum: 2147483647
                minimum: 0
                type: integer
              blockedDropDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the Nodes that the newest revision would drop, while that waits for a consent.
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
  - name: v1
    served: true
    storage: false
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Defines which Node labels form a topology and where their values come from.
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
            description: The Nodes, the topology levels, and exactly one of `nodeLabels`, `configMap` and `webhook`.
            properties:
              nodeSelector:
                description: Nodes that the source may describe. `{}` selects every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that must have exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    description: Label requirements, all of which must hold.
                    items:
                      description: A requirement on the labels of a Node.
                      properties:
                        key:
                          description: Label key.
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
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
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 100
                          type: array
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn need values, Exists and DoesNotExist take none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                    maxItems: 100
                    type: array
                type: object
              levels:
                description: Label keys of the topology levels, coarsest first. `kubernetes.io/hostname` is appended automatically.
                items:
                  maxLength: 317
                  minLength: 1
                  pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                  type: string
                  x-kubernetes-validations:
                  - message: kubernetes.io/hostname is always the last level and is not listed
                    rule: self != 'kubernetes.io/hostname'
                  - message: topology.gpustack.ai/profile is made from the levels and cannot be one
                    rule: self != 'topology.gpustack.ai/profile'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: must not name the same key twice
                  rule: self.all(level, self.exists_one(other, other == level))
              additionalWritePrefix:
                description: An additional label prefix that snapshots may write, including its trailing slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              detectHardware:
                type: boolean
                description: Give the selected Nodes hardware labels from their resources and NVIDIA's labels, unless they
                  have GPUStack's.
              nodeLabels:
                description: Use the labels that the Nodes already have. Set it to `{}` to select this source type.
                type: object
              configMap:
                description: Read the topology snapshot from a ConfigMap.
                properties:
                  configMapRef:
                    description: The ConfigMap that holds the snapshot.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key of the snapshot in the ConfigMap's `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                required:
                - configMapRef
                - key
                - maxStaleness
                type: object
              webhook:
                description: Poll the topology snapshot over HTTPS.
                properties:
                  url:
                    description: URL of the snapshot. It may have a query, but no user information or fragment.
                    maxLength: 2048
                    minLength: 9
                    pattern: ^[^\x00-\x20\x7f]+$
                    type: string
                    x-kubernetes-validations:
                    - message: must begin with https://
                      rule: self.matches(r'^(?i:https)://')
                    - message: must name a host
                      rule: self.matches(r'^[A-Za-z]+://[^/?#:]')
                    - message: must hold no user info
                      rule: self.matches(r'^[^/]*//[^/?#@]*([/?#]|$)')
                    - message: must hold no fragment
                      rule: self.matches(r'^[^#]*$')
                  pollInterval:
                    description: Interval between polls.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Timeout of one whole reconcile. Must not exceed `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last valid snapshot stays in use after reads start to fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap whose `ca.crt` replaces the system CA bundle.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret whose `token` is sent as a bearer token.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the client certificate in `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: Must be the worker namespace. The admission policy and the controller enforce this.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                required:
                - url
                - pollInterval
                - timeout
                - maxStaleness
                type: object
                x-kubernetes-validations:
                - message: timeout must not be longer than pollInterval
                  rule: duration(self.timeout) <= duration(self.pollInterval)
                - message: exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef is required
                  rule: has(self.bearerTokenSecretRef) != has(self.tlsClientCertificateSecretRef)
            required:
            - nodeSelector
            - levels
            type: object
            x-kubernetes-validations:
            - message: exactly one of nodeLabels, configMap and webhook is required
              rule: '(has(self.nodeLabels) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1'
            - message: 'nodeLabels writes nothing: no additionalWritePrefix can be given'
              rule: '!has(self.nodeLabels) || !has(self.additionalWritePrefix) || self.additionalWritePrefix == '''''
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                description: The source type that the spec selects.
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied completely. It is kept when reads fail.
                maxLength: 1024
                type: string
              snapshotDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the content of that snapshot, which tells two with the same revision apart.
              appliedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'Hash of all that decides what the source does to its Nodes: generation, snapshot and readiness.'
              plannedState:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: The last `appliedState` for which all managed ClusterQueues were planned.
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful refresh, from which `maxStaleness` is measured.
              selectedNodes:
                description: Number of Nodes that match the selector.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: Number of NodeFeatures that the last reconcile created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Number of Nodes that another label-writing source also describes.
                maximum: 2147483647
                minimum: 0
                type: integer
              blockedDropDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the Nodes that the newest revision would drop, while that waits for a consent.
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
  conversion:
    strategy: None
---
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
---
apiVersion: v1
kind: Namespace
metadata:
  name: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
  annotations:
    helm.sh/resource-policy: keep
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-informers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - ''
  resources:
  - configmaps
  - limitranges
  - namespaces
  - persistentvolumeclaims
  - resourcequotas
  - serviceaccounts
  - services
  verbs:
  - list
  - watch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - list
  - watch
- apiGroups:
  - apps
  resources:
  - daemonsets
  - deployments
  - statefulsets
  verbs:
  - list
  - watch
- apiGroups:
  - autoscaling
  resources:
  - horizontalpodautoscalers
  verbs:
  - list
  - watch
- apiGroups:
  - batch
  resources:
  - cronjobs
  - jobs
  verbs:
  - list
  - watch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  verbs:
  - list
  - watch
- apiGroups:
  - networking.k8s.io
  resources:
  - ingresses
  - networkpolicies
  verbs:
  - list
  - watch
- apiGroups:
  - policy
  resources:
  - poddisruptionbudgets
  verbs:
  - list
  - watch
- apiGroups:
  - rbac.authorization.k8s.io
  resources:
  - clusterrolebindings
  - clusterroles
  - rolebindings
  - roles
  verbs:
  - list
  - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-manager
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - gitops-ctl.dev
  resources:
  - gitsources
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - gitops-ctl.dev
  resources:
  - syncs
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - gitops-ctl.dev
  resources:
  - proposals
  verbs:
  - list
  - watch
  - create
  - patch
- apiGroups:
  - gitops-ctl.dev
  resources:
  - gitsources/status
  - syncs/status
  - proposals/status
  - modeldeployments/status
  verbs:
  - patch
- apiGroups:
  - gitops-ctl.dev
  resources:
  - modeldeployments
  verbs:
  - list
  - watch
- apiGroups:
  - gitops-ctl.dev
  resources:
  - inventories
  verbs:
  - get
  - list
  - watch
  - create
  - update
  - delete
- apiGroups:
  - ichor.maesh.dev
  resources:
  - talosclusters
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ichor.maesh.dev
  resources:
  - talosmachines
  verbs:
  - list
  - watch
- apiGroups:
  - ichor.maesh.dev
  resources:
  - talosconfigpatches
  verbs:
  - list
  - watch
- apiGroups:
  - ichor.maesh.dev
  resources:
  - talosoperations
  verbs:
  - get
  - list
  - watch
  - create
- apiGroups:
  - ichor.maesh.dev
  resources:
  - talosclusters/status
  - talosmachines/status
  - talosoperations/status
  verbs:
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  resourceNames:
  - ciscodevices.cisco.vk
  - gitsources.gitops-ctl.dev
  - inventories.gitops-ctl.dev
  - iosxesoftwarerollouts.ops.cisco.vk
  - iosxesoftwareupgrades.ops.cisco.vk
  - modeldeployments.gitops-ctl.dev
  - proposals.gitops-ctl.dev
  - syncs.gitops-ctl.dev
  - talosclusters.ichor.maesh.dev
  - talosconfigpatches.ichor.maesh.dev
  - talosmachines.ichor.maesh.dev
  - talosoperations.ichor.maesh.dev
  - topologysources.worker.gpustack.ai
  verbs:
  - get
- apiGroups:
  - ''
  resources:
  - namespaces
  resourceNames:
  - kube-system
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-scheduling
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - worker.gpustack.ai
  resources:
  - topologysources
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - worker.gpustack.ai
  resources:
  - topologysources/status
  verbs:
  - patch
- apiGroups:
  - ''
  resources:
  - nodes
  verbs:
  - list
  - watch
  - patch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - topologies
  verbs:
  - get
  - list
  - watch
  - create
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - resourceflavors
  verbs:
  - list
  - watch
  - create
  - update
  - delete
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - clusterqueues
  verbs:
  - get
  - list
  - watch
  - patch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - clusterqueues/status
  verbs:
  - patch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - admissionchecks
  verbs:
  - list
  - watch
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - workloads
  verbs:
  - list
- apiGroups:
  - kueue.x-k8s.io
  resources:
  - localqueues
  verbs:
  - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-informers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-informers
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-manager
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-manager
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-scheduling
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-scheduling
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-lease
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  resourceNames:
  - gitops-ctl-manager
  verbs:
  - get
  - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-notifications
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - ''
  resources:
  - configmaps
  resourceNames:
  - gitops-ctl-notifications
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-scheduling
  namespace: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
rules:
- apiGroups:
  - ''
  resources:
  - configmaps
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ''
  resources:
  - secrets
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - nfd.k8s-sigs.io
  resources:
  - nodefeatures
  verbs:
  - list
  - watch
  - create
  - update
  - delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-lease
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-lease
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-notifications
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-notifications
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-scheduling
  namespace: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-scheduling
subjects:
- kind: ServiceAccount
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-admission
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
  annotations:
    helm.sh/resource-policy: keep
data:
  manager: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  writers: system:serviceaccount:gitops-ctl-system:gitops-ctl-manager
  tenantAccounts: ''
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-notifications
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: gitops-ctl-topology
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
data:
  workerNamespace: gpustack-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-authorising-annotations
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - gitops-ctl.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - syncs
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - ciscodevices
  matchConditions:
  - name: a-consent-is-written
    expression: "[request.resource.resource == 'syncs' ? 'gitops-ctl.dev/allow-prune' : 'gitops-ctl.dev/allow-certificate'].exists(key,\n
      \ has(object.metadata.annotations) && key in object.metadata.annotations &&\n  !(oldObject != null && has(oldObject.metadata.annotations)
      && key in oldObject.metadata.annotations &&\n    oldObject.metadata.annotations[key] == object.metadata.annotations[key]))"
  validations:
  - expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
    messageExpression: '(request.resource.resource == ''syncs'' ? ''gitops-ctl.dev/allow-prune'' : ''gitops-ctl.dev/allow-certificate'')
      + '' is written by the ServiceAccount of a Sync only, not by '' + request.userInfo.username + '': sign the consent into
      Git'''
    message: a consent is written by the ServiceAccount of a Sync only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-config-status
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - config.cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - iosxeconfigs/status
      - iosxrconfigs/status
      - deviceconfigs/status
  variables:
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && params.data.writers.split(''\n'').exists(account,
      account == request.userInfo.username)'
  - name: isWorker
    expression: '!variables.isManager && !variables.isRestorer && has(params.data) && ''networkManagement'' in params.data
      && request.userInfo.username == ''system:serviceaccount:'' + object.metadata.namespace + '':'' + params.data.networkManagement'
  - name: new
    expression: 'has(object.status) ? dyn(object.status) : dyn({})'
  - name: old
    expression: 'has(oldObject.status) ? dyn(oldObject.status) : dyn({})'
  - name: changed
    expression: variables.old.filter(name, !(name in variables.new) || variables.new[name] != variables.old[name]) + variables.new.filter(name,
      !(name in variables.old))
  validations:
  - expression: variables.isManager || variables.isRestorer || variables.isWorker
    messageExpression: request.resource.resource + '/status is written by the manager of gitops-ctl and the network worker
      of the namespace only, not by ' + request.userInfo.username
    message: this status is written by gitops-ctl only
    reason: Forbidden
  - expression: '!variables.isManager || variables.changed.all(name, name in [''grant'', ''verdict''])'
    message: the manager writes only status.grant and status.verdict
    reason: Forbidden
  - expression: '!variables.isWorker || !(''grant'' in variables.changed)'
    message: status.grant is written by the manager only
    reason: Forbidden
  - expression: '!variables.isWorker || !(''verdict'' in variables.changed)'
    message: status.verdict is written by the manager only
    reason: Forbidden
  - expression: '!variables.isWorker || (has(request.userInfo.extra) && ''authentication.kubernetes.io/pod-uid'' in request.userInfo.extra)'
    message: a worker writes with a token that is bound to its Pod
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-lock
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      - DELETE
      resources:
      - ciscodevices
  matchConditions:
  - name: there-is-a-status
    expression: has(oldObject.status)
  variables:
  - name: isLocked
    expression: has(oldObject.status.topologyLock)
  - name: campaign
    expression: 'variables.isLocked ? oldObject.status.topologyLock.campaignNamespace + ''/'' + oldObject.status.topologyLock.campaignName
      : '''''
  - name: isDeletion
    expression: request.operation == 'DELETE'
  - name: labels
    expression: '!variables.isDeletion && has(object.metadata.labels) ? object.metadata.labels : {}'
  - name: oldLabels
    expression: 'has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}'
  - name: marks
    expression: '!variables.isDeletion && has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: oldMarks
    expression: 'has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: changed
    expression: "(object.spec != oldObject.spec ? ['spec'] : []) + (variables.oldLabels.filter(name, !(name in variables.labels)
      || variables.labels[name] != variables.oldLabels[name]) +\n variables.labels.filter(name, !(name in variables.oldLabels))).filter(name,\n
      \ name in ['topology.kubernetes.io/region', 'topology.kubernetes.io/zone'] ||\n  ['topology.cisco.vk/', 'operations.cisco.vk/',
      'distribution.cisco.vk/'].exists(prefix, name.startsWith(prefix)))\n .map(name, 'label ' + name) +\n['adopt-node-uid',
      'approve-reclassification-from', 'request-legacy-handoff'].map(name, 'topology.cisco.vk/' + name).filter(name,\n  (name
      in variables.marks ? variables.marks[name] : '') != (name in variables.oldMarks ? variables.oldMarks[name] : ''))\n
      .map(name, 'annotation ' + name)"
  - name: openSession
    expression: has(oldObject.status.maintenanceSession) && oldObject.status.maintenanceSession.phase != 'Settled'
  - name: openHandoff
    expression: has(oldObject.status.legacyHandoff) && !(has(oldObject.status.legacyHandoff.phase) && oldObject.status.legacyHandoff.phase
      == 'Complete') && !(has(oldObject.status.legacyHandoff.state) && oldObject.status.legacyHandoff.state == 'Complete')
  validations:
  - expression: variables.isDeletion || !variables.isLocked || size(variables.changed) == 0
    messageExpression: '''the campaign '' + variables.campaign + '' has the device: '' + variables.changed.join('', '') +
      '' stays until it lets go; the change waits in Git'''
    message: a campaign has the device
    reason: Forbidden
  - expression: variables.isDeletion || !variables.openHandoff || !('annotation topology.cisco.vk/request-legacy-handoff'
      in variables.changed)
    message: topology.cisco.vk/request-legacy-handoff cannot change until the handoff is Complete
    reason: Forbidden
  - expression: '!variables.isDeletion || !(variables.isLocked || variables.openSession || variables.openHandoff)'
    messageExpression: "(variables.isLocked ? 'the campaign ' + variables.campaign + ' has the device' :\n variables.openSession
      ? 'a maintenance session of the device is ' + oldObject.status.maintenanceSession.phase + ', not Settled' :\n 'a handoff
      of the device is not Complete') + ': it is deleted once that is over; its document may leave Git before'"
    message: the device is not deleted while a lock, a session or a handoff stands
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-operations
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      resources:
      - deviceoperations
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - deviceoperations/status
  validations:
  - expression: request.operation != 'CREATE' || object.spec.requestedBy == request.userInfo.username
    messageExpression: '''spec.requestedBy must be the user who creates the object: '' + request.userInfo.username'
    message: spec.requestedBy must be the user who creates the object
    reason: Forbidden
  - expression: "request.operation == 'CREATE' || (\n  has(params.data) && 'networkManagement' in params.data &&\n  request.userInfo.username
      == 'system:serviceaccount:' + object.metadata.namespace + ':' + params.data.networkManagement &&\n  has(request.userInfo.extra)
      && 'authentication.kubernetes.io/pod-uid' in request.userInfo.extra)"
    message: this status is written by the network worker of the namespace only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-device-topology
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - ciscodevices
  variables:
  - name: labels
    expression: 'has(object.metadata.labels) ? object.metadata.labels : {}'
  - name: oldLabels
    expression: 'oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}'
  - name: marks
    expression: 'has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: oldMarks
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: spec
    expression: dyn(object.spec)
  - name: oldSpec
    expression: 'oldObject == null ? dyn({}) : dyn(oldObject.spec)'
  - name: parts
    expression: "['physicalIdentity', 'nodeName', 'driver', 'labels', 'region', 'zone', 'appHosting'].filter(name,\n  (name
      in variables.spec) != (name in variables.oldSpec) ||\n  (name in variables.spec && variables.spec[name] != variables.oldSpec[name])).map(name,
      'spec.' + name) +\n(variables.oldLabels.filter(name, !(name in variables.labels) || variables.labels[name] != variables.oldLabels[name])
      +\n variables.labels.filter(name, !(name in variables.oldLabels))).filter(name,\n  name in ['topology.kubernetes.io/region',
      'topology.kubernetes.io/zone'] ||\n  ['topology.cisco.vk/', 'operations.cisco.vk/', 'distribution.cisco.vk/'].exists(prefix,
      name.startsWith(prefix)))\n .map(name, 'label ' + name) +\n['adopt-node-uid', 'approve-reclassification-from', 'request-legacy-handoff'].map(name,
      'topology.cisco.vk/' + name).filter(name,\n  (name in variables.marks ? variables.marks[name] : '') != (name in variables.oldMarks
      ? variables.oldMarks[name] : ''))\n .map(name, 'annotation ' + name)"
  - name: changed
    expression: 'oldObject == null ? [''a new device''] : variables.parts'
  - name: hasTopology
    expression: authorizer.group('cisco.vk').resource('ciscodevices') .namespace(object.metadata.namespace).name(object.metadata.name).check('topology').allowed()
  - name: hasAdopt
    expression: authorizer.group('cisco.vk').resource('ciscodevices') .namespace(object.metadata.namespace).name(object.metadata.name).check('adopt').allowed()
  - name: nodeLabels
    expression: '''labels'' in variables.spec ? variables.spec.labels : dyn({})'
  - name: oldNodeLabels
    expression: '''labels'' in variables.oldSpec ? variables.oldSpec.labels : dyn({})'
  - name: isAdoption
    expression: "variables.spec.driver == 'NXOS' && 'cisco.vk/network-controller-uid' in variables.labels && (oldObject ==
      null || 'cisco.vk/network-controller-uid' in variables.oldLabels) && variables.parts.all(part, part == 'spec.labels'
      ||\n  (oldObject == null && part in ['spec.physicalIdentity', 'spec.nodeName', 'spec.driver'])) &&\nvariables.nodeLabels.all(name,
      name.startsWith('nd.cisco.vk/') ||\n  (name in variables.oldNodeLabels && variables.oldNodeLabels[name] == variables.nodeLabels[name]))
      &&\nvariables.oldNodeLabels.all(name, name.startsWith('nd.cisco.vk/') || name in variables.nodeLabels)"
  validations:
  - expression: '!variables.hasAdopt || variables.hasTopology || variables.isAdoption'
    message: the verb adopt permits only adopted NX-OS devices, and none of their protected labels
    reason: Forbidden
  - expression: size(variables.changed) == 0 || variables.hasTopology || variables.hasAdopt
    messageExpression: 'variables.changed.join('', '') + '': '' + request.userInfo.username + '' has no verb topology on ciscodevices.cisco.vk:
      '' + (request.userInfo.username.startsWith(''system:serviceaccount:'') && !request.userInfo.username.contains('':gitops-ctl-people:'')
      ? ''for a Sync, apply what `gitops-ctl rights SYNC -n NAMESPACE` prints'' : ''sign the change into Git'')'
    message: protected topology changes without the verb topology
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-installation
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - configmaps
      - secrets
      - serviceaccounts
      - serviceaccounts/token
      - services
      - persistentvolumeclaims
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - pods
      - pods/ephemeralcontainers
      - replicationcontrollers
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - namespaces
    - apiGroups:
      - apps
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - deployments
      - deployments/scale
      - replicasets
      - statefulsets
      - daemonsets
    - apiGroups:
      - batch
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - jobs
      - cronjobs
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - leases
    - apiGroups:
      - rbac.authorization.k8s.io
      apiVersions:
      - '*'
      operations:
      - UPDATE
      - DELETE
      resources:
      - roles
      - rolebindings
      - clusterroles
      - clusterrolebindings
    - apiGroups:
      - apiextensions.k8s.io
      apiVersions:
      - '*'
      operations:
      - UPDATE
      - DELETE
      resources:
      - customresourcedefinitions
  matchConditions:
  - name: the-account-of-a-sync
    expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
  variables:
  - name: resource
    expression: request.resource.resource
  - name: objects
    expression: '[dyn(object), dyn(oldObject)].filter(one, one != null)'
  - name: name
    expression: 'oldObject != null ? dyn(oldObject).metadata.name : has(request.name) ? request.name : '''''
  - name: home
    expression: params.metadata.namespace
  - name: place
    expression: 'has(request.namespace) ? request.namespace : '''''
  - name: labels
    expression: 'oldObject == null ? {} : dyn(oldObject).metadata.?labels.orValue({})'
  - name: isInstalled
    expression: variables.labels[?'app.kubernetes.io/part-of'].orValue('') in ['gitops-ctl', 'managed-topology'] && variables.labels[?'app.kubernetes.io/component'].orValue('')
      != 'topology-policy' && !('gitops-ctl.dev/owner' in variables.labels)
  - name: isReserved
    expression: "variables.resource == 'namespaces' ? variables.name == variables.home : variables.resource == 'customresourcedefinitions'
      ? variables.name.endsWith('.gitops-ctl.dev') : variables.place == variables.home && (\n  variables.resource + '/' +
      variables.name in\n    ['configmaps/gitops-ctl-admission', 'configmaps/gitops-ctl-topology', 'deployments/gitops-ctl-manager',\n
      \    'leases/gitops-ctl-manager'] ||\n  (variables.resource == 'secrets' && variables.objects.exists(one, one.?type.orValue('')
      == 'helm.sh/release.v1')))"
  - name: accounts
    expression: "variables.resource == 'serviceaccounts' ? [variables.name] : variables.objects.map(one, string(\n  variables.resource
      == 'secrets' ? one.metadata.?annotations[?'kubernetes.io/service-account.name'].orValue('') :\n  variables.resource
      == 'pods' ? one.spec.?serviceAccountName.orValue('') :\n  variables.resource == 'cronjobs' ? one.spec.jobTemplate.spec.template.spec.?serviceAccountName.orValue('')
      :\n  one.?spec.?template.?spec.?serviceAccountName.orValue('')))"
  - name: trusted
    expression: (params.data[?'manager'].orValue('') + '\n' + params.data[?'workers'].orValue('')).split('\n')
  validations:
  - expression: '!variables.isInstalled && !variables.isReserved'
    messageExpression: 'variables.resource + ''/'' + variables.name + '' belongs to the installation of gitops-ctl, which
      the ServiceAccount of a Sync '' + ''cannot change: remove it from Git, or set the chart value admission.selfManaged'''
    message: the ServiceAccount of a Sync cannot change the installation of gitops-ctl
    reason: Forbidden
  - expression: '!variables.accounts.exists(name, ''system:serviceaccount:'' + variables.place + '':'' + name in variables.trusted)'
    message: the ServiceAccounts of the manager and the cluster workers are closed to Syncs; use another ServiceAccount
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-keep-parameters
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - none.invalid
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - nothing
  validations:
  - expression: 'true'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-kube-proxy-consent
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ichor.maesh.dev
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - talosclusters
  variables:
  - name: old
    expression: 'has(oldObject.spec.cni) && has(oldObject.spec.cni.kubeProxy) ? oldObject.spec.cni.kubeProxy : ''enabled'''
  - name: new
    expression: 'has(object.spec.cni) && has(object.spec.cni.kubeProxy) ? object.spec.cni.kubeProxy : ''enabled'''
  - name: consent
    expression: 'has(object.metadata.annotations) && ''ichor.maesh.dev/confirm-kube-proxy-switch'' in object.metadata.annotations
      ? object.metadata.annotations[''ichor.maesh.dev/confirm-kube-proxy-switch''] : '''''
  validations:
  - expression: variables.old == variables.new || variables.consent == variables.new
    messageExpression: '''spec.cni.kubeProxy changes from '' + variables.old + '' to '' + variables.new + '', and '' + (variables.consent
      == '''' ? ''nobody consents'' : ''the consent is for '' + variables.consent) + ''; under metadata.annotations belongs
      ichor.maesh.dev/confirm-kube-proxy-switch: '' + variables.new'
    message: spec.cni.kubeProxy changes without consent
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-owner-marks
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - gitops-ctl.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - gitsources
      - syncs
      - inventories
  matchConditions:
  - name: a-mark-changes
    expression: "['gitops-ctl.dev/owner-id', 'gitops-ctl.dev/introduced-by', 'gitops-ctl.dev/introduced-commit'].exists(mark,\n
      \ (has(object.metadata.annotations) && mark in object.metadata.annotations ? object.metadata.annotations[mark] : '')
      !=\n  (oldObject != null && has(oldObject.metadata.annotations) && mark in oldObject.metadata.annotations\n    ? oldObject.metadata.annotations[mark]
      : '')) ||\n(has(object.metadata.labels) && 'gitops-ctl.dev/owner' in object.metadata.labels\n  ? object.metadata.labels['gitops-ctl.dev/owner']
      : '') !=\n(oldObject != null && has(oldObject.metadata.labels) && 'gitops-ctl.dev/owner' in oldObject.metadata.labels\n
      \ ? oldObject.metadata.labels['gitops-ctl.dev/owner'] : '')"
  validations:
  - expression: "has(params.data) && (['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n   list in params.data
      && request.userInfo.username in params.data[list].split('\\n')) ||\n ('writers' in params.data &&\n  params.data.writers.split('\\n').exists(account,
      account == request.userInfo.username)))"
    messageExpression: '''the marks of gitops-ctl.dev (owner, owner-id, introduced-by, introduced-commit) are written by the
      controller only, not by '' + request.userInfo.username'
    message: the marks of gitops-ctl.dev are written by the controller only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-blocks
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - iosxesoftwarerollouts
  matchConditions:
  - name: the-spec-is-new
    expression: oldObject == null || object.spec != oldObject.spec
  variables:
  - name: fromGit
    expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
  - name: new
    expression: dyn(object.spec)
  - name: old
    expression: 'oldObject == null ? dyn({}) : dyn(oldObject.spec)'
  - name: written
    expression: "['plan', 'approval', 'activationApproval', 'preparationInvalidation', 'recovery'].filter(name,\n  (name in
      variables.new) != (name in variables.old) ||\n  (name in variables.new && variables.new[name] != variables.old[name]))"
  - name: control
    expression: '''control'' in variables.new ? dyn(variables.new.control) : dyn({''revision'': 0})'
  - name: oldControl
    expression: '''control'' in variables.old ? dyn(variables.old.control) : dyn({''revision'': 0})'
  - name: pause
    expression: has(variables.control.pause) && variables.control.pause
  - name: oldPause
    expression: has(variables.oldControl.pause) && variables.oldControl.pause
  - name: cancel
    expression: has(variables.control.cancel) && variables.control.cancel
  - name: oldCancel
    expression: has(variables.oldControl.cancel) && variables.oldControl.cancel
  - name: requester
    expression: 'has(variables.control.requestedBy) ? variables.control.requestedBy : '''''
  - name: controlChanges
    expression: "variables.control.revision != variables.oldControl.revision || variables.pause != variables.oldPause || variables.cancel
      != variables.oldCancel || ['requestedBy', 'requestedAt', 'reason'].exists(name,\n  (name in variables.control ? variables.control[name]
      : '') !=\n  (name in variables.oldControl ? variables.oldControl[name] : ''))"
  - name: tightens
    expression: variables.control.revision == variables.oldControl.revision + 1 && !(variables.oldPause && !variables.pause)
      && !(variables.oldCancel && !variables.cancel) && (variables.pause != variables.oldPause || variables.cancel != variables.oldCancel)
  - name: caller
    expression: authorizer.group('ops.cisco.vk').resource('iosxesoftwarerollouts').namespace(object.metadata.namespace).name(object.metadata.name)
  validations:
  - expression: variables.fromGit || size(variables.written) == 0
    messageExpression: '''spec.'' + variables.written.join('', spec.'') + '' of a rollout is written by the ServiceAccount
      of a Sync only, not by '' + request.userInfo.username + '': sign the change into Git'''
    message: what authorises a rollout is written by the ServiceAccount of a Sync only
    reason: Forbidden
  - expression: '!(''approval'' in variables.written) || variables.caller.check(''approve'').allowed()'
    messageExpression: '''spec.approval: '' + request.userInfo.username + '' has no verb approve on iosxesoftwarerollouts.ops.cisco.vk;
      the role '' + ''gitops-ctl-rollout-approver gives it to the ServiceAccount of a Sync'''
    message: spec.approval is written without the verb approve
    reason: Forbidden
  - expression: '!(''activationApproval'' in variables.written) || variables.caller.check(''activate'').allowed()'
    messageExpression: '''spec.activationApproval: '' + request.userInfo.username + '' has no verb activate on iosxesoftwarerollouts.ops.cisco.vk;
      '' + ''the role gitops-ctl-rollout-activator gives it to the ServiceAccount of a Sync'''
    message: spec.activationApproval is written without the verb activate
    reason: Forbidden
  - expression: '!variables.written.exists(name, name in [''preparationInvalidation'', ''recovery'']) || variables.caller.check(''recover'').allowed()'
    messageExpression: '''spec.'' + variables.written.filter(name, name in [''preparationInvalidation'', ''recovery'']).join('',
      spec.'') + '': '' + request.userInfo.username + '' has no verb recover on iosxesoftwarerollouts.ops.cisco.vk; the role
      '' + ''gitops-ctl-rollout-recoverer gives it to the ServiceAccount of a Sync'''
    message: an invalidation or a recovery is written without the verb recover
    reason: Forbidden
  - expression: '!variables.controlChanges || variables.caller.check(''control'').allowed()'
    messageExpression: '''spec.control: '' + request.userInfo.username + '' has no verb control on iosxesoftwarerollouts.ops.cisco.vk:
      '' + (variables.fromGit ? ''apply what `gitops-ctl rights SYNC -n NAMESPACE` prints'' : ''sign the change into Git'')'
    message: spec.control is written without the verb control
    reason: Forbidden
  - expression: '!variables.controlChanges || variables.fromGit || variables.tightens'
    messageExpression: '''spec.control: through the API '' + request.userInfo.username + '' may only tighten: revision ''
      + string(variables.oldControl.revision + 1) + '', pause or cancel from false to true, neither of them back; '' + ''sign
      any other change into Git'''
    message: spec.control may only be tightened through the API
    reason: Forbidden
  - expression: '!variables.controlChanges || variables.fromGit || variables.requester == request.userInfo.username'
    messageExpression: '''spec.control.requestedBy must be '' + request.userInfo.username + '', who asks'''
    message: spec.control.requestedBy must be the caller
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-deletion
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - iosxesoftwarerollouts
  validations:
  - expression: authorizer.group('ops.cisco.vk').resource('iosxesoftwarerollouts').namespace(oldObject.metadata.namespace)
      .name(oldObject.metadata.name).check('control').allowed()
    messageExpression: '''deleting a rollout cancels it, and '' + request.userInfo.username + '' has no verb control on ''
      + ''iosxesoftwarerollouts.ops.cisco.vk: remove the document from Git'''
    message: a rollout is deleted without the verb control
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-finalizers
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - iosxesoftwarerollouts
      - iosxesoftwareupgrades
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - ciscodevices
  matchConditions:
  - name: a-finalizer-goes
    expression: "has(oldObject.metadata.finalizers) && oldObject.metadata.finalizers.exists(name,\n  name in ['ops.cisco.vk/iosxesoftwarerollout-safety',
      'ops.cisco.vk/iosxesoftwareupgrade-cleanup', 'cisco.vk/device-cleanup'] &&\n  !(has(object.metadata.finalizers) && name
      in object.metadata.finalizers))"
  variables:
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && params.data.writers.split(''\n'').exists(account,
      account == request.userInfo.username)'
  validations:
  - expression: variables.isManager || variables.isRestorer
    messageExpression: '''the finalizer of '' + request.resource.resource + '' is taken away by the manager of gitops-ctl
      only, not by '' + request.userInfo.username + '': it stays until the outcome is known'''
    message: this finalizer is taken away by the manager of gitops-ctl only
    reason: Forbidden
  - expression: variables.isRestorer || request.resource.resource != 'iosxesoftwareupgrades' || !has(oldObject.status) ||
      !has(oldObject.status.managerAdmission) || oldObject.status.managerAdmission.state == 'Settled'
    message: the finalizer of a leaf stays until its admission is Settled
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-fleet-deletion
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values:
        - topology-policy
        - topology-ledger
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - DELETE
      resources:
      - configmaps
  variables:
  - name: verb
    expression: 'oldObject.metadata.labels[''app.kubernetes.io/component''] == ''topology-policy'' ? ''topology'' : ''manage-ledger'''
  validations:
  - expression: authorizer.group('').resource('configmaps').namespace(oldObject.metadata.namespace).name(oldObject.metadata.name)
      .check(variables.verb).allowed()
    messageExpression: 'request.userInfo.username + '' has no verb '' + variables.verb + '' on the ConfigMap '' + oldObject.metadata.name
      + (variables.verb == ''topology'' ? '': remove the document from Git'' : '': it holds what is reserved'')'
    message: the fleet policy or its ledger is deleted without its verb
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-fleet-policy
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    objectSelector:
      matchExpressions:
      - key: app.kubernetes.io/component
        operator: In
        values:
        - topology-policy
        - topology-ledger
    resourceRules:
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - configmaps
  variables:
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: fromGit
    expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
  - name: labels
    expression: 'has(object.metadata.labels) ? object.metadata.labels : {}'
  - name: oldLabels
    expression: 'oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}'
  - name: component
    expression: '''app.kubernetes.io/component'' in variables.labels ? variables.labels[''app.kubernetes.io/component''] :
      '''''
  - name: oldComponent
    expression: '''app.kubernetes.io/component'' in variables.oldLabels ? variables.oldLabels[''app.kubernetes.io/component'']
      : '''''
  - name: isLedger
    expression: '''topology-ledger'' in [variables.component, variables.oldComponent]'
  - name: isPolicy
    expression: '''topology-policy'' in [variables.component, variables.oldComponent]'
  - name: marks
    expression: 'has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: oldMarks
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: ledger
    expression: '''topology.cisco.vk/ledger-uid'' in variables.marks ? variables.marks[''topology.cisco.vk/ledger-uid''] :
      '''''
  - name: oldLedger
    expression: '''topology.cisco.vk/ledger-uid'' in variables.oldMarks ? variables.oldMarks[''topology.cisco.vk/ledger-uid'']
      : '''''
  - name: data
    expression: 'has(object.data) ? object.data : {}'
  - name: oldData
    expression: 'oldObject != null && has(oldObject.data) ? oldObject.data : {}'
  - name: marksChange
    expression: "variables.marks.exists(name, name.startsWith('topology.cisco.vk/') && name != 'topology.cisco.vk/ledger-uid'
      &&\n  !(name in variables.oldMarks && variables.oldMarks[name] == variables.marks[name])) ||\nvariables.oldMarks.exists(name,
      name.startsWith('topology.cisco.vk/') && name != 'topology.cisco.vk/ledger-uid' &&\n  !(name in variables.marks))"
  - name: contentChanges
    expression: variables.data != variables.oldData || has(object.binaryData) || variables.marksChange || variables.component
      != variables.oldComponent
  - name: caller
    expression: authorizer.group('').resource('configmaps').namespace(object.metadata.namespace).name(object.metadata.name)
  validations:
  - expression: '!variables.isPolicy || !variables.contentChanges || variables.caller.check(''topology'').allowed()'
    messageExpression: '''the content of the fleet policy '' + object.metadata.name + '' changes, and '' + request.userInfo.username
      + '' has no verb topology on that ConfigMap: '' + (variables.fromGit ? ''apply what `gitops-ctl rights SYNC -n NAMESPACE`
      prints'' : ''sign the change into Git'')'
    message: the fleet policy changes without the verb topology
    reason: Forbidden
  - expression: '!variables.isPolicy || variables.ledger == variables.oldLedger || variables.isManager'
    messageExpression: '''topology.cisco.vk/ledger-uid is bound by the manager of gitops-ctl only, not by '' + request.userInfo.username'
    message: topology.cisco.vk/ledger-uid is bound by the manager of gitops-ctl only
    reason: Forbidden
  - expression: '!variables.isPolicy || variables.oldLedger == '''' || variables.ledger == variables.oldLedger'
    message: topology.cisco.vk/ledger-uid is bound once and stays
  - expression: '!variables.isLedger || !variables.contentChanges || variables.isManager || variables.caller.check(''manage-ledger'').allowed()'
    messageExpression: '''the ledger '' + object.metadata.name + '' is written by the manager of gitops-ctl only, not by ''
      + request.userInfo.username + '', who has no verb manage-ledger on that ConfigMap'''
    message: the ledger is written by the manager of gitops-ctl only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-leaves
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - iosxesoftwareupgrades
  variables:
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && params.data.writers.split(''\n'').exists(account,
      account == request.userInfo.username)'
  - name: new
    expression: 'has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: old
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: ofManager
    expression: "['app-worker-username', 'app-worker-pod-name', 'app-worker-pod-uid', 'app-worker-config-revision', 'network-worker-pod-name',\n
      'network-worker-pod-uid', 'halted', 'over-budget'].map(name, 'topology.cisco.vk/' + name)"
  - name: missing
    expression: "oldObject != null ? [] : ['managed', 'campaign-namespace', 'campaign-name', 'campaign-uid', 'plan-hash',
      'ledger-uid', 'reservation-id', 'device-namespace',\n 'device-name', 'device-uid', 'device-generation', 'node-name',
      'node-uid', 'network-worker-username', 'worker-protocol'\n].map(name, 'topology.cisco.vk/' + name).filter(name, !(name
      in variables.new))"
  - name: changed
    expression: "oldObject == null ? [] : (variables.old.filter(name, !(name in variables.new) || variables.new[name] != variables.old[name])
      +\n variables.new.filter(name, !(name in variables.old))).filter(name, name.startsWith('topology.cisco.vk/'))"
  - name: campaign
    expression: 'has(object.metadata.labels) && ''topology.cisco.vk/campaign-uid'' in object.metadata.labels ? object.metadata.labels[''topology.cisco.vk/campaign-uid'']
      : '''''
  - name: oldCampaign
    expression: 'oldObject == null ? variables.campaign : has(oldObject.metadata.labels) && ''topology.cisco.vk/campaign-uid''
      in oldObject.metadata.labels ? oldObject.metadata.labels[''topology.cisco.vk/campaign-uid''] : '''''
  validations:
  - expression: request.operation != 'CREATE' || variables.isManager || variables.isRestorer
    messageExpression: '''iosxesoftwareupgrades are created by the manager of gitops-ctl only, not by '' + request.userInfo.username
      + '': sign an IOSXESoftwareRollout into Git'''
    message: iosxesoftwareupgrades are created by the manager of gitops-ctl only
    reason: Forbidden
  - expression: variables.isRestorer || size(variables.missing) == 0
    messageExpression: '''the binding of a leaf lacks '' + variables.missing.join('', '')'
    message: the binding of a leaf is not complete
  - expression: variables.isRestorer || (variables.campaign == variables.oldCampaign && variables.changed.all(name, name in
      variables.ofManager))
    messageExpression: '''what binds a leaf does not change: '' + (variables.campaign == variables.oldCampaign ? variables.changed.filter(name,
      !(name in variables.ofManager)).join('', '') : ''label topology.cisco.vk/campaign-uid'')'
    message: what binds a leaf does not change
    reason: Forbidden
  - expression: variables.isManager || variables.isRestorer || size(variables.changed) == 0
    messageExpression: variables.changed.join(', ') + ' of a leaf is written by the manager only, not by ' + request.userInfo.username
    message: the Pods of a leaf's binding and its halt are written by the manager only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-rollout-status
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ops.cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - iosxesoftwarerollouts/status
      - iosxesoftwareupgrades/status
    - apiGroups:
      - cisco.vk
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - ciscodevices/status
  variables:
  - name: kind
    expression: request.resource.resource
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && params.data.writers.split(''\n'').exists(account,
      account == request.userInfo.username)'
  - name: isWorker
    expression: '!variables.isManager && !variables.isRestorer && variables.kind != ''iosxesoftwarerollouts'' && has(params.data)
      && ''networkManagement'' in params.data && request.userInfo.username == ''system:serviceaccount:'' + object.metadata.namespace
      + '':'' + params.data.networkManagement'
  - name: pod
    expression: 'has(request.userInfo.extra) && ''authentication.kubernetes.io/pod-uid'' in request.userInfo.extra && size(request.userInfo.extra[''authentication.kubernetes.io/pod-uid''])
      == 1 ? string(request.userInfo.extra[''authentication.kubernetes.io/pod-uid''][0]) : '''''
  - name: new
    expression: 'has(object.status) ? dyn(object.status) : dyn({})'
  - name: old
    expression: 'has(oldObject.status) ? dyn(oldObject.status) : dyn({})'
  - name: health
    expression: '''healthObservation'' in variables.new ? dyn(variables.new.healthObservation) : dyn({})'
  - name: oldHealth
    expression: '''healthObservation'' in variables.old ? dyn(variables.old.healthObservation) : dyn({})'
  - name: changed
    expression: "(variables.old.filter(name, !(name in variables.new) || variables.new[name] != variables.old[name]) +\n variables.new.filter(name,
      !(name in variables.old))).filter(name, name != 'healthObservation') +\n(variables.oldHealth.filter(name, !(name in
      variables.health) || variables.health[name] != variables.oldHealth[name]) +\n variables.health.filter(name, !(name in
      variables.oldHealth))).map(name, 'healthObservation.' + name)"
  - name: ofManager
    expression: 'variables.kind == ''iosxesoftwareupgrades'' ? variables.changed.filter(name, name in [''managerAdmission'',
      ''managerControl'', ''managerDrain'', ''managerInvalidation'', ''managerRecovery'']) : variables.changed.filter(name,
      !(name in [''workerReport'', ''preflight'', ''certificate'', ''healthObservation.network'']))'
  - name: ofWorker
    expression: variables.changed.filter(name, !(name in variables.ofManager))
  - name: marks
    expression: 'has(object.metadata.annotations) ? object.metadata.annotations : {}'
  validations:
  - expression: variables.isManager || variables.isRestorer || variables.isWorker
    messageExpression: 'variables.kind + ''/status is written by the manager of gitops-ctl'' + (variables.kind == ''iosxesoftwarerollouts''
      ? '''' : '' and the network worker of the namespace'') + '' only, not by '' + request.userInfo.username'
    message: this status is written by gitops-ctl only
    reason: Forbidden
  - expression: '!variables.isManager || variables.ofWorker.all(name, name == ''healthObservation.network'' && ''legacyHandoff''
      in variables.new && !(''healthObservation'' in variables.new))'
    messageExpression: 'variables.kind + ''/status: '' + variables.ofWorker.join('', '') + '' is written by the network worker
      only'''
    message: this member of the status is written by the network worker only
    reason: Forbidden
  - expression: '!variables.isWorker || size(variables.ofManager) == 0'
    messageExpression: 'variables.kind + ''/status: '' + variables.ofManager.join('', '') + '' is written by the manager only'''
    message: this member of the status is written by the manager only
    reason: Forbidden
  - expression: '!variables.isWorker || variables.pod != '''''
    messageExpression: 'variables.kind + ''/status: the token of '' + request.userInfo.username + '' is bound to no Pod'''
    message: a worker writes with a token that is bound to its Pod
    reason: Forbidden
  - expression: "!variables.isWorker || variables.kind != 'iosxesoftwareupgrades' || ('topology.cisco.vk/network-worker-username'
      in variables.marks &&\n variables.marks['topology.cisco.vk/network-worker-username'] == request.userInfo.username &&\n
      (('topology.cisco.vk/network-worker-pod-uid' in variables.marks &&\n   variables.marks['topology.cisco.vk/network-worker-pod-uid']
      == variables.pod) ||\n  ('managedMutationClaims' in variables.old && size(variables.old.managedMutationClaims) > 0)))"
    messageExpression: '''iosxesoftwareupgrades/status: this leaf is bound to another worker than Pod '' + variables.pod +
      '' of '' + request.userInfo.username'
    message: this leaf is bound to another worker
    reason: Forbidden
  - expression: "!variables.isWorker || variables.kind != 'ciscodevices' || ((!('workerReport' in variables.changed && 'workerReport'
      in variables.new) ||\n  variables.new.workerReport.podUID == variables.pod) &&\n (!('preflight' in variables.changed
      && 'preflight' in variables.new) ||\n  variables.new.preflight.all(check, check.workerPodUID == variables.pod ||\n  ('preflight'
      in variables.old && variables.old.preflight.exists(before, before == check)))) &&\n (!('healthObservation.network' in
      variables.changed && 'network' in variables.health) ||\n  variables.health.network.workerPodUID == variables.pod))"
    messageExpression: '''ciscodevices/status: '' + variables.ofWorker.join('', '') + '' names another Pod than '' + variables.pod
      + '', whose token this is'''
    message: what a worker reports names another Pod than its own
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-status-writers
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - gitops-ctl.dev
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - gitsources/status
      - syncs/status
      - proposals/status
    - apiGroups:
      - gitops-ctl.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - inventories
      - proposals
    - apiGroups:
      - ''
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - configmaps
      resourceNames:
      - gitops-ctl-device-records
  matchConditions:
  - name: a-record-changes
    expression: (has(request.subResource) && request.subResource != '') || oldObject == null || !has(oldObject.spec) || !has(object.spec)
      || object.spec != oldObject.spec
  validations:
  - expression: has(params.data) && 'writers' in params.data && params.data.writers.split('\n').exists(account, account ==
      request.userInfo.username)
    messageExpression: 'request.resource.resource + (has(request.subResource) && request.subResource != '''' ? ''/'' + request.subResource
      : '''') + '' is written by the manager of gitops-ctl only, not by '' + request.userInfo.username'
    message: this record is written by the manager of gitops-ctl only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-switch-records
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ichor.maesh.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      resources:
      - talosoperations
    - apiGroups:
      - ichor.maesh.dev
      apiVersions:
      - '*'
      operations:
      - UPDATE
      resources:
      - talosclusters/status
      - talosmachines/status
      - talosoperations/status
  variables:
  - name: isManager
    expression: has(params.data) && 'manager' in params.data && params.data.manager == request.userInfo.username
  - name: isRestorer
    expression: '!variables.isManager && has(params.data) && ''writers'' in params.data && params.data.writers.split(''\n'').exists(account,
      account == request.userInfo.username)'
  - name: isWorker
    expression: request.operation == 'UPDATE' && has(params.data) && 'workers' in params.data && params.data.workers.split('\n').exists(account,
      account == request.userInfo.username)
  - name: status
    expression: 'has(object.status) ? dyn(object.status) : dyn({})'
  - name: oldStatus
    expression: 'oldObject != null && has(oldObject.status) ? dyn(oldObject.status) : dyn({})'
  - name: cni
    expression: '''cni'' in variables.status ? dyn(variables.status.cni) : dyn({})'
  - name: oldCni
    expression: '''cni'' in variables.oldStatus ? dyn(variables.oldStatus.cni) : dyn({})'
  - name: ofWorker
    expression: 'request.resource.resource == ''talosoperations'' ? [''claims'', ''receipts'', ''observed'', ''removed'',
      ''restored''] : request.resource.resource == ''talosmachines'' ? [''observed''] : [''prepared'', ''added'']'
  - name: ofManager
    expression: 'request.resource.resource == ''talosoperations'' ? [''observedGeneration'', ''phase'', ''step'', ''operation'',
      ''clocks'', ''requests'', ''baseline'', ''confirmed'', ''machines'', ''conditions'', ''pullRequest'', ''verdict''] :
      request.resource.resource == ''talosmachines'' ? [''observedGeneration'', ''rebootPaths'', ''conditions''] : [''observedGeneration'',
      ''lock'', ''maintenance'', ''conditions'', ''verdict'']'
  - name: ofWorkerInCni
    expression: 'request.resource.resource == ''talosclusters'' ? [''observedMode'', ''observedAt'', ''helm''] : []'
  - name: ofManagerInCni
    expression: 'request.resource.resource == ''talosclusters'' ? [''kubeProxy'', ''consumedConsent'', ''inheritedConsent'',
      ''drift'', ''authorizedHelmHash''] : []'
  - name: changedOfWorker
    expression: "variables.ofWorker.filter(name, (name in variables.status) != (name in variables.oldStatus) ||\n  (name in
      variables.status && variables.status[name] != variables.oldStatus[name])) +\nvariables.ofWorkerInCni.filter(name, (name
      in variables.cni) != (name in variables.oldCni) ||\n  (name in variables.cni && variables.cni[name] != variables.oldCni[name]))"
  - name: changedOfManager
    expression: "variables.ofManager.filter(name, (name in variables.status) != (name in variables.oldStatus) ||\n  (name
      in variables.status && variables.status[name] != variables.oldStatus[name])) +\nvariables.ofManagerInCni.filter(name,
      (name in variables.cni) != (name in variables.oldCni) ||\n  (name in variables.cni && variables.cni[name] != variables.oldCni[name]))"
  validations:
  - expression: variables.isManager || variables.isWorker || variables.isRestorer
    messageExpression: "request.resource.resource + (has(request.subResource) && request.subResource != '' ? '/' + request.subResource
      : '') + (request.operation == 'CREATE' ? ' is created by the manager of gitops-ctl only, not by '\n  : ' is written
      by the manager and the cluster worker of gitops-ctl only, not by ') + request.userInfo.username"
    message: the record of a switch is written by gitops-ctl only
    reason: Forbidden
  - expression: '!variables.isManager || variables.isWorker || size(variables.changedOfWorker) == 0'
    messageExpression: 'request.resource.resource + ''/status: '' + variables.changedOfWorker.join('', '') + '' is written
      by the cluster worker only'''
    message: this member of the status is written by the cluster worker only
    reason: Forbidden
  - expression: '!variables.isWorker || variables.isManager || size(variables.changedOfManager) == 0'
    messageExpression: 'request.resource.resource + ''/status: '' + variables.changedOfManager.join('', '') + '' is written
      by the manager only'''
    message: this member of the status is written by the manager only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-switch-steering
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ichor.maesh.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - talosclusters
  variables:
  - name: consent
    expression: 'has(object.metadata.annotations) && ''ichor.maesh.dev/confirm-kube-proxy-switch'' in object.metadata.annotations
      ? object.metadata.annotations[''ichor.maesh.dev/confirm-kube-proxy-switch''] : '''''
  - name: oldConsent
    expression: 'oldObject != null && has(oldObject.metadata.annotations) && ''ichor.maesh.dev/confirm-kube-proxy-switch''
      in oldObject.metadata.annotations ? oldObject.metadata.annotations[''ichor.maesh.dev/confirm-kube-proxy-switch''] :
      '''''
  - name: steering
    expression: '!has(object.spec.cni) || !has(object.spec.cni.operation) ? ''0 false false'' : string(has(object.spec.cni.operation.resume)
      ? object.spec.cni.operation.resume : 0) + '' '' + string(has(object.spec.cni.operation.cancel) && object.spec.cni.operation.cancel)
      + '' '' + string(has(object.spec.cni.operation.breakLock) && object.spec.cni.operation.breakLock)'
  - name: oldSteering
    expression: 'oldObject == null || !has(oldObject.spec.cni) || !has(oldObject.spec.cni.operation) ? ''0 false false'' :
      string(has(oldObject.spec.cni.operation.resume) ? oldObject.spec.cni.operation.resume : 0) + '' '' + string(has(oldObject.spec.cni.operation.cancel)
      && oldObject.spec.cni.operation.cancel) + '' '' + string(has(oldObject.spec.cni.operation.breakLock) && oldObject.spec.cni.operation.breakLock)'
  - name: fromGit
    expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
  validations:
  - expression: variables.consent == '' || variables.consent == variables.oldConsent || variables.fromGit
    messageExpression: '''ichor.maesh.dev/confirm-kube-proxy-switch is written by the ServiceAccount of a Sync only, not by
      '' + request.userInfo.username + '': sign the consent into Git'''
    message: ichor.maesh.dev/confirm-kube-proxy-switch is written by the ServiceAccount of a Sync only
    reason: Forbidden
  - expression: variables.steering == variables.oldSteering || variables.fromGit
    messageExpression: '''spec.cni.operation is written by the ServiceAccount of a Sync only, not by '' + request.userInfo.username
      + '': sign the change into Git'''
    message: spec.cni.operation is written by the ServiceAccount of a Sync only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-topology-consents
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - worker.gpustack.ai
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - topologysources
    - apiGroups:
      - kueue.x-k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - clusterqueues
  variables:
  - name: new
    expression: 'has(object.metadata.annotations) ? object.metadata.annotations : {}'
  - name: old
    expression: 'oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}'
  - name: written
    expression: '[''gitops-ctl.dev/allow-drain'', ''gitops-ctl.dev/allow-node-drop'', ''gitops-ctl.dev/drain-window''].filter(key,
      key in variables.new && !(key in variables.old && variables.old[key] == variables.new[key]))'
  validations:
  - expression: "variables.written.size() == 0 || (has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n
      \ list in params.data && request.userInfo.username in params.data[list].split('\\n')))"
    messageExpression: 'variables.written.join('', '') + '' is written by the ServiceAccount of a Sync only, not by '' + request.userInfo.username
      + '': sign the consent into Git'''
    message: a consent is written by the ServiceAccount of a Sync only
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-topology-endpoints
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - worker.gpustack.ai
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - topologysources
  matchConditions:
  - name: there-is-a-webhook
    expression: has(object.spec.webhook)
  variables:
  - name: before
    expression: oldObject != null && has(oldObject.spec.webhook)
  - name: url
    expression: '!variables.before || object.spec.webhook.url != oldObject.spec.webhook.url'
  - name: token
    expression: has(object.spec.webhook.bearerTokenSecretRef) && !(variables.before && has(oldObject.spec.webhook.bearerTokenSecretRef)
      && object.spec.webhook.bearerTokenSecretRef == oldObject.spec.webhook.bearerTokenSecretRef)
  - name: certificate
    expression: has(object.spec.webhook.tlsClientCertificateSecretRef) && !(variables.before && has(oldObject.spec.webhook.tlsClientCertificateSecretRef)
      && object.spec.webhook.tlsClientCertificateSecretRef == oldObject.spec.webhook.tlsClientCertificateSecretRef)
  - name: authority
    expression: 'has(object.spec.webhook.caBundleConfigMapRef) ? !(variables.before && has(oldObject.spec.webhook.caBundleConfigMapRef)
      && object.spec.webhook.caBundleConfigMapRef == oldObject.spec.webhook.caBundleConfigMapRef) : variables.before && has(oldObject.spec.webhook.caBundleConfigMapRef)'
  validations:
  - expression: '!(variables.url || variables.token || variables.certificate || variables.authority) || authorizer.group(''worker.gpustack.ai'').resource(''topologysources'').name(object.metadata.name).check(''endpoint'').allowed()'
    messageExpression: '''spec.webhook of '' + object.metadata.name + '' changes where the inventory comes from or what is
      shown there; '' + request.userInfo.username + '' has no verb endpoint on topologysources.worker.gpustack.ai'''
    message: spec.webhook changes without the verb endpoint
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: gitops-ctl-topology-references
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
    - apiGroups:
      - worker.gpustack.ai
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - topologysources
  matchConditions:
  - name: the-spec-is-new
    expression: oldObject == null || object.spec != oldObject.spec
  variables:
  - name: allowed
    expression: 'has(params.data) && ''workerNamespace'' in params.data ? params.data.workerNamespace : '''''
  validations:
  - expression: '!has(object.spec.configMap) || object.spec.configMap.configMapRef.namespace == variables.allowed'
    messageExpression: '''spec.configMap.configMapRef.namespace must be '' + variables.allowed'
    message: spec.configMap.configMapRef.namespace must be the worker namespace
    reason: Forbidden
  - expression: '!has(object.spec.webhook) || !has(object.spec.webhook.caBundleConfigMapRef) || object.spec.webhook.caBundleConfigMapRef.namespace
      == variables.allowed'
    messageExpression: '''spec.webhook.caBundleConfigMapRef.namespace must be '' + variables.allowed'
    message: spec.webhook.caBundleConfigMapRef.namespace must be the worker namespace
    reason: Forbidden
  - expression: '!has(object.spec.webhook) || !has(object.spec.webhook.bearerTokenSecretRef) || object.spec.webhook.bearerTokenSecretRef.namespace
      == variables.allowed'
    messageExpression: '''spec.webhook.bearerTokenSecretRef.namespace must be '' + variables.allowed'
    message: spec.webhook.bearerTokenSecretRef.namespace must be the worker namespace
    reason: Forbidden
  - expression: '!has(object.spec.webhook) || !has(object.spec.webhook.tlsClientCertificateSecretRef) || object.spec.webhook.tlsClientCertificateSecretRef.namespace
      == variables.allowed'
    messageExpression: '''spec.webhook.tlsClientCertificateSecretRef.namespace must be '' + variables.allowed'
    message: spec.webhook.tlsClientCertificateSecretRef.namespace must be the worker namespace
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-authorising-annotations
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-authorising-annotations
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-config-status
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-config-status
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-lock
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-device-lock
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-operations
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-device-operations
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-device-topology
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-device-topology
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-installation
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-installation
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  matchResources:
    namespaceSelector:
      matchExpressions:
      - key: kubernetes.io/metadata.name
        operator: In
        values:
        - gitops-ctl-system
        - gpustack-system
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-keep-parameters
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: gitops-ctl-keep-parameters
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Allow
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-kube-proxy-consent
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-kube-proxy-consent
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-owner-marks
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-owner-marks
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-blocks
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-blocks
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-deletion
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-deletion
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-finalizers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-finalizers
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-fleet-deletion
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-fleet-deletion
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-fleet-policy
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-fleet-policy
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-leaves
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-leaves
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-rollout-status
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-rollout-status
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-status-writers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-status-writers
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-switch-records
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-switch-records
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-switch-steering
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-switch-steering
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-topology-consents
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-topology-consents
  paramRef:
    name: gitops-ctl-admission
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-topology-endpoints
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-topology-endpoints
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: gitops-ctl-topology-references
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-topology-references
  paramRef:
    name: gitops-ctl-topology
    namespace: gitops-ctl-system
    parameterNotFoundAction: Deny
  validationActions:
  - Deny
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitops-ctl-manager
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.8.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gitops-ctl
      app.kubernetes.io/instance: gitops-ctl
      app.kubernetes.io/component: manager
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gitops-ctl
        app.kubernetes.io/instance: gitops-ctl
        app.kubernetes.io/component: manager
    spec:
      serviceAccountName: gitops-ctl-manager
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: manager
        image: gitops-ctl:0.8.0
        imagePullPolicy: IfNotPresent
        args:
        - manager
        - --namespace=$(POD_NAMESPACE)
        - --identity=$(POD_NAME)/$(POD_UID)
        - --cache-dir=/cache
        - --health-address=:8081
        - --metrics-address=:8080
        - --log-level=info
        - --worker-namespace=gpustack-system
        env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_UID
          valueFrom:
            fieldRef:
              fieldPath: metadata.uid
        ports:
        - name: metrics
          containerPort: 8080
          protocol: TCP
        - name: health
          containerPort: 8081
          protocol: TCP
        startupProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 2
          failureThreshold: 60
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 10
          timeoutSeconds: 5
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 100m
            memory: 192Mi
        volumeMounts:
        - name: cache
          mountPath: /cache
        - name: tmp
          mountPath: /tmp
      volumes:
      - name: cache
        emptyDir:
          sizeLimit: 4Gi
      - name: tmp
        emptyDir:
          sizeLimit: 256Mi
