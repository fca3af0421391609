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
      jsonPath: .status.conditions[?(@.type=="Ready")].message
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
                required:
                - backupTime
                type: object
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
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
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
      jsonPath: .status.conditions[?(@.type=="Ready")].message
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
                description: Edits to propose. Without these and `revert`, the pull request is closed, unless a user changed
                  it.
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
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosclusters.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosCluster
    listKind: TalosClusterList
    plural: talosclusters
    singular: taloscluster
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
    - name: Wanted
      type: string
      jsonPath: .spec.cni.kubeProxy
      description: Mode declared in Git
    - name: Set
      type: string
      jsonPath: .status.cni.kubeProxy
      description: Mode that the machines are configured for
    - name: Live
      type: string
      jsonPath: .status.cni.observedMode
      description: Mode observed in the cluster
    - name: Lock
      type: string
      jsonPath: .status.lock.holder
      description: Operation that holds the cluster lock
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Drift
      type: string
      jsonPath: .status.cni.drift.reason
      priority: 1
    - name: Handover
      type: string
      jsonPath: .spec.cni.handover
      priority: 1
    - name: Helm
      type: string
      jsonPath: .status.cni.helm.reason
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: 'A Talos cluster: whether kube-proxy or Cilium serves its Services, and how its machines are maintained.'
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
            description: Credentials, CNI settings and maintenance of the cluster.
            properties:
              talosconfigSecretRef:
                description: Secret whose key `talosconfig` grants the role os:admin. The cluster worker mounts it.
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
              kubeconfigSecretRef:
                description: 'Secret whose key `kubeconfig` grants restricted access.


                  If omitted, the worker uses the admin kubeconfig from Talos.'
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
              contract:
                enum:
                - v1.13
                - v1.14
                type: string
                description: Talos machine configuration format. Defaults to the format that the machines already use.
              cni:
                description: Which component implements Services, and how to migrate between them.
                properties:
                  kubeProxy:
                    default: enabled
                    description: 'Desired mode: `enabled` for kube-proxy, `replaced` for Cilium.


                      A change takes effect only if the annotation ichor.maesh.dev/confirm-kube-proxy-switch has the same
                      value.'
                    enum:
                    - enabled
                    - replaced
                    type: string
                  preset:
                    default: cilium
                    description: The cluster's CNI. Only `cilium` can be observed, and therefore migrated.
                    enum:
                    - cilium
                    - custom
                    type: string
                  handover:
                    default: disabled
                    description: 'How the CNI is deployed: as a Talos inline manifest (`disabled`), an application in `git`,
                      or by a `helmJob`.'
                    enum:
                    - disabled
                    - git
                    - helmJob
                    type: string
                  helm:
                    description: 'The Job that deploys Cilium. Required with `handover: helmJob`, and allowed only with it.'
                    properties:
                      image:
                        description: Image with Helm 4 and `/bin/sh`, pinned by digest.
                        maxLength: 512
                        minLength: 1
                        pattern: ^[a-z0-9][-A-Za-z0-9._:/]*@sha256:[0-9a-f]{64}$
                        type: string
                      serviceAccountName:
                        description: ServiceAccount of the Job, in kube-system of the target cluster. It must be able to install
                          the chart.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      repository:
                        default: https://helm.cilium.io
                        description: The https:// or oci:// repository that has the chart `cilium`.
                        maxLength: 512
                        minLength: 1
                        pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                        type: string
                      version:
                        description: Exact version of the chart, 1.14 or newer.
                        maxLength: 64
                        minLength: 5
                        pattern: ^[0-9]{1,4}\.[0-9]{1,4}\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?$
                        type: string
                      digest:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the chart's manifest in an oci:// repository. Helm rejects any other content.
                      releaseName:
                        default: cilium
                        description: Name of the Helm release in kube-system.
                        maxLength: 53
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      values:
                        x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-map-type: atomic
                        description: All Helm values of the release, except for the kube-proxy mode. They are not secret.
                    required:
                    - image
                    - serviceAccountName
                    - version
                    type: object
                    x-kubernetes-validations:
                    - message: digest needs an oci:// repository
                      rule: '!has(self.digest) || (has(self.repository) && self.repository.startsWith(''oci://''))'
                  values:
                    description: 'Location of Cilium''s Helm values in Git. Allowed only with `handover: git`.'
                    properties:
                      sourceRef:
                        description: The GitSource of the repository with Cilium's values, in the same namespace. It does
                          not need `trust`.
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
                        description: File or directory to search, relative to the repository root. Empty for the root.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      shape:
                        default: auto
                        description: 'Layout of the values.


                          A is a plain values file, B and C a Flux HelmRelease, D to G an Argo CD Application, H kustomize
                          `helmCharts`, I an

                          umbrella chart, and J a Talos inline manifest. `auto` proposes a change only if exactly one location
                          matches.'
                        enum:
                        - auto
                        - A
                        - B
                        - C
                        - D
                        - E
                        - F
                        - G
                        - H
                        - I
                        - J
                        type: string
                      object:
                        description: The HelmRelease, Application or other object that deploys Cilium.
                        properties:
                          kind:
                            description: Kind of the object.
                            maxLength: 63
                            minLength: 1
                            pattern: ^[A-Z][A-Za-z0-9]*$
                            type: string
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                            description: Namespace of the object.
                        required:
                        - kind
                        - name
                        type: object
                      documentIndex:
                        maximum: 100000
                        minimum: 0
                        type: integer
                        description: Index of the YAML document in the file, from 0.
                      keyPrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Dot-separated keys under which the values are nested.
                      alsoSets:
                        description: Other files that hold the same values and are changed together with them.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - sourceRef
                    type: object
                  proxyImage:
                    default: registry.k8s.io/kube-proxy:v{version}
                    description: kube-proxy image, used if the machine configuration names none. `{version}` is the Kubernetes
                      version.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-z0-9]([-A-Za-z0-9._:/@]|\{version\})*$
                    type: string
                  deniedVersions:
                    description: Component versions with which a migration must not start.
                    items:
                      description: A version range with which a kube-proxy migration must not start.
                      properties:
                        component:
                          description: Component that the range applies to.
                          enum:
                          - cilium
                          - talos
                          - kubernetes
                          type: string
                        versions:
                          description: Version range. Bounds separated by a space or comma must all hold; `||` separates alternatives.
                          maxLength: 256
                          minLength: 1
                          pattern: ^(\*|(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,| ) ?(\^|~|=|!=|<=?|>=?)?
                            ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*( ?\|\| ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,|
                            ) ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*)*)$
                          type: string
                        reason:
                          description: Explanation that is shown when the migration is blocked.
                          maxLength: 500
                          minLength: 1
                          type: string
                      required:
                      - component
                      - versions
                      - reason
                      type: object
                    maxItems: 64
                    type: array
                  ignoredFeatures:
                    description: 'Features that a migration may break, and that must not block it.


                      To `enabled`, each is named by its Helm value, such as `bpf.masquerade`. To `replaced`, the message
                      of the pause

                      gives the name, such as `istio`.'
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                  maxParallelWorkers:
                    default: 1
                    description: Number of worker machines to change concurrently. Control planes are changed one at a time.
                    maximum: 1000
                    minimum: 1
                    type: integer
                  consentCleanup:
                    default: true
                    description: Open a pull request that removes the consent annotation after it has been used.
                    type: boolean
                  operation:
                    description: Controls to resume or cancel the running operation, or to break its lock.
                    properties:
                      resume:
                        default: 0
                        description: Increase this counter to retry the failed step.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cancel:
                        default: false
                        description: Cancel a migration that has changed no machine yet, or stop maintenance before its next
                          change.
                        type: boolean
                      breakLock:
                        default: false
                        description: End a paused operation and release the cluster lock. Nothing is reverted.
                        type: boolean
                    type: object
                    default: {}
                type: object
                x-kubernetes-validations:
                - message: 'values are looked for with handover: git only'
                  rule: '!has(self.values) || (has(self.handover) && self.handover == ''git'')'
                - message: 'set handover: helmJob and helm together'
                  rule: has(self.helm) == (has(self.handover) && self.handover == 'helmJob')
                default: {}
              machineConfig:
                description: Patches to roll out to the machines. Setting or changing it needs the verb `install`.
                properties:
                  patches:
                    description: The patches, applied in order to the active configuration, before the TalosConfigPatches.
                      Removing a patch does not undo it.
                    items:
                      description: A strategic merge patch for the configuration of some machines.
                      properties:
                        name:
                          description: Name of the patch, for messages.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        patch:
                          description: One or more YAML documents, as for `talosctl patch machineconfig`. It must not contain
                            secrets.
                          maxLength: 262144
                          minLength: 1
                          type: string
                        roles:
                          description: Machine roles that the patch applies to. Empty means all roles.
                          items:
                            enum:
                            - controlplane
                            - worker
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: set
                        machines:
                          description: Names of the TalosMachines that the patch applies to. Empty means all machines.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 500
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - patch
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  reboot:
                    default: ifNeeded
                    description: When a machine whose configuration changes is rebooted. `never` refuses a change that needs
                      a reboot.
                    enum:
                    - ifNeeded
                    - always
                    - never
                    type: string
                  drain:
                    default: true
                    description: Cordon a Node and evict its Pods before its machine reboots.
                    type: boolean
                  minReadySeconds:
                    default: 30
                    description: How long a changed machine must stay healthy before the next one starts.
                    maximum: 1200
                    minimum: 0
                    type: integer
                  rerun:
                    default: 0
                    description: Increase this counter to roll the same patches out again, such as to a new machine.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - patches
                type: object
              kubernetes:
                description: Version to upgrade Kubernetes to. Setting or changing it needs the verb `install`.
                properties:
                  version:
                    description: 'Release to upgrade to, such as `1.36.3`: in the minor version that runs, or in the next
                      one.'
                    maxLength: 16
                    minLength: 1
                    pattern: ^v?1\.[1-9][0-9]{0,2}\.(0|[1-9][0-9]{0,2})$
                    type: string
                  rerun:
                    default: 0
                    description: Increase this counter to run the same upgrade again, such as for a machine that was on hold.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - version
                type: object
            required:
            - talosconfigSecretRef
            type: object
          status:
            description: Observed mode, consent and lock of the cluster.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              cni:
                description: The configured and the observed kube-proxy mode.
                properties:
                  kubeProxy:
                    enum:
                    - enabled
                    - replaced
                    type: string
                    description: Mode that the machines are configured for. It takes precedence over the spec.
                  observedMode:
                    enum:
                    - enabled
                    - replaced
                    - mixed
                    - unknown
                    type: string
                    description: Mode that the worker last observed in the cluster.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which `observedMode` was first observed.
                  consumedConsent:
                    description: The last consent to a kube-proxy migration that was used. It cannot start another operation.
                    properties:
                      commit:
                        description: Commit that introduced the value of the consent annotation.
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      target:
                        description: Mode that the consent was given for.
                        enum:
                        - enabled
                        - replaced
                        type: string
                      operationUID:
                        description: UID of the TalosOperation that used the consent.
                        maxLength: 64
                        minLength: 1
                        pattern: ^[-0-9a-zA-Z]+$
                        type: string
                    required:
                    - commit
                    - target
                    - operationUID
                    type: object
                  inheritedConsent:
                    maxLength: 64
                    type: string
                    description: 'Commit of the consent that was already in Git when this object was first observed, or empty.


                      That consent starts no operation.'
                  drift:
                    description: A difference between the cluster and its configured kube-proxy mode, detected after the migration
                      ended.
                    properties:
                      reason:
                        description: CamelCase reason for the drift.
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        description: Human-readable explanation of the drift.
                        maxLength: 2000
                        type: string
                      since:
                        description: Time at which the drift was first detected.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - reason
                    - since
                    type: object
                  authorizedHelmHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of `spec.cni.helm` as signed in Git. The worker creates a Job only if the live field
                      has this hash.
                  helm:
                    description: State of Cilium's Helm release, as reported by the cluster worker.
                    properties:
                      reason:
                        description: '`Applied` if the release is up to date; otherwise what it is waiting for, or why it
                          failed.'
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        description: Human-readable explanation of the reason.
                        maxLength: 2000
                        type: string
                      specHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Hash of the `spec.cni.helm` that this status describes.
                      job:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the latest Job.
                      appliedValuesHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Hash of the image, the chart and the effective values that were last applied.
                    required:
                    - reason
                    type: object
                type: object
              lock:
                description: The operation that has the exclusive right to change the cluster. The lock does not expire.
                properties:
                  holder:
                    description: Name of the TalosOperation that holds the lock.
                    maxLength: 317
                    minLength: 1
                    type: string
                  operationUID:
                    description: UID of that TalosOperation.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[-0-9a-zA-Z]+$
                    type: string
                  kind:
                    description: Kind of the operation.
                    maxLength: 63
                    minLength: 1
                    type: string
                  since:
                    description: Time at which the lock was acquired.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - holder
                - operationUID
                - kind
                - since
                type: object
              maintenance:
                description: The last maintenance operation of each kind.
                items:
                  description: The last request of one kind that started an operation. It cannot start another one.
                  properties:
                    kind:
                      description: Kind of the operation.
                      enum:
                      - config
                      - kubernetes
                      type: string
                    commit:
                      description: Commit that introduced the request.
                      maxLength: 64
                      minLength: 40
                      pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                      type: string
                    otherCommits:
                      description: Commits that introduced the other parts of a rollout with TalosConfigPatches.
                      items:
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      maxItems: 256
                      type: array
                    digest:
                      description: Hash of the request.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    operationUID:
                      description: UID of the TalosOperation.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    succeeded:
                      description: True if the operation succeeded.
                      type: boolean
                  required:
                  - kind
                  - commit
                  - digest
                  - operationUID
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - kind
                x-kubernetes-list-type: map
              prepared:
                items:
                  description: A machine that may have a change staged, or its Node cordoned, for a reboot.
                  properties:
                    name:
                      description: Name of the TalosMachine, which may have been deleted since.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    address:
                      description: Address of its Talos API.
                      maxLength: 261
                      minLength: 1
                      type: string
                    endpoint:
                      maxLength: 261
                      minLength: 1
                      type: string
                      description: The control plane that proxies calls to it.
                    nodeName:
                      description: Name of its Node.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      description: Role of the machine.
                      enum:
                      - controlplane
                      - worker
                      type: string
                    operationUID:
                      description: UID of the TalosOperation that prepared it.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    hashStaged:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the staged configuration. Omitted once the machine has accepted its reboot.
                    problem:
                      maxLength: 2000
                      type: string
                      description: What is left although no operation needs it, and why the worker cannot take it back yet.
                  required:
                  - name
                  - address
                  - nodeName
                  - role
                  - operationUID
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
                description: The machines that are prepared for a reboot. The worker writes them, and takes back what no operation
                  needs.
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
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosmachines.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosMachine
    listKind: TalosMachineList
    plural: talosmachines
    singular: talosmachine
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
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
    - name: Role
      type: string
      jsonPath: .spec.role
    - name: KubeProxy
      type: string
      jsonPath: .status.observed.kubeProxy
      description: kube-proxy setting of the active configuration
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Address
      type: string
      jsonPath: .spec.address
      priority: 1
    - name: Version
      type: string
      jsonPath: .status.observed.version
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A machine of a TalosCluster.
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
            description: Address and role of the machine.
            properties:
              clusterRef:
                description: The TalosCluster that the machine belongs to. Immutable.
                properties:
                  name:
                    description: Name of the TalosCluster.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              address:
                description: IP address or host name of the Talos API, with an optional port that defaults to 50000.
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
              endpoint:
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
                description: A control plane that proxies calls to `address`, if the worker cannot reach the machine directly.
              nodeName:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: Name of the machine's Node. Defaults to the name of this object.
              role:
                description: Role of the machine. It is checked against the type that the machine reports.
                enum:
                - controlplane
                - worker
                type: string
              configSecretRef:
                description: Secret whose key `machineconfig.yaml` holds a machine configuration rendered by another tool.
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
            - clusterRef
            - address
            - role
            type: object
          status:
            description: Observed state of the machine.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              observed:
                description: The worker's last observation of the machine. It holds hashes and paths, never configuration
                  values.
                properties:
                  at:
                    description: Time of the observation.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  version:
                    description: Talos version.
                    maxLength: 128
                    type: string
                  type:
                    description: Machine type that the machine reports.
                    maxLength: 32
                    type: string
                  hash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the active configuration.
                  kubeProxy:
                    enum:
                    - enabled
                    - disabled
                    type: string
                    description: Whether the active configuration enables kube-proxy.
                  rendersKubeProxy:
                    type: boolean
                    description: True if this control plane renders the kube-proxy manifest. Omitted on workers and while
                      unknown.
                  pending:
                    description: Differences between the active configuration and the one in `configSecretRef`.
                    items:
                      description: A difference between a machine's active configuration and the one in `configSecretRef`.
                      properties:
                        path:
                          description: Document kind or dotted path of the difference. Values are never shown.
                          maxLength: 512
                          minLength: 1
                          type: string
                        class:
                          description: What the change requires to take effect, such as a reboot.
                          enum:
                          - safe
                          - kube-proxy
                          - reboot
                          - install
                          - api-server
                          - unsupported
                          - unknown
                          type: string
                      required:
                      - path
                      - class
                      type: object
                    maxItems: 200
                    type: array
                required:
                - at
                type: object
              rebootPaths:
                description: Pending configuration paths that require a reboot. Empty if only the kube-proxy migration is
                  pending.
                items:
                  maxLength: 512
                  minLength: 1
                  type: string
                maxItems: 200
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
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosoperations.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosOperation
    listKind: TalosOperationList
    plural: talosoperations
    singular: talosoperation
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
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
    - name: Kind
      type: string
      jsonPath: .spec.kind
    - name: Target
      type: string
      jsonPath: .spec.target
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Step
      type: string
      jsonPath: .status.step
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Paused
      type: string
      jsonPath: .status.conditions[?(@.type=="Paused")].reason
      priority: 1
    - name: PullRequest
      type: string
      jsonPath: .status.pullRequest.url
      priority: 1
    - name: Commit
      type: string
      jsonPath: .spec.sourceCommit
      priority: 1
    schema:
      openAPIV3Schema:
        description: One kube-proxy migration or maintenance of a TalosCluster. Only the manager creates it.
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
            description: The change to make. Immutable.
            properties:
              clusterRef:
                description: The TalosCluster to change.
                properties:
                  name:
                    description: Name of the TalosCluster.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              kind:
                description: Type of the operation. `cni` is a kube-proxy migration, `config` a rollout of patches, `kubernetes`
                  an upgrade.
                enum:
                - cni
                - config
                - kubernetes
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              target:
                description: Mode that the cluster is migrated to. For other kinds, the declared mode, which the operation
                  leaves alone.
                enum:
                - enabled
                - replaced
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              sourceCommit:
                description: The accepted commit in which the request, or the desired mode and its consent, were present.
                maxLength: 64
                minLength: 40
                pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              machineConfig:
                description: The patches of an operation of kind `config`.
                properties:
                  patches:
                    description: The patches, applied in order to the active configuration, before the TalosConfigPatches.
                      Removing a patch does not undo it.
                    items:
                      description: A strategic merge patch for the configuration of some machines.
                      properties:
                        name:
                          description: Name of the patch, for messages.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        patch:
                          description: One or more YAML documents, as for `talosctl patch machineconfig`. It must not contain
                            secrets.
                          maxLength: 262144
                          minLength: 1
                          type: string
                        roles:
                          description: Machine roles that the patch applies to. Empty means all roles.
                          items:
                            enum:
                            - controlplane
                            - worker
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: set
                        machines:
                          description: Names of the TalosMachines that the patch applies to. Empty means all machines.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 500
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - patch
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  reboot:
                    description: When a machine whose configuration changes is rebooted. `never` refuses a change that needs
                      a reboot.
                    enum:
                    - ifNeeded
                    - always
                    - never
                    type: string
                  drain:
                    description: Cordon a Node and evict its Pods before its machine reboots.
                    type: boolean
                  minReadySeconds:
                    description: How long a changed machine must stay healthy before the next one starts.
                    maximum: 1200
                    minimum: 0
                    type: integer
                  rerun:
                    description: Increase this counter to roll the same patches out again, such as to a new machine.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - patches
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              kubernetes:
                description: The version of an operation of kind `kubernetes`.
                properties:
                  version:
                    description: 'Release to upgrade to, such as `1.36.3`: in the minor version that runs, or in the next
                      one.'
                    maxLength: 16
                    minLength: 1
                    pattern: ^v?1\.[1-9][0-9]{0,2}\.(0|[1-9][0-9]{0,2})$
                    type: string
                  rerun:
                    description: Increase this counter to run the same upgrade again, such as for a machine that was on hold.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - version
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - clusterRef
            - kind
            - target
            - sourceCommit
            type: object
            x-kubernetes-validations:
            - message: kubernetes belongs to the kind kubernetes
              rule: has(self.kubernetes) == (self.kind == 'kubernetes')
            - message: machineConfig belongs to the kind config
              rule: has(self.machineConfig) == (self.kind == 'config')
          status:
            description: Progress of the operation.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                description: Phase of the operation.
                enum:
                - Pending
                - Preflight
                - AwaitingCNIChange
                - VerifyingNewSide
                - SwitchingMachines
                - RemovingKubeProxy
                - ConfiguringMachines
                - UpgradingKubernetes
                - Paused
                - Succeeded
                - Cancelled
                type: string
              step:
                maxLength: 64
                minLength: 3
                pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?$
                type: string
                description: Current step, such as `replaced/5-switch-machines`.
              operation:
                description: The values of the cluster's `spec.cni.operation` that were last handled.
                properties:
                  resume:
                    description: Last handled value of `resume`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  cancel:
                    description: Last handled value of `cancel`.
                    type: boolean
                  breakLock:
                    description: Last handled value of `breakLock`.
                    type: boolean
                type: object
              clocks:
                description: Timeouts of the waits in progress.
                items:
                  description: A persisted timeout. Restarting the manager does not extend it.
                  properties:
                    name:
                      description: What the operation is waiting for.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9/]*[a-z0-9])?$
                      type: string
                    startedAt:
                      description: Time at which the wait started.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    deadline:
                      description: Time at which the wait times out.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - name
                  - startedAt
                  - deadline
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              requests:
                description: Requests from the manager to the cluster worker.
                items:
                  description: A request from the manager to the cluster worker for one action or observation.
                  properties:
                    id:
                      description: Unique ID of the request, as `<step>/<machine or cluster>#<attempt>`.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    action:
                      description: What the worker is to do.
                      enum:
                      - observe
                      - apply-mode
                      - remove-kube-proxy
                      - restore-kube-proxy
                      - probe-service
                      - run-helm-job
                      - prepare
                      - apply-config
                      - stage-config
                      - reboot
                      - sync-kube-proxy
                      - drain-node
                      - uncordon-node
                      - unstage-config
                      - evict-kube-proxy
                      type: string
                    machine:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                      description: Name of the TalosMachine, if the action concerns one.
                    mode:
                      description: Mode that the action works toward.
                      enum:
                      - enabled
                      - replaced
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash that the machine's active configuration must have before the change.
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration to apply, or of the staged one that `unstage-config` discards.
                  required:
                  - id
                  - action
                  - mode
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              claims:
                description: Requests that the worker has started to execute. Written by the worker.
                items:
                  description: Record that the worker is about to execute a request. Each request is claimed at most once.
                  properties:
                    id:
                      description: ID of the request.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    worker:
                      description: Identity of the worker that claimed it.
                      maxLength: 253
                      minLength: 1
                      type: string
                    at:
                      description: Time of the claim.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - id
                  - worker
                  - at
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              receipts:
                description: Results of the requests. Written by the worker.
                items:
                  description: The result of a request.
                  properties:
                    id:
                      description: ID of the request.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    result:
                      description: '`Unknown` means that the worker cannot tell whether the action took effect.'
                      enum:
                      - Done
                      - Refused
                      - Unknown
                      type: string
                    at:
                      description: Time of the result.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    reason:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                      description: Why the request was not done.
                    message:
                      description: Human-readable explanation of the result.
                      maxLength: 2000
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration that was applied, or of the values of the Helm Job that was started.
                    warnings:
                      description: Warnings that Talos returned.
                      items:
                        maxLength: 2000
                        type: string
                      maxItems: 20
                      type: array
                  required:
                  - id
                  - result
                  - at
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              observed:
                description: Live state of the cluster, as observed by the cluster worker.
                properties:
                  at:
                    description: Time of the observation.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  request:
                    maxLength: 340
                    minLength: 3
                    pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                    type: string
                    description: ID of the latest `observe` request that existed when this observation started, if any.
                  cilium:
                    description: Observed state of Cilium.
                    properties:
                      present:
                        description: True if the ConfigMap cilium-config exists.
                        type: boolean
                      value:
                        maxLength: 256
                        type: string
                        description: Value of kube-proxy-replacement in cilium-config. Omitted if the key is missing.
                      mode:
                        description: The mode that this value selects.
                        enum:
                        - enabled
                        - replaced
                        - mixed
                        - unknown
                        type: string
                      agents:
                        description: Rollout status of the DaemonSet cilium. Omitted if it does not exist.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      operator:
                        description: Rollout status of the Deployment cilium-operator. Omitted if it does not exist.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      checksum:
                        maxLength: 256
                        type: string
                        description: Configuration checksum annotation of the agents' Pod template.
                      templateGeneration:
                        description: Number of changes to the agents' Pod template. Other changes to the DaemonSet do not
                          count.
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      templateWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Time of the last write to the agents' Pod template.
                      configWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Time of the last write to cilium-config by a field manager that owns the key, or a setting
                          that is checked.
                      oldestAgentStart:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Start time of the longest-running agent container. Omitted if any agent is not running.
                      lagging:
                        description: The first agent Pods that are outdated or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      overrides:
                        description: CiliumNodeConfigs that override the mode on some Nodes.
                        items:
                          description: A CiliumNodeConfig that overrides Cilium's kube-proxy replacement setting on some Nodes.
                          properties:
                            object:
                              description: The CiliumNodeConfig, as `<namespace>/<name>`.
                              maxLength: 317
                              minLength: 1
                              type: string
                            value:
                              description: Its value of kube-proxy-replacement.
                              maxLength: 256
                              type: string
                            nodes:
                              description: The first Nodes that it selects.
                              items:
                                maxLength: 253
                                minLength: 1
                                type: string
                              maxItems: 20
                              type: array
                          required:
                          - object
                          type: object
                        maxItems: 20
                        type: array
                      version:
                        description: Version of the agent image.
                        maxLength: 128
                        type: string
                      serviceHost:
                        maxLength: 256
                        type: string
                        description: KUBERNETES_SERVICE_HOST of the agents. Omitted if it is not set.
                      servicePort:
                        maxLength: 256
                        type: string
                        description: KUBERNETES_SERVICE_PORT of the agents. Omitted if it is not set.
                      dependentFeatures:
                        description: Helm values of the enabled features that require kube-proxy replacement.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      namespace:
                        maxLength: 256
                        type: string
                        description: Namespace of Cilium's objects.
                      searchProblem:
                        maxLength: 2000
                        type: string
                        description: Why Cilium could not be found or read outside kube-system.
                      apiClients:
                        items:
                          description: How a container of Cilium reaches the API server, in a running Pod or in a Pod template.
                          properties:
                            container:
                              description: Name of the container.
                              maxLength: 256
                              type: string
                            host:
                              description: Host of the API server. Empty if it is not set or cannot be read.
                              maxLength: 256
                              type: string
                            port:
                              description: Port of the API server.
                              maxLength: 256
                              type: string
                            route:
                              description: What the address depends on. `Loopback` is KubePrism, and `PodLoopback` lacks the
                                host network for it.
                              enum:
                              - Direct
                              - Loopback
                              - PodLoopback
                              - Service
                              - ClusterDNS
                              - Unset
                              - Invalid
                              - Unknown
                              type: string
                          required:
                          - container
                          - route
                          type: object
                        maxItems: 20
                        type: array
                        description: The distinct ways in which the agents and the operator reach the API server.
                      possibleConflicts:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                        description: What the agents' settings let the kube-proxy replacement break, if the cluster has it.
                      agentValues:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                        description: Values of kube-proxy-replacement in the agents' arguments or environment, which override
                          cilium-config.
                      helmJobs:
                        items:
                          description: A Helm Job in kube-system of the target cluster.
                          properties:
                            name:
                              description: Name of the Job. It is derived from `valuesHash`.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            valuesHash:
                              description: Hash of the image, the chart and the effective values.
                              maxLength: 256
                              type: string
                            state:
                              description: '`Running` lasts until no Pod of the Job can run any more.'
                              enum:
                              - Running
                              - Succeeded
                              - Failed
                              type: string
                            message:
                              description: Why the Job failed.
                              maxLength: 2000
                              type: string
                          required:
                          - name
                          - state
                          type: object
                        maxItems: 20
                        type: array
                        description: The Helm Jobs that deploy Cilium, running ones first. Omitted if there are none.
                    required:
                    - present
                    - mode
                    type: object
                  kubeProxy:
                    description: Observed state of kube-proxy.
                    properties:
                      present:
                        description: True if the DaemonSet kube-proxy exists.
                        type: boolean
                      rollOut:
                        description: Rollout status of the DaemonSet kube-proxy.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      pods:
                        description: Number of Pods with the kube-proxy labels.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      objects:
                        description: The kube-proxy objects that exist.
                        items:
                          description: A Kubernetes object that belongs to kube-proxy.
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
                              pattern: ^[A-Z][A-Za-z0-9]*$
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
                          required:
                          - kind
                          - name
                          type: object
                        maxItems: 50
                        type: array
                      missing:
                        description: Objects that a control plane renders but that do not exist.
                        items:
                          description: A Kubernetes object that belongs to kube-proxy.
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
                              pattern: ^[A-Z][A-Za-z0-9]*$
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
                          required:
                          - kind
                          - name
                          type: object
                        maxItems: 50
                        type: array
                      rendered:
                        description: True if a control plane currently renders the kube-proxy manifest.
                        type: boolean
                      lagging:
                        description: The first kube-proxy Pods that are outdated or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      unavailable:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                        description: Number of kube-proxy Pods that are terminating or not ready.
                    required:
                    - present
                    type: object
                  machines:
                    description: Observed state of each machine.
                    items:
                      description: Observed state of one machine.
                      properties:
                        name:
                          description: Name of the TalosMachine.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        reachable:
                          description: True if the Talos API responded.
                          type: boolean
                        problem:
                          description: Why the machine could not be observed.
                          properties:
                            reason:
                              description: CamelCase reason for the problem.
                              maxLength: 64
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            message:
                              description: Human-readable explanation of the problem.
                              maxLength: 2000
                              type: string
                          required:
                          - reason
                          type: object
                        version:
                          description: Talos version.
                          maxLength: 128
                          type: string
                        type:
                          description: Machine type that the machine reports.
                          maxLength: 32
                          type: string
                        nodeName:
                          description: Node name that the machine reports.
                          maxLength: 253
                          type: string
                        contract:
                          enum:
                          - v1.13
                          - v1.14
                          type: string
                          description: Format of the kube-proxy settings in its configuration. Omitted if it has none.
                        kubeProxy:
                          enum:
                          - enabled
                          - disabled
                          type: string
                          description: Whether the active configuration enables kube-proxy.
                        hashActive:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the active configuration.
                        hashPersistent:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the configuration that the machine will use after a reboot.
                        hashWanted:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the configuration that the current request would apply.
                        pending:
                          description: Differences between the active configuration and the one in `configSecretRef`, or the
                            patched one.
                          items:
                            description: A difference between a machine's active configuration and the one in `configSecretRef`.
                            properties:
                              path:
                                description: Document kind or dotted path of the difference. Values are never shown.
                                maxLength: 512
                                minLength: 1
                                type: string
                              class:
                                description: What the change requires to take effect, such as a reboot.
                                enum:
                                - safe
                                - kube-proxy
                                - reboot
                                - install
                                - api-server
                                - unsupported
                                - unknown
                                type: string
                            required:
                            - path
                            - class
                            type: object
                          maxItems: 200
                          type: array
                        etcdVoters:
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 20
                          type: array
                          description: The voting members of etcd, as this control plane reports them during maintenance.
                        removedSettings:
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 20
                          type: array
                          description: Flags, feature gates and admission plugins of its configuration that the requested
                            Kubernetes no longer has.
                        cordoned:
                          type: boolean
                          description: True if an operation has cordoned the machine's Node for a reboot.
                        drain:
                          description: A drain that waits.
                          properties:
                            message:
                              description: The Pods that have not left the Node, and why.
                              maxLength: 2000
                              type: string
                            deadline:
                              description: Time at which the drain fails.
                              format: date-time
                              maxLength: 35
                              pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                              type: string
                          required:
                          - message
                          - deadline
                          type: object
                        proxyPod:
                          description: The kube-proxy Pod on a machine's Node.
                          properties:
                            name:
                              description: Name of the Pod.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            updated:
                              description: True if it was created from the DaemonSet's current template.
                              type: boolean
                            ready:
                              description: True if it is ready and not terminating.
                              type: boolean
                          required:
                          - name
                          - updated
                          - ready
                          type: object
                        kubePrism:
                          description: Observed state of KubePrism, the machine's local load balancer for the API server.
                          properties:
                            healthy:
                              description: True if KubePrism is healthy.
                              type: boolean
                            port:
                              maximum: 65535
                              minimum: 1
                              type: integer
                              description: Port on which KubePrism listens.
                          required:
                          - healthy
                          type: object
                        gates:
                          description: Results of the health checks after the machine was changed.
                          items:
                            description: A health check that runs after a machine was changed.
                            properties:
                              name:
                                description: Name of the check.
                                enum:
                                - api
                                - services
                                - proxy
                                - manifest
                                - static-pods
                                - node
                                - version
                                type: string
                              passed:
                                description: True if the check passed.
                                type: boolean
                              message:
                                description: Human-readable detail about the result.
                                maxLength: 2000
                                type: string
                            required:
                            - name
                            - passed
                            type: object
                          maxItems: 8
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                      required:
                      - name
                      - reachable
                      type: object
                    maxItems: 500
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  service:
                    description: Result of probing the Service `kubernetes` from where the worker runs.
                    properties:
                      request:
                        maxLength: 340
                        minLength: 3
                        pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                        type: string
                        description: ID of the request that triggered the probe.
                      result:
                        description: Result of the probe. `NotPossible` means that the worker could not run it.
                        enum:
                        - Answered
                        - NotAnswered
                        - NotPossible
                        type: string
                      reason:
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                        description: CamelCase reason for the result.
                      message:
                        description: Human-readable explanation of the result.
                        maxLength: 2000
                        type: string
                      at:
                        description: Time of the probe.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - result
                    - at
                    type: object
                  survey:
                    description: What the cluster has, whether or not Git declares it.
                    properties:
                      controlPlanesKnown:
                        description: False if the worker could read neither the Nodes nor the static Pods of the control planes.
                        type: boolean
                      undeclaredControlPlanes:
                        description: The first control plane Nodes that have no TalosMachine.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      signs:
                        description: What the kube-proxy replacement can break here.
                        items:
                          description: Something in the cluster that Cilium's kube-proxy replacement can break.
                          properties:
                            name:
                              description: Its name in `spec.cni.ignoredFeatures`.
                              maxLength: 256
                              type: string
                            evidence:
                              description: Where it was seen.
                              maxLength: 2000
                              type: string
                          required:
                          - name
                          - evidence
                          type: object
                        maxItems: 20
                        type: array
                    required:
                    - controlPlanesKnown
                    type: object
                  kubernetesVersion:
                    description: Version of the API server.
                    maxLength: 128
                    type: string
                  lowestVersion:
                    maxLength: 128
                    type: string
                    description: During an upgrade, the lowest version of the control plane components and Talos's kube-proxy.
                  problems:
                    description: Problems that prevented observation, such as invalid credentials or an unreachable cluster.
                    items:
                      description: A problem that prevents the worker from observing or changing something.
                      properties:
                        reason:
                          description: CamelCase reason for the problem.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        message:
                          description: Human-readable explanation of the problem.
                          maxLength: 2000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 20
                    type: array
                required:
                - at
                type: object
              baseline:
                description: State of the Cilium agents when the operation started. It is used to prove that they have restarted
                  since.
                properties:
                  checksum:
                    maxLength: 256
                    type: string
                    description: Configuration checksum annotation of the agents' Pod template.
                  generation:
                    description: Number of changes to the agents' Pod template.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  at:
                    description: Time at which the baseline was taken.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - at
                type: object
              confirmed:
                description: 'The last accepted commit in which the manager found an operation''s change.


                  While the GitSource has accepted another commit, the worker changes no machine and evicts no Pod.'
                properties:
                  sourceNamespace:
                    description: Namespace of the GitSource.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  sourceName:
                    description: Name of the GitSource.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  revision:
                    description: ID of the commit.
                    maxLength: 64
                    minLength: 40
                    pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                    type: string
                required:
                - sourceNamespace
                - sourceName
                - revision
                type: object
              machines:
                description: Progress of each machine.
                items:
                  description: Progress of one machine.
                  properties:
                    name:
                      description: Name of the TalosMachine.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      description: Role of the machine.
                      enum:
                      - controlplane
                      - worker
                      type: string
                    state:
                      description: State of the machine.
                      enum:
                      - Pending
                      - Preparing
                      - Applying
                      - Verifying
                      - Done
                      - OnHold
                      - Failed
                      - Staged
                      - Rebooting
                      - Draining
                      - Drained
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration before the change.
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the desired configuration.
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration that was applied.
                    appliedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the configuration was applied.
                    message:
                      description: Human-readable explanation of the state.
                      maxLength: 2000
                      type: string
                  required:
                  - name
                  - role
                  - state
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              removed:
                description: kube-proxy objects that the worker deleted.
                items:
                  description: A kube-proxy object that was removed or restored.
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
                      pattern: ^[A-Z][A-Za-z0-9]*$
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
                      description: UID of the object.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
                      description: Time of the change.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  - at
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - uid
                x-kubernetes-list-type: map
              restored:
                description: kube-proxy objects that the worker recreated.
                items:
                  description: A kube-proxy object that was removed or restored.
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
                      pattern: ^[A-Z][A-Za-z0-9]*$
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
                      description: UID of the object.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
                      description: Time of the change.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  - at
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - uid
                x-kubernetes-list-type: map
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
              pullRequest:
                description: The pull request that proposes the change to Cilium's values. For information only.
                properties:
                  url:
                    description: URL of the pull request.
                    maxLength: 2048
                    type: string
                  number:
                    description: Number of the pull request.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  state:
                    description: State of the pull request.
                    maxLength: 63
                    type: string
                  headSha:
                    description: Head commit of the pull request.
                    maxLength: 64
                    type: string
                  valuesHash:
                    description: Hash of the proposed file contents.
                    maxLength: 128
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosconfigpatches.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosConfigPatch
    listKind: TalosConfigPatchList
    plural: talosconfigpatches
    singular: talosconfigpatch
    categories:
    - gitops
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .spec.targets.clusterRef.name
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: A machine configuration patch in a document of its own. With `spec.rollOut`, its TalosCluster rolls it
          out.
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
            description: A machine configuration patch and its targets.
            properties:
              patch:
                description: The patch, in the legacy or the multi-document format.
                maxLength: 262144
                minLength: 1
                type: string
              targets:
                description: The machines that get the patch.
                properties:
                  clusterRef:
                    description: Reference to a TalosCluster in the same namespace.
                    properties:
                      name:
                        description: Name of the TalosCluster.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  roles:
                    description: Machine roles that the patch applies to. Empty means all roles.
                    items:
                      enum:
                      - controlplane
                      - worker
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  machines:
                    description: Names of the TalosMachines that the patch applies to. Empty means all machines.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 1000
                    type: array
                    x-kubernetes-list-type: set
                required:
                - clusterRef
                type: object
              rollOut:
                type: boolean
                description: 'True rolls the patch out with `spec.machineConfig` of its TalosCluster, and each change of the
                  spec then needs

                  the verb `install`. False says that another tool applies it. Without the field, it is not applied either.'
            required:
            - patch
            - targets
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
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=='Ready')].status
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
    - name: Kind
      type: string
      jsonPath: .status.sourceKind
    - name: Revision
      type: string
      jsonPath: .status.lastSuccessfulRevision
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=='Ready')].status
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
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
    - name: Queue
      type: string
      jsonPath: .spec.queueName
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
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
            type: object
        required:
        - spec
        type: object
