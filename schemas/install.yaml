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
      description: Commit that the cluster shows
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
        description: A folder of a verified source, kept equal to the cluster.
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
            description: What is applied, as whom, and how strictly.
            properties:
              sourceRef:
                description: Where the documents come from.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              path:
                description: Folder of the documents, relative to the root; empty for the root.
                maxLength: 1024
                pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                type: string
              targetNamespace:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
                description: Namespace of namespaced documents that name none.
              serviceAccountName:
                description: Every apply, prune and Secret read is made as this ServiceAccount of the same namespace.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              kubeConfigSecretRef:
                description: Sends the documents to another cluster; the ServiceAccount is then one there.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  key:
                    default: kubeconfig
                    maxLength: 253
                    minLength: 1
                    pattern: ^[-._a-zA-Z0-9]+$
                    type: string
                required:
                - name
                type: object
              interval:
                default: 10m
                description: Time between two safety comparisons; changes and drift do not wait for it.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              prune:
                description: Removal of objects that left Git.
                properties:
                  enabled:
                    default: false
                    description: 'False: they stay and are listed as kept.'
                    type: boolean
                  maxPercent:
                    default: 25
                    description: Largest share of the inventory that goes without a consent, once more than five objects would
                      go.
                    maximum: 100
                    minimum: 0
                    type: integer
                  allowEmpty:
                    default: false
                    description: 'True: an empty set of documents may remove everything without a consent.'
                    type: boolean
                  delay:
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 0s and 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                    description: How long a removal stays pending, so that a mistaken commit can be taken back; no time when
                      left out.
                  skipSafeguards:
                    description: 'Safeguards to switch off: the consent for volumes and for CRDs with objects, keeping what
                      is in use, the keep marks of other tools.'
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
                description: What happens to the objects when the Sync is deleted.
                enum:
                - Orphan
                - Delete
                type: string
              drift:
                default: Correct
                description: Whether a foreign change is repaired or only shown.
                enum:
                - Correct
                - Report
                type: string
              onDocumentError:
                default: HoldObject
                description: Whether a document error holds its object, or everything.
                enum:
                - HoldObject
                - HoldUnit
                type: string
              dryRun:
                default: false
                description: A dry run of each stage before its apply.
                type: boolean
              dependsOn:
                description: Syncs of the same namespace that must be Ready at their newest revision.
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
                description: Ready only when every object is healthy.
                type: boolean
              timeout:
                default: 5m
                description: How long objects may take to become healthy.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              healthChecks:
                description: Objects to wait for, and CEL rules of health.
                items:
                  description: The health of one object, or the meaning of health for a kind.
                  properties:
                    group:
                      description: API group; empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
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
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: 'Waited for by name; left out: the expressions hold for every object of the kind.'
                    inProgress:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked first.
                    failed:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked second.
                    current:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL over `object`; asked last.
                  required:
                  - kind
                  type: object
                  x-kubernetes-validations:
                  - message: give a name, or the expression current, or both
                    rule: has(self.name) || has(self.current)
                  - message: inProgress and failed need the expression current beside them
                    rule: has(self.current) || !(has(self.inProgress) || has(self.failed))
                maxItems: 64
                type: array
              suspend:
                default: false
                description: No apply, no prune, no drift repair.
                type: boolean
            required:
            - sourceRef
            - serviceAccountName
            type: object
          status:
            description: What was tried, what is in the cluster, and what waits.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: The last `requested-at` annotation that was answered.
              lastAttemptedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              lastAppliedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              counts:
                description: Objects of the Sync as the last finished pass left them; while a pass is at work, the numbers
                  are those before it.
                properties:
                  objects:
                    description: Declared in the revision of that pass.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  applied:
                    description: In the cluster as declared.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  held:
                    description: Held back; see `held`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  drifted:
                    description: Different in the cluster; see `drift`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  unhealthy:
                    description: Not, or not yet, healthy.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  kept:
                    description: No longer declared, and kept on purpose or until nothing uses them.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  terminating:
                    description: Pruned, and not gone yet.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
              inventory:
                description: 'The Inventory objects of the Sync: `<name>-0` and following.'
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  shards:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                type: object
              held:
                description: The first fifty; `counts.held` is the number.
                items:
                  description: One object that stays as it is in the cluster, and why.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    reason:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      maxLength: 1000
                      type: string
                    file:
                      maxLength: 4096
                      type: string
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    since:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - reason
                  - since
                  type: object
                maxItems: 50
                type: array
              drift:
                description: The first fifty; `counts.drifted` is the number.
                items:
                  description: One object whose live state differs from what was applied.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    change:
                      enum:
                      - Missing
                      - Changed
                      type: string
                    pointers:
                      description: Declared fields that differ; values are never shown here.
                      items:
                        maxLength: 512
                        type: string
                      maxItems: 20
                      type: array
                    more:
                      description: Fields that differ beside these.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    manager:
                      description: Field manager that wrote last, when it is known.
                      maxLength: 256
                      type: string
                    since:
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
              lastPrune:
                description: The last removal that was carried out; a consent for its set is spent with it.
                properties:
                  digest:
                    description: Digest of the set, as the annotation allow-prune names it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  count:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  consentCommit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced the consent, when one was needed.
                required:
                - digest
                - count
                - at
                type: object
              recreated:
                description: The last fifty, the newest first.
                items:
                  description: An object that was deleted and made again under a signed consent, which is spent with it.
                  properties:
                    object:
                      maxLength: 640
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object that went, as the annotation recreate names it.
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
        description: Which objects a Sync may have in its cluster; written by the manager only.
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
            description: One shard of the record.
            properties:
              owner:
                description: Whose objects these are.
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
                    description: '`<UID of kube-system>/<namespace>/<GitSource>/<Sync>`.'
                    maxLength: 700
                    minLength: 1
                    type: string
                required:
                - sync
                - uid
                - id
                type: object
              shard:
                maximum: 9999
                minimum: 0
                type: integer
              entries:
                items:
                  description: One object that may exist.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    version:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: Empty until the object was seen.
                      maxLength: 64
                      pattern: ^[-0-9a-zA-Z]*$
                      type: string
                    declaredDigest:
                      description: Of what Git declares.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    appliedDigest:
                      description: Of the live values of the declared fields, as the server returned them.
                      maxLength: 71
                      pattern: ^(sha256:[0-9a-f]{32,64})?$
                      type: string
                    pruneDisabled:
                      type: boolean
                      description: 'True: the document last applied said that the object is never pruned.'
                    pruneBase:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                      description: 'Entries that the inventory had when the document went, if it has grown since: what `prune.maxPercent`
                        is a share of.'
                    ignored:
                      type: boolean
                      description: 'True: its newest document was in mode `Ignore` or in an ignored file; the object stays
                        when the Sync is deleted.'
                    failed:
                      type: boolean
                      description: 'True: the object has `ttlSecondsAfterFinished` and was seen to fail; it counts as failed
                        after its removal too.'
                    file:
                      maxLength: 4096
                      type: string
                    line:
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                  required:
                  - version
                  - kind
                  - name
                  type: object
                maxItems: 2000
                type: array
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
      description: Mode that Git asks for
    - name: Set
      type: string
      jsonPath: .status.cni.kubeProxy
      description: Mode that the machines are switched to
    - name: Live
      type: string
      jsonPath: .status.cni.observedMode
      description: Mode that the cluster shows
    - name: Lock
      type: string
      jsonPath: .status.lock.holder
      description: Operation that holds the cluster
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
    - name: Message
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].message
      priority: 1
    schema:
      openAPIV3Schema:
        description: A cluster of Talos machines, as far as its kube-proxy is concerned.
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
            description: One cluster of Talos machines.
            properties:
              talosconfigSecretRef:
                description: Secret with the key talosconfig, role os:admin; mounted by the cluster worker.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              kubeconfigSecretRef:
                description: 'Secret with the key kubeconfig, with narrow rights; left out: the one that Talos gives to administrators.'
                properties:
                  name:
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
                description: 'Form of the machine configuration; left out: the form that the machines use already.'
              cni:
                description: Who serves Services.
                properties:
                  kubeProxy:
                    default: enabled
                    description: Wanted mode.  A change needs the annotation ichor.maesh.dev/confirm-kube-proxy-switch with
                      the same value.
                    enum:
                    - enabled
                    - replaced
                    type: string
                  preset:
                    default: cilium
                    description: The CNI; only `cilium` can be read, and so switched.
                    enum:
                    - cilium
                    - custom
                    type: string
                  handover:
                    default: disabled
                    description: '`git`: the CNI is an application from Git; `disabled`: it is an inline manifest of the machines.'
                    enum:
                    - disabled
                    - git
                    type: string
                  values:
                    description: Where the values of Cilium lie.
                    properties:
                      sourceRef:
                        description: A GitSource of the same namespace; without `trust` it feeds proposals only.
                        properties:
                          name:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - name
                        type: object
                      path:
                        description: File or folder, relative to the root; empty for the root.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      shape:
                        default: auto
                        description: Form of the values; `auto` proposes only where exactly one place fits.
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
                        description: The HelmRelease, Application or other object to look at.
                        properties:
                          kind:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[A-Z][A-Za-z0-9]*$
                            type: string
                          name:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          namespace:
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                        required:
                        - kind
                        - name
                        type: object
                      documentIndex:
                        maximum: 100000
                        minimum: 0
                        type: integer
                        description: Document of the file, from 0.
                      keyPrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Keys above the values, with dots between them.
                      alsoSets:
                        description: Further files that hold the same values and are changed with them.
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
                    description: Image of kube-proxy where the configuration names none.
                    maxLength: 512
                    minLength: 1
                    pattern: ^[a-z0-9]([-A-Za-z0-9._:/@]|\{version\})*$
                    type: string
                  deniedVersions:
                    description: Versions that stop a switch before it begins.
                    items:
                      description: Versions that a switch must not meet.
                      properties:
                        component:
                          enum:
                          - cilium
                          - talos
                          - kubernetes
                          type: string
                        versions:
                          description: Bounds with a space or a comma between them hold together, `||` starts another range.
                          maxLength: 256
                          minLength: 1
                          pattern: ^(\*|(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,| ) ?(\^|~|=|!=|<=?|>=?)?
                            ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*( ?\|\| ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?((,|
                            ) ?(\^|~|=|!=|<=?|>=?)? ?v?[0-9]+(\.([0-9]+|[xX*])){0,2}(-[0-9A-Za-z.-]+)?)*)*)$
                          type: string
                        reason:
                          description: Shown when the switch stops.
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
                    description: Helm values of Cilium features, such as `bpf.masquerade`, that need the replacement and do
                      not stop the switch to `enabled`.
                    items:
                      maxLength: 128
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                  maxParallelWorkers:
                    default: 1
                    description: Workers that are changed at the same time; control planes go one at a time.
                    maximum: 1000
                    minimum: 1
                    type: integer
                  consentCleanup:
                    default: true
                    description: A pull request removes the consent once it is spent.
                    type: boolean
                  operation:
                    description: Resume, cancel, or break the lock.
                    properties:
                      resume:
                        default: 0
                        description: 'Raised: the failed step is tried again.'
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cancel:
                        default: false
                        description: 'True: the operation ends while no machine was touched yet.'
                        type: boolean
                      breakLock:
                        default: false
                        description: 'True: a paused operation ends and lets go of the cluster; nothing is undone.'
                        type: boolean
                    type: object
                    default: {}
                type: object
                x-kubernetes-validations:
                - message: 'values are looked for with handover: git only'
                  rule: '!has(self.values) || (has(self.handover) && self.handover == ''git'')'
                default: {}
            required:
            - talosconfigSecretRef
            type: object
          status:
            description: Mode, consent and lock.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              cni:
                description: Which side serves Services.
                properties:
                  kubeProxy:
                    enum:
                    - enabled
                    - replaced
                    type: string
                    description: Mode that the machines are switched to; it wins over spec.
                  observedMode:
                    enum:
                    - enabled
                    - replaced
                    - mixed
                    - unknown
                    type: string
                    description: What the worker saw last.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When that value was seen first.
                  consumedConsent:
                    description: The consent that was spent last.
                    properties:
                      commit:
                        description: Commit that introduced the value of the annotation.
                        maxLength: 64
                        minLength: 40
                        pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                        type: string
                      target:
                        enum:
                        - enabled
                        - replaced
                        type: string
                      operationUID:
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
                    description: Commit of the consent that stood in Git when this object was first seen, empty for none;
                      it starts nothing.
                  drift:
                    description: What differs from the mode after the switch has ended.
                    properties:
                      reason:
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                      message:
                        maxLength: 2000
                        type: string
                      since:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - reason
                    - since
                    type: object
                type: object
              lock:
                description: Who may change this cluster now; it has no expiry.
                properties:
                  holder:
                    description: Name of the object that holds it.
                    maxLength: 317
                    minLength: 1
                    type: string
                  operationUID:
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
      description: What its configuration says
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
        description: One machine of a TalosCluster.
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
            description: One machine and where it answers.
            properties:
              clusterRef:
                description: The cluster that it belongs to.
                properties:
                  name:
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
                description: IP address or name of the Talos API; the port is 50000 where none is given.
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
              endpoint:
                maxLength: 261
                minLength: 1
                pattern: ^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?(\.[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|\[[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*\](:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$
                type: string
                description: A control plane that forwards every call to `address`, for a machine that the worker cannot reach
                  itself.
              nodeName:
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
                description: 'Name of its Node; left out: the name of this object.'
              role:
                description: Checked against what the machine says.
                enum:
                - controlplane
                - worker
                type: string
              configSecretRef:
                description: 'Secret with the key machineconfig.yaml: a configuration that somebody else rendered.'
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
            - clusterRef
            - address
            - role
            type: object
          status:
            description: What was seen, and what waits.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              observed:
                description: What the worker saw of one machine; hashes and paths, never configuration.
                properties:
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  version:
                    description: Version of Talos.
                    maxLength: 128
                    type: string
                  type:
                    description: Type that the machine says it has.
                    maxLength: 32
                    type: string
                  hash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                    description: Of the active configuration.
                  kubeProxy:
                    enum:
                    - enabled
                    - disabled
                    type: string
                    description: What the active configuration says.
                  rendersKubeProxy:
                    type: boolean
                    description: Whether this control plane renders the manifest of kube-proxy; left out on workers, and while
                      Talos does not say.
                  pending:
                    description: Differences to the supplied base.
                    items:
                      description: One difference between what a machine has and its supplied base.
                      properties:
                        path:
                          maxLength: 512
                          minLength: 1
                          type: string
                        class:
                          description: What it needs to take effect.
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
                description: Pending paths that need a reboot; empty while the only one is a pending switch.
                items:
                  maxLength: 512
                  minLength: 1
                  type: string
                maxItems: 200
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
        description: One supervised change of a cluster; made by the controller only.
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
            description: What is done to which cluster.
            properties:
              clusterRef:
                description: A TalosCluster of the same namespace.
                properties:
                  name:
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
                enum:
                - cni
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              target:
                description: Mode that the cluster is switched to.
                enum:
                - enabled
                - replaced
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              sourceCommit:
                description: Accepted revision that completed the request.
                maxLength: 64
                minLength: 40
                pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - clusterRef
            - kind
            - target
            - sourceCommit
            type: object
          status:
            description: Where the operation stands.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                enum:
                - Pending
                - Preflight
                - AwaitingCNIChange
                - VerifyingNewSide
                - SwitchingMachines
                - RemovingKubeProxy
                - Paused
                - Succeeded
                - Cancelled
                type: string
              step:
                maxLength: 64
                minLength: 3
                pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?$
                type: string
              operation:
                description: The values of the cluster's spec.cni.operation that were acted on last.
                properties:
                  resume:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  cancel:
                    type: boolean
                  breakLock:
                    type: boolean
                type: object
              clocks:
                items:
                  description: One wait; a restart never makes it longer.
                  properties:
                    name:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9/]*[a-z0-9])?$
                      type: string
                    startedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    deadline:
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
                items:
                  description: One attempt at one effect, or one look.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    action:
                      enum:
                      - observe
                      - apply-mode
                      - remove-kube-proxy
                      - restore-kube-proxy
                      - probe-service
                      type: string
                    machine:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    mode:
                      enum:
                      - enabled
                      - replaced
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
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
                items:
                  description: The worker is about to act; an id is claimed at most once.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    worker:
                      maxLength: 253
                      minLength: 1
                      type: string
                    at:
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
                items:
                  description: What came of a request.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    result:
                      enum:
                      - Done
                      - Refused
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    message:
                      maxLength: 2000
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    warnings:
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
                description: The live state of one cluster.
                properties:
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  request:
                    maxLength: 340
                    minLength: 3
                    pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                    type: string
                    description: 'The newest request `observe` that was there before this look began; left out: none asked.'
                  cilium:
                    description: The CNI side.
                    properties:
                      present:
                        description: 'True: the ConfigMap cilium-config exists.'
                        type: boolean
                      value:
                        maxLength: 256
                        type: string
                        description: 'kube-proxy-replacement as it is written; left out: the key is missing.'
                      mode:
                        description: What the value means.
                        enum:
                        - enabled
                        - replaced
                        - mixed
                        - unknown
                        type: string
                      agents:
                        description: 'DaemonSet cilium; left out: it does not exist.'
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      operator:
                        description: 'Deployment cilium-operator; left out: it does not exist.'
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      checksum:
                        maxLength: 256
                        type: string
                        description: Annotation of the agents' pod template that changes with the configuration.
                      templateGeneration:
                        description: How often the agents' pod template was changed; a change of anything else of the DaemonSet
                          does not count.
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      templateWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Last write to the agents' pod template.
                      configWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Last write to cilium-config by a manager that owns the key.
                      oldestAgentStart:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: 'Start of the agent container that runs longest; left out: one of them does not run.'
                      lagging:
                        description: The first agents' pods that are old or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      overrides:
                        items:
                          description: A CiliumNodeConfig that sets the mode for some nodes.
                          properties:
                            object:
                              description: '`<namespace>/<name>`.'
                              maxLength: 317
                              minLength: 1
                              type: string
                            value:
                              maxLength: 256
                              type: string
                            nodes:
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
                        description: Version of the agents' image.
                        maxLength: 128
                        type: string
                      serviceHost:
                        maxLength: 256
                        type: string
                        description: 'KUBERNETES_SERVICE_HOST of the agents; left out: not set.'
                      servicePort:
                        maxLength: 256
                        type: string
                      dependentFeatures:
                        description: Helm values of the features that are turned on and need the kube-proxy replacement.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                    required:
                    - present
                    - mode
                    type: object
                  kubeProxy:
                    description: The objects of kube-proxy.
                    properties:
                      present:
                        description: 'True: the DaemonSet kube-proxy exists.'
                        type: boolean
                      rollOut:
                        description: Counts of a DaemonSet or a Deployment.  A Deployment has its replicas as `desired` and
                          `current`.
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      pods:
                        description: Pods with the labels of kube-proxy.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      objects:
                        description: All that exist.
                        items:
                          description: One object of kube-proxy.
                          properties:
                            group:
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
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
                        description: Objects that a control plane renders and that do not exist.
                        items:
                          description: One object of kube-proxy.
                          properties:
                            group:
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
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
                        description: 'True: a control plane renders them now.'
                        type: boolean
                      lagging:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                    required:
                    - present
                    type: object
                  machines:
                    items:
                      description: One machine, seen for the operation.
                      properties:
                        name:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        reachable:
                          description: 'True: the Talos API answered.'
                          type: boolean
                        problem:
                          description: Something that keeps the worker from seeing or doing its work.
                          properties:
                            reason:
                              maxLength: 64
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            message:
                              maxLength: 2000
                              type: string
                          required:
                          - reason
                          type: object
                        version:
                          maxLength: 128
                          type: string
                        type:
                          maxLength: 32
                          type: string
                        nodeName:
                          description: What the machine itself says.
                          maxLength: 253
                          type: string
                        contract:
                          enum:
                          - v1.13
                          - v1.14
                          type: string
                          description: 'Form of its kube-proxy part; left out: it has none.'
                        kubeProxy:
                          enum:
                          - enabled
                          - disabled
                          type: string
                          description: What its active configuration says.
                        hashActive:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        hashPersistent:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        hashWanted:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Of the configuration that the running request would apply.
                        pending:
                          items:
                            description: One difference between what a machine has and its supplied base.
                            properties:
                              path:
                                maxLength: 512
                                minLength: 1
                                type: string
                              class:
                                description: What it needs to take effect.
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
                        kubePrism:
                          description: The local load balancer for the API server.
                          properties:
                            healthy:
                              type: boolean
                            port:
                              maximum: 65535
                              minimum: 1
                              type: integer
                          required:
                          - healthy
                          type: object
                        gates:
                          items:
                            description: One check after a machine was changed (section 7.6).
                            properties:
                              name:
                                enum:
                                - api
                                - services
                                - proxy
                                - manifest
                                - static-pods
                                - node
                                type: string
                              passed:
                                type: boolean
                              message:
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
                    description: Whether the Service `kubernetes` answers where the worker runs.
                    properties:
                      request:
                        maxLength: 340
                        minLength: 3
                        pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                        type: string
                        description: The request that asked.
                      result:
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
                      message:
                        maxLength: 2000
                        type: string
                      at:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - result
                    - at
                    type: object
                  kubernetesVersion:
                    description: Version of the API server.
                    maxLength: 128
                    type: string
                  problems:
                    description: 'What kept the worker from looking: credentials, the target cluster.'
                    items:
                      description: Something that keeps the worker from seeing or doing its work.
                      properties:
                        reason:
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        message:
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
                description: How the CNI side looked when the operation began; a restart of the agents is proved against it.
                properties:
                  checksum:
                    maxLength: 256
                    type: string
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - at
                type: object
              machines:
                items:
                  description: One machine on its way.
                  properties:
                    name:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      enum:
                      - controlplane
                      - worker
                      type: string
                    state:
                      enum:
                      - Pending
                      - Preparing
                      - Applying
                      - Verifying
                      - Done
                      - OnHold
                      - Failed
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    appliedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    message:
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
                items:
                  description: One object that was removed or restored.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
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
                items:
                  description: One object that was removed or restored.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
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
              pullRequest:
                description: The pull request that proposes the change of the values; information only.
                properties:
                  url:
                    maxLength: 2048
                    type: string
                  number:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  state:
                    maxLength: 63
                    type: string
                  headSha:
                    maxLength: 64
                    type: string
                  valuesHash:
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
        description: A patch of machine configurations that somebody else applies; read to say where an entry lives.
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
            description: A patch as its owner writes it.
            properties:
              patch:
                description: Text in the legacy or in the document form.
                maxLength: 262144
                minLength: 1
                type: string
              targets:
                description: Where its owner applies it.
                properties:
                  clusterRef:
                    description: A TalosCluster of the same namespace.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                  roles:
                    items:
                      enum:
                      - controlplane
                      - worker
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: set
                  machines:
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
        description: Which labels of Nodes form a topology, and where an inventory of them comes from.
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
            description: 'Which Nodes, which levels, and where the values of the levels come from: one of `nodeLabels`, `configMap`
              and `webhook`.'
            properties:
              nodeSelector:
                description: Nodes that the source may describe; `{}` chooses every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels with exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    items:
                      description: One condition on the labels of a Node.
                      properties:
                        key:
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Needed by In and NotIn, not allowed for the others.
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
                description: Label keys, the coarsest first; `kubernetes.io/hostname` follows by itself.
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
                description: One more prefix of labels that snapshots may write, with its slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              nodeLabels:
                description: Labels that are on the Nodes already; its presence chooses this arm.
                type: object
              configMap:
                description: A snapshot in a ConfigMap.
                properties:
                  configMapRef:
                    description: An object of the worker namespace.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key inside `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last sound snapshot stays usable after reads fail.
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
                description: A snapshot over HTTPS.
                properties:
                  url:
                    description: Address of the inventory; a query is allowed, user info and a fragment are not.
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
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Of one whole pass; not longer than `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last sound snapshot stays usable after reads fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap with the key `ca.crt`; its certificates replace those of the system.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret with the key `token`.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the keys `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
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
            description: What the last pass saw and did.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied whole; kept through failures.
                maxLength: 1024
                type: string
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Renewed at every success; what `maxStaleness` counts from.
              selectedNodes:
                description: Nodes that the selector chooses.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: NodeFeatures that the last pass created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Nodes that another writing source describes too.
                maximum: 2147483647
                minimum: 0
                type: integer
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
        description: Which labels of Nodes form a topology, and where an inventory of them comes from.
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
            description: 'Which Nodes, which levels, and where the values of the levels come from: one of `nodeLabels`, `configMap`
              and `webhook`.'
            properties:
              nodeSelector:
                description: Nodes that the source may describe; `{}` chooses every Node.
                properties:
                  matchLabels:
                    additionalProperties:
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$
                      type: string
                    description: Labels with exactly these values.
                    maxProperties: 100
                    type: object
                  matchExpressions:
                    items:
                      description: One condition on the labels of a Node.
                      properties:
                        key:
                          maxLength: 317
                          minLength: 1
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Needed by In and NotIn, not allowed for the others.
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
                description: Label keys, the coarsest first; `kubernetes.io/hostname` follows by itself.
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
                description: One more prefix of labels that snapshots may write, with its slash.
                maxLength: 254
                pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?$
                type: string
                x-kubernetes-validations:
                - message: keys of this domain cannot be given to a source
                  rule: '!self.matches(r''(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|accelerator\.topograph\.run)/$'')'
              nodeLabels:
                description: Labels that are on the Nodes already; its presence chooses this arm.
                type: object
              configMap:
                description: A snapshot in a ConfigMap.
                properties:
                  configMapRef:
                    description: An object of the worker namespace.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  key:
                    description: Key inside `data`.
                    maxLength: 253
                    minLength: 1
                    pattern: '[^\x09-\x0d ]'
                    type: string
                  maxStaleness:
                    description: How long the last sound snapshot stays usable after reads fail.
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
                description: A snapshot over HTTPS.
                properties:
                  url:
                    description: Address of the inventory; a query is allowed, user info and a fragment are not.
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
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  timeout:
                    description: Of one whole pass; not longer than `pollInterval`.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  maxStaleness:
                    description: How long the last sound snapshot stays usable after reads fail.
                    maxLength: 64
                    minLength: 1
                    pattern: ^\+?(0|(([0-9]+(\.[0-9]*)?|\.[0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$
                    type: string
                    x-kubernetes-validations:
                    - message: must be longer than zero
                      rule: self.matches(r'[1-9]')
                  caBundleConfigMapRef:
                    description: ConfigMap with the key `ca.crt`; its certificates replace those of the system.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  bearerTokenSecretRef:
                    description: Secret with the key `token`.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - namespace
                    - name
                    type: object
                  tlsClientCertificateSecretRef:
                    description: Secret with the keys `tls.crt` and `tls.key`.
                    properties:
                      namespace:
                        description: The worker namespace; that it is this one is checked by the admission policy and the
                          controller.
                        maxLength: 253
                        minLength: 1
                        type: string
                      name:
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
            description: What the last pass saw and did.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              sourceKind:
                enum:
                - ''
                - NodeLabels
                - ConfigMap
                - Webhook
                type: string
              lastSuccessfulRevision:
                description: Revision of the last snapshot that was applied whole; kept through failures.
                maxLength: 1024
                type: string
              lastSuccessfulRefreshTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
                description: Renewed at every success; what `maxStaleness` counts from.
              selectedNodes:
                description: Nodes that the selector chooses.
                maximum: 2147483647
                minimum: 0
                type: integer
              mutatedNodes:
                description: NodeFeatures that the last pass created, changed or deleted.
                maximum: 2147483647
                minimum: 0
                type: integer
              conflictedNodes:
                description: Nodes that another writing source describes too.
                maximum: 2147483647
                minimum: 0
                type: integer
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
  conversion:
    strategy: None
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
        description: A campaign that puts one software version on up to 100 IOS-XE devices.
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
            description: The campaign, and what people decide about it.
            properties:
              plan:
                description: 'The whole campaign.  It never changes: another campaign is another rollout.'
                properties:
                  requestedBy:
                    description: Filled in from the commit.
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    description: Filled in from the commit.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  targets:
                    description: The devices of the campaign; always of its own namespace.
                    properties:
                      selector:
                        description: Labels of CiscoDevices.
                        properties:
                          matchLabels:
                            additionalProperties:
                              maxLength: 63
                              type: string
                            description: Labels with exactly these values.
                            maxProperties: 32
                            type: object
                            x-kubernetes-validations:
                            - message: keys must have 1 to 96 characters
                              rule: self.all(key, key.size() >= 1 && key.size() <= 96)
                          matchExpressions:
                            items:
                              description: One condition on the labels of a CiscoDevice.
                              properties:
                                key:
                                  maxLength: 96
                                  minLength: 1
                                  type: string
                                operator:
                                  enum:
                                  - In
                                  - NotIn
                                  - Exists
                                  - DoesNotExist
                                  type: string
                                values:
                                  description: Needed by In and NotIn, not allowed for the others.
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
                        description: Says that an empty selector is meant.
                        type: boolean
                      maxTargets:
                        default: 100
                        description: More devices than this are an error; the fleet policy may lower it.
                        maximum: 100
                        minimum: 1
                        type: integer
                    required:
                    - selector
                    type: object
                    x-kubernetes-validations:
                    - message: 'give a selector that is not empty, or an empty one together with allowAll: true'
                      rule: (has(self.allowAll) && self.allowAll) == ((!has(self.selector.matchLabels) || self.selector.matchLabels.size()
                        == 0) && (!has(self.selector.matchExpressions) || self.selector.matchExpressions.size() == 0))
                  image:
                    description: One image, by its digest.
                    properties:
                      sha256:
                        maxLength: 64
                        minLength: 64
                        pattern: ^[0-9a-f]{64}$
                        type: string
                      imageFamily:
                        description: Equal to the label operations.cisco.vk/image-family of every target.
                        maxLength: 63
                        minLength: 1
                        pattern: ^[A-Za-z0-9][A-Za-z0-9._-]*$
                        type: string
                      sources:
                        items:
                          description: One place that serves the image, for some devices or for those that no other place
                            is for.
                          properties:
                            name:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            deviceSelector:
                              description: Devices that this place is for; without it, or empty, it is for all that no other
                                place is for.
                              properties:
                                matchLabels:
                                  additionalProperties:
                                    maxLength: 63
                                    type: string
                                  description: Labels with exactly these values.
                                  maxProperties: 32
                                  type: object
                                  x-kubernetes-validations:
                                  - message: keys must have 1 to 96 characters
                                    rule: self.all(key, key.size() >= 1 && key.size() <= 96)
                                matchExpressions:
                                  items:
                                    description: One condition on the labels of a CiscoDevice.
                                    properties:
                                      key:
                                        maxLength: 96
                                        minLength: 1
                                        type: string
                                      operator:
                                        enum:
                                        - In
                                        - NotIn
                                        - Exists
                                        - DoesNotExist
                                        type: string
                                      values:
                                        description: Needed by In and NotIn, not allowed for the others.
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
                              description: The lowest of the places that are for a device is used.
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$
                              type: string
                              description: https or sftp, without user information, query and fragment.
                            urlSecretRef:
                              description: Account and host key of an sftp server; https has none.
                              properties:
                                name:
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                            catalystCenter:
                              x-kubernetes-preserve-unknown-fields: true
                              description: An image that a Catalyst Center keeps.  It is stored, and no campaign with it is
                                planned.
                              type: object
                          required:
                          - name
                          - priority
                          type: object
                          x-kubernetes-validations:
                          - message: give exactly one of url and catalystCenter
                            rule: has(self.url) != has(self.catalystCenter)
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
                    description: Version that the devices run afterwards.
                    maxLength: 128
                    minLength: 1
                    pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                    type: string
                  strategy:
                    default: Reload
                    description: '`PrepareOnly` installs and leaves the activation to a second approval.'
                    enum:
                    - Reload
                    - NoReboot
                    - PrepareOnly
                    type: string
                  rollbackOnFailure:
                    default: true
                    type: boolean
                  installTimeoutSeconds:
                    default: 3600
                    maximum: 86400
                    minimum: 60
                    type: integer
                  rebootTimeoutSeconds:
                    default: 1800
                    maximum: 86400
                    minimum: 60
                    type: integer
                  maintenanceWindow:
                    description: Gates the first change of a device and every activation.
                    properties:
                      notBefore:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                      notAfter:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: After this no further change begins; one that has begun goes on.
                    type: object
                    x-kubernetes-validations:
                    - message: notBefore must not be later than notAfter
                      rule: '!has(self.notBefore) || !has(self.notAfter) || timestamp(self.notBefore) <= timestamp(self.notAfter)'
                  canaries:
                    items:
                      description: Devices of one cohort that go first.
                      properties:
                        name:
                          description: Value of the label operations.cisco.vk/qualification-cohort.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        devices:
                          description: Names of CiscoDevices.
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
                  pauseAfterCanary:
                    default: true
                    description: The campaign waits for a resume once the canaries are healthy.
                    type: boolean
                  budgets:
                    description: How much of the fleet the campaign may take at once; the fleet policy may only lower it.
                    properties:
                      maxConcurrentTransfers:
                        default: 1
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        default: 1
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        items:
                          description: 'Ceilings for each value of one label: a path, or a redundancy domain.'
                          properties:
                            topologyKey:
                              description: Label of a CiscoDevice that the fleet policy budgets.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that are in a campaign at the same time, as far as their transfers
                                count.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that may be unavailable at the same time.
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
                    type: object
                    default: {}
                  workloads:
                    description: What happens to workloads that run on a target.
                    properties:
                      policy:
                        default: BlockIfRunning
                        description: A plan with Drain is stored and not run.
                        enum:
                        - BlockIfRunning
                        - Drain
                        type: string
                      drain:
                        description: Bounds of a workload drain.
                        properties:
                          namespaces:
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
                            maximum: 7200
                            minimum: 300
                            type: integer
                          maxPods:
                            maximum: 32
                            minimum: 1
                            type: integer
                          maxTerminationGraceSeconds:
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
                    description: How fresh evidence of health has to be, and how long a device has to stay healthy.
                    properties:
                      maxObservationAgeSeconds:
                        default: 300
                        maximum: 86400
                        minimum: 30
                        type: integer
                      canarySoakSeconds:
                        default: 600
                        maximum: 604800
                        minimum: 0
                        type: integer
                      waveSoakSeconds:
                        default: 300
                        maximum: 604800
                        minimum: 0
                        type: integer
                      network:
                        description: What the network around a target has to show before each change of it, and after the
                          last.
                        properties:
                          enabled:
                            type: boolean
                          requireCompleteEvidence:
                            default: true
                            type: boolean
                          requiredInterfaces:
                            items:
                              maxLength: 256
                              minLength: 1
                              pattern: ^[^\x00-\x1f\x7f]*[^\x00-\x20\x7f][^\x00-\x1f\x7f]*$
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requiredNeighbors:
                            items:
                              maxLength: 512
                              minLength: 1
                              type: string
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: set
                          requireInterfacesUp:
                            type: boolean
                          requireNeighborsFull:
                            type: boolean
                            description: A neighbor known through CDP alone is never full.
                          minimumHeadroomPercent:
                            maximum: 100
                            minimum: 0
                            type: integer
                            description: Unused capacity of every required interface.
                        required:
                        - enabled
                        type: object
                        x-kubernetes-validations:
                        - message: minimumHeadroomPercent needs at least one of requiredInterfaces
                          rule: '!has(self.minimumHeadroomPercent) || (has(self.requiredInterfaces) && self.requiredInterfaces.size()
                            > 0)'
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
              approval:
                description: Permission to run exactly the published plan.
                properties:
                  planHash:
                    description: Equal to status.frozenPlan.hash.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  approvedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - planHash
                - approvedBy
                - approvedAt
                type: object
              activationApproval:
                description: Permission to activate what was prepared, within a window.
                properties:
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  receipts:
                    description: One for every target.
                    items:
                      description: One prepared device.
                      properties:
                        deviceUID:
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the leaf that prepared it.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 100
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - deviceUID
                    x-kubernetes-list-type: map
                  notBefore:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  approvedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                  approvedAt:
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
                description: Gives up prepared devices of a cancelled campaign; nothing is deleted on a device.
                properties:
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 256
                    minLength: 1
                    type: string
                  receipts:
                    items:
                      description: One prepared device.
                      properties:
                        deviceUID:
                          maxLength: 128
                          minLength: 1
                          type: string
                        upgradeUID:
                          description: UID of the leaf that prepared it.
                          maxLength: 128
                          minLength: 1
                          type: string
                        receiptHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                      required:
                      - deviceUID
                      - upgradeUID
                      - receiptHash
                      type: object
                    maxItems: 100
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
                description: Statement of two persons about a device whose outcome cannot be seen any more.
                properties:
                  leafUID:
                    description: A leaf of status.targets.
                    maxLength: 128
                    minLength: 1
                    type: string
                  claims:
                    description: Exactly the claims of that leaf; an empty list when it has none.
                    items:
                      description: One claim of the leaf, as its status has it.
                      properties:
                        stage:
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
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
                    description: '`DeviceRetired`: it does not come back as this object; `OutcomeVerifiedByHand`: a person
                      looked, nothing goes on.'
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  reason:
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
                description: 'Left out: nothing is asked for.'
                properties:
                  revision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                  cancel:
                    type: boolean
                    description: There is no way back.
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                    description: Filled in from the commit.
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Filled in from the commit.
                  reason:
                    maxLength: 256
                    type: string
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
            description: Where the campaign stands; written by the manager alone.
            properties:
              observedGeneration:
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
              frozenPlan:
                description: What is approved by its hash.
                properties:
                  hash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  encodedSizeBytes:
                    maximum: 262144
                    minimum: 1
                    type: integer
                  createdAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  campaignGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: The fleet policy as it was read, with its ceilings.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        items:
                          description: 'Ceilings for each value of one label: a path, or a redundancy domain.'
                          properties:
                            topologyKey:
                              description: Label of a CiscoDevice that the fleet policy budgets.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that are in a campaign at the same time, as far as their transfers
                                count.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that may be unavailable at the same time.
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
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        maximum: 262144
                        minimum: 4096
                        type: integer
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
                  targets:
                    items:
                      description: One device as it was when the plan was frozen.
                      properties:
                        deviceName:
                          maxLength: 253
                          minLength: 1
                          type: string
                        deviceUID:
                          maxLength: 128
                          minLength: 1
                          type: string
                        deviceGeneration:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        physicalIdentity:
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
                        driver:
                          enum:
                          - XE
                          type: string
                        imageFamily:
                          maxLength: 63
                          minLength: 1
                          type: string
                        source:
                          description: The place that was chosen for a target.
                          properties:
                            name:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            priority:
                              maximum: 10000
                              minimum: 0
                              type: integer
                            url:
                              maxLength: 2048
                              minLength: 1
                              pattern: ^(https|sftp)://[^/?#@]+/[^?#]+$
                              type: string
                            sha256:
                              maxLength: 64
                              minLength: 64
                              pattern: ^[0-9a-f]{64}$
                              type: string
                            secretName:
                              maxLength: 253
                              minLength: 1
                              type: string
                            secretUID:
                              maxLength: 128
                              minLength: 1
                              type: string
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
                          maxLength: 63
                          minLength: 1
                          pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                          type: string
                        workerProtocolVersion:
                          maxLength: 32
                          minLength: 1
                          type: string
                        projectionHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        topology:
                          items:
                            description: One required label of a target.
                            properties:
                              key:
                                maxLength: 96
                                minLength: 1
                                pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                type: string
                              value:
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
                        canaryCohort:
                          maxLength: 63
                          type: string
                        wave:
                          description: 0 for canaries, 1 for all others.
                          maximum: 100
                          minimum: 0
                          type: integer
                        childName:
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
                    maxItems: 100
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
                description: Of what people asked for, without what the cluster added; equal plans have equal ones.
              effectivePolicy:
                description: The ceilings that are in force.
                properties:
                  epoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  policy:
                    description: The fleet policy as it was read, with its ceilings.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        items:
                          description: 'Ceilings for each value of one label: a path, or a redundancy domain.'
                          properties:
                            topologyKey:
                              description: Label of a CiscoDevice that the fleet policy budgets.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that are in a campaign at the same time, as far as their transfers
                                count.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that may be unavailable at the same time.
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
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        maximum: 262144
                        minimum: 4096
                        type: integer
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
                description: The ceilings that come into force once nothing of the old epoch may begin any more; until then
                  nothing is admitted.
                properties:
                  epoch:
                    maximum: 9007199254740992
                    minimum: 2
                    type: integer
                  policy:
                    description: The fleet policy as it was read, with its ceilings.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        maxLength: 63
                        minLength: 1
                        type: string
                      uid:
                        maxLength: 128
                        minLength: 1
                        type: string
                      resourceVersion:
                        maxLength: 128
                        minLength: 1
                        type: string
                      semanticHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      structuralHash:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                      maxTargets:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxConcurrentTransfers:
                        maximum: 100
                        minimum: 1
                        type: integer
                      maxUnavailable:
                        maximum: 100
                        minimum: 1
                        type: integer
                      domains:
                        items:
                          description: 'Ceilings for each value of one label: a path, or a redundancy domain.'
                          properties:
                            topologyKey:
                              description: Label of a CiscoDevice that the fleet policy budgets.
                              maxLength: 96
                              minLength: 1
                              pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                              type: string
                            maxConcurrentTransfers:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that are in a campaign at the same time, as far as their transfers
                                count.
                            maxUnavailable:
                              maximum: 100
                              minimum: 1
                              type: integer
                              description: Devices of one value that may be unavailable at the same time.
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
                        maximum: 86400
                        minimum: 30
                        type: integer
                      ledgerNamespace:
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      ledgerName:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      ledgerUID:
                        maxLength: 128
                        minLength: 1
                        type: string
                      maxActiveReservations:
                        maximum: 256
                        minimum: 1
                        type: integer
                      maxLedgerSizeBytes:
                        maximum: 262144
                        minimum: 4096
                        type: integer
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
                description: How the approval was judged.
                properties:
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    type: boolean
                  reason:
                    maxLength: 128
                    type: string
                  validatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: Who approved, by provenance.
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
                description: How the approval of the activation was judged; what was taken up stands until its person or commit
                  is revoked.
                properties:
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  valid:
                    type: boolean
                  reason:
                    maxLength: 128
                    type: string
                  validatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  person:
                    description: Who approved, by provenance.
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
                    description: 'Of what was approved: receipts, window and approver.'
                required:
                - planHash
                - valid
                - reason
                - validatedAt
                type: object
              control:
                description: What was asked for, and what is in force on every leaf.
                properties:
                  requestedRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  effectiveRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pausePending:
                    type: boolean
                  paused:
                    type: boolean
                  cancellationPending:
                    type: boolean
                  cancelled:
                    type: boolean
                required:
                - requestedRevision
                - effectiveRevision
                type: object
              counts:
                description: Targets by phase; a zero is left out.
                properties:
                  total:
                    maximum: 100
                    minimum: 0
                    type: integer
                  planned:
                    maximum: 100
                    minimum: 0
                    type: integer
                  admitted:
                    maximum: 100
                    minimum: 0
                    type: integer
                  inProgress:
                    maximum: 100
                    minimum: 0
                    type: integer
                  succeeded:
                    maximum: 100
                    minimum: 0
                    type: integer
                  failed:
                    maximum: 100
                    minimum: 0
                    type: integer
                  blocked:
                    maximum: 100
                    minimum: 0
                    type: integer
                  cancelled:
                    maximum: 100
                    minimum: 0
                    type: integer
                type: object
              targets:
                items:
                  description: One target, in the order of the frozen plan.
                  properties:
                    deviceName:
                      maxLength: 253
                      minLength: 1
                      type: string
                    deviceUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                    leafName:
                      maxLength: 253
                      type: string
                    leafUID:
                      maxLength: 128
                      type: string
                    phase:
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
                      maxLength: 128
                      type: string
                    message:
                      maxLength: 512
                      type: string
                    lastTransitionTime:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - deviceName
                  - deviceUID
                  - phase
                  - lastTransitionTime
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - deviceUID
                x-kubernetes-list-type: map
              recoveries:
                items:
                  description: One recovery by two persons and how far it was carried out.
                  properties:
                    leafUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                    deviceUID:
                      maxLength: 128
                      minLength: 1
                      type: string
                      description: Absent for a leaf that is none of the campaign.
                    outcome:
                      enum:
                      - DeviceRetired
                      - OutcomeVerifiedByHand
                      type: string
                    state:
                      enum:
                      - Held
                      - Accepted
                      - Settled
                      type: string
                    reason:
                      maxLength: 128
                      type: string
                    persons:
                      items:
                        maxLength: 253
                        minLength: 1
                        type: string
                      maxItems: 8
                      type: array
                    commit:
                      maxLength: 64
                      type: string
                    recordedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    settledAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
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
                items:
                  description: One condition of a campaign.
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
                      maxLength: 512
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
              message:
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
        description: One device and one operation of a campaign; only leaves that the manager made are run.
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
            description: What is done to one device.
            properties:
              deviceRef:
                description: A CiscoDevice of the same namespace.
                properties:
                  name:
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              imageSource:
                description: 'Where the image comes from: one of `url`, `configMapRef`, `preinstalled`, `deviceFile` and `localPath`.'
                properties:
                  url:
                    maxLength: 2048
                    minLength: 1
                    pattern: ^(https?|tftp|ftp|scp|sftp)://[^/?#@]+([/?#][^@]*)?$
                    type: string
                  sha256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: Digest of what `url` serves.
                  urlSecretRef:
                    description: An object of the same namespace.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  configMapRef:
                    description: An object of the same namespace.
                    properties:
                      name:
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  preinstalled:
                    description: The version is on the device already, and is only activated.
                    type: object
                  deviceFile:
                    description: A file that lies on the device.
                    properties:
                      path:
                        maxLength: 128
                        minLength: 1
                        pattern: ^(flash|bootflash|harddisk):.+$
                        type: string
                      sha256:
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
                    description: 'Deprecated: use `preinstalled` or `deviceFile`.'
                  localPathSHA256:
                    maxLength: 64
                    minLength: 64
                    pattern: ^[0-9a-f]{64}$
                    type: string
                    description: Deprecated.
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
                maxLength: 128
                minLength: 1
                pattern: ^[0-9]+(\.[0-9]+)+[a-z]?$
                type: string
              maxTransferBytesPerSecond:
                maximum: 1099511627776
                minimum: 1
                type: integer
              requireNetworkEvidence:
                default: false
                description: 'True: no change begins without fresh evidence of the network around the device.'
                type: boolean
              strategy:
                default: Reload
                description: '`ISSU` is refused before anything is sent.'
                enum:
                - Reload
                - ISSU
                - NoReboot
                - PrepareOnly
                type: string
              rollbackOnFailure:
                default: true
                type: boolean
              maintenanceWindow:
                description: When device changes may begin.
                properties:
                  notBefore:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  notAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: After this no further change begins; one that has begun goes on.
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
                maximum: 86400
                minimum: 60
                type: integer
              rebootTimeoutSeconds:
                default: 1800
                maximum: 86400
                minimum: 60
                type: integer
            required:
            - deviceRef
            - imageSource
            - targetVersion
            type: object
            x-kubernetes-validations:
            - message: must not change
              rule: self == oldSelf
          status:
            description: Where the operation stands.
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
              executionModel:
                maxLength: 63
                type: string
                description: '`AtMostOnceV1`; another value is left alone.'
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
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
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              transferProgress:
                description: Bytes of the image that went to the device.
                properties:
                  bytesTransferred:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  totalBytes:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  percent:
                    maximum: 100
                    minimum: 0
                    type: integer
                required:
                - bytesTransferred
                type: object
              sourceDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
              sourceSize:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              preparedReceipt:
                description: Proof of an installed and not activated version.  It permits no activation.
                properties:
                  protocolVersion:
                    enum:
                    - prepare-v1
                    type: string
                  upgradeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUID:
                    maxLength: 128
                    type: string
                  physicalIdentity:
                    maxLength: 128
                    type: string
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  campaignUID:
                    maxLength: 128
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  managedProtocolVersion:
                    enum:
                    - rollout-v1
                    - rollout-byte-pacing-v1
                    - rollout-staged-activation-v1
                    - rollout-network-evidence-v1
                    type: string
                  policyUID:
                    maxLength: 128
                    type: string
                  policyResourceVersion:
                    maxLength: 128
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  workerRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceDigest:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSize:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  sourceIdentityHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  sourceSecretUID:
                    maxLength: 128
                    type: string
                  trustIdentityHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  contentBinding:
                    enum:
                    - source-digest-install-claim-v1
                    type: string
                  targetVersion:
                    maxLength: 128
                    type: string
                  validatedVersion:
                    maxLength: 128
                    type: string
                  runningVersion:
                    maxLength: 128
                    type: string
                  individualSupervisorInstall:
                    type: boolean
                  primarySupervisorInstalled:
                    type: boolean
                  standbySupervisorInstalled:
                    type: boolean
                  standbySupervisorID:
                    maxLength: 128
                    type: string
                  standbyRunningVersion:
                    maxLength: 128
                    type: string
                  installStartedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  stagingOperationID:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  managedMutationClaims:
                    items:
                      description: One device change that the worker was about to make; made at most once.
                      properties:
                        stage:
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        reservationID:
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                          type: string
                        policyEpoch:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
                        controlRevision:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        claimedAt:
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
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  receiptHash:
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
              stagingRequested:
                type: boolean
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
              runningVersion:
                maxLength: 128
                type: string
              previousVersion:
                maxLength: 128
                type: string
              validatedVersion:
                maxLength: 128
                type: string
              stackMembers:
                description: Chassis serial numbers of a stack before the upgrade. All must be back before the commit. Empty
                  for one chassis.
                items:
                  maxLength: 128
                  type: string
                maxItems: 32
                type: array
              individualSupervisorInstall:
                type: boolean
              primarySupervisorInstallRequested:
                type: boolean
              standbySupervisorInstallRequested:
                type: boolean
              primarySupervisorInstalled:
                type: boolean
              standbySupervisorInstalled:
                type: boolean
              primarySupervisorActivationRequested:
                type: boolean
              standbySupervisorActivationRequested:
                type: boolean
              standbySupervisorActivated:
                type: boolean
              noRebootActivationAccepted:
                type: boolean
              rollbackActivationRequested:
                type: boolean
              startTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              installStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              activationControlStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              activationStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              rollbackStartTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              completionTime:
                format: date-time
                maxLength: 35
                pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                type: string
              failureReason:
                maxLength: 128
                type: string
              message:
                maxLength: 2000
                type: string
              retryCount:
                maximum: 2147483647
                minimum: 0
                type: integer
                description: Unused.
              workerControl:
                description: What the worker has seen, and what it will do.
                properties:
                  observedAdmissionState:
                    enum:
                    - Pending
                    - Granted
                    - Revoked
                    - Settled
                    type: string
                  observedPolicyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  effectiveState:
                    enum:
                    - Denied
                    - Ready
                    - Paused
                    - Cancelled
                    - Claimed
                    - Settled
                    type: string
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  message:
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
                description: 'The worker''s side of a drain: what runs on the device.'
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    type: string
                  observedSessionToken:
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  observedPolicyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  observedControlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  observedWorkerConfigRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedWorkerPodUID:
                    maxLength: 128
                    type: string
                  inventoryRevision:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  inventoryObservedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  inventoryComplete:
                    type: boolean
                  remainingAuthorizedPodUIDs:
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
                  unknownDeviceWorkloadCount:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 256
                    type: string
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
                items:
                  description: A claim of this leaf; nothing of it ever changes.
                  properties:
                    stage:
                      enum:
                      - Staging
                      - PrimaryInstall
                      - StandbyInstall
                      - StandbyActivation
                      - PrimaryActivation
                      - RollbackActivation
                      type: string
                    reservationID:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                      type: string
                    policyEpoch:
                      maximum: 9007199254740992
                      minimum: 1
                      type: integer
                    controlRevision:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    claimedAt:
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
                description: What the worker saw on the device.
                properties:
                  requestHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  nativeEvidenceHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  workerRevision:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  workerPodUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  runningVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                  targetState:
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
                description: The at-most-once marker of the install commit.
                properties:
                  state:
                    enum:
                    - Requested
                    - Committed
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Absent when the device committed without our request.
                  observedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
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
              managerAdmission:
                description: Whether the worker may change the device, and for which campaign, device and policy.
                properties:
                  state:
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
                  campaignUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  policyUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  policyResourceVersion:
                    maxLength: 128
                    minLength: 1
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  ledgerUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  topologyLockID:
                    maxLength: 32
                    minLength: 32
                    pattern: ^[0-9a-f]{32}$
                    type: string
                  leafUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  deviceGeneration:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  physicalIdentity:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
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
                  networkEvidenceHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  networkEvidenceProducerRevision:
                    maxLength: 128
                    minLength: 1
                    type: string
                  networkEvidenceWorkerPodUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  networkEvidenceSampleSequence:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  networkEvidenceNotAfter:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  updatedAt:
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
                description: Pause and cancel, as far as this leaf is concerned.
                properties:
                  revision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  pause:
                    type: boolean
                  cancel:
                    type: boolean
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
                    maxLength: 128
                    type: string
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
                description: The manager's side of a drain.
                properties:
                  protocolVersion:
                    enum:
                    - pdb-drain-v1
                    type: string
                  state:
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
                    maxLength: 36
                    minLength: 36
                    pattern: ^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{4}[0-9a-f]{8}$
                    type: string
                  reservationID:
                    maxLength: 64
                    minLength: 1
                    pattern: ^[A-Za-z0-9][A-Za-z0-9._:-]*$
                    type: string
                  policyEpoch:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  nodeUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  nodeUnschedulableBefore:
                    type: boolean
                  maintenanceTaintPresentBefore:
                    type: boolean
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  drainDeadline:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  recoveryDeadline:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  updatedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  pods:
                    items:
                      description: One Pod of a drain.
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
                        eligibilityHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        placementHash:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        controller:
                          description: An exact object of the API server.
                          properties:
                            apiVersion:
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              maxLength: 64
                              minLength: 1
                              type: string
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
                            generation:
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
                          description: An exact object of the API server.
                          properties:
                            apiVersion:
                              maxLength: 64
                              minLength: 1
                              type: string
                            kind:
                              maxLength: 64
                              minLength: 1
                              type: string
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
                            generation:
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
                          items:
                            description: The PodDisruptionBudget of a Pod, as it was when the Pod was selected.
                            properties:
                              apiVersion:
                                maxLength: 64
                                minLength: 1
                                type: string
                              kind:
                                maxLength: 64
                                minLength: 1
                                type: string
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
                              generation:
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              observedGeneration:
                                maximum: 9007199254740992
                                minimum: 1
                                type: integer
                              currentHealthy:
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              desiredHealthy:
                                maximum: 1000000
                                minimum: 0
                                type: integer
                              expectedPods:
                                maximum: 1000000
                                minimum: 1
                                type: integer
                              disruptionsAllowed:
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
                          maximum: 600
                          minimum: 1
                          type: integer
                        phase:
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
                        evictionRequestedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deletionObservedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deletionObservedInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 0
                          type: integer
                        deviceCleanAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        releasedAt:
                          format: date-time
                          maxLength: 35
                          pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                          type: string
                        deviceCleanInventoryRevision:
                          maximum: 9007199254740992
                          minimum: 1
                          type: integer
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
                description: Request to look once more at a prepared device and to give its preparation up.
                properties:
                  receiptHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  planHash:
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  campaignUID:
                    maxLength: 128
                    minLength: 1
                    type: string
                  controlRevision:
                    maximum: 9007199254740992
                    minimum: 1
                    type: integer
                  requestedBy:
                    maxLength: 253
                    minLength: 1
                    type: string
                  requestedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  reason:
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
                description: What two persons attested; written once.
                properties:
                  outcome:
                    enum:
                    - DeviceRetired
                    - OutcomeVerifiedByHand
                    type: string
                  claims:
                    items:
                      description: A claim that two persons gave back.
                      properties:
                        stage:
                          enum:
                          - Staging
                          - PrimaryInstall
                          - StandbyInstall
                          - StandbyActivation
                          - PrimaryActivation
                          - RollbackActivation
                          type: string
                        claimedAt:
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
                  recordedAt:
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
              rule: '!has(oldSelf.managerDrain) || has(self.managerDrain)'
            - message: workerDrain must not go away
              rule: '!has(oldSelf.workerDrain) || has(self.workerDrain)'
            - message: installCommit must not go away
              rule: '!has(oldSelf.installCommit) || has(self.installCommit)'
            - message: a claim must not go away
              rule: '!has(oldSelf.managedMutationClaims) || oldSelf.managedMutationClaims.all(old, has(self.managedMutationClaims)
                && self.managedMutationClaims.exists(new, new.stage == old.stage))'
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
            description: Version of the schema of this object.
          kind:
            type: string
            description: Kind of this object.
          metadata:
            type: object
          spec:
            description: Desired configuration of a device, and how it is enforced.
            properties:
              deviceRef:
                description: Address, host key and credentials come from this device. Immutable.
                properties:
                  name:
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
                    type: string
                  modelVersion:
                    maxLength: 256
                    type: string
                  resolved:
                    enum:
                    - true
                    default: true
                    description: Groups, templates, variables and defaults are already expanded; the controller expands nothing.
                    type: boolean
                  exporter:
                    maxLength: 256
                    type: string
                  digest:
                    maxLength: 256
                    type: string
                    description: Digest of the resolver's input.
                type: object
              driftPolicy:
                default: report
                description: '`revert` applies the configuration and undoes foreign changes, `report` never writes, `pause`
                  makes no contact.'
                enum:
                - revert
                - report
                - pause
                type: string
              driftDetectInterval:
                default: 5m
                description: Time between two comparisons with the device.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              confirmTimeoutSeconds:
                default: 120
                description: The device rolls back a commit that is not confirmed within this time.
                maximum: 3600
                minimum: 120
                type: integer
              writeStartup:
                default: true
                description: Save the running configuration after a confirmed write.
                type: boolean
              secretRefs:
                items:
                  description: A value of the configuration that comes from a Secret of type `config.cisco.vk/secret` in the
                    same namespace.
                  properties:
                    pointer:
                      description: JSON pointer into `source.inline`.
                      maxLength: 512
                      minLength: 1
                      pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    key:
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
                description: Sent in this order, after the modelled configuration.
                items:
                  description: CLI text that is sent once per content and never compared with the device.
                  properties:
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    content:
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
            required:
            - deviceRef
            - source
            type: object
          status:
            description: State of the device relative to the spec.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: The last `requested-at` annotation that was answered.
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
              lastAppliedCommit:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
              lastAppliedHash:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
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
              unsaved:
                type: boolean
                description: The last write is in the running configuration, but not yet in the startup configuration.
              retained:
                description: The first ten entries that left Git but stay on the device, because they hold configuration of
                  others.
                items:
                  maxLength: 1024
                  type: string
                maxItems: 10
                type: array
              transactionMode:
                maxLength: 128
                type: string
                description: How the device is written to, chosen from its NETCONF capabilities.
              families:
                items:
                  description: State of one top-level key of the configuration.
                  properties:
                    name:
                      maxLength: 128
                      minLength: 1
                      type: string
                    state:
                      enum:
                      - Pending
                      - InSync
                      - Drifted
                      - ApplyError
                      - Skipped
                      - Unsupported
                      type: string
                    changes:
                      description: Differences between Git and the device.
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
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: The first fifty.
                    items:
                      description: One difference between Git and the device. Secrets are redacted.
                      properties:
                        operation:
                          description: What a repair would do.
                          enum:
                          - create
                          - update
                          - remove
                          - move
                          type: string
                        pointer:
                          description: JSON pointer into `spec.source.inline`; empty for a node that has left Git.
                          maxLength: 1024
                          type: string
                        path:
                          description: YANG path.
                          maxLength: 1024
                          type: string
                        desired:
                          maxLength: 128
                          type: string
                        observed:
                          maxLength: 128
                          type: string
                      required:
                      - operation
                      type: object
                    maxItems: 50
                    type: array
                  repairs:
                    description: Repairs in quick succession; the worker backs off as this grows.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  lastRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  nextRepairAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                type: object
              history:
                description: The last ten writes, newest first.
                items:
                  description: One write to the device.
                  properties:
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    generation:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    commit:
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    signer:
                      maxLength: 256
                      type: string
                    trigger:
                      enum:
                      - Change
                      - Drift
                      - SecretRotation
                      type: string
                    counts:
                      description: Number of changes by operation.
                      properties:
                        create:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        update:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        remove:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        move:
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                        cli:
                          description: CLI blocks to send.
                          maximum: 2147483647
                          minimum: 0
                          type: integer
                      type: object
                    result:
                      enum:
                      - Applied
                      - Unchanged
                      - Blocked
                      - Failed
                      - RolledBack
                      type: string
                    reason:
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
                items:
                  description: State of one CLI block. A block is sent once per content and never compared with the device.
                  properties:
                    name:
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
                      description: '`Unknown`: the block was sent, but no reply arrived.'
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
                description: The changes that the worker would make, as of its last read of the device.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  digest:
                    description: Identifies exactly these changes; a consent names it.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  counts:
                    description: Number of changes by operation.
                    properties:
                      create:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      update:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      remove:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      move:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      cli:
                        description: CLI blocks to send.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                    type: object
                  ownedEntries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  removedEntries:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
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
                required:
                - generation
                - digest
                type: object
                x-kubernetes-map-type: atomic
              grant:
                description: Written by the manager only.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  state:
                    description: 'Only `Granted` permits a write. `Denied`: Git does not declare this spec. `ReadOnly`: `report`
                      or `pause`.'
                    enum:
                    - Granted
                    - Waiting
                    - Halted
                    - Denied
                    - ReadOnly
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 1000
                    type: string
                  commit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced this spec.
                  signer:
                    maxLength: 256
                    type: string
                  since:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: When the state or the generation last changed.
                  consents:
                    items:
                      description: A signed consent from the accepted revision.
                      properties:
                        type:
                          enum:
                          - MassRemoval
                          - ManagementChange
                          type: string
                        digest:
                          description: The plan that it is valid for.
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        signer:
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
                required:
                - generation
                - state
                type: object
                x-kubernetes-map-type: atomic
              outcome:
                description: The result of bringing one generation to the device. The manager paces and stops the fleet by
                  it.
                properties:
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  result:
                    description: '`Blocked`: nothing was sent, for a cause that lies with the device, such as being unreachable
                      or locked.'
                    enum:
                    - Applied
                    - Unchanged
                    - Blocked
                    - Failed
                    - RolledBack
                    type: string
                  reason:
                    maxLength: 128
                    type: string
                  message:
                    maxLength: 1000
                    type: string
                  pointer:
                    description: JSON pointer of the value that was refused, where it is known.
                    maxLength: 1024
                    type: string
                  secretsVersion:
                    description: Identifies the versions of the referenced Secrets that were used.
                    maxLength: 256
                    type: string
                  at:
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
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - message: the status must not be removed
          rule: '!has(oldSelf.status) || has(self.status)'
---
apiVersion: v1
kind: Namespace
metadata:
  name: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
  verbs:
  - patch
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
  name: gitops-ctl-scheduling
  namespace: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
  name: gitops-ctl-scheduling
  namespace: gpustack-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
  name: gitops-ctl-topology
  namespace: gitops-ctl-system
  labels:
    app.kubernetes.io/name: gitops-ctl
    app.kubernetes.io/instance: gitops-ctl
    app.kubernetes.io/version: 0.1.0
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
  matchConditions:
  - name: a-consent-is-written
    expression: "has(object.metadata.annotations) && 'gitops-ctl.dev/allow-prune' in object.metadata.annotations && !(oldObject
      != null && has(oldObject.metadata.annotations) &&\n  'gitops-ctl.dev/allow-prune' in oldObject.metadata.annotations
      &&\n  oldObject.metadata.annotations['gitops-ctl.dev/allow-prune'] == object.metadata.annotations['gitops-ctl.dev/allow-prune'])"
  validations:
  - expression: "has(params.data) && ['syncAccounts', 'tenantAccounts', 'inheritedAccounts'].exists(list,\n  list in params.data
      && request.userInfo.username in params.data[list].split('\\n'))"
    messageExpression: '''gitops-ctl.dev/allow-prune is written by the ServiceAccount of a Sync only, not by '' + request.userInfo.username
      + '': sign the consent into Git'''
    message: gitops-ctl.dev/allow-prune is written by the ServiceAccount of a Sync only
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
    messageExpression: '''iosxeconfigs/status is written by the manager of gitops-ctl and the network worker of the namespace
      only, not by '' + request.userInfo.username'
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
  - name: changed
    expression: "oldObject == null ? ['a new device'] : ['physicalIdentity', 'nodeName', 'driver', 'labels', 'region', 'zone'].filter(name,\n
      \ (name in variables.spec) != (name in variables.oldSpec) ||\n  (name in variables.spec && variables.spec[name] != variables.oldSpec[name])).map(name,
      'spec.' + name) +\n(variables.oldLabels.filter(name, !(name in variables.labels) || variables.labels[name] != variables.oldLabels[name])
      +\n variables.labels.filter(name, !(name in variables.oldLabels))).filter(name,\n  name in ['topology.kubernetes.io/region',
      'topology.kubernetes.io/zone'] ||\n  ['topology.cisco.vk/', 'operations.cisco.vk/', 'distribution.cisco.vk/'].exists(prefix,
      name.startsWith(prefix)))\n .map(name, 'label ' + name) +\n['adopt-node-uid', 'approve-reclassification-from', 'request-legacy-handoff'].map(name,
      'topology.cisco.vk/' + name).filter(name,\n  (name in variables.marks ? variables.marks[name] : '') != (name in variables.oldMarks
      ? variables.oldMarks[name] : ''))\n .map(name, 'annotation ' + name)"
  validations:
  - expression: size(variables.changed) == 0 || authorizer.group('cisco.vk').resource('ciscodevices') .namespace(object.metadata.namespace).name(object.metadata.name).check('topology').allowed()
    messageExpression: 'variables.changed.join('', '') + '': '' + request.userInfo.username + '' has no verb topology on ciscodevices.cisco.vk:
      sign the change into Git'''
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
    app.kubernetes.io/version: 0.1.0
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
      sign the '' + ''change into Git'''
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
      + '' has no verb topology on that ConfigMap: sign the change into Git'''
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
      !(name in [''workerReport'', ''preflight'', ''healthObservation.network'']))'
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
      ''restored''] : request.resource.resource == ''talosmachines'' ? [''observed''] : []'
  - name: ofManager
    expression: 'request.resource.resource == ''talosoperations'' ? [''observedGeneration'', ''phase'', ''step'', ''operation'',
      ''clocks'', ''requests'', ''baseline'', ''machines'', ''conditions'', ''pullRequest''] : request.resource.resource ==
      ''talosmachines'' ? [''observedGeneration'', ''rebootPaths'', ''conditions''] : [''observedGeneration'', ''lock'', ''conditions'']'
  - name: ofWorkerInCni
    expression: 'request.resource.resource == ''talosclusters'' ? [''observedMode'', ''observedAt''] : []'
  - name: ofManagerInCni
    expression: 'request.resource.resource == ''talosclusters'' ? [''kubeProxy'', ''consumedConsent'', ''inheritedConsent'',
      ''drift''] : []'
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
    app.kubernetes.io/part-of: gitops-ctl
spec:
  policyName: gitops-ctl-device-lock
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
    app.kubernetes.io/version: 0.1.0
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
        image: gitops-ctl:0.1.0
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