---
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
      description: Rollout that has locked the device
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="TopologyReady")].message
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxesoftwarerollouts.ops.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ops.cisco.vk
  names:
    kind: IOSXESoftwareRollout
    listKind: IOSXESoftwareRolloutList
    plural: iosxesoftwarerollouts
    singular: iosxesoftwarerollout
    categories:
    - gitops
    shortNames:
    - xerollout
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Target
      type: string
      jsonPath: .spec.plan.targetVersion
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Planned
      type: integer
      jsonPath: .status.counts.planned
    - name: Succeeded
      type: integer
      jsonPath: .status.counts.succeeded
    - name: Failed
      type: integer
      jsonPath: .status.counts.failed
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: Rolls out one software version to up to 500 IOS-XE devices.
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
            description: The rollout plan, its approvals and its controls.
            properties:
              plan:
                description: What to roll out, where and how fast. Immutable; create a new rollout to change it.
                properties:
                  requestedBy:
                    description: User who made the request. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Time of the request. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  targets:
                    description: The devices to upgrade, all in the namespace of the rollout.
                    properties:
                      selector:
                        description: Label selector for the CiscoDevices.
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
                      allowAll:
                        default: false
                        description: Must be true if the selector is empty, to confirm that all devices are meant, and false
                          otherwise.
                        type: boolean
                      maxTargets:
                        default: 100
                        description: Planning fails if more devices match. The fleet policy may set a lower limit.
                        maximum: 500
                        minimum: 1
                        type: integer
                      device:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the only CiscoDevice to upgrade. It needs an empty selector, and is its own canary.
                      devices:
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 500
                        minItems: 1
                        type: array
                        x-kubernetes-list-type: set
                        description: Names of the CiscoDevices to upgrade. It needs an empty selector. Planning fails if one
                          does not exist.
                    required:
                    - selector
                    type: object
                    x-kubernetes-validations:
                    - message: 'give a selector that is not empty, or an empty one together with allowAll: true'
                      rule: has(self.device) || has(self.devices) || (has(self.allowAll) && self.allowAll) == ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0))
                    - message: device needs an empty selector, without allowAll
                      rule: '!has(self.device) || (!(has(self.allowAll) && self.allowAll) && ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0)))'
                    - message: devices needs an empty selector, without device and allowAll
                      rule: '!has(self.devices) || (!has(self.device) && !(has(self.allowAll) && self.allowAll) && ((!has(self.selector.matchLabels)
                        || self.selector.matchLabels.size() == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size()
                        == 0)))'
                  image:
                    description: The software image, identified by its digest.
                    properties:
                      sha256:
                        description: SHA-256 digest of the image file, in hex.
                        maxLength: 64
                        minLength: 64
                        pattern: ^[0-9a-f]{64}$
                        type: string
                      imageFamily:
                        description: 'Must equal the label operations.cisco.vk/image-family of every target.


                          With `targets.device`, the value `unspecified` accepts any family.'
                        maxLength: 63
                        minLength: 1
                        pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                        type: string
                      sources:
                        description: Locations of the image. Exactly one must have no device selector.
                        items:
                          description: 'A location of the image: a server, the worker''s image directory, or the flash of
                            each device.'
                          properties:
                            name:
                              description: Name of the source, unique in this plan.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            deviceSelector:
                              description: Devices that use this source. If omitted or empty, it serves every device that
                                no other source matches.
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
                                      rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size()
                                        > 0)
                                  maxItems: 32
                                  type: array
                              type: object
                            priority:
                              description: If several sources match a device, the one with the lowest value is used.
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$
                              type: string
                              description: https or sftp URL of the image, without user information, query or fragment.
                            urlSecretRef:
                              description: Secret with the login and host key of the sftp server. Required for sftp and not
                                allowed for https.
                              properties:
                                name:
                                  description: Name of the Secret.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                            catalystCenter:
                              x-kubernetes-preserve-unknown-fields: true
                              description: 'An image stored in Catalyst Center. Not supported: a rollout that uses it is stored
                                but not planned.'
                              type: object
                            localPath:
                              maxLength: 128
                              minLength: 1
                              pattern: ^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$
                              type: string
                              description: Path of an image file that is already on each device. Nothing is sent to the device.
                            localPathSHA256:
                              maxLength: 64
                              pattern: ^[0-9a-f]{64}$
                              type: string
                              description: SHA-256 digest of the file at `localPath`. If given, it must equal `image.sha256`.
                            deviceFile:
                              description: An image file that is already on each device. It means the same as `localPath`
                                with `localPathSHA256`.
                              properties:
                                path:
                                  description: 'Path of the file on flash:, bootflash: or harddisk:.'
                                  maxLength: 128
                                  minLength: 1
                                  pattern: ^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$
                                  type: string
                                sha256:
                                  description: SHA-256 digest of the file, in hex.
                                  maxLength: 64
                                  minLength: 64
                                  pattern: ^[0-9a-f]{64}$
                                  type: string
                              required:
                              - path
                              - sha256
                              type: object
                            stored:
                              type: boolean
                              description: If true, the worker reads the image from its image directory, where it is stored
                                under `image.sha256`.
                          required:
                          - name
                          - priority
                          type: object
                          x-kubernetes-validations:
                          - message: 'give exactly one of url, localPath, deviceFile and catalystCenter, or stored: true'
                            rule: '(has(self.url) ? 1 : 0) + (has(self.localPath) ? 1 : 0) + (has(self.deviceFile) ? 1 : 0)
                              + (has(self.catalystCenter) ? 1 : 0) + (has(self.stored) && self.stored ? 1 : 0) == 1'
                          - message: localPathSHA256 is for localPath
                            rule: '!has(self.localPathSHA256) || has(self.localPath)'
                          - message: an sftp source needs urlSecretRef, any other source must not have it
                            rule: has(self.urlSecretRef) == (has(self.url) && self.url.startsWith('sftp://'))
                        maxItems: 16
                        minItems: 1
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                    required:
                    - sha256
                    - imageFamily
                    - sources
                    type: object
                    x-kubernetes-validations:
                    - message: 'exactly one source must be for all devices: without deviceSelector, or with an empty one'
                      rule: self.sources.exists_one(source, !has(source.deviceSelector) || ((!has(source.deviceSelector.matchLabels)
                        || source.deviceSelector.matchLabels.size() == 0) && (!has(source.deviceSelector.matchExpressions)
                        || source.deviceSelector.matchExpressions.size() == 0)))
                  targetVersion:
                    description: Software version that the devices must run afterwards.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                    type: string
                  strategy:
                    default: Reload
                    description: 'How the version is activated.


                      `Reload` installs and reboots, `NoReboot` activates for the next boot, although a switch may reload
                      all the same,

                      and `PrepareOnly` installs and leaves activation to `activationWindow` or to a second approval.'
                    enum:
                    - Reload
                    - NoReboot
                    - PrepareOnly
                    type: string
                  rollbackOnFailure:
                    default: true
                    description: Activate the previous version again if the device boots into neither the target nor the previous
                      version.
                    type: boolean
                  installTimeoutSeconds:
                    default: 3600
                    description: Timeout for installing the image on one device. A transfer to it times out only after this
                      long without progress.
                    maximum: 86400
                    minimum: 60
                    type: integer
                  rebootTimeoutSeconds:
                    default: 1800
                    description: Timeout for one device to activate and reboot. A device that is later is still committed
                      while it can be.
                    maximum: 86400
                    minimum: 60
                    type: integer
                  maintenanceWindow:
                    description: Period in which a device's first change and every activation may start.
                    properties:
                      notBefore:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: No change starts before this time.
                      notAfter:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: No change starts after this time. Changes in progress continue.
                    type: object
                    x-kubernetes-validations:
                    - message: notBefore must not be later than notAfter
                      rule: '!has(self.notBefore) || !has(self.notAfter) || timestamp(self.notBefore) <= timestamp(self.notAfter)'
                  activationWindow:
                    description: Period in which the devices of a PrepareOnly plan are reloaded. The approval of the plan
                      covers these reloads.
                    properties:
                      notBefore:
                        description: No reload starts before this time.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      notAfter:
                        description: No reload starts after this time, until the window repeats.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      repeat:
                        enum:
                        - Daily
                        type: string
                        description: With `Daily`, the window opens at the same hours each day, until every device is upgraded.
                      timeZone:
                        maxLength: 64
                        minLength: 1
                        type: string
                        description: IANA time zone, such as Europe/Berlin, whose clock changes a repeated window follows.
                          The default is UTC.
                    required:
                    - notBefore
                    - notAfter
                    type: object
                    x-kubernetes-validations:
                    - message: timeZone is for a window that repeats
                      rule: '!has(self.timeZone) || has(self.repeat)'
                    - message: notBefore must be earlier than notAfter
                      rule: timestamp(self.notBefore) < timestamp(self.notAfter)
                  canaries:
                    description: The devices to upgrade first, for each cohort.
                    items:
                      description: The devices of one cohort that are upgraded first.
                      properties:
                        name:
                          description: 'The cohort: a value of the label operations.cisco.vk/qualification-cohort.'
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        devices:
                          description: Names of the canary CiscoDevices.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 100
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - devices
                      type: object
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  untried:
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                    description: Devices that go last, one at a time, and whose cohort needs no canary, such as a lone core
                      switch.
                  pauseAfterCanary:
                    default: true
                    description: Pause when the canaries are healthy, until a user resumes the rollout.
                    type: boolean
                  budgets:
                    description: Limits on how many devices the rollout affects concurrently. The fleet policy can only lower
                      them.
                    properties:
                      maxConcurrentTransfers:
                        default: 1
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        default: 1
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Additional limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      keepRedundantApart:
                        type: boolean
                        description: If true, devices that are cabled to each other or back each other up are never reloaded
                          at the same time.
                      inWaves:
                        type: boolean
                        description: 'If true, devices go in the waves of a configuration change, which double up to `maxUnavailable`.


                          The plan''s limits then replace those of the default fleet policy, but never an administrator''s.
                          It implies

                          `keepRedundantApart`, and a device waits while its redundant partner is down.'
                    type: object
                    default: {}
                  workloads:
                    description: How to handle workloads that run on a target.
                    properties:
                      policy:
                        default: BlockIfRunning
                        description: '`BlockIfRunning` does not upgrade a device that runs workloads. `Drain` evicts them
                          first.'
                        enum:
                        - BlockIfRunning
                        - Drain
                        type: string
                      drain:
                        description: Limits of a workload drain. None may exceed `workloadDrain` of the fleet policy.
                        properties:
                          namespaces:
                            description: Namespaces whose Pods may be evicted.
                            items:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          timeoutSeconds:
                            description: Timeout of the drain. Must be at least `maxTerminationGraceSeconds` + 120.
                            maximum: 7200
                            minimum: 300
                            type: integer
                          maxPods:
                            description: Maximum number of Pods to evict from one device.
                            maximum: 32
                            minimum: 1
                            type: integer
                          maxTerminationGraceSeconds:
                            description: Limit to which the termination grace period of an evicted Pod is shortened.
                            maximum: 600
                            minimum: 30
                            type: integer
                        required:
                        - namespaces
                        - timeoutSeconds
                        - maxPods
                        - maxTerminationGraceSeconds
                        type: object
                        x-kubernetes-validations:
                        - message: timeoutSeconds must be at least maxTerminationGraceSeconds + 120
                          rule: self.timeoutSeconds >= self.maxTerminationGraceSeconds + 120
                    type: object
                    x-kubernetes-validations:
                    - message: 'drain is needed with policy: Drain, and with no other'
                      rule: has(self.drain) == (has(self.policy) && self.policy == 'Drain')
                    default: {}
                  health:
                    description: Health requirements for the targets.
                    properties:
                      maxObservationAgeSeconds:
                        default: 300
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      canarySoakSeconds:
                        default: 600
                        description: How long a canary must stay healthy after its upgrade. 0 selects the default.
                        maximum: 604800
                        minimum: 0
                        type: integer
                      waveSoakSeconds:
                        default: 300
                        description: How long any other device must stay healthy after its upgrade. 0 selects the default.
                        maximum: 604800
                        minimum: 0
                        type: integer
                      network:
                        description: Network health that a target must show before each change and after the last one.
                        properties:
                          enabled:
                            description: Enforce the gate.
                            type: boolean
                          requireCompleteEvidence:
                            default: true
                            description: Reject network samples that are incomplete.
                            type: boolean
                          requiredInterfaces:
                            description: Interfaces that must appear in the sample.
                            items:
                              maxLength: 256
                              minLength: 1
                              pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requiredNeighbors:
                            description: Neighbors that must appear in the sample, by ID or by full adjacency identity.
                            items:
                              maxLength: 512
                              minLength: 1
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requireInterfacesUp:
                            type: boolean
                            description: Require the listed interfaces to be up, or all interfaces if none is listed.
                          requireNeighborsFull:
                            type: boolean
                            description: 'Require state `full` of the listed neighbors, or of all if none is listed.


                              A neighbor known only through CDP is never full.'
                          minimumHeadroomPercent:
                            maximum: 100
                            minimum: 0
                            type: integer
                            description: Minimum unused capacity of every required interface, in percent.
                        required:
                        - enabled
                        type: object
                        x-kubernetes-validations:
                        - message: minimumHeadroomPercent needs at least one of requiredInterfaces
                          rule: '!has(self.minimumHeadroomPercent) || (has(self.requiredInterfaces) && self.requiredInterfaces.size()
                            > 0)'
                      comparison:
                        description: 'Compares a device''s neighbors, interfaces and configuration before its reload and before
                          the install commit.


                          If this is omitted, the parts that can be read before the reload are compared.'
                        properties:
                          enabled:
                            description: If true, a device is not reloaded until all parts can be read. If false, nothing
                              is compared.
                            type: boolean
                          convergenceSeconds:
                            maximum: 3600
                            minimum: 1
                            type: integer
                            description: How long a loss may last after the boot before the upgrade is aborted. Defaults to
                              900.
                          ignore:
                            items:
                              maxLength: 256
                              minLength: 1
                              type: string
                            maxItems: 64
                            minItems: 1
                            type: array
                            description: Neighbors, interfaces and configuration paths that may be lost, as the findings name
                              them.
                        required:
                        - enabled
                        type: object
                    type: object
                    default: {}
                required:
                - requestedBy
                - requestedAt
                - targets
                - image
                - targetVersion
                - canaries
                type: object
                x-kubernetes-validations:
                - message: 'activationWindow is for strategy: PrepareOnly'
                  rule: '!has(self.activationWindow) || (has(self.strategy) && self.strategy == ''PrepareOnly'')'
                - message: with targets.device, that device is the only canary, of the cohort unspecified
                  rule: '!has(self.targets.device) || (self.canaries.size() == 1 && self.canaries[0].name == ''unspecified''
                    && self.canaries[0].devices == [self.targets.device])'
              approval:
                description: Approval to run exactly the published plan. Immutable once set.
                properties:
                  planHash:
                    description: Hash of the approved plan. Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  approvedBy:
                    description: User who approved. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
                    description: Time of the approval. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  acceptedRestarts:
                    items:
                      description: A hosted application that the upgrade may restart with its device.
                      properties:
                        device:
                          description: Name of the CiscoDevice.
                          maxLength: 253
                          minLength: 1
                          type: string
                        application:
                          description: Name of the application, as `show app-hosting list` has it.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - device
                      - application
                      type: object
                    maxItems: 400
                    type: array
                    description: Hosted applications that may restart. Any other application keeps its device from being upgraded.
                  acceptedDown:
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 500
                    type: array
                    description: 'Devices of `status.downDevices` that do not count as unavailable, if the plan has `budgets.inWaves`.


                      They still hold back their redundant partners, and still count in an administrator''s fleet policy.'
                  acceptedRemovals:
                    items:
                      description: Something that the upgrade may remove from flash.
                      properties:
                        name:
                          description: A version whose packages are inactive, or the path of an image that gitops-ctl copied,
                            as the preflight lists it.
                          maxLength: 128
                          minLength: 1
                          type: string
                        devices:
                          description: Names of the CiscoDevices.
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 500
                          minItems: 1
                          type: array
                      required:
                      - name
                      - devices
                      type: object
                    maxItems: 64
                    type: array
                    description: What may be removed from flash. Any other version stays. Copies that gitops-ctl made are
                      always removed.
                required:
                - planHash
                - approvedBy
                - approvedAt
                type: object
              activationApproval:
                description: Approval to activate the software of a PrepareOnly rollout within a time window. Immutable once
                  set.
                properties:
                  planHash:
                    description: Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  receipts:
                    description: The receipts of the prepared devices, one for every target.
                    items:
                      description: Reference to the record that the software was installed, but not activated, on one device.
                      properties:
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the IOSXESoftwareUpgrade that prepared the device.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          description: '`status.preparedReceipt.receiptHash` of that upgrade.'
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                  notBefore:
                    description: Start of the activation window.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  notAfter:
                    description: End of the activation window.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  approvedBy:
                    description: User who approved. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
                    description: Time of the approval. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - planHash
                - receipts
                - notBefore
                - notAfter
                - approvedBy
                - approvedAt
                type: object
                x-kubernetes-validations:
                - message: notBefore must be earlier than notAfter
                  rule: timestamp(self.notBefore) < timestamp(self.notAfter)
              preparationInvalidation:
                description: Request to abandon the prepared devices of a cancelled rollout. Nothing is deleted from the devices.
                properties:
                  planHash:
                    description: Must equal `status.frozenPlan.hash`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  requestedBy:
                    description: User who made the request. The Sync fills it in from the signed commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Time of the request. The Sync fills it in from the signed commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    description: Why the preparation is abandoned.
                    maxLength: 256
                    minLength: 1
                    type: string
                  receipts:
                    description: The receipts to invalidate.
                    items:
                      description: Reference to the record that the software was installed, but not activated, on one device.
                      properties:
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the IOSXESoftwareUpgrade that prepared the device.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          description: '`status.preparedReceipt.receiptHash` of that upgrade.'
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                required:
                - planHash
                - requestedBy
                - requestedAt
                - reason
                - receipts
                type: object
              recovery:
                description: Attestation by two people about a device whose upgrade outcome cannot be observed.
                properties:
                  leafUID:
                    description: UID of the IOSXESoftwareUpgrade, as listed in `status.targets`.
                    maxLength: 128
                    minLength: 1
                    type: string
                  claims:
                    description: All claims of that upgrade. Empty if it has none.
                    items:
                      description: Reference to an entry in the upgrade's `status.managedMutationClaims`.
                      properties:
                        stage:
                          description: Stage of the claim.
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
                          description: Time of the claim.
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
                  outcome:
                    description: 'The attested outcome.


                      `DeviceRetired` means that the device will not return as this object. `OutcomeVerifiedByHand` means
                      that a person

                      verified that no operation is in progress on it.'
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  reason:
                    description: Why the recovery is needed.
                    maxLength: 256
                    minLength: 1
                    type: string
                required:
                - leafUID
                - claims
                - outcome
                - reason
                type: object
              control:
                description: Pauses, resumes or cancels the rollout.
                properties:
                  revision:
                    description: Must increase with every change to `control`. Revision 0 requests nothing.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                    description: Start no further device changes. Changes in progress continue.
                  cancel:
                    type: boolean
                    description: Cancel the rollout. This cannot be undone.
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                    description: User who made the request. The Sync fills it in from the signed commit.
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the request. The Sync fills it in from the signed commit.
                  reason:
                    maxLength: 256
                    type: string
                    description: Why the change was requested.
                required:
                - revision
                type: object
                x-kubernetes-validations:
                - message: 'revision 0 asks for nothing: no pause, cancel, requester, time or reason'
                  rule: self.revision > 0 || (!(has(self.pause) && self.pause) && !(has(self.cancel) && self.cancel) && !has(self.requestedBy)
                    && !has(self.requestedAt) && !has(self.reason))
                - message: a revision above 0 needs requestedBy and requestedAt
                  rule: self.revision == 0 || (has(self.requestedBy) && has(self.requestedAt))
            required:
            - plan
            type: object
            x-kubernetes-validations:
            - message: 'activationApproval is for plans with strategy: PrepareOnly'
              rule: '!has(self.activationApproval) || (has(self.plan.strategy) && self.plan.strategy == ''PrepareOnly'')'
            - message: a plan with activationWindow takes no activationApproval
              rule: '!has(self.activationApproval) || !has(self.plan.activationWindow)'
            - message: 'preparationInvalidation is for cancelled plans with strategy: PrepareOnly'
              rule: '!has(self.preparationInvalidation) || (has(self.plan.strategy) && self.plan.strategy == ''PrepareOnly''
                && has(self.control) && has(self.control.cancel) && self.control.cancel)'
            - message: 'plan must not change: another campaign is another rollout'
              rule: self.plan == oldSelf.plan
            - message: approval must neither change nor go away
              rule: '!has(oldSelf.approval) || (has(self.approval) && self.approval == oldSelf.approval)'
            - message: activationApproval must neither change nor go away
              rule: '!has(oldSelf.activationApproval) || (has(self.activationApproval) && self.activationApproval == oldSelf.activationApproval)'
            - message: preparationInvalidation must neither change nor go away
              rule: '!has(oldSelf.preparationInvalidation) || (has(self.preparationInvalidation) && self.preparationInvalidation
                == oldSelf.preparationInvalidation)'
            - message: control.revision must not fall, and control must not go away
              rule: '!has(oldSelf.control) || oldSelf.control.revision == 0 || (has(self.control) && self.control.revision
                >= oldSelf.control.revision)'
            - message: a change of control needs a larger revision than the live one
              rule: '!has(oldSelf.control) || !has(self.control) || self.control == oldSelf.control || self.control.revision
                > oldSelf.control.revision'
            - message: a cancelled campaign stays cancelled
              rule: '!has(oldSelf.control) || !has(oldSelf.control.cancel) || !oldSelf.control.cancel || (has(self.control)
                && has(self.control.cancel) && self.control.cancel)'
          status:
            description: Progress of the rollout. Only the manager writes it.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                enum:
                - AwaitingApproval
                - Paused
                - Executing
                - Soaking
                - Cancelling
                - Succeeded
                - Failed
                - Cancelled
                type: string
                description: Phase of the rollout.
              frozenPlan:
                description: The plan resolved against the fleet. Approvals refer to its hash. Immutable once set.
                properties:
                  hash:
                    description: Hash of the frozen plan.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  encodedSizeBytes:
                    description: Size of the encoded plan.
                    maximum: 655360
                    minimum: 1
                    type: integer
                  createdAt:
                    description: Time at which the plan was frozen.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  campaignGeneration:
                    description: Generation of the rollout when the plan was frozen.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: The fleet policy when the plan was frozen.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  riskGroupMembershipHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the members of the fleet policy's risk groups when the plan was frozen.
                  targets:
                    description: The target devices.
                    items:
                      description: A target device as it was when the plan was frozen.
                      properties:
                        deviceName:
                          description: Name of the CiscoDevice.
                          maxLength: 253
                          minLength: 1
                          type: string
                        deviceUID:
                          description: UID of the CiscoDevice.
                          maxLength: 128
                          minLength: 1
                          type: string
                        deviceGeneration:
                          description: Generation of the CiscoDevice.
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        physicalIdentity:
                          description: Physical identity of the chassis.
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
                        driver:
                          enum:
                          - XE
                          description: Driver of the device.
                          type: string
                        imageFamily:
                          description: Value of the device's label operations.cisco.vk/image-family.
                          maxLength: 63
                          minLength: 1
                          type: string
                        source:
                          description: The image source that was selected for a target.
                          properties:
                            name:
                              description: Name of the source in `spec.plan.image.sources`.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            priority:
                              description: Priority of the source.
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              description: URL of the image, its path if it is on the device, or `sha256:DIGEST` if it is
                                in the image directory.
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$|^(flash|bootflash|harddisk):/?[A-Za-z0-9_][A-Za-z0-9._+-]*(/[A-Za-z0-9_][A-Za-z0-9._+-]*)*$|^sha256:[0-9a-f]{64}$
                              type: string
                            sha256:
                              description: SHA-256 digest of the image file, in hex.
                              maxLength: 64
                              minLength: 64
                              pattern: ^[0-9a-f]{64}$
                              type: string
                            secretName:
                              maxLength: 253
                              minLength: 1
                              type: string
                              description: Name of the source's Secret. Set only for sftp.
                            secretUID:
                              maxLength: 128
                              minLength: 1
                              type: string
                              description: UID of the source's Secret. Set only for sftp.
                          required:
                          - name
                          - priority
                          - url
                          - sha256
                          type: object
                          x-kubernetes-validations:
                          - message: an sftp source is frozen with name and UID of its Secret, an https source without
                            rule: has(self.secretName) == self.url.startsWith('sftp://') && has(self.secretUID) == self.url.startsWith('sftp://')
                        qualificationCohort:
                          description: Value of the device's label operations.cisco.vk/qualification-cohort.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          type: string
                        workerProtocolVersion:
                          description: Rollout protocol that the device's worker supports.
                          maxLength: 32
                          minLength: 1
                          type: string
                        projectionHash:
                          description: Hash of the labels projected onto the Node.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        topology:
                          description: The device's values of the topology labels that the fleet policy requires.
                          items:
                            description: One topology label of a target.
                            properties:
                              key:
                                description: Label key.
                                maxLength: 96
                                minLength: 1
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                type: string
                              value:
                                description: Label value.
                                maxLength: 63
                                minLength: 1
                                pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                type: string
                            required:
                            - key
                            - value
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-map-keys:
                          - key
                          x-kubernetes-list-type: map
                        riskGroups:
                          description: Risk groups of the fleet policy that the device belongs to.
                          items:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          maxItems: 16
                          type: array
                        maxTransferBytesPerSecond:
                          maximum: 1099511627776
                          minimum: 1
                          type: integer
                          description: Rate limit of the image transfer. Omitted if there is none.
                        canaryCohort:
                          maxLength: 63
                          type: string
                          description: Cohort for which the device is a canary. Omitted for other devices.
                        wave:
                          description: 0 for canaries, 2 for untried devices, and 1 for all others.
                          maximum: 100
                          minimum: 0
                          type: integer
                        childName:
                          description: Name of the IOSXESoftwareUpgrade that is created for the device.
                          maxLength: 253
                          minLength: 1
                          type: string
                      required:
                      - deviceName
                      - deviceUID
                      - deviceGeneration
                      - physicalIdentity
                      - nodeName
                      - nodeUID
                      - driver
                      - imageFamily
                      - source
                      - qualificationCohort
                      - workerProtocolVersion
                      - projectionHash
                      - topology
                      - wave
                      - childName
                      type: object
                    maxItems: 500
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                required:
                - hash
                - encodedSizeBytes
                - createdAt
                - campaignGeneration
                - policy
                - targets
                type: object
                x-kubernetes-map-type: atomic
              intentHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the requested plan without cluster-specific values such as UIDs. Equivalent plans have
                  the same hash.
              effectivePolicy:
                description: The fleet policy limits currently in effect for this rollout.
                properties:
                  epoch:
                    description: Policy epoch. It increases with each policy change that takes effect.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: A snapshot of the fleet policy and its limits.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  updatedAt:
                    description: Time at which this epoch took effect.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - epoch
                - policy
                - updatedAt
                type: object
              policyTransition:
                description: A pending policy change. No device is admitted until all unused grants of the old epoch are revoked.
                properties:
                  epoch:
                    description: The next policy epoch.
                    maximum: 9007199254740992
                    minimum: 2
                    type: integer
                  policy:
                    description: The fleet policy that will take effect.
                    properties:
                      name:
                        description: Name of the fleet policy ConfigMap.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: Namespace of the fleet policy ConfigMap.
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        description: UID of the fleet policy ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        description: resourceVersion at which the policy was read.
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        description: Hash of all settings of the policy.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        description: Hash of the settings that cannot change without invalidating a frozen plan.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        description: Maximum number of targets of a rollout.
                        maximum: 500
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        description: Maximum number of concurrent image transfers.
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        description: Maximum number of devices that may be unavailable concurrently.
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        description: Limits for each value of a topology label.
                        items:
                          description: Limits that apply separately to each value of a topology label, such as each zone or
                            transfer path.
                          properties:
                            topologyKey:
                              description: CiscoDevice label key. The fleet policy must define a budget for it.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrent image transfers per label value.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Maximum number of concurrently unavailable devices per label value.
                          required:
                          - topologyKey
                          type: object
                          x-kubernetes-validations:
                          - message: a domain needs maxConcurrentTransfers, maxUnavailable, or both
                            rule: has(self.maxConcurrentTransfers) || has(self.maxUnavailable)
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - topologyKey
                        x-kubernetes-list-type: map
                      healthFreshnessSeconds:
                        description: Maximum age of a device's health evidence.
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        description: Namespace of the reservation ledger ConfigMap.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        description: Name of the reservation ledger ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        description: UID of the reservation ledger ConfigMap.
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        description: Maximum number of reservations in the ledger.
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        description: Maximum size of the encoded ledger.
                        maximum: 262144
                        minimum: 4096
                        type: integer
                      yieldsToPlan:
                        type: boolean
                        description: True if this is the default fleet policy, and the limits of a plan with `budgets.inWaves`
                          replace its own.
                    required:
                    - name
                    - namespace
                    - uid
                    - resourceVersion
                    - semanticHash
                    - structuralHash
                    - maxTargets
                    - maxConcurrentTransfers
                    - maxUnavailable
                    - healthFreshnessSeconds
                    - ledgerNamespace
                    - ledgerName
                    - ledgerUID
                    - maxActiveReservations
                    - maxLedgerSizeBytes
                    type: object
                  startedAt:
                    description: Time at which the transition started.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - epoch
                - policy
                - startedAt
                type: object
              approval:
                description: Result of validating `spec.approval`.
                properties:
                  planHash:
                    description: Plan hash that the approval names.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    description: True if the approval is valid.
                    type: boolean
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  validatedAt:
                    description: Time at which the approval was validated.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: The approver, according to the signed commit.
                    maxLength: 253
                    type: string
                  commit:
                    description: Commit that introduced the approval.
                    maxLength: 64
                    type: string
                required:
                - planHash
                - valid
                - reason
                - validatedAt
                type: object
              activation:
                description: Result of validating `spec.activationApproval`. Once accepted, it holds until its signer or commit
                  is revoked.
                properties:
                  planHash:
                    description: Plan hash that the approval names.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    description: True if the approval is valid.
                    type: boolean
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  validatedAt:
                    description: Time at which the approval was validated.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: The approver, according to the signed commit.
                    maxLength: 253
                    type: string
                  commit:
                    description: Commit that introduced the approval.
                    maxLength: 64
                    type: string
                  authorizationHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the approved receipts, window and approver.
                required:
                - planHash
                - valid
                - reason
                - validatedAt
                type: object
              control:
                description: Progress of propagating `spec.control` to the upgrades.
                properties:
                  requestedRevision:
                    description: Revision of `spec.control`.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  effectiveRevision:
                    description: Control revision that is in effect on every upgrade.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pausePending:
                    type: boolean
                    description: True if a pause was requested and is not yet in effect on every upgrade.
                  paused:
                    type: boolean
                    description: True if the pause is in effect.
                  cancellationPending:
                    type: boolean
                    description: True if cancellation was requested and is not yet in effect on every upgrade.
                  cancelled:
                    type: boolean
                    description: True if the cancellation is in effect.
                required:
                - requestedRevision
                - effectiveRevision
                type: object
              counts:
                description: Number of targets in each phase. Zero counts are omitted.
                properties:
                  total:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Number of targets.
                  planned:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Planned or WaitingForAdmission.
                  admitted:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Admitted.
                  inProgress:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Running, Soaking or Cancelling.
                  succeeded:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Succeeded.
                  failed:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Failed.
                  blocked:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Blocked.
                  cancelled:
                    maximum: 500
                    minimum: 0
                    type: integer
                    description: Targets in phase Cancelled.
                type: object
              expectedWaves:
                maximum: 500
                minimum: 0
                type: integer
                description: Number of waves in which the cabling lets the devices of a plan with `budgets.inWaves` reload.
              downDevices:
                description: For such a plan, the devices that are down, except those that it is upgrading.
                items:
                  description: A device of the fleet that does not answer.
                  properties:
                    name:
                      description: Name of the CiscoDevice, as `namespace/name` if it is in another namespace.
                      maxLength: 253
                      minLength: 1
                      type: string
                    holdsBack:
                      description: Targets that are not reloaded while it is down, because it is their redundant partner.
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 16
                      type: array
                  required:
                  - name
                  type: object
                maxItems: 500
                type: array
              targets:
                description: Progress of each target, in the order of the frozen plan.
                items:
                  description: Progress of one target.
                  properties:
                    deviceName:
                      description: Name of the CiscoDevice.
                      maxLength: 253
                      minLength: 1
                      type: string
                    deviceUID:
                      description: UID of the CiscoDevice.
                      maxLength: 128
                      minLength: 1
                      type: string
                    leafName:
                      description: Name of the target's IOSXESoftwareUpgrade.
                      maxLength: 253
                      type: string
                    leafUID:
                      description: UID of the target's IOSXESoftwareUpgrade, once it exists.
                      maxLength: 128
                      type: string
                    phase:
                      description: Phase of the target.
                      enum:
                      - Planned
                      - WaitingForAdmission
                      - Admitted
                      - Running
                      - Soaking
                      - Succeeded
                      - Failed
                      - Blocked
                      - Cancelling
                      - Cancelled
                      type: string
                    reason:
                      description: CamelCase reason for the phase.
                      maxLength: 128
                      type: string
                    message:
                      description: Human-readable explanation of the phase.
                      maxLength: 512
                      type: string
                    lastTransitionTime:
                      description: Time of the target's last transition.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    transferPercent:
                      maximum: 100
                      minimum: 0
                      type: integer
                      description: How much of the image was sent, while it is being sent.
                    abortTimerEndsAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the device reloads the previous version unless it is committed.
                  required:
                  - deviceName
                  - deviceUID
                  - phase
                  - lastTransitionTime
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - deviceUID
                x-kubernetes-list-type: map
              recoveries:
                description: Progress of each recovery requested in `spec.recovery`.
                items:
                  description: Progress of one recovery.
                  properties:
                    leafUID:
                      description: UID of the IOSXESoftwareUpgrade being recovered.
                      maxLength: 128
                      minLength: 1
                      type: string
                    deviceUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                      description: UID of its CiscoDevice. Omitted if the upgrade does not belong to this rollout.
                    outcome:
                      description: The attested outcome.
                      enum:
                      - DeviceRetired
                      - OutcomeVerifiedByHand
                      type: string
                    state:
                      description: '`Held` until the recovery is valid, `Accepted` while it is executed, and `Settled` when
                        it is complete.'
                      enum:
                      - Held
                      - Accepted
                      - Settled
                      type: string
                    reason:
                      description: CamelCase reason for the state.
                      maxLength: 128
                      type: string
                    persons:
                      description: People who attested the outcome.
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 8
                      type: array
                    commit:
                      description: Commit that introduced the recovery.
                      maxLength: 64
                      type: string
                    recordedAt:
                      description: Time at which the recovery was recorded.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    settledAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the recovery completed.
                  required:
                  - leafUID
                  - outcome
                  - state
                  - recordedAt
                  type: object
                  x-kubernetes-validations:
                  - message: a recovery goes from Held to Accepted to Settled, and never back
                    rule: oldSelf.state == 'Held' || self.state == 'Settled' || (oldSelf.state == 'Accepted' && self.state
                      == 'Accepted')
                  - message: the outcome of an accepted recovery must not change
                    rule: oldSelf.state == 'Held' || (self.outcome == oldSelf.outcome && self.deviceUID == oldSelf.deviceUID)
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - leafUID
                x-kubernetes-list-type: map
              conditions:
                description: Current conditions of the object.
                items:
                  description: One condition of a rollout.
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
                      maxLength: 512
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
              message:
                description: Human-readable summary of the rollout's state.
                maxLength: 512
                type: string
            type: object
            x-kubernetes-validations:
            - message: policyTransition must be to the epoch after the one in force
              rule: '!has(self.policyTransition) || (has(self.effectivePolicy) && self.policyTransition.epoch == self.effectivePolicy.epoch
                + 1)'
            - message: a published plan must neither change nor go away
              rule: '!has(oldSelf.frozenPlan) || (has(self.frozenPlan) && self.frozenPlan == oldSelf.frozenPlan)'
            - message: intentHash must not change or go away once it is set
              rule: '!has(oldSelf.intentHash) || (has(self.intentHash) && self.intentHash == oldSelf.intentHash)'
            - message: the policy epoch must neither fall nor go away
              rule: '!has(oldSelf.effectivePolicy) || (has(self.effectivePolicy) && self.effectivePolicy.epoch >= oldSelf.effectivePolicy.epoch)'
            - message: an accepted recovery must not go away
              rule: '!has(oldSelf.recoveries) || oldSelf.recoveries.all(old, old.state == ''Held'' || (has(self.recoveries)
                && self.recoveries.exists(new, new.leafUID == old.leafUID)))'
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: approval.planHash must be the hash of the published plan, status.frozenPlan.hash
          rule: '!has(self.spec.approval) || (has(self.status) && has(self.status.frozenPlan) && self.status.frozenPlan.hash
            == self.spec.approval.planHash)'
        - message: preparationInvalidation needs the hash of the published plan and the phase Cancelled
          rule: '!has(self.spec.preparationInvalidation) || (has(self.status) && has(self.status.frozenPlan) && self.status.frozenPlan.hash
            == self.spec.preparationInvalidation.planHash && has(self.status.phase) && self.status.phase == ''Cancelled'')'
        - message: recovery needs a campaign that has targets
          rule: '!has(self.spec.recovery) || (has(self.status) && has(self.status.targets) && size(self.status.targets) >
            0)'
        - message: the status must not be taken away
          rule: '!has(oldSelf.status) || has(self.status)'
        - message: recovery.leafUID must be the UID of a leaf in status.targets
          rule: '!has(self.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || (has(self.status) && has(self.status.targets) && self.status.targets.exists(target,
            has(target.leafUID) && target.leafUID == self.spec.recovery.leafUID))'
        - message: an accepted recovery must neither change nor go away; once it is settled, only one for another leaf may
            replace it
          rule: '!has(oldSelf.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || !has(oldSelf.status) || !has(oldSelf.status.recoveries) || !oldSelf.status.recoveries.exists(entry,
            entry.leafUID == oldSelf.spec.recovery.leafUID && (entry.state == ''Accepted'' || (entry.state == ''Settled''
            && !(has(self.spec.recovery) && self.spec.recovery.leafUID != oldSelf.spec.recovery.leafUID))))'
        - message: there is an accepted or settled recovery for this leaf already
          rule: '!has(self.spec.recovery) || (has(self.spec.recovery) && has(oldSelf.spec.recovery) && self.spec.recovery
            == oldSelf.spec.recovery) || !has(self.status) || !has(self.status.recoveries) || !self.status.recoveries.exists(entry,
            entry.leafUID == self.spec.recovery.leafUID && entry.state != ''Held'')'
---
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
        description: The upgrade of one device in a rollout. Only upgrades created by the manager are run.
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
            description: The software change to make on one device. Immutable.
            properties:
              deviceRef:
                description: The CiscoDevice to upgrade, in the same namespace.
                properties:
                  name:
                    description: Name of the object.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              imageSource:
                description: 'Source of the image: exactly one of `url`, `configMapRef`, `preinstalled`, `deviceFile` and
                  `localPath`.'
                properties:
                  url:
                    maxLength: 2048
                    minLength: 1
                    pattern: ^(https?|tftp|ftp|scp|sftp)://[^/?#@]+([/?#][^@]*)?$|^sha256:[0-9a-f]{64}$
                    type: string
                    description: URL of the image. Rollouts use https, sftp, and `sha256:DIGEST` for the worker's image directory.
                  sha256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: SHA-256 digest of the image at `url`, in hex.
                  urlSecretRef:
                    description: Secret with the login for `url`.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  configMapRef:
                    description: 'ConfigMap that holds the image. Not supported: the upgrade fails preflight.'
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  preinstalled:
                    description: Only activate a version that is already installed on the device. Set it to `{}`.
                    type: object
                  deviceFile:
                    description: An image file that is already on the device. The manager writes it as `localPath`.
                    properties:
                      path:
                        description: 'Path of the file on flash:, bootflash: or harddisk:.'
                        maxLength: 128
                        minLength: 1
                        pattern: ^(flash|bootflash|harddisk):.+$
                        type: string
                      sha256:
                        description: SHA-256 digest of the file, in hex.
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
                    description: Path of an image file that is already on the device.
                  localPathSHA256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: SHA-256 digest of the file at `localPath`. Without it, the upgrade fails preflight.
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
                description: Software version that the device must run afterwards.
                maxLength: 128
                minLength: 1
                pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                type: string
              maxTransferBytesPerSecond:
                maximum: 1099511627776
                minimum: 1
                type: integer
                description: Rate limit of the image transfer. Omitted if there is none.
              requireNetworkEvidence:
                default: false
                description: If true, no device change starts without a fresh network sample that passed the rollout's gate.
                type: boolean
              strategy:
                default: Reload
                description: 'How the version is activated, as in the rollout''s `spec.plan.strategy`.


                  `ISSU` is not supported and fails preflight.'
                enum:
                - Reload
                - ISSU
                - NoReboot
                - PrepareOnly
                type: string
              rollbackOnFailure:
                default: true
                description: Activate the previous version again if the device boots into neither the target nor the previous
                  version.
                type: boolean
              maintenanceWindow:
                description: Period in which a device's first change and every activation may start.
                properties:
                  notBefore:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: No change starts before this time.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: No change starts after this time. Changes in progress continue.
                  repeat:
                    enum:
                    - Daily
                    type: string
                    description: With `Daily`, the window opens at the same hours each day, and the upgrade waits for it.
                  timeZone:
                    maxLength: 64
                    minLength: 1
                    type: string
                    description: IANA time zone whose clock changes a repeated window follows. The default is UTC.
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
                description: Timeout for installing the image on one device. A transfer to it times out only after this long
                  without progress.
                maximum: 86400
                minimum: 60
                type: integer
              rebootTimeoutSeconds:
                default: 1800
                description: Timeout for one device to activate and reboot. A device that is later is still committed while
                  it can be.
                maximum: 86400
                minimum: 60
                type: integer
              comparison:
                description: 'Compares a device''s neighbors, interfaces and configuration before its reload and before the
                  install commit.


                  If this is omitted, the parts that can be read before the reload are compared.'
                properties:
                  enabled:
                    description: If true, a device is not reloaded until all parts can be read. If false, nothing is compared.
                    type: boolean
                  convergenceSeconds:
                    maximum: 3600
                    minimum: 1
                    type: integer
                    description: How long a loss may last after the boot before the upgrade is aborted. Defaults to 900.
                  ignore:
                    items:
                      maxLength: 256
                      minLength: 1
                      type: string
                    maxItems: 64
                    minItems: 1
                    type: array
                    description: Neighbors, interfaces and configuration paths that may be lost, as the findings name them.
                required:
                - enabled
                type: object
            required:
            - deviceRef
            - imageSource
            - targetVersion
            type: object
            x-kubernetes-validations:
            - message: must not change
              rule: self == oldSelf
          status:
            description: Progress of the upgrade. The manager writes the `manager*` fields and the network worker all others.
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
                description: Phase of the upgrade.
              executionModel:
                maxLength: 63
                type: string
                description: Always `AtMostOnceV1`. The worker does not act on an upgrade with another value.
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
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
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              transferProgress:
                description: Progress of the image transfer to the device.
                properties:
                  bytesTransferred:
                    description: Number of bytes sent so far.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  totalBytes:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Size of the image.
                  percent:
                    maximum: 100
                    minimum: 0
                    type: integer
                    description: Percentage of the image sent so far.
                required:
                - bytesTransferred
                type: object
              sourceDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the image.
              sourceSize:
                maximum: 9007199254740992
                minimum: 0
                type: integer
                description: Size of the image in bytes.
              sourceModified:
                maxLength: 64
                type: string
                description: Modification time of the file at `localPath` when it was checked, as the device reports it.
              preparedReceipt:
                description: Proof that a version is installed but not activated. It does not authorize activation. Immutable
                  once set.
                properties:
                  protocolVersion:
                    enum:
                    - prepare-v1
                    description: Format of the receipt.
                    type: string
                  upgradeUID:
                    description: UID of the IOSXESoftwareUpgrade that prepared the device.
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    description: UID of the CiscoDevice.
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUID:
                    maxLength: 128
                    type: string
                    description: UID of the device's Node.
                  physicalIdentity:
                    maxLength: 128
                    type: string
                    description: Physical identity of the chassis.
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                    description: Generation of the CiscoDevice that was prepared.
                  campaignUID:
                    maxLength: 128
                    type: string
                    description: UID of the rollout.
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the rollout's frozen plan.
                  managedProtocolVersion:
                    enum:
                    - rollout-v1
                    - rollout-byte-pacing-v1
                    - rollout-staged-activation-v1
                    - rollout-network-evidence-v1
                    type: string
                    description: Rollout protocol of the admission.
                  policyUID:
                    maxLength: 128
                    type: string
                    description: UID of the fleet policy ConfigMap.
                  policyResourceVersion:
                    maxLength: 128
                    type: string
                    description: resourceVersion of the fleet policy.
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                    description: Fleet policy epoch of the admission.
                  workerRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Configuration revision of the worker that prepared the device.
                  sourceDigest:
                    description: Digest of the installed image.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSize:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Size of the image in bytes.
                  sourceIdentityHash:
                    description: Hash of `spec.imageSource`.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSecretUID:
                    maxLength: 128
                    type: string
                    description: UID of the image source's Secret, if it has one.
                  trustIdentityHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the versions of the Secrets that were used to connect to the device.
                  contentBinding:
                    description: 'How the receipt is tied to the image: by the install claim, or by reading back the file
                      of an earlier install.'
                    enum:
                    - source-digest-install-claim-v1
                    - source-digest-read-back-v1
                    type: string
                  targetVersion:
                    description: The requested software version.
                    maxLength: 128
                    type: string
                  validatedVersion:
                    description: Version that the device reported after validating the image.
                    maxLength: 128
                    type: string
                  runningVersion:
                    description: Version that the device was running when it was prepared.
                    maxLength: 128
                    type: string
                  individualSupervisorInstall:
                    type: boolean
                    description: True if each supervisor was installed separately.
                  primarySupervisorInstalled:
                    description: True if the image is installed on the active supervisor.
                    type: boolean
                  standbySupervisorInstalled:
                    type: boolean
                    description: True if the image is installed on the standby supervisor.
                  standbySupervisorID:
                    maxLength: 128
                    type: string
                    description: ID of the standby supervisor.
                  standbyRunningVersion:
                    maxLength: 128
                    type: string
                    description: Version that the standby supervisor was running.
                  installStartedAt:
                    description: Time at which the install started.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  stagingOperationID:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                    description: ID of the staging operation. Not written by gitops-ctl.
                  managedMutationClaims:
                    description: The claims under which the image was installed.
                    items:
                      description: Record that the worker was about to send one request that changes the device. Each stage
                        is sent at most once.
                      properties:
                        stage:
                          description: The request that was claimed.
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        reservationID:
                          description: ID of the device's reservation in the ledger.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                          type: string
                        policyEpoch:
                          description: Fleet policy epoch at the time of the claim.
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        controlRevision:
                          description: Control revision at the time of the claim.
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        claimedAt:
                          description: Time of the claim.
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
                    description: Time at which the preparation completed.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  receiptHash:
                    description: Hash of the receipt. Activation approvals and invalidations refer to it.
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
                description: ID of the staging operation. Not written by gitops-ctl.
              stagingRequested:
                type: boolean
                description: True if staging of a file on the device may have been requested. Not written by gitops-ctl.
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
                description: State of the target version in the device's install inventory.
              runningVersion:
                maxLength: 128
                type: string
                description: Version that the device was running when it was last read.
              previousVersion:
                maxLength: 128
                type: string
                description: Version that the device ran before the upgrade. A rollback activates it.
              validatedVersion:
                maxLength: 128
                type: string
                description: Version that the device reported after validating the image. The activation uses it.
              stackMembers:
                description: 'Chassis serial numbers of a stack before the upgrade.


                  All must be back before the install commit. Empty for a single chassis.'
                items:
                  maxLength: 128
                  type: string
                maxItems: 32
                type: array
              individualSupervisorInstall:
                type: boolean
                description: True if the device requires a separate install for each supervisor.
              primarySupervisorInstallRequested:
                type: boolean
                description: True if the install on the active supervisor may have been sent. Never reset.
              standbySupervisorInstallRequested:
                type: boolean
                description: True if the install on the standby supervisor may have been sent. Never reset.
              primarySupervisorInstalled:
                type: boolean
                description: True if the image is installed on the active supervisor.
              standbySupervisorInstalled:
                type: boolean
                description: True if the image is installed on the standby supervisor.
              primarySupervisorActivationRequested:
                type: boolean
                description: True if the activation of the active supervisor may have been sent. Never reset.
              standbySupervisorActivationRequested:
                type: boolean
                description: True if the activation of the standby supervisor may have been sent. Never reset.
              standbySupervisorActivated:
                type: boolean
                description: True if the standby supervisor has been activated.
              noRebootActivationAccepted:
                type: boolean
                description: True if the device accepted the activation for its next boot (strategy NoReboot).
              rollbackActivationRequested:
                type: boolean
                description: True if the activation of the previous version may have been sent. Never reset.
              startTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the worker started the upgrade.
              installStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the first install claim, from which `installTimeoutSeconds` is measured unless a transfer
                  advances.
              activationControlStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the first activation claim, on either supervisor.
              activationStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the activation claim for the active supervisor, from which `rebootTimeoutSeconds` is
                  measured.
              lastProgressTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which a transfer last advanced. The install has `installTimeoutSeconds` from then.
              rollbackStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the rollback claim. The rollback has its own `rebootTimeoutSeconds`.
              completionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the upgrade reached a terminal phase.
              failureReason:
                maxLength: 128
                type: string
                description: CamelCase reason for a failure.
              message:
                maxLength: 2000
                type: string
                description: Human-readable explanation of the phase.
              retryCount:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Not used. `refusals` lists the requests that are sent again.
              workerControl:
                description: The worker's acknowledgement of the admission and control state.
                properties:
                  observedAdmissionState:
                    description: Admission state that the worker last observed.
                    enum:
                    - Pending
                    - Granted
                    - Revoked
                    - Settled
                    type: string
                  observedPolicyEpoch:
                    description: Policy epoch that the worker last observed.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    description: Control revision that the worker last observed.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    description: Configuration revision of the worker.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  effectiveState:
                    description: The state that the worker derives from admission, control and its own claims.
                    enum:
                    - Denied
                    - Ready
                    - Paused
                    - Cancelled
                    - Claimed
                    - Settled
                    type: string
                  updatedAt:
                    description: Time of the last update.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  message:
                    description: Human-readable explanation of the effective state.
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
                description: The device's workload inventory during a drain. Only cisco-virtual-kubelet writes it.
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    description: Drain protocol.
                    type: string
                  observedSessionToken:
                    description: Session token that the worker observed.
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  observedPolicyEpoch:
                    description: Policy epoch that the worker observed.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    description: Control revision that the worker observed.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    description: Configuration revision of the worker.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedWorkerPodUID:
                    maxLength: 128
                    type: string
                    description: UID of the worker Pod.
                  inventoryRevision:
                    description: Revision of the inventory. It increases with every change.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  inventoryObservedAt:
                    description: Time at which the inventory was read.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  inventoryComplete:
                    description: True if all workloads on the device could be listed.
                    type: boolean
                  remainingAuthorizedPodUIDs:
                    description: UIDs of the selected Pods that still run on the device.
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
                    description: Number of workloads on the device that are not part of the drain.
                  unknownDeviceWorkloadCount:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: Number of workloads on the device that could not be identified.
                  updatedAt:
                    description: Time of the last update.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                    description: CamelCase reason for the inventory's state.
                  message:
                    maxLength: 256
                    type: string
                    description: Human-readable explanation of the inventory's state.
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
                description: Requests that may have been sent to the device, at most one per stage. Entries are never removed.
                items:
                  description: An immutable record that the worker was about to send one request that changes the device.
                  properties:
                    stage:
                      description: The request that was claimed.
                      enum:
                      - Staging
                      - PrimaryInstall
                      - StandbyInstall
                      - StandbyActivation
                      - PrimaryActivation
                      - RollbackActivation
                      type: string
                    reservationID:
                      description: ID of the device's reservation in the ledger.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                      type: string
                    policyEpoch:
                      description: Fleet policy epoch at the time of the claim.
                      maximum: 9007199254740992
                      minimum: 1
                      type: integer
                    controlRevision:
                      description: Control revision at the time of the claim.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    claimedAt:
                      description: Time of the claim.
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
                description: The device state that the worker observed when it invalidated the preparation. Immutable once
                  set.
                properties:
                  requestHash:
                    description: Hash of the `managerInvalidation` request.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  nativeEvidenceHash:
                    description: Hash of the install inventory read from the device.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedAt:
                    description: Time at which the device was read.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  workerRevision:
                    description: Configuration revision of the worker.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  workerPodUID:
                    description: UID of the worker Pod.
                    maxLength: 128
                    minLength: 1
                    type: string
                  runningVersion:
                    description: Version that the device was running. Must equal the receipt's `runningVersion`.
                    maxLength: 128
                    minLength: 1
                    type: string
                  targetState:
                    description: Whether the prepared version was still installed on the device.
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
                description: Record that keeps the install commit from being sent again, unless the device has refused it.
                properties:
                  state:
                    description: '`Requested` is written before the commit is sent, and `Committed` when the device shows
                      it.'
                    enum:
                    - Requested
                    - Committed
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the request. Omitted if the device committed without one.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the device was observed to be committed.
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
              installAbort:
                description: Record that the worker was about to abort the activation, which reloads the previous version.
                  Immutable.
                properties:
                  requestedAt:
                    description: Time of the request.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - requestedAt
                type: object
              refusals:
                items:
                  description: A request that the device refused, and the claim under which it is sent again.
                  properties:
                    stage:
                      description: The stage of a claim, or `InstallCommit`.
                      maxLength: 32
                      minLength: 1
                      type: string
                    refusedAt:
                      description: Time of the refusal.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    message:
                      description: What the device said.
                      maxLength: 256
                      type: string
                    claimedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time of the new claim. Omitted until the request may have been sent again.
                  required:
                  - stage
                  - refusedAt
                  - message
                  type: object
                maxItems: 32
                type: array
                description: Requests that the device refused and that may be sent again, oldest first. Entries are never
                  removed.
              abortTimerEndsAt:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the device reloads the previous version unless it is committed. Omitted if no timer
                  runs.
              comparison:
                description: Result of comparing the device before its reload and before the install commit.
                properties:
                  result:
                    description: '`Converging` while something is missing that may still come back.'
                    enum:
                    - Converging
                    - Passed
                    - Degraded
                    - Unreadable
                    type: string
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the first comparison after the boot.
                  findings:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                    description: The first 20 losses, or what cannot be read. With `Passed`, what was not compared.
                required:
                - result
                type: object
              managerAdmission:
                description: The manager's decision on whether the worker may change the device, bound to one rollout, device
                  and policy.
                properties:
                  state:
                    description: Admission state. The worker may claim a device change only while it is `Granted`.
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
                    description: Rollout protocol that the worker must support to run this upgrade.
                  campaignUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the rollout.
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the rollout's frozen plan.
                  policyUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the fleet policy ConfigMap.
                  policyResourceVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: resourceVersion of the fleet policy. It changes only with the policy epoch.
                  policyEpoch:
                    description: Fleet policy epoch of the admission. Never decreases.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  ledgerUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the reservation ledger ConfigMap.
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                    description: ID of the device's reservation in the ledger.
                  topologyLockID:
                    maxLength: 32
                    minLength: 32
                    pattern: ^[0-9a-f]{32}$
                    type: string
                    description: Acquisition ID of the device's topology lock.
                  leafUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of this IOSXESoftwareUpgrade.
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the CiscoDevice.
                  deviceGeneration:
                    description: Generation of the CiscoDevice that was admitted.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  physicalIdentity:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: Physical identity of the chassis.
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the device's Node.
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Control revision of the admission. Never decreases.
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
                    description: Why the admission was revoked. Set only in state `Revoked`.
                  networkEvidenceHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Hash of the network sample on which the grant is based.
                  networkEvidenceProducerRevision:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: Revision of the worker that took that sample.
                  networkEvidenceWorkerPodUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                    description: UID of the worker Pod that took that sample.
                  networkEvidenceSampleSequence:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                    description: Sequence number of that sample.
                  networkEvidenceNotAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which that sample expires and no longer permits a claim.
                  acceptedRestarts:
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 400
                    type: array
                    description: Hosted applications of the device whose restart the rollout's approval accepts.
                  acceptedRemovals:
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 64
                    type: array
                    description: Files and versions whose removal from the device's flash the rollout's approval accepts.
                  updatedAt:
                    description: Time of the last update.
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
                description: The rollout's pause and cancel state, as propagated to this upgrade.
                properties:
                  revision:
                    description: Control revision. It increases with every change.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                    description: If true, the worker starts no further device change.
                  cancel:
                    type: boolean
                    description: If true, the upgrade is cancelled. This cannot be undone.
                  updatedAt:
                    description: Time of the last update.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                    description: CamelCase reason for the change.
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
                description: The manager's record of a workload drain.
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    description: Drain protocol.
                    type: string
                  state:
                    description: State of the drain. It only advances.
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
                    description: Token of the session. The Node's cordon and the evicted Pod are annotated with it.
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  reservationID:
                    description: ID of the device's reservation in the ledger.
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  policyEpoch:
                    description: Fleet policy epoch of the drain.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  controlRevision:
                    description: Control revision of the drain. Never decreases.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  nodeUID:
                    description: UID of the device's Node.
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUnschedulableBefore:
                    description: True if the Node was already cordoned before the drain.
                    type: boolean
                  maintenanceTaintPresentBefore:
                    description: True if the Node already had the maintenance taint before the drain.
                    type: boolean
                  startedAt:
                    description: Time at which the drain started.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  drainDeadline:
                    description: Deadline of the drain.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  recoveryDeadline:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Deadline for the workloads to recover. Set only in states Recovering and Settled.
                  updatedAt:
                    description: Time of the last update.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  pods:
                    description: The Pods selected for eviction.
                    items:
                      description: A Pod selected for eviction.
                      properties:
                        namespace:
                          description: Namespace of the Pod.
                          maxLength: 63
                          minLength: 1
                          type: string
                        name:
                          description: Name of the Pod.
                          maxLength: 253
                          minLength: 1
                          type: string
                        uid:
                          description: UID of the Pod.
                          maxLength: 128
                          minLength: 1
                          type: string
                        eligibilityHash:
                          description: Hash of the properties that made the Pod eligible for eviction.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        placementHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the Pod's placement constraints.
                        controller:
                          description: The controller that owns the Pod.
                          properties:
                            apiVersion:
                              description: API version of the object.
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              description: Kind of the object.
                              maxLength: 64
                              minLength: 1
                              type: string
                            namespace:
                              description: Namespace of the object.
                              maxLength: 63
                              minLength: 1
                              type: string
                            name:
                              description: Name of the object.
                              maxLength: 253
                              minLength: 1
                              type: string
                            uid:
                              description: UID of the object.
                              maxLength: 128
                              minLength: 1
                              type: string
                            generation:
                              description: Generation of the object.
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
                          description: The owner of that controller, such as a Deployment.
                          properties:
                            apiVersion:
                              description: API version of the object.
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              description: Kind of the object.
                              maxLength: 64
                              minLength: 1
                              type: string
                            namespace:
                              description: Namespace of the object.
                              maxLength: 63
                              minLength: 1
                              type: string
                            name:
                              description: Name of the object.
                              maxLength: 253
                              minLength: 1
                              type: string
                            uid:
                              description: UID of the object.
                              maxLength: 128
                              minLength: 1
                              type: string
                            generation:
                              description: Generation of the object.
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
                          description: The PodDisruptionBudget that covers the Pod.
                          items:
                            description: The PodDisruptionBudget of a Pod at the time the Pod was selected.
                            properties:
                              apiVersion:
                                description: API version of the object.
                                maxLength: 64
                                minLength: 1
                                type: string
                              kind:
                                description: Kind of the object.
                                maxLength: 64
                                minLength: 1
                                type: string
                              namespace:
                                description: Namespace of the object.
                                maxLength: 63
                                minLength: 1
                                type: string
                              name:
                                description: Name of the object.
                                maxLength: 253
                                minLength: 1
                                type: string
                              uid:
                                description: UID of the object.
                                maxLength: 128
                                minLength: 1
                                type: string
                              generation:
                                description: Generation of the object.
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              observedGeneration:
                                description: Generation that the budget's status describes.
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              currentHealthy:
                                description: Number of healthy Pods.
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              desiredHealthy:
                                description: Minimum number of healthy Pods.
                                maximum: 1000000
                                minimum: 0
                                type: integer
                              expectedPods:
                                description: Number of Pods that the budget covers.
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              disruptionsAllowed:
                                description: Number of disruptions that the budget allowed.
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
                          description: Termination grace period of the Pod.
                          maximum: 600
                          minimum: 1
                          type: integer
                        phase:
                          description: Eviction phase of the Pod. It only advances.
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
                          description: Time at which the Pod entered phase Protected.
                        evictionRequestedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                          description: Time at which the eviction was requested.
                        deletionObservedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                          description: Time at which the Pod's termination was observed.
                        deletionObservedInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                          description: Revision of the device's workload inventory at that time.
                        deviceCleanAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                          description: Time at which the workload was observed to be gone from the device.
                        releasedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                          description: Time at which the Pod entered phase Released.
                        deviceCleanInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                          description: Revision of the workload inventory that showed the workload to be gone.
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
                description: The manager's request to check a prepared device again and abandon its preparation. Immutable
                  once set.
                properties:
                  receiptHash:
                    description: Hash of the receipt to invalidate.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  planHash:
                    description: Hash of the rollout's frozen plan.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  campaignUID:
                    description: UID of the rollout.
                    maxLength: 128
                    minLength: 1
                    type: string
                  controlRevision:
                    description: Control revision of the rollout when the request was made.
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  requestedBy:
                    description: User who requested the invalidation.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Time of the request.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    description: Why the preparation is abandoned.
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
                description: The outcome that two people attested in a recovery, or that Git gave up the device. Immutable
                  once set.
                properties:
                  outcome:
                    description: The attested outcome.
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  claims:
                    description: The claims that the recovery released.
                    items:
                      description: A request that the worker may have sent to the device, and whose outcome people attested
                        in a recovery.
                      properties:
                        stage:
                          description: Stage of the claim.
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
                          description: Time of the claim.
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
                    description: 'People who attested the outcome: at least two, or none with `removedFromGit`.'
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 8
                    type: array
                  commit:
                    description: Commit that introduced the recovery. With `removedFromGit`, the accepted commit at that time.
                    maxLength: 64
                    minLength: 1
                    type: string
                  removedFromGit:
                    type: boolean
                    description: True if an accepted commit retired the device or replaced its chassis, which needs no attestation.
                  recordedAt:
                    description: Time at which the recovery was recorded.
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
                x-kubernetes-validations:
                - message: a recovery needs two persons, unless the device was removed from Git
                  rule: self.persons.size() >= 2 || (has(self.removedFromGit) && self.removedFromGit)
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
              rule: '!has(oldSelf.managerDrain) || has(self.managerDrain) || (oldSelf.managerDrain.state == ''Settled'' &&
                has(oldSelf.managerAdmission) && oldSelf.managerAdmission.state == ''Pending'')'
            - message: workerDrain must not go away
              rule: '!has(oldSelf.workerDrain) || has(self.workerDrain)'
            - message: installCommit must not go away
              rule: '!has(oldSelf.installCommit) || has(self.installCommit)'
            - message: a claim must not go away
              rule: '!has(oldSelf.managedMutationClaims) || oldSelf.managedMutationClaims.all(old, has(self.managedMutationClaims)
                && self.managedMutationClaims.exists(new, new.stage == old.stage))'
            - message: a refusal must not go away
              rule: '!has(oldSelf.refusals) || (has(self.refusals) && self.refusals.size() >= oldSelf.refusals.size())'
            - message: installAbort must not change or go away once it is set
              rule: '!has(oldSelf.installAbort) || (has(self.installAbort) && self.installAbort == oldSelf.installAbort)'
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxeconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: IOSXEConfig
    listKind: IOSXEConfigList
    plural: iosxeconfigs
    singular: iosxeconfig
    categories:
    - gitops
    shortNames:
    - iosxecfg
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
    - name: Policy
      type: string
      jsonPath: .spec.driftPolicy
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Grant
      type: string
      jsonPath: .status.grant.reason
      description: Why the manager does or does not permit a write
    - name: Drift
      type: integer
      jsonPath: .status.drift.total
    - name: Checked
      type: date
      jsonPath: .status.lastDeviceCheck
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Commit
      type: string
      jsonPath: .status.lastAppliedCommit
      priority: 1
    - name: Mode
      type: string
      jsonPath: .status.transactionMode
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Configuration of one IOS-XE device. Deleting the object leaves the device as it is.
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
            description: Desired configuration of a device, and how it is enforced.
            properties:
              deviceRef:
                description: The CiscoDevice that provides the address, host key and credentials. Immutable.
                properties:
                  name:
                    description: Name of the CiscoDevice.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  replacement:
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                    description: How often the hardware was replaced. A new number needs a new object, which knows nothing
                      of the old hardware.
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              source:
                description: The desired configuration.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    description: The device's resolved `configuration` mapping, with the keys of the Network as Code data
                      model.
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - inline
                type: object
              modelSource:
                description: Origin of the resolved configuration.
                properties:
                  format:
                    enum:
                    - netascode-iosxe
                    default: netascode-iosxe
                    description: Data model that the configuration follows.
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                    description: Version of the upstream Network as Code module that the data was written for.
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the data.
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolved configuration, Secret references and CLI blocks, as computed by the
                      exporter.
                type: object
              yangProfile:
                description: The release and platform that `check` assumes. The worker uses what the device announces.
                properties:
                  release:
                    maxLength: 16
                    pattern: ^[0-9]{1,3}\.[0-9]{1,3}(\.[0-9a-z]{1,6})?$
                    type: string
                    description: IOS-XE release, such as "17.12" or "17.12.4". Without it, a key of any known release is accepted.
                  platform:
                    enum:
                    - C9000
                    - C8000V
                    - ISR
                    type: string
                    description: Catalyst 9000, Catalyst 8000V, or ISR 1000 and 4000. Without it, a key of any platform is
                      accepted.
                  extraNodes:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 512
                    type: array
                    description: YANG nodes, as `parent/name`, that the device has beyond the model of its release. The worker
                      writes them too.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and repairs drift, `report` only reads, `pause` does not
                  connect.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time, plus the time of the checks.
                maximum: 3600
                minimum: 120
                type: integer
              checks:
                description: How the device's neighbors and interfaces are compared before and after a write.
                properties:
                  mode:
                    default: report
                    description: '`undo` takes back a change that loses something, `report` only reports the loss, `skip`
                      reads nothing.


                      `undo-fleet` also takes back a confirmed change if its commit then breaks the network at another device.'
                    enum:
                    - undo
                    - undo-fleet
                    - report
                    - skip
                    type: string
                  settleSeconds:
                    maximum: 480
                    minimum: 1
                    type: integer
                    description: Time between the write and the comparison. Defaults to the longest hold time of the device's
                      neighbors.
                  ignore:
                    description: Neighbors and interfaces that may be lost. An interface includes the neighbors that the device
                      reports on it.
                    items:
                      maxLength: 100
                      minLength: 1
                      pattern: ^[^\x00-\x20\x7f]+$
                      type: string
                    maxItems: 256
                    type: array
                  expect:
                    description: What must be up after a write, even if it was not before.
                    items:
                      description: A neighbor, interface, route or ping that must work after a write.
                      properties:
                        type:
                          description: The protocol of a neighbor, `Interface`, `Route`, or `Ping` for an address that must
                            answer the device.
                          enum:
                          - BGP
                          - OSPF
                          - ISIS
                          - EIGRP
                          - BFD
                          - HSRP
                          - VRRP
                          - LACP
                          - LLDP
                          - CDP
                          - Interface
                          - Route
                          - Ping
                          type: string
                        name:
                          description: A neighbor by its address, its ID or the local interface; an interface; a prefix; or
                            a virtual or pinged address.
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                        vrf:
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                          description: VRF of a BGP neighbor, a route or a ping. Defaults to the global table.
                        minPrefixes:
                          maximum: 100000000
                          minimum: 1
                          type: integer
                          description: Least number of prefixes that are accepted from a BGP neighbor, in one address family.
                      required:
                      - type
                      - name
                      type: object
                    maxItems: 256
                    type: array
                  group:
                    description: Configurations that are written at the same time, and confirmed on all their devices or on
                      none.
                    properties:
                      name:
                        description: Identifies the change. All members have the same name and list.
                        maxLength: 100
                        minLength: 1
                        pattern: ^[^\x00-\x20\x7f]+$
                        type: string
                      members:
                        description: Names of the IOSXEConfigs and IOSXRConfigs in this namespace, including this one.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 8
                        minItems: 2
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - name
                    - members
                    type: object
                type: object
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              acceptUnverified:
                description: Keys whose values the device is known not to show after a write, as the status names them.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 256
                type: array
              secretRefs:
                description: Configuration values that the worker reads from Secrets.
                items:
                  description: A configuration value taken from a Secret of type `config.cisco.vk/secret` in the same namespace.
                  properties:
                    pointer:
                      description: JSON pointer to the value in `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      description: Name of the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret that holds the value.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - pointer
                  - name
                  - key
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-map-keys:
                - pointer
                x-kubernetes-list-type: map
              cli:
                description: CLI blocks, sent in this order after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block, unique in this object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
                      description: CLI commands to send. Changing the content sends the block again.
                      maxLength: 60000
                      minLength: 1
                      type: string
                  required:
                  - name
                  - content
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              removals:
                items:
                  description: Values that were deleted from the data before they were owned, and that the device is to lose.
                  properties:
                    commit:
                      maxLength: 256
                      type: string
                      description: A commit whose data had the values.
                    inline:
                      x-kubernetes-preserve-unknown-fields: true
                      description: That part of the earlier data, without secrets. What `source.inline` lacks is removed,
                        if the device has it as here.
                      type: object
                      x-kubernetes-map-type: atomic
                  required:
                  - inline
                  type: object
                maxItems: 64
                type: array
                description: What `commit --deleted-values remove` chose to remove. Each item is carried out once.
            required:
            - deviceRef
            - source
            type: object
            x-kubernetes-validations:
            - message: deviceRef.replacement cannot change in place
              rule: '(has(self.deviceRef.replacement) ? self.deviceRef.replacement : 0) == (has(oldSelf.deviceRef.replacement)
                ? oldSelf.deviceRef.replacement : 0)'
          status:
            description: State of the device relative to the spec.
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
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
                description: Summary of the device's state.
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Commit of the spec that was last applied to the device.
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the spec that was last applied to the device.
              lastDeviceCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: When the device was last read. While nothing changes, this is updated once an hour, not after
                  every check.
              deviceRelease:
                maxLength: 256
                type: string
                description: IOS-XE release that the device runs.
              devicePlatform:
                maxLength: 256
                type: string
                description: Platform that the device announces. It decides which keys exist, and their defaults.
              deviceExtraNodes:
                items:
                  maxLength: 256
                  type: string
                maxItems: 512
                type: array
                description: YANG nodes beyond the model of that release and platform, which the device shows or `yangProfile`
                  declares.
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              retained:
                description: The first 10 entries that were removed from Git but are kept because they hold unmanaged configuration.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              rewritten:
                description: The first 10 values that the device keeps in another form. `observed` is that form, or its YANG
                  path.
                items:
                  description: One difference between Git and the device, or a value that is sent along with one. Secrets
                    are redacted.
                  properties:
                    operation:
                      description: Operation that would repair the difference.
                      enum:
                      - create
                      - update
                      - remove
                      - move
                      type: string
                    pointer:
                      description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                      maxLength: 1024
                      type: string
                    path:
                      description: YANG path of the node.
                      maxLength: 1024
                      type: string
                    desired:
                      maxLength: 128
                      type: string
                      description: Value in Git, truncated.
                    observed:
                      maxLength: 128
                      type: string
                      description: Value on the device, truncated.
                    restores:
                      type: boolean
                      description: The data has left Git, and `desired` is what the device had before that data changed it.
                    unverified:
                      type: boolean
                      description: The value was written and did not come back. It is not sent again until it changes in Git
                        or on the device.
                    secret:
                      type: boolean
                      description: The value is a secret, which the write sets, replaces or removes.
                    keptSteps:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: For a removal, the number of nodes at the start of `path` that stay. The others are removed
                        with their content.
                    resent:
                      enum:
                      - VrfChange
                      - SpanningTreeRange
                      - WholeEntry
                      type: string
                      description: The value does not differ. It is sent again because of another change, for this cause.
                  required:
                  - operation
                  type: object
                maxItems: 10
                type: array
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                description: State of each top-level key of the configuration.
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      description: Top-level key of the configuration, such as `vlan`.
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      description: State of this key on the device.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Number of differences between Git and the device.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              drift:
                description: Differences found by the last check.
                properties:
                  total:
                    description: Total number of differences and of values that are sent along with them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: At most 50 of them. Secrets are the last to be left out.
                    items:
                      description: One difference between Git and the device, or a value that is sent along with one. Secrets
                        are redacted.
                      properties:
                        operation:
                          description: Operation that would repair the difference.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path of the node.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                          description: Value in Git, truncated.
                        observed:
                          maxLength: 128
                          type: string
                          description: Value on the device, truncated.
                        restores:
                          type: boolean
                          description: The data has left Git, and `desired` is what the device had before that data changed
                            it.
                        unverified:
                          type: boolean
                          description: The value was written and did not come back. It is not sent again until it changes
                            in Git or on the device.
                        secret:
                          type: boolean
                          description: The value is a secret, which the write sets, replaces or removes.
                        keptSteps:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                          description: For a removal, the number of nodes at the start of `path` that stay. The others are
                            removed with their content.
                        resent:
                          enum:
                          - VrfChange
                          - SpanningTreeRange
                          - WholeEntry
                          type: string
                          description: The value does not differ. It is sent again because of another change, for this cause.
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  lastChangedBy:
                    maxLength: 256
                    type: string
                    description: The users that the device named for the last change that the worker did not make. Needs `--history`.
                  repairs:
                    description: Number of repairs in quick succession. The worker backs off as it grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the last repair.
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Earliest time of the next repair.
                  changeDigest:
                    maxLength: 256
                    type: string
                    description: Identifies the values that the last change has set, and those that they replaced.
                  changeResends:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: How often that change was found undone as a whole, and was sent again. The worker does that
                      at most twice.
                type: object
              history:
                description: The last ten writes, newest first.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      description: Time of the write.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      description: Generation of the spec that was written.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                      description: Commit that introduced that spec.
                    signer:
                      description: Person who signed that commit.
                      maxLength: 256
                      type: string
                    trigger:
                      description: 'Cause of the write: a changed spec, drift on the device, a changed Secret, or a failure
                        on another device.'
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      - Undo
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          description: Number of nodes to create.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          description: Number of values to change.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          description: Number of nodes to remove.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          description: Number of entries to move within an ordered list.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: Number of CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      description: Result of the write. After `Blocked` the change did not stay, and is sent again; that happens
                        at most twice.
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
                      description: CamelCase reason for the result.
                      maxLength: 128
                      type: string
                  required:
                  - at
                  - generation
                  - result
                  type: object
                maxItems: 10
                type: array
              cli:
                description: Delivery state of each CLI block.
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block in `spec.cli`.
                      maxLength: 253
                      minLength: 1
                      type: string
                    digest:
                      description: Digest of the content that `state` refers to.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    state:
                      description: Delivery state. `Unknown` means that the block was sent but no reply arrived.
                      enum:
                      - Pending
                      - Sending
                      - Sent
                      - Failed
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the block reached this state.
                  required:
                  - name
                  - digest
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              plan:
                description: The changes that the worker would make, as of its last read of the device. Also published in
                  `report` mode.
                properties:
                  generation:
                    description: Generation of the spec that the plan was computed for.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Digest of exactly these changes. A consent annotation refers to it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        description: Number of nodes to create.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        description: Number of values to change.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        description: Number of nodes to remove.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        description: Number of entries to move within an ordered list.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: Number of CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    description: Number of list entries that this object owned before the plan.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    description: Number of owned list entries that the plan removes or empties.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  restored:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: Number of changes that write back what the device had before Git changed it.
                  consentsNeeded:
                    description: Consents that this plan needs, whether or not they have been given.
                    items:
                      enum:
                      - MassRemoval
                      - ManagementChange
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  harmless:
                    type: boolean
                    description: The changes cannot disturb traffic, so they may be written at the same time as those of a
                      neighbor.
                  savesStartup:
                    type: boolean
                    description: The write ends with a save of the whole running configuration to the startup configuration.
                  blockers:
                    items:
                      description: A reason why a plan cannot be written to the device, even with a grant.
                      properties:
                        reason:
                          description: The reason that the condition Ready has for it under `revert`.
                          maxLength: 128
                          type: string
                        message:
                          description: The cause and the fix.
                          maxLength: 1000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    description: The first 10 things that keep this plan from being written, such as a missing Secret.
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: The manager's decision on whether the worker may write to the device. Only the manager sets it.
                properties:
                  generation:
                    description: Generation of the spec that the decision applies to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write.


                      `Denied` means that Git does not declare this spec; `ReadOnly` that the drift policy is `report` or
                      `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    description: CamelCase reason for the state.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the state.
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  earlierCommits:
                    items:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    maxItems: 16
                    type: array
                    description: 'After `commit` has failed: the earlier commits, newest first, that one of its devices still
                      lacks.'
                  signer:
                    description: Person who signed that commit.
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    description: Signed consents for the current plan.
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          description: Kind of change that the consent permits.
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: Digest of the plan that the consent is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
                          description: Person who signed the consent.
                          maxLength: 256
                          type: string
                      required:
                      - type
                      - digest
                      type: object
                    maxItems: 2
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
                  secrets:
                    description: Secrets that the spec in Git references; the worker is given access to these.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 256
                    type: array
                  allowUnconfirmedWrites:
                    description: The CiscoDevice opts in to writes without a confirmed commit, both in Git and in the cluster.
                    type: boolean
                  siblingKeys:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                    description: Top-level keys that Git gives to other objects of the device. This one leaves them instead
                      of removing them.
                  needsSlot:
                    type: boolean
                    description: The device is not counted in the budgets, so the worker asks for a slot before it changes
                      the device.
                  harmlessOnly:
                    type: boolean
                    description: The slot was given without regard to the neighbors, so the worker asks again if its plan
                      is not `harmless`.
                  singleUse:
                    type: boolean
                    description: The slot ends once the device has this generation, so the worker asks for another before
                      it repairs.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: The Sync's window closes then. The worker starts no write whose rollback timer would end
                      later.
                  halt:
                    description: The failure that halts this object, or that halted it before its last change.
                    properties:
                      digest:
                        description: Identifies this failure. The consent to go on refers to it.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      commit:
                        description: Commit whose change failed.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      config:
                        description: Namespace and name of the configuration on which it failed. The object may no longer
                          exist.
                        maxLength: 317
                        type: string
                      result:
                        description: Result of the write.
                        enum:
                        - Applied
                        - Unchanged
                        - Blocked
                        - Failed
                        - RolledBack
                        type: string
                      reason:
                        description: CamelCase reason for the result.
                        maxLength: 128
                        type: string
                      at:
                        description: Time of the result.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      content:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the configuration, CLI blocks and Secret references that failed, if they are
                          known.
                      harm:
                        maxLength: 256
                        type: string
                        description: What was lost, if the change broke the network. Such a halt starts the undo on other
                          devices, and the revert.
                    required:
                    - digest
                    - commit
                    - config
                    - result
                    - at
                    type: object
                  restore:
                    enum:
                    - Held
                    - Released
                    type: string
                    description: '`Held` after a restore from a backup, until the device needs no change or a signed consent
                      names the plan.'
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: Result of applying one generation to the device. The manager uses it to pace or halt the fleet.
                properties:
                  generation:
                    description: Generation of the spec that was applied.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: 'Result of the attempt.


                      `Blocked` means that nothing was sent, for example because the device is unreachable or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer to the value that was rejected, if known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  spentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Equals `generation` after a success by a worker that obeys `singleUse` and `harmlessOnly`
                      in a grant.
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              networkCheck:
                description: The last comparison of the network before and after a write.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Degraded` means that something was lost, or that an expectation is not met.'
                    enum:
                    - Passed
                    - Degraded
                    - Unreadable
                    type: string
                  at:
                    description: Time of the comparison.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  settleSeconds:
                    description: Least time between the write and the comparison.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  compared:
                    description: Number of neighbors, interfaces and routes that were up before the write.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  findings:
                    description: The first 20 losses. With `Passed`, expectations that were unmet before too, and protocols
                      without state.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  proven:
                    description: The expectations that an earlier write has met. If one of them is down before a write, it
                      does not block it.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              checkGaps:
                description: What the check of the last write left out.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  entries:
                    description: One entry for each cause.
                    items:
                      description: Something that the check of a write left out.
                      properties:
                        cause:
                          description: Why it was left out.
                          enum:
                          - NoAnswer
                          - NoAccess
                          - Upgrading
                          - OtherWorker
                          - NotManaged
                          - TooMany
                          - Sampled
                          - StateUnreadable
                          - ChangedNearby
                          - ProtocolNotRead
                          - UnmetBefore
                          - TimerTooLong
                          - ModeReport
                          - ModeSkip
                          - CliBlocks
                          - Undo
                          type: string
                        names:
                          description: The first 20 devices, sessions or protocols. Empty for `Sampled`, and if the gap is
                            about the whole change.
                          items:
                            maxLength: 256
                            type: string
                          maxItems: 20
                          type: array
                        total:
                          description: Number of all of them.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      required:
                      - cause
                      type: object
                    maxItems: 32
                    type: array
                required:
                - generation
                type: object
                x-kubernetes-map-type: atomic
              undo:
                description: Result of undoing this device's change, after the same commit broke the network at another device.
                properties:
                  generation:
                    description: Generation of the spec that was to be taken back.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Skipped` means that nothing was sent. After `Failed`, no other device of the commit goes
                      back.'
                    enum:
                    - Undone
                    - Skipped
                    - Failed
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              ownership:
                maxLength: 524288
                type: string
                description: The leaves and list entries that this object owns on the device, encoded by the worker.
              attempt:
                maxLength: 524288
                type: string
                description: The worker's record of a write in progress; absent otherwise.
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: iosxrconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: IOSXRConfig
    listKind: IOSXRConfigList
    plural: iosxrconfigs
    singular: iosxrconfig
    categories:
    - gitops
    shortNames:
    - iosxrcfg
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
    - name: Policy
      type: string
      jsonPath: .spec.driftPolicy
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Grant
      type: string
      jsonPath: .status.grant.reason
      description: Why the manager does or does not permit a write
    - name: Drift
      type: integer
      jsonPath: .status.drift.total
    - name: Checked
      type: date
      jsonPath: .status.lastDeviceCheck
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Commit
      type: string
      jsonPath: .status.lastAppliedCommit
      priority: 1
    - name: Mode
      type: string
      jsonPath: .status.transactionMode
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Configuration of one IOS-XR router. Deleting the object leaves the router as it is.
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
            description: Desired configuration of a router, and how it is enforced.
            properties:
              deviceRef:
                description: The CiscoDevice that provides the address, host key and credentials. Immutable.
                properties:
                  name:
                    description: Name of the CiscoDevice.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  replacement:
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                    description: How often the hardware was replaced. A new number needs a new object, which knows nothing
                      of the old hardware.
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              source:
                description: The desired configuration.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    description: The device's resolved `configuration` mapping, with the keys of the Network as Code data
                      model.
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - inline
                type: object
              modelSource:
                description: Origin of the resolved configuration.
                properties:
                  format:
                    enum:
                    - netascode-iosxr
                    default: netascode-iosxr
                    description: Data model that the configuration follows.
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                    description: Version of the upstream Network as Code module that the data was written for.
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the data.
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolved configuration, Secret references and CLI blocks, as computed by the
                      exporter.
                type: object
              yangProfile:
                description: The release that `check` assumes. The worker uses what the device announces.
                properties:
                  release:
                    maxLength: 16
                    pattern: ^[0-9]{1,3}\.[0-9]{1,3}(\.[0-9a-z]{1,6})?$
                    type: string
                    description: IOS-XR release, such as "24.4" or "24.4.2".
                  platform:
                    enum:
                    - C9000
                    - C8000V
                    - ISR
                    type: string
                    description: Catalyst 9000, Catalyst 8000V, or ISR 1000 and 4000. Without it, a key of any platform is
                      accepted.
                  extraNodes:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 512
                    type: array
                    description: YANG nodes, as `parent/name`, that the device has beyond the model of its release. The worker
                      writes them too.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and repairs drift, `report` only reads, `pause` does not
                  connect.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time, plus the time of the checks.
                maximum: 3600
                minimum: 120
                type: integer
              checks:
                description: How the device's neighbors and interfaces are compared before and after a write.
                properties:
                  mode:
                    default: report
                    description: '`undo` takes back a change that loses something, `report` only reports the loss, `skip`
                      reads nothing.


                      `undo-fleet` also takes back a confirmed change if its commit then breaks the network at another device.'
                    enum:
                    - undo
                    - undo-fleet
                    - report
                    - skip
                    type: string
                  settleSeconds:
                    maximum: 480
                    minimum: 1
                    type: integer
                    description: Time between the write and the comparison. Defaults to the longest hold time of the device's
                      neighbors.
                  ignore:
                    description: Neighbors and interfaces that may be lost. An interface includes the neighbors that the device
                      reports on it.
                    items:
                      maxLength: 100
                      minLength: 1
                      pattern: ^[^\x00-\x20\x7f]+$
                      type: string
                    maxItems: 256
                    type: array
                  expect:
                    description: What must be up after a write, even if it was not before.
                    items:
                      description: A neighbor, interface, route or ping that must work after a write.
                      properties:
                        type:
                          description: The protocol of a neighbor, `Interface`, `Route`, or `Ping` for an address that must
                            answer the device.
                          enum:
                          - BGP
                          - OSPF
                          - ISIS
                          - EIGRP
                          - BFD
                          - HSRP
                          - VRRP
                          - LACP
                          - LLDP
                          - CDP
                          - Interface
                          - Route
                          - Ping
                          type: string
                        name:
                          description: A neighbor by its address, its ID or the local interface; an interface; a prefix; or
                            a virtual or pinged address.
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                        vrf:
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                          description: VRF of a BGP neighbor, a route or a ping. Defaults to the global table.
                        minPrefixes:
                          maximum: 100000000
                          minimum: 1
                          type: integer
                          description: Least number of prefixes that are accepted from a BGP neighbor, in one address family.
                      required:
                      - type
                      - name
                      type: object
                    maxItems: 256
                    type: array
                  group:
                    description: Configurations that are written at the same time, and confirmed on all their devices or on
                      none.
                    properties:
                      name:
                        description: Identifies the change. All members have the same name and list.
                        maxLength: 100
                        minLength: 1
                        pattern: ^[^\x00-\x20\x7f]+$
                        type: string
                      members:
                        description: Names of the IOSXEConfigs and IOSXRConfigs in this namespace, including this one.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 8
                        minItems: 2
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - name
                    - members
                    type: object
                type: object
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              acceptUnverified:
                description: Keys whose values the device is known not to show after a write, as the status names them.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 256
                type: array
              secretRefs:
                description: Configuration values that the worker reads from Secrets.
                items:
                  description: A configuration value taken from a Secret of type `config.cisco.vk/secret` in the same namespace.
                  properties:
                    pointer:
                      description: JSON pointer to the value in `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      description: Name of the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret that holds the value.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - pointer
                  - name
                  - key
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-map-keys:
                - pointer
                x-kubernetes-list-type: map
              cli:
                description: CLI blocks, sent in this order after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block, unique in this object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
                      description: CLI commands to send. Changing the content sends the block again.
                      maxLength: 60000
                      minLength: 1
                      type: string
                  required:
                  - name
                  - content
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              removals:
                items:
                  description: Values that were deleted from the data before they were owned, and that the device is to lose.
                  properties:
                    commit:
                      maxLength: 256
                      type: string
                      description: A commit whose data had the values.
                    inline:
                      x-kubernetes-preserve-unknown-fields: true
                      description: That part of the earlier data, without secrets. What `source.inline` lacks is removed,
                        if the device has it as here.
                      type: object
                      x-kubernetes-map-type: atomic
                  required:
                  - inline
                  type: object
                maxItems: 64
                type: array
                description: What `commit --deleted-values remove` chose to remove. Each item is carried out once.
            required:
            - deviceRef
            - source
            type: object
            x-kubernetes-validations:
            - message: deviceRef.replacement cannot change in place
              rule: '(has(self.deviceRef.replacement) ? self.deviceRef.replacement : 0) == (has(oldSelf.deviceRef.replacement)
                ? oldSelf.deviceRef.replacement : 0)'
          status:
            description: State of the device relative to the spec.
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
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
                description: Summary of the device's state.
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Commit of the spec that was last applied to the device.
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the spec that was last applied to the device.
              lastDeviceCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: When the device was last read. While nothing changes, this is updated once an hour, not after
                  every check.
              deviceRelease:
                maxLength: 256
                type: string
                description: IOS-XE release that the device runs.
              devicePlatform:
                maxLength: 256
                type: string
                description: Platform that the device announces. It decides which keys exist, and their defaults.
              deviceExtraNodes:
                items:
                  maxLength: 256
                  type: string
                maxItems: 512
                type: array
                description: YANG nodes beyond the model of that release and platform, which the device shows or `yangProfile`
                  declares.
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              retained:
                description: The first 10 entries that were removed from Git but are kept because they hold unmanaged configuration.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              rewritten:
                description: The first 10 values that the device keeps in another form. `observed` is that form, or its YANG
                  path.
                items:
                  description: One difference between Git and the device, or a value that is sent along with one. Secrets
                    are redacted.
                  properties:
                    operation:
                      description: Operation that would repair the difference.
                      enum:
                      - create
                      - update
                      - remove
                      - move
                      type: string
                    pointer:
                      description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                      maxLength: 1024
                      type: string
                    path:
                      description: YANG path of the node.
                      maxLength: 1024
                      type: string
                    desired:
                      maxLength: 128
                      type: string
                      description: Value in Git, truncated.
                    observed:
                      maxLength: 128
                      type: string
                      description: Value on the device, truncated.
                    restores:
                      type: boolean
                      description: The data has left Git, and `desired` is what the device had before that data changed it.
                    unverified:
                      type: boolean
                      description: The value was written and did not come back. It is not sent again until it changes in Git
                        or on the device.
                    secret:
                      type: boolean
                      description: The value is a secret, which the write sets, replaces or removes.
                    keptSteps:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: For a removal, the number of nodes at the start of `path` that stay. The others are removed
                        with their content.
                    resent:
                      enum:
                      - VrfChange
                      - SpanningTreeRange
                      - WholeEntry
                      type: string
                      description: The value does not differ. It is sent again because of another change, for this cause.
                  required:
                  - operation
                  type: object
                maxItems: 10
                type: array
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                description: State of each top-level key of the configuration.
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      description: Top-level key of the configuration, such as `vlan`.
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      description: State of this key on the device.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Number of differences between Git and the device.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              drift:
                description: Differences found by the last check.
                properties:
                  total:
                    description: Total number of differences and of values that are sent along with them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: At most 50 of them. Secrets are the last to be left out.
                    items:
                      description: One difference between Git and the device, or a value that is sent along with one. Secrets
                        are redacted.
                      properties:
                        operation:
                          description: Operation that would repair the difference.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path of the node.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                          description: Value in Git, truncated.
                        observed:
                          maxLength: 128
                          type: string
                          description: Value on the device, truncated.
                        restores:
                          type: boolean
                          description: The data has left Git, and `desired` is what the device had before that data changed
                            it.
                        unverified:
                          type: boolean
                          description: The value was written and did not come back. It is not sent again until it changes
                            in Git or on the device.
                        secret:
                          type: boolean
                          description: The value is a secret, which the write sets, replaces or removes.
                        keptSteps:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                          description: For a removal, the number of nodes at the start of `path` that stay. The others are
                            removed with their content.
                        resent:
                          enum:
                          - VrfChange
                          - SpanningTreeRange
                          - WholeEntry
                          type: string
                          description: The value does not differ. It is sent again because of another change, for this cause.
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  lastChangedBy:
                    maxLength: 256
                    type: string
                    description: The users that the device named for the last change that the worker did not make. Needs `--history`.
                  repairs:
                    description: Number of repairs in quick succession. The worker backs off as it grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the last repair.
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Earliest time of the next repair.
                  changeDigest:
                    maxLength: 256
                    type: string
                    description: Identifies the values that the last change has set, and those that they replaced.
                  changeResends:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: How often that change was found undone as a whole, and was sent again. The worker does that
                      at most twice.
                type: object
              history:
                description: The last ten writes, newest first.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      description: Time of the write.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      description: Generation of the spec that was written.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                      description: Commit that introduced that spec.
                    signer:
                      description: Person who signed that commit.
                      maxLength: 256
                      type: string
                    trigger:
                      description: 'Cause of the write: a changed spec, drift on the device, a changed Secret, or a failure
                        on another device.'
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      - Undo
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          description: Number of nodes to create.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          description: Number of values to change.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          description: Number of nodes to remove.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          description: Number of entries to move within an ordered list.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: Number of CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      description: Result of the write. After `Blocked` the change did not stay, and is sent again; that happens
                        at most twice.
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
                      description: CamelCase reason for the result.
                      maxLength: 128
                      type: string
                  required:
                  - at
                  - generation
                  - result
                  type: object
                maxItems: 10
                type: array
              cli:
                description: Delivery state of each CLI block.
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block in `spec.cli`.
                      maxLength: 253
                      minLength: 1
                      type: string
                    digest:
                      description: Digest of the content that `state` refers to.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    state:
                      description: Delivery state. `Unknown` means that the block was sent but no reply arrived.
                      enum:
                      - Pending
                      - Sending
                      - Sent
                      - Failed
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the block reached this state.
                  required:
                  - name
                  - digest
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              plan:
                description: The changes that the worker would make, as of its last read of the device. Also published in
                  `report` mode.
                properties:
                  generation:
                    description: Generation of the spec that the plan was computed for.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Digest of exactly these changes. A consent annotation refers to it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        description: Number of nodes to create.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        description: Number of values to change.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        description: Number of nodes to remove.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        description: Number of entries to move within an ordered list.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: Number of CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    description: Number of list entries that this object owned before the plan.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    description: Number of owned list entries that the plan removes or empties.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  restored:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: Number of changes that write back what the device had before Git changed it.
                  consentsNeeded:
                    description: Consents that this plan needs, whether or not they have been given.
                    items:
                      enum:
                      - MassRemoval
                      - ManagementChange
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  harmless:
                    type: boolean
                    description: The changes cannot disturb traffic, so they may be written at the same time as those of a
                      neighbor.
                  savesStartup:
                    type: boolean
                    description: The write ends with a save of the whole running configuration to the startup configuration.
                  blockers:
                    items:
                      description: A reason why a plan cannot be written to the device, even with a grant.
                      properties:
                        reason:
                          description: The reason that the condition Ready has for it under `revert`.
                          maxLength: 128
                          type: string
                        message:
                          description: The cause and the fix.
                          maxLength: 1000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    description: The first 10 things that keep this plan from being written, such as a missing Secret.
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: The manager's decision on whether the worker may write to the device. Only the manager sets it.
                properties:
                  generation:
                    description: Generation of the spec that the decision applies to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write.


                      `Denied` means that Git does not declare this spec; `ReadOnly` that the drift policy is `report` or
                      `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    description: CamelCase reason for the state.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the state.
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  earlierCommits:
                    items:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    maxItems: 16
                    type: array
                    description: 'After `commit` has failed: the earlier commits, newest first, that one of its devices still
                      lacks.'
                  signer:
                    description: Person who signed that commit.
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    description: Signed consents for the current plan.
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          description: Kind of change that the consent permits.
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: Digest of the plan that the consent is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
                          description: Person who signed the consent.
                          maxLength: 256
                          type: string
                      required:
                      - type
                      - digest
                      type: object
                    maxItems: 2
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
                  secrets:
                    description: Secrets that the spec in Git references; the worker is given access to these.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 256
                    type: array
                  allowUnconfirmedWrites:
                    description: The CiscoDevice opts in to writes without a confirmed commit, both in Git and in the cluster.
                    type: boolean
                  siblingKeys:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                    description: Top-level keys that Git gives to other objects of the device. This one leaves them instead
                      of removing them.
                  needsSlot:
                    type: boolean
                    description: The device is not counted in the budgets, so the worker asks for a slot before it changes
                      the device.
                  harmlessOnly:
                    type: boolean
                    description: The slot was given without regard to the neighbors, so the worker asks again if its plan
                      is not `harmless`.
                  singleUse:
                    type: boolean
                    description: The slot ends once the device has this generation, so the worker asks for another before
                      it repairs.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: The Sync's window closes then. The worker starts no write whose rollback timer would end
                      later.
                  halt:
                    description: The failure that halts this object, or that halted it before its last change.
                    properties:
                      digest:
                        description: Identifies this failure. The consent to go on refers to it.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      commit:
                        description: Commit whose change failed.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      config:
                        description: Namespace and name of the configuration on which it failed. The object may no longer
                          exist.
                        maxLength: 317
                        type: string
                      result:
                        description: Result of the write.
                        enum:
                        - Applied
                        - Unchanged
                        - Blocked
                        - Failed
                        - RolledBack
                        type: string
                      reason:
                        description: CamelCase reason for the result.
                        maxLength: 128
                        type: string
                      at:
                        description: Time of the result.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      content:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the configuration, CLI blocks and Secret references that failed, if they are
                          known.
                      harm:
                        maxLength: 256
                        type: string
                        description: What was lost, if the change broke the network. Such a halt starts the undo on other
                          devices, and the revert.
                    required:
                    - digest
                    - commit
                    - config
                    - result
                    - at
                    type: object
                  restore:
                    enum:
                    - Held
                    - Released
                    type: string
                    description: '`Held` after a restore from a backup, until the device needs no change or a signed consent
                      names the plan.'
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: Result of applying one generation to the device. The manager uses it to pace or halt the fleet.
                properties:
                  generation:
                    description: Generation of the spec that was applied.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: 'Result of the attempt.


                      `Blocked` means that nothing was sent, for example because the device is unreachable or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer to the value that was rejected, if known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  spentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Equals `generation` after a success by a worker that obeys `singleUse` and `harmlessOnly`
                      in a grant.
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              networkCheck:
                description: The last comparison of the network before and after a write.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Degraded` means that something was lost, or that an expectation is not met.'
                    enum:
                    - Passed
                    - Degraded
                    - Unreadable
                    type: string
                  at:
                    description: Time of the comparison.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  settleSeconds:
                    description: Least time between the write and the comparison.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  compared:
                    description: Number of neighbors, interfaces and routes that were up before the write.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  findings:
                    description: The first 20 losses. With `Passed`, expectations that were unmet before too, and protocols
                      without state.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  proven:
                    description: The expectations that an earlier write has met. If one of them is down before a write, it
                      does not block it.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              checkGaps:
                description: What the check of the last write left out.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  entries:
                    description: One entry for each cause.
                    items:
                      description: Something that the check of a write left out.
                      properties:
                        cause:
                          description: Why it was left out.
                          enum:
                          - NoAnswer
                          - NoAccess
                          - Upgrading
                          - OtherWorker
                          - NotManaged
                          - TooMany
                          - Sampled
                          - StateUnreadable
                          - ChangedNearby
                          - ProtocolNotRead
                          - UnmetBefore
                          - TimerTooLong
                          - ModeReport
                          - ModeSkip
                          - CliBlocks
                          - Undo
                          type: string
                        names:
                          description: The first 20 devices, sessions or protocols. Empty for `Sampled`, and if the gap is
                            about the whole change.
                          items:
                            maxLength: 256
                            type: string
                          maxItems: 20
                          type: array
                        total:
                          description: Number of all of them.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      required:
                      - cause
                      type: object
                    maxItems: 32
                    type: array
                required:
                - generation
                type: object
                x-kubernetes-map-type: atomic
              undo:
                description: Result of undoing this device's change, after the same commit broke the network at another device.
                properties:
                  generation:
                    description: Generation of the spec that was to be taken back.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Skipped` means that nothing was sent. After `Failed`, no other device of the commit goes
                      back.'
                    enum:
                    - Undone
                    - Skipped
                    - Failed
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              ownership:
                maxLength: 524288
                type: string
                description: The leaves and list entries that this object owns on the device, encoded by the worker.
              attempt:
                maxLength: 524288
                type: string
                description: The worker's record of a write in progress; absent otherwise.
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deviceconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: DeviceConfig
    listKind: DeviceConfigList
    plural: deviceconfigs
    singular: deviceconfig
    categories:
    - gitops
    shortNames:
    - devcfg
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
    - name: Policy
      type: string
      jsonPath: .spec.driftPolicy
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Grant
      type: string
      jsonPath: .status.grant.reason
      description: Why the manager does or does not permit a write
    - name: Drift
      type: integer
      jsonPath: .status.drift.total
    - name: Checked
      type: date
      jsonPath: .status.lastDeviceCheck
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Commit
      type: string
      jsonPath: .status.lastAppliedCommit
      priority: 1
    - name: Mode
      type: string
      jsonPath: .status.transactionMode
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Configuration of one device whose driver comes from another package. Deleting it leaves the device as
          it is.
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
            description: Desired configuration of a device, and how it is enforced.
            properties:
              deviceRef:
                description: The CiscoDevice that provides the address, host key and credentials. Immutable.
                properties:
                  name:
                    description: Name of the CiscoDevice.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  replacement:
                    maximum: 2147483647
                    minimum: 1
                    type: integer
                    description: How often the hardware was replaced. A new number needs a new object, which knows nothing
                      of the old hardware.
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              source:
                description: The desired configuration.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    description: The device's resolved `configuration` mapping, with the keys of the Network as Code data
                      model.
                    type: object
                    x-kubernetes-map-type: atomic
                required:
                - inline
                type: object
              modelSource:
                description: Origin of the resolved configuration.
                properties:
                  format:
                    description: Data model that the configuration follows.
                    maxLength: 256
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                    description: Version of the upstream Network as Code module that the data was written for.
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the data.
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolved configuration, Secret references and CLI blocks, as computed by the
                      exporter.
                required:
                - format
                type: object
              yangProfile:
                description: The release and platform that `check` assumes. The worker uses what the device announces.
                properties:
                  release:
                    maxLength: 256
                    type: string
                    description: Release, as the driver names it.
                  platform:
                    maxLength: 256
                    type: string
                    description: Platform, as the driver names it.
                  extraNodes:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 512
                    type: array
                    description: YANG nodes, as `parent/name`, that the device has beyond the model of its release. The worker
                      writes them too.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and repairs drift, `report` only reads, `pause` does not
                  connect.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time, plus the time of the checks.
                maximum: 3600
                minimum: 120
                type: integer
              checks:
                description: How the device's neighbors and interfaces are compared before and after a write.
                properties:
                  mode:
                    default: report
                    description: '`undo` takes back a change that loses something, `report` only reports the loss, `skip`
                      reads nothing.


                      `undo-fleet` also takes back a confirmed change if its commit then breaks the network at another device.'
                    enum:
                    - undo
                    - undo-fleet
                    - report
                    - skip
                    type: string
                  settleSeconds:
                    maximum: 480
                    minimum: 1
                    type: integer
                    description: Time between the write and the comparison. Defaults to the longest hold time of the device's
                      neighbors.
                  ignore:
                    description: Neighbors and interfaces that may be lost. An interface includes the neighbors that the device
                      reports on it.
                    items:
                      maxLength: 100
                      minLength: 1
                      pattern: ^[^\x00-\x20\x7f]+$
                      type: string
                    maxItems: 256
                    type: array
                  expect:
                    description: What must be up after a write, even if it was not before.
                    items:
                      description: A neighbor, interface, route or ping that must work after a write.
                      properties:
                        type:
                          description: The protocol of a neighbor, `Interface`, `Route`, or `Ping` for an address that must
                            answer the device.
                          enum:
                          - BGP
                          - OSPF
                          - ISIS
                          - EIGRP
                          - BFD
                          - HSRP
                          - VRRP
                          - LACP
                          - LLDP
                          - CDP
                          - Interface
                          - Route
                          - Ping
                          type: string
                        name:
                          description: A neighbor by its address, its ID or the local interface; an interface; a prefix; or
                            a virtual or pinged address.
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                        vrf:
                          maxLength: 100
                          minLength: 1
                          pattern: ^[^\x00-\x20\x7f]+$
                          type: string
                          description: VRF of a BGP neighbor, a route or a ping. Defaults to the global table.
                        minPrefixes:
                          maximum: 100000000
                          minimum: 1
                          type: integer
                          description: Least number of prefixes that are accepted from a BGP neighbor, in one address family.
                      required:
                      - type
                      - name
                      type: object
                    maxItems: 256
                    type: array
                  group:
                    description: Configurations that are written at the same time, and confirmed on all their devices or on
                      none.
                    properties:
                      name:
                        description: Identifies the change. All members have the same name and list.
                        maxLength: 100
                        minLength: 1
                        pattern: ^[^\x00-\x20\x7f]+$
                        type: string
                      members:
                        description: Names of the IOSXEConfigs and IOSXRConfigs in this namespace, including this one.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 8
                        minItems: 2
                        type: array
                        x-kubernetes-list-type: set
                    required:
                    - name
                    - members
                    type: object
                type: object
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              acceptUnverified:
                description: Keys whose values the device is known not to show after a write, as the status names them.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 256
                type: array
              secretRefs:
                description: Configuration values that the worker reads from Secrets.
                items:
                  description: A configuration value taken from a Secret of type `config.cisco.vk/secret` in the same namespace.
                  properties:
                    pointer:
                      description: JSON pointer to the value in `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      description: Name of the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret that holds the value.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - pointer
                  - name
                  - key
                  type: object
                maxItems: 256
                type: array
                x-kubernetes-list-map-keys:
                - pointer
                x-kubernetes-list-type: map
              cli:
                description: CLI blocks, sent in this order after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block, unique in this object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
                      description: CLI commands to send. Changing the content sends the block again.
                      maxLength: 60000
                      minLength: 1
                      type: string
                  required:
                  - name
                  - content
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              removals:
                items:
                  description: Values that were deleted from the data before they were owned, and that the device is to lose.
                  properties:
                    commit:
                      maxLength: 256
                      type: string
                      description: A commit whose data had the values.
                    inline:
                      x-kubernetes-preserve-unknown-fields: true
                      description: That part of the earlier data, without secrets. What `source.inline` lacks is removed,
                        if the device has it as here.
                      type: object
                      x-kubernetes-map-type: atomic
                  required:
                  - inline
                  type: object
                maxItems: 64
                type: array
                description: What `commit --deleted-values remove` chose to remove. Each item is carried out once.
              driver:
                description: The driver that reads the data, which must be that of the CiscoDevice. Immutable.
                maxLength: 63
                minLength: 1
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - deviceRef
            - source
            - driver
            type: object
            x-kubernetes-validations:
            - message: deviceRef.replacement cannot change in place
              rule: '(has(self.deviceRef.replacement) ? self.deviceRef.replacement : 0) == (has(oldSelf.deviceRef.replacement)
                ? oldSelf.deviceRef.replacement : 0)'
          status:
            description: State of the device relative to the spec.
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
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
                description: Summary of the device's state.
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: Commit of the spec that was last applied to the device.
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Hash of the spec that was last applied to the device.
              lastDeviceCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: When the device was last read. While nothing changes, this is updated once an hour, not after
                  every check.
              deviceRelease:
                maxLength: 256
                type: string
                description: IOS-XE release that the device runs.
              devicePlatform:
                maxLength: 256
                type: string
                description: Platform that the device announces. It decides which keys exist, and their defaults.
              deviceExtraNodes:
                items:
                  maxLength: 256
                  type: string
                maxItems: 512
                type: array
                description: YANG nodes beyond the model of that release and platform, which the device shows or `yangProfile`
                  declares.
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              retained:
                description: The first 10 entries that were removed from Git but are kept because they hold unmanaged configuration.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              rewritten:
                description: The first 10 values that the device keeps in another form. `observed` is that form, or its YANG
                  path.
                items:
                  description: One difference between Git and the device, or a value that is sent along with one. Secrets
                    are redacted.
                  properties:
                    operation:
                      description: Operation that would repair the difference.
                      enum:
                      - create
                      - update
                      - remove
                      - move
                      type: string
                    pointer:
                      description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                      maxLength: 1024
                      type: string
                    path:
                      description: YANG path of the node.
                      maxLength: 1024
                      type: string
                    desired:
                      maxLength: 128
                      type: string
                      description: Value in Git, truncated.
                    observed:
                      maxLength: 128
                      type: string
                      description: Value on the device, truncated.
                    restores:
                      type: boolean
                      description: The data has left Git, and `desired` is what the device had before that data changed it.
                    unverified:
                      type: boolean
                      description: The value was written and did not come back. It is not sent again until it changes in Git
                        or on the device.
                    secret:
                      type: boolean
                      description: The value is a secret, which the write sets, replaces or removes.
                    keptSteps:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: For a removal, the number of nodes at the start of `path` that stay. The others are removed
                        with their content.
                    resent:
                      enum:
                      - VrfChange
                      - SpanningTreeRange
                      - WholeEntry
                      type: string
                      description: The value does not differ. It is sent again because of another change, for this cause.
                  required:
                  - operation
                  type: object
                maxItems: 10
                type: array
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                description: State of each top-level key of the configuration.
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      description: Top-level key of the configuration, such as `vlan`.
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      description: State of this key on the device.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Number of differences between Git and the device.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              drift:
                description: Differences found by the last check.
                properties:
                  total:
                    description: Total number of differences and of values that are sent along with them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: At most 50 of them. Secrets are the last to be left out.
                    items:
                      description: One difference between Git and the device, or a value that is sent along with one. Secrets
                        are redacted.
                      properties:
                        operation:
                          description: Operation that would repair the difference.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`. Empty for a node that was removed from Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path of the node.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                          description: Value in Git, truncated.
                        observed:
                          maxLength: 128
                          type: string
                          description: Value on the device, truncated.
                        restores:
                          type: boolean
                          description: The data has left Git, and `desired` is what the device had before that data changed
                            it.
                        unverified:
                          type: boolean
                          description: The value was written and did not come back. It is not sent again until it changes
                            in Git or on the device.
                        secret:
                          type: boolean
                          description: The value is a secret, which the write sets, replaces or removes.
                        keptSteps:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                          description: For a removal, the number of nodes at the start of `path` that stay. The others are
                            removed with their content.
                        resent:
                          enum:
                          - VrfChange
                          - SpanningTreeRange
                          - WholeEntry
                          type: string
                          description: The value does not differ. It is sent again because of another change, for this cause.
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  lastChangedBy:
                    maxLength: 256
                    type: string
                    description: The users that the device named for the last change that the worker did not make. Needs `--history`.
                  repairs:
                    description: Number of repairs in quick succession. The worker backs off as it grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time of the last repair.
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Earliest time of the next repair.
                  changeDigest:
                    maxLength: 256
                    type: string
                    description: Identifies the values that the last change has set, and those that they replaced.
                  changeResends:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: How often that change was found undone as a whole, and was sent again. The worker does that
                      at most twice.
                type: object
              history:
                description: The last ten writes, newest first.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      description: Time of the write.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      description: Generation of the spec that was written.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                      description: Commit that introduced that spec.
                    signer:
                      description: Person who signed that commit.
                      maxLength: 256
                      type: string
                    trigger:
                      description: 'Cause of the write: a changed spec, drift on the device, a changed Secret, or a failure
                        on another device.'
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      - Undo
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          description: Number of nodes to create.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          description: Number of values to change.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          description: Number of nodes to remove.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          description: Number of entries to move within an ordered list.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: Number of CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      description: Result of the write. After `Blocked` the change did not stay, and is sent again; that happens
                        at most twice.
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
                      description: CamelCase reason for the result.
                      maxLength: 128
                      type: string
                  required:
                  - at
                  - generation
                  - result
                  type: object
                maxItems: 10
                type: array
              cli:
                description: Delivery state of each CLI block.
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
                      description: Name of the block in `spec.cli`.
                      maxLength: 253
                      minLength: 1
                      type: string
                    digest:
                      description: Digest of the content that `state` refers to.
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    state:
                      description: Delivery state. `Unknown` means that the block was sent but no reply arrived.
                      enum:
                      - Pending
                      - Sending
                      - Sent
                      - Failed
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the block reached this state.
                  required:
                  - name
                  - digest
                  - state
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              plan:
                description: The changes that the worker would make, as of its last read of the device. Also published in
                  `report` mode.
                properties:
                  generation:
                    description: Generation of the spec that the plan was computed for.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Digest of exactly these changes. A consent annotation refers to it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        description: Number of nodes to create.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        description: Number of values to change.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        description: Number of nodes to remove.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        description: Number of entries to move within an ordered list.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: Number of CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    description: Number of list entries that this object owned before the plan.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    description: Number of owned list entries that the plan removes or empties.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  restored:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                    description: Number of changes that write back what the device had before Git changed it.
                  consentsNeeded:
                    description: Consents that this plan needs, whether or not they have been given.
                    items:
                      enum:
                      - MassRemoval
                      - ManagementChange
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  harmless:
                    type: boolean
                    description: The changes cannot disturb traffic, so they may be written at the same time as those of a
                      neighbor.
                  savesStartup:
                    type: boolean
                    description: The write ends with a save of the whole running configuration to the startup configuration.
                  blockers:
                    items:
                      description: A reason why a plan cannot be written to the device, even with a grant.
                      properties:
                        reason:
                          description: The reason that the condition Ready has for it under `revert`.
                          maxLength: 128
                          type: string
                        message:
                          description: The cause and the fix.
                          maxLength: 1000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    description: The first 10 things that keep this plan from being written, such as a missing Secret.
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: The manager's decision on whether the worker may write to the device. Only the manager sets it.
                properties:
                  generation:
                    description: Generation of the spec that the decision applies to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write.


                      `Denied` means that Git does not declare this spec; `ReadOnly` that the drift policy is `report` or
                      `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    description: CamelCase reason for the state.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the state.
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  earlierCommits:
                    items:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    maxItems: 16
                    type: array
                    description: 'After `commit` has failed: the earlier commits, newest first, that one of its devices still
                      lacks.'
                  signer:
                    description: Person who signed that commit.
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    description: Signed consents for the current plan.
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          description: Kind of change that the consent permits.
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: Digest of the plan that the consent is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
                          description: Person who signed the consent.
                          maxLength: 256
                          type: string
                      required:
                      - type
                      - digest
                      type: object
                    maxItems: 2
                    type: array
                    x-kubernetes-list-map-keys:
                    - type
                    x-kubernetes-list-type: map
                  secrets:
                    description: Secrets that the spec in Git references; the worker is given access to these.
                    items:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    maxItems: 256
                    type: array
                  allowUnconfirmedWrites:
                    description: The CiscoDevice opts in to writes without a confirmed commit, both in Git and in the cluster.
                    type: boolean
                  siblingKeys:
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                    description: Top-level keys that Git gives to other objects of the device. This one leaves them instead
                      of removing them.
                  needsSlot:
                    type: boolean
                    description: The device is not counted in the budgets, so the worker asks for a slot before it changes
                      the device.
                  harmlessOnly:
                    type: boolean
                    description: The slot was given without regard to the neighbors, so the worker asks again if its plan
                      is not `harmless`.
                  singleUse:
                    type: boolean
                    description: The slot ends once the device has this generation, so the worker asks for another before
                      it repairs.
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: The Sync's window closes then. The worker starts no write whose rollback timer would end
                      later.
                  halt:
                    description: The failure that halts this object, or that halted it before its last change.
                    properties:
                      digest:
                        description: Identifies this failure. The consent to go on refers to it.
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      commit:
                        description: Commit whose change failed.
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                      config:
                        description: Namespace and name of the configuration on which it failed. The object may no longer
                          exist.
                        maxLength: 317
                        type: string
                      result:
                        description: Result of the write.
                        enum:
                        - Applied
                        - Unchanged
                        - Blocked
                        - Failed
                        - RolledBack
                        type: string
                      reason:
                        description: CamelCase reason for the result.
                        maxLength: 128
                        type: string
                      at:
                        description: Time of the result.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      content:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: Digest of the configuration, CLI blocks and Secret references that failed, if they are
                          known.
                      harm:
                        maxLength: 256
                        type: string
                        description: What was lost, if the change broke the network. Such a halt starts the undo on other
                          devices, and the revert.
                    required:
                    - digest
                    - commit
                    - config
                    - result
                    - at
                    type: object
                  restore:
                    enum:
                    - Held
                    - Released
                    type: string
                    description: '`Held` after a restore from a backup, until the device needs no change or a signed consent
                      names the plan.'
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: Result of applying one generation to the device. The manager uses it to pace or halt the fleet.
                properties:
                  generation:
                    description: Generation of the spec that was applied.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: 'Result of the attempt.


                      `Blocked` means that nothing was sent, for example because the device is unreachable or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    description: CamelCase reason for the result.
                    maxLength: 128
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer to the value that was rejected, if known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  spentGeneration:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                    description: Equals `generation` after a success by a worker that obeys `singleUse` and `harmlessOnly`
                      in a grant.
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              networkCheck:
                description: The last comparison of the network before and after a write.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Degraded` means that something was lost, or that an expectation is not met.'
                    enum:
                    - Passed
                    - Degraded
                    - Unreadable
                    type: string
                  at:
                    description: Time of the comparison.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  settleSeconds:
                    description: Least time between the write and the comparison.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  compared:
                    description: Number of neighbors, interfaces and routes that were up before the write.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  findings:
                    description: The first 20 losses. With `Passed`, expectations that were unmet before too, and protocols
                      without state.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 20
                    type: array
                  proven:
                    description: The expectations that an earlier write has met. If one of them is down before a write, it
                      does not block it.
                    items:
                      maxLength: 256
                      type: string
                    maxItems: 256
                    type: array
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              checkGaps:
                description: What the check of the last write left out.
                properties:
                  generation:
                    description: Generation of the spec that was written.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  entries:
                    description: One entry for each cause.
                    items:
                      description: Something that the check of a write left out.
                      properties:
                        cause:
                          description: Why it was left out.
                          enum:
                          - NoAnswer
                          - NoAccess
                          - Upgrading
                          - OtherWorker
                          - NotManaged
                          - TooMany
                          - Sampled
                          - StateUnreadable
                          - ChangedNearby
                          - ProtocolNotRead
                          - UnmetBefore
                          - TimerTooLong
                          - ModeReport
                          - ModeSkip
                          - CliBlocks
                          - Undo
                          type: string
                        names:
                          description: The first 20 devices, sessions or protocols. Empty for `Sampled`, and if the gap is
                            about the whole change.
                          items:
                            maxLength: 256
                            type: string
                          maxItems: 20
                          type: array
                        total:
                          description: Number of all of them.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      required:
                      - cause
                      type: object
                    maxItems: 32
                    type: array
                required:
                - generation
                type: object
                x-kubernetes-map-type: atomic
              undo:
                description: Result of undoing this device's change, after the same commit broke the network at another device.
                properties:
                  generation:
                    description: Generation of the spec that was to be taken back.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Skipped` means that nothing was sent. After `Failed`, no other device of the commit goes
                      back.'
                    enum:
                    - Undone
                    - Skipped
                    - Failed
                    type: string
                  message:
                    description: Human-readable explanation of the result.
                    maxLength: 1000
                    type: string
                  at:
                    description: Time of the result.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - generation
                - result
                - at
                type: object
                x-kubernetes-map-type: atomic
              ownership:
                maxLength: 524288
                type: string
                description: The leaves and list entries that this object owns on the device, encoded by the worker.
              attempt:
                maxLength: 524288
                type: string
                description: The worker's record of a write in progress; absent otherwise.
            type: object
            x-kubernetes-map-type: atomic
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkcontrollers.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: cisco.vk
  names:
    kind: NetworkController
    listKind: NetworkControllerList
    plural: networkcontrollers
    singular: networkcontroller
    categories:
    - gitops
    shortNames:
    - netctrl
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Type
      type: string
      jsonPath: .spec.type
    - name: Endpoint
      type: string
      jsonPath: .spec.endpoint
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Version
      type: string
      jsonPath: .status.controllerVersion
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A network controller such as Catalyst Center. Deleting the object changes nothing on the controller.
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
            description: Identity, credentials and limits of the endpoint.
            properties:
              type:
                description: 'Adapter that talks to the endpoint: `catalyst-center`, `sdwan` or `nexus-dashboard`. Immutable.'
                maxLength: 63
                minLength: 1
                pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              endpoint:
                description: 'HTTPS URL of the controller. Immutable: another endpoint is another NetworkController.'
                maxLength: 2048
                pattern: ^https://[^\x00-\x20\x7f@?#/:][^\x00-\x20\x7f@?#]*$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              credentialSecretRef:
                description: Secret with `username` and `password`. It is mounted into the worker and may be rotated in place.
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
              intentSecretSources:
                description: The only Secret values that configurations may use.
                items:
                  description: A Secret value that NetworkControllerConfigs of this controller may use under an alias.
                  properties:
                    alias:
                      description: Name by which `secretRefs[].source` selects the value.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                      type: string
                    name:
                      description: Name of the Secret, in the same namespace.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
                      description: Key in the Secret.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[-._a-zA-Z0-9]+$
                      type: string
                  required:
                  - alias
                  - name
                  - key
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - alias
                x-kubernetes-list-type: map
              tls:
                description: How the certificate of the endpoint is verified.
                properties:
                  caConfigMapRef:
                    description: PEM bundle of the trusted CAs. Without it, the system's CAs are trusted.
                    properties:
                      name:
                        description: Name of the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      key:
                        description: Key in the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[-._a-zA-Z0-9]+$
                        type: string
                    required:
                    - name
                    - key
                    type: object
                  insecureSkipVerify:
                    default: false
                    description: 'Accept any certificate. For labs only: whoever intercepts the connection receives the credentials.'
                    type: boolean
                type: object
                x-kubernetes-validations:
                - message: set either caConfigMapRef or insecureSkipVerify, not both
                  rule: '!(has(self.caConfigMapRef) && has(self.insecureSkipVerify) && self.insecureSkipVerify)'
              deviceAdoption:
                description: Creation of CiscoDevices from the controller's inventory.
                properties:
                  enabled:
                    default: false
                    description: Create and update a CiscoDevice for each supported device.
                    type: boolean
                  prunePolicy:
                    enum:
                    - Retain
                    - Delete
                    type: string
                    description: Another spelling of `removal.policy`, in which `Delete` means `Prune`.
                  removal:
                    description: What happens to an adopted CiscoDevice whose switch has left its fabric.
                    properties:
                      policy:
                        enum:
                        - Retain
                        - Prune
                        type: string
                        description: '`Prune` deletes the CiscoDevice. Unset, it is `Retain`.'
                      gracePeriod:
                        default: 24h
                        description: How long the switch must be missing before its CiscoDevice is deleted.
                        maxLength: 20
                        minLength: 2
                        pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                        type: string
                        x-kubernetes-validations:
                        - message: must be between 10m and 720h
                          rule: duration(self) >= duration('10m') && duration(self) <= duration('720h')
                      maxPrunePercent:
                        default: 25
                        description: Nothing is deleted while more than this share of the adopted devices is due. One device
                          is always allowed.
                        maximum: 100
                        minimum: 1
                        type: integer
                    type: object
                  defaults:
                    description: Access settings of adopted CiscoDevices. The worker copies the names and never reads the
                      Secrets.
                    properties:
                      username:
                        description: User name on the devices.
                        maxLength: 128
                        minLength: 1
                        type: string
                      credentialSecretRef:
                        description: Secret with the credentials of the devices.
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
                      tls:
                        description: The `spec.tls` of adopted CiscoDevices.
                        properties:
                          enabled:
                            type: boolean
                            description: Copied to `tls.enabled` of the CiscoDevice.
                          insecureSkipVerify:
                            type: boolean
                            description: Copied to `tls.insecureSkipVerify` of the CiscoDevice.
                          secretRef:
                            description: Copied to `tls.secretRef` of the CiscoDevice.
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
                        type: object
                    required:
                    - username
                    - credentialSecretRef
                    type: object
                  scopeOverrides:
                    description: Access settings that differ by scope.
                    items:
                      description: Access settings for the devices of one scope. A field that is not set keeps its default.
                      properties:
                        scope:
                          description: Exact name of the scope, such as a fabric.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                          type: string
                        username:
                          maxLength: 128
                          minLength: 1
                          type: string
                          description: User name on the devices.
                        credentialSecretRef:
                          description: Secret with the credentials of the devices.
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
                        tls:
                          description: The `spec.tls` of adopted CiscoDevices.
                          properties:
                            enabled:
                              type: boolean
                              description: Copied to `tls.enabled` of the CiscoDevice.
                            insecureSkipVerify:
                              type: boolean
                              description: Copied to `tls.insecureSkipVerify` of the CiscoDevice.
                            secretRef:
                              description: Copied to `tls.secretRef` of the CiscoDevice.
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
                          type: object
                      required:
                      - scope
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - scope
                    x-kubernetes-list-type: map
                type: object
                x-kubernetes-validations:
                - message: enabled needs defaults
                  rule: '!has(self.enabled) || !self.enabled || has(self.defaults)'
                - message: set either removal.policy or prunePolicy
                  rule: '!has(self.prunePolicy) || !has(self.removal) || !has(self.removal.policy)'
              preferredAPIVersion:
                maxLength: 128
                minLength: 1
                pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                type: string
                description: API version that the adapter should use.
              connection:
                description: Limits on the worker's use of the endpoint.
                properties:
                  requestTimeout:
                    default: 30s
                    description: Time limit of one request, including its reply.
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 1ms and 24h
                      rule: duration(self) >= duration('1ms') && duration(self) <= duration('24h')
                  healthCheckInterval:
                    default: 1m
                    description: Interval between health probes.
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 30s and 24h
                      rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
                  maxConcurrentRequests:
                    default: 4
                    description: Maximum number of requests in flight.
                    maximum: 64
                    minimum: 1
                    type: integer
                  rateLimit:
                    description: Token bucket for the requests to the endpoint. Defaults to 5 requests per second with a burst
                      of 10.
                    properties:
                      requestsPerSecond:
                        description: Sustained request rate.
                        maximum: 10000
                        minimum: 1
                        type: integer
                      burst:
                        description: Number of requests that may be sent at once after an idle period.
                        maximum: 10000
                        minimum: 1
                        type: integer
                    required:
                    - requestsPerSecond
                    - burst
                    type: object
                type: object
                default: {}
              paused:
                default: false
                description: Stop the worker. Status and configurations are kept.
                type: boolean
            required:
            - type
            - endpoint
            - credentialSecretRef
            type: object
          status:
            description: Observed state of the endpoint. It holds no credentials and no configuration values.
            properties:
              phase:
                enum:
                - Pending
                - Connecting
                - Ready
                - Degraded
                - Error
                - Paused
                type: string
                description: Summary of the conditions.
              observedGeneration:
                description: Generation of the spec that the status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              controllerVersion:
                description: Software version that the controller reports.
                maxLength: 128
                type: string
              apiVersion:
                description: API version in use.
                maxLength: 128
                type: string
              lastAttemptTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last health probe before the status last changed. An unchanged result is not written.
              lastSuccessfulConnectionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last successful health probe before the status last changed.
              capabilities:
                description: Features of the endpoint. The worker replaces the whole list.
                items:
                  description: A feature that the worker found at the endpoint.
                  properties:
                    name:
                      description: Name of the feature, such as `inventory`.
                      maxLength: 63
                      minLength: 1
                      type: string
                    supported:
                      description: Whether the feature worked the last time it was used.
                      type: boolean
                    message:
                      description: Counts, or why the feature is not available.
                      maxLength: 512
                      type: string
                  required:
                  - name
                  - supported
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              netAsCode:
                description: The Network as Code model that the adapter accepts.
                properties:
                  format:
                    description: Required value of `modelSource.format`.
                    maxLength: 63
                    minLength: 1
                    pattern: ^netascode-[a-z0-9]+(-[a-z0-9]+)*$
                    type: string
                  stripe:
                    description: The top-level key of a document.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z][a-z0-9_]*$
                    type: string
                  modelVersions:
                    description: Accepted values of `modelSource.modelVersion`.
                    items:
                      maxLength: 128
                      minLength: 1
                      pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                  sections:
                    description: Accepted entries of `managedSections`.
                    items:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                required:
                - format
                - stripe
                type: object
              worker:
                description: The worker of this endpoint.
                properties:
                  name:
                    description: Name of the worker's ServiceAccount, RoleBinding and ConfigMap.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  deploymentName:
                    description: Name of the worker's Deployment.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  readyReplicas:
                    description: Number of ready Pods.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                - deploymentName
                type: object
              grants:
                description: Which configs may write. Omitted if neither the controller nor a config in apply mode comes from
                  a Sync.
                properties:
                  generation:
                    description: Generation of the NetworkController that the decisions apply to.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  configs:
                    description: One entry for each config in apply mode.
                    items:
                      description: The manager's decision on whether one config in apply mode may write.
                      properties:
                        name:
                          description: Name of the NetworkControllerConfig.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        state:
                          description: '`Waiting` means that the cluster differs from Git, and `Denied` that Git does not
                            declare the write.'
                          enum:
                          - Granted
                          - Waiting
                          - Denied
                          type: string
                        message:
                          description: Why the config may not write.
                          maxLength: 1000
                          type: string
                        specDigest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the last spec that equaled the one in Git.
                        sourceDigest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the text that Git declares in the source ConfigMap.
                      required:
                      - name
                      - state
                      type: object
                    maxItems: 1024
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - generation
                type: object
              conditions:
                description: Ready, EndpointUnique, AdapterAvailable, WorkerAvailable, Authenticated and APICompatible.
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
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: networkcontrollerconfigs.config.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: config.cisco.vk
  names:
    kind: NetworkControllerConfig
    listKind: NetworkControllerConfigList
    plural: networkcontrollerconfigs
    singular: networkcontrollerconfig
    categories:
    - gitops
    shortNames:
    - nccfg
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Controller
      type: string
      jsonPath: .spec.controllerRef.name
    - name: Scope
      type: string
      jsonPath: .spec.scope
    - name: Mode
      type: string
      jsonPath: .spec.mode
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Drift
      type: integer
      jsonPath: .status.driftCount
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Checked
      type: date
      jsonPath: .status.lastControllerCheck
      priority: 1
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Network as Code intent for a NetworkController. By default it is only compared, and deleting it changes
          nothing.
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
            description: Desired configuration of some sections of a controller, and how it is enforced.
            properties:
              controllerRef:
                description: Reference to a NetworkController in the same namespace.
                properties:
                  name:
                    description: Name of the NetworkController. Immutable.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                    x-kubernetes-validations:
                    - message: must not change
                      rule: self == oldSelf
                required:
                - name
                type: object
              scope:
                default: global
                description: Part of the controller that this object describes. Each section of a scope has one owner. Immutable.
                maxLength: 253
                minLength: 1
                pattern: ^[A-Za-z0-9][A-Za-z0-9._:/-]*$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              managedSections:
                description: Sections of the document that are compared and, in apply mode, written. Others are ignored.
                items:
                  maxLength: 63
                  minLength: 1
                  pattern: ^[a-z][a-z0-9_]*$
                  type: string
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              source:
                description: The resolved document. Its only top-level key is that of the model, such as `catalyst_center`.
                properties:
                  inline:
                    x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-map-type: atomic
                    description: The document itself.
                  configMapRef:
                    description: A ConfigMap key that holds the document as YAML or JSON.
                    properties:
                      name:
                        description: Name of the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      key:
                        description: Key in the ConfigMap.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[-._a-zA-Z0-9]+$
                        type: string
                    required:
                    - name
                    - key
                    type: object
                type: object
                x-kubernetes-validations:
                - message: set exactly one of inline and configMapRef
                  rule: has(self.inline) != has(self.configMapRef)
              modelSource:
                description: Data model and origin of the document.
                properties:
                  format:
                    description: Data model, such as `netascode-catalyst-center`.
                    maxLength: 63
                    minLength: 1
                    pattern: ^netascode-[a-z0-9]+(-[a-z0-9]+)*$
                    type: string
                  modelVersion:
                    description: Version of the data model. The adapter must be qualified for it.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                    type: string
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Files, defaults and templates are already merged; the worker expands nothing.
                    type: boolean
                  schemaDigest:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Digest of the schema that the document was validated against.
                  exporter:
                    maxLength: 256
                    type: string
                    description: Name of the tool that resolved the document.
                  sourceRevision:
                    maxLength: 256
                    type: string
                    description: Revision of the data that the document was resolved from.
                required:
                - format
                - modelVersion
                type: object
              moduleArguments:
                x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-map-type: atomic
                description: Arguments of the project's Terraform module, such as `managed_sites`. An unknown one forbids
                  apply mode.
              secretRefs:
                description: Values of the document that come from Secrets.
                items:
                  description: A value of the document that the worker takes from a Secret.
                  properties:
                    section:
                      description: One of `managedSections`.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    path:
                      description: JSON pointer to the value, relative to the section.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    source:
                      description: An alias in `intentSecretSources` of the NetworkController.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z]([a-z0-9-]*[a-z0-9])?$
                      type: string
                  required:
                  - section
                  - path
                  - source
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - section
                - path
                x-kubernetes-list-type: map
              driftDetectInterval:
                default: 5m
                description: Interval between comparisons with the controller.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 720h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('720h')
              mode:
                default: report
                description: '`report` only reads. `apply` also writes, and is refused if the adapter is not qualified for
                  it.'
                enum:
                - report
                - apply
                type: string
              prunePolicy:
                default: Retain
                description: In apply mode, `Delete` removes entries that this object owns and that the document no longer
                  has.
                enum:
                - Retain
                - Delete
                type: string
              deletionPolicy:
                default: Retain
                description: In apply mode, `Delete` removes the entries that this object owns when the object is deleted.
                enum:
                - Retain
                - Delete
                type: string
              ownershipPolicy:
                enum:
                - Created
                - Declared
                type: string
                description: This object owns the entries that it created. With `Declared`, also those that it found in apply
                  mode.
              writeOnlyPolicy:
                enum:
                - OnChange
                - Send
                type: string
                description: Passwords and day-N templates of existing entries are sent when they change. `Send` also sends
                  them once.
              taskTimeout:
                default: 30m
                description: Time limit of an asynchronous task on the controller.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1ms and 720h
                  rule: duration(self) >= duration('1ms') && duration(self) <= duration('720h')
            required:
            - controllerRef
            - managedSections
            - source
            - modelSource
            type: object
            x-kubernetes-validations:
            - message: the section of each entry of secretRefs must be in managedSections
              rule: '!has(self.secretRefs) || self.secretRefs.all(ref, ref.section in self.managedSections)'
          status:
            description: Result of the last comparison and of the last write.
            properties:
              phase:
                enum:
                - Pending
                - Validating
                - Planning
                - Applying
                - Waiting
                - Verifying
                - InSync
                - Drifted
                - Failed
                - Paused
                - LeaseBlocked
                type: string
                description: Summary of the conditions.
              observedGeneration:
                description: Generation of the spec that the status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the managed sections, without secret values, at the last verified apply.
              lastObservedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: Digest of the document and of the list of differences. Without drift it is that of the document.
              lastAppliedTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last verified apply.
              lastControllerCheck:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time of the last comparison that changed the status. An unchanged result is not written.
              controllerAPIVersion:
                description: API version that the comparison used.
                maxLength: 128
                type: string
              lastAppliedSourceRevision:
                description: '`modelSource.sourceRevision` at the last verified apply.'
                maxLength: 256
                type: string
              sectionStatus:
                description: State of each managed section.
                items:
                  description: State of one managed section.
                  properties:
                    name:
                      description: Name of the section.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    state:
                      description: Result of the last comparison or write.
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - Applying
                      - ApplyError
                      - Unsupported
                      - Skipped
                      type: string
                    resourceCount:
                      description: Number of entries that the document declares in the section.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    message:
                      description: Counts, the keys that the adapter does not cover, or the cause of an error.
                      maxLength: 1024
                      type: string
                  required:
                  - name
                  - state
                  type: object
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              tasks:
                description: Changes that have failed or have not been read back yet.
                items:
                  description: A change that was submitted to the controller.
                  properties:
                    id:
                      description: ID of the controller's task, or of the entry if there is no task.
                      maxLength: 512
                      minLength: 1
                      type: string
                    section:
                      description: Section that the task changes.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    operation:
                      description: What the task does.
                      maxLength: 128
                      type: string
                    phase:
                      description: Last known state. `Unknown` never counts as success.
                      enum:
                      - Accepted
                      - Running
                      - Succeeded
                      - Failed
                      - Unknown
                      type: string
                    submittedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the task was submitted.
                    message:
                      description: Why the task failed, or why its state is unknown.
                      maxLength: 1024
                      type: string
                  required:
                  - id
                  - section
                  - phase
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              driftCount:
                description: Number of differences, including those that `drift` leaves out.
                maximum: 2147483647
                minimum: 0
                type: integer
              drift:
                description: The first 50 differences.
                items:
                  description: One difference between the document and the controller, without the values.
                  properties:
                    section:
                      description: Section of the entry.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z][a-z0-9_]*$
                      type: string
                    resource:
                      description: Kind and name of the entry.
                      maxLength: 512
                      minLength: 1
                      type: string
                    path:
                      description: JSON pointer to the value that differs.
                      maxLength: 1024
                      type: string
                    change:
                      description: What an apply would do.
                      enum:
                      - Add
                      - Update
                      - Delete
                      type: string
                    detected:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the difference was first seen.
                    message:
                      description: Further explanation.
                      maxLength: 1024
                      type: string
                  required:
                  - section
                  - resource
                  - change
                  type: object
                maxItems: 50
                type: array
              uncomparedCount:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Number of entries whose passwords or day-N templates could not be compared, and have not been
                  sent.
              uncompared:
                description: The kind and name of the first 50 of them.
                items:
                  maxLength: 512
                  type: string
                maxItems: 50
                type: array
              retained:
                description: Up to 50 entries that the last change removed from the document, and that were not deleted.
                items:
                  maxLength: 512
                  type: string
                maxItems: 50
                type: array
              lastHandledReconcileAt:
                description: The `gitops-ctl.dev/requested-at` annotation that the last finished reconcile saw.
                maxLength: 256
                type: string
              journal:
                description: Packed record of the entries that this object manages and of its unfinished changes. Do not edit
                  it.
                maxLength: 786432
                type: string
              checkpoint:
                description: Packed progress of a long comparison that has not ended, from which a restarted worker resumes.
                maxLength: 786432
                type: string
              sealedRefusals:
                description: The answer to `gitops-ctl explain --refusals`, encrypted to a key that only that command had.
                maxLength: 131072
                type: string
              conditions:
                description: Ready, IntentValid, IntentSecretsReady, AdapterAvailable, OwnershipAcquired and RemoteCleanup.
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
                maxItems: 32
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: deviceoperations.ops.cisco.vk
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ops.cisco.vk
  names:
    kind: DeviceOperation
    listKind: DeviceOperationList
    plural: deviceoperations
    singular: deviceoperation
    categories:
    - gitops
    shortNames:
    - devop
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
    - name: User
      type: string
      jsonPath: .spec.requestedBy
    - name: Command
      type: string
      jsonPath: .spec.operation.commands[0]
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Reason
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].reason
      priority: 1
    schema:
      openAPIV3Schema:
        description: 'A ping, traceroute or show command on one device, or a query of its transcript or configuration history.


          Commands such as `gitops-ctl diagnose` create it; it is never in Git.'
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
            description: The operation, its device and the user who asks for it. Immutable.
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
              operation:
                description: 'What to do: run a read-only command on the device, or return a stored transcript or configuration
                  history.'
                properties:
                  kind:
                    description: 'Kind of the operation. `ShowCommand` also covers ping and traceroute. `Transcript` returns
                      the device''s last failed

                      transaction, and sends nothing. `History` answers a question about the configuration history.'
                    enum:
                    - ShowCommand
                    - Transcript
                    - History
                    type: string
                  commands:
                    description: The one command. The worker refuses it unless the driver's allow-list has it. For the other
                      kinds it is only a label.
                    items:
                      maxLength: 200
                      minLength: 1
                      pattern: ^[A-Za-z0-9 _./:-]+$
                      type: string
                    maxItems: 1
                    minItems: 1
                    type: array
                  history:
                    description: 'For `History`: the question. `deviceRef` then only selects the network worker.'
                    properties:
                      read:
                        description: 'What to return: the entries of a period, matching lines, all entries with their content,
                          or more of an answer.

                          `Import` has the worker take a part of a restored history from the Secret `gitops-ctl-history-import`.'
                        enum:
                        - Changes
                        - Search
                        - Branch
                        - Part
                        - Import
                        type: string
                      devices:
                        description: The devices to answer for. Empty means all devices of the worker.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        maxItems: 500
                        type: array
                      since:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: 'For `Changes`: the start of the period.'
                      text:
                        description: 'For `Search`: the words that a line must have.'
                        maxLength: 200
                        type: string
                      limit:
                        default: 0
                        description: The most entries or lines to return. With 0, the worker's default applies.
                        maximum: 10000
                        minimum: 0
                        type: integer
                      refresh:
                        default: false
                        description: Read the named devices first.
                        type: boolean
                      answer:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: 'For `Part`: the digest of an answer that did not fit into one output.'
                      part:
                        default: 0
                        description: 'For `Part`: the number of the part, counted from 0.'
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    required:
                    - read
                    type: object
                required:
                - kind
                - commands
                type: object
              requestedBy:
                description: The user who creates the object. An admission policy denies any name but the authenticated one.
                maxLength: 1024
                minLength: 1
                type: string
              ttlSecondsAfterFinished:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: The worker deletes the object this long after it has ended. Without it, or with 0, the object
                  stays.
            required:
            - deviceRef
            - operation
            - requestedBy
            type: object
            x-kubernetes-validations:
            - message: must not change
              rule: self == oldSelf
          status:
            description: Progress and result. Only the network worker writes it.
            properties:
              phase:
                enum:
                - Pending
                - Running
                - Succeeded
                - Failed
                type: string
                description: '`Running` is stored before the device is contacted, so that a command is never sent twice.'
              observedGeneration:
                description: Generation of the object that the status is for.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              startTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the phase became `Running`.
              completionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Time at which the operation ended.
              message:
                description: What the operation waits for, or why it failed.
                maxLength: 1000
                type: string
              outputs:
                description: The output of the command, if the device answered.
                items:
                  description: What the device answered.
                  properties:
                    command:
                      description: The command as it was sent, with its abbreviations written out.
                      maxLength: 200
                      minLength: 1
                      pattern: ^[A-Za-z0-9 _./:-]+$
                      type: string
                    output:
                      description: The output, with secrets masked.
                      maxLength: 262144
                      type: string
                    truncated:
                      description: The end of the output is missing.
                      type: boolean
                    redacted:
                      description: A part of the output is masked.
                      type: boolean
                  required:
                  - command
                  type: object
                maxItems: 1
                type: array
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-informers
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
  - expression: '!variables.isManager || variables.changed.all(name, name == ''grant'')'
    message: the manager writes only status.grant
    reason: Forbidden
  - expression: '!variables.isWorker || !(''grant'' in variables.changed)'
    message: status.grant is written by the manager only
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
    app.kubernetes.io/version: 0.3.0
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
  - expression: '!variables.isManager || size(variables.ofWorker) == 0'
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
      ''restored''] : request.resource.resource == ''talosmachines'' ? [''observed''] : [''prepared'']'
  - name: ofManager
    expression: 'request.resource.resource == ''talosoperations'' ? [''observedGeneration'', ''phase'', ''step'', ''operation'',
      ''clocks'', ''requests'', ''baseline'', ''confirmed'', ''machines'', ''conditions'', ''pullRequest''] : request.resource.resource
      == ''talosmachines'' ? [''observedGeneration'', ''rebootPaths'', ''conditions''] : [''observedGeneration'', ''lock'',
      ''maintenance'', ''conditions'']'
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
    app.kubernetes.io/version: 0.3.0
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
        image: gitops-ctl:0.3.0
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
