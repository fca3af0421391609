"""The registry of all user-visible errors.

A code is `GC` plus four digits: 1xxx documents and history (fixed in Git), 2xxx cluster, 3xxx Git transport and forge,
4xxx devices, 9xxx gitops-ctl itself. Slugs name documentation pages and metric labels. Reasons are part of the API, so
they are spelled out and never derived from a slug.

Every code has a page under `docs/errors/`. Add a code together with the code that raises it, and never reuse a number.
"""

import enum
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ErrorSpec:
    """The definition of an error code. `reason` appears in conditions, Events and metrics."""

    number: int
    slug: str
    reason: str
    fix: str


class ErrorCode(enum.Enum):
    """All error codes. Numbers and slugs are unique; several codes may share a reason."""

    # fmt: off
    # 10xx: documents
    YAML_SYNTAX = ErrorSpec(1001, "yaml-syntax", "DocumentInvalid", "correct the YAML at this position")
    KEY_NOT_A_STRING = ErrorSpec(1002, "key-not-a-string", "DocumentInvalid", "quote the key")
    DUPLICATE_KEY = ErrorSpec(1003, "duplicate-key", "DocumentInvalid", "remove one of the two lines")
    TAG_REFUSED = ErrorSpec(1004, "tag-refused", "DocumentInvalid", "write the value without a tag")
    NUMBER_NOT_JSON = ErrorSpec(1005, "number-not-json", "DocumentInvalid", "quote the value, or use a number that JSON can represent")
    NOT_A_STRING = ErrorSpec(1006, "not-a-string", "DocumentInvalid", "quote the value")
    DOCUMENT_TOO_LARGE = ErrorSpec(1007, "document-too-large", "DocumentInvalid", "split the document")
    EXPANSION_LIMIT = ErrorSpec(1008, "expansion-limit", "DocumentInvalid", "write the document without nested aliases or Lists")
    NOT_AN_OBJECT = ErrorSpec(1009, "not-an-object", "DocumentInvalid", "add apiVersion, kind and metadata.name, or list the file in .gitops-ctlignore")
    NOT_RESOLVED = ErrorSpec(1010, "not-resolved", "DocumentInvalid", "give it a Sync with spec.render, or render it before the commit and list the input in .gitops-ctlignore")
    ENCRYPTED = ErrorSpec(1011, "encrypted", "DocumentInvalid", "set spec.decryption of the Sync; only the data of a Secret can be encrypted")
    GENERATE_NAME = ErrorSpec(1012, "generate-name", "DocumentInvalid", "give the object a fixed metadata.name")
    DUPLICATE_IDENTITY = ErrorSpec(1013, "duplicate-identity", "DocumentInvalid", "keep one of the two declarations")
    STATUS_IGNORED = ErrorSpec(1014, "status-ignored", "DocumentInvalid", "remove the status block: it is never applied")
    SCHEMA = ErrorSpec(1015, "schema", "DocumentInvalid", "change the value to what the schema allows")
    KIND_UNKNOWN = ErrorSpec(1016, "kind-unknown", "DocumentInvalid", "put the CustomResourceDefinition into the repository, or correct apiVersion and kind")
    RULE = ErrorSpec(1017, "rule", "DocumentInvalid", "change the document as the message describes")
    REFERENCE = ErrorSpec(1018, "reference", "DocumentInvalid", "add the referenced object, or correct the reference")
    MERGE_KEY_REPEATED = ErrorSpec(1019, "merge-key-repeated", "DocumentInvalid", "give each list entry its own key")
    RESERVED_METADATA = ErrorSpec(1020, "reserved-metadata", "DocumentInvalid", "remove the label or annotation: the controller writes it")
    ANNOTATION_INVALID = ErrorSpec(1021, "annotation-invalid", "DocumentInvalid", "correct the value of the annotation")
    SCHEMA_REFUSED = ErrorSpec(1022, "schema-refused", "DocumentInvalid", "use only local references and linear-time patterns in the schema")
    PATH_REFUSED = ErrorSpec(1023, "path-refused", "DocumentInvalid", "replace the symlink, submodule or LFS pointer with the file itself")
    PLAIN_SECRET = ErrorSpec(1024, "plain-secret", "DocumentInvalid", "keep secret values out of Git and refer to the Secret by name")
    DEPENDENCY_CYCLE = ErrorSpec(1025, "dependency-cycle", "DocumentInvalid", "remove one of the dependencies in the cycle")
    OWN_SOURCE = ErrorSpec(1026, "own-source", "DocumentInvalid", "remove it: a GitSource is created by bootstrap, not from its own repository")
    MISPLACED = ErrorSpec(1027, "misplaced", "DocumentInvalid", "move the document to the directory that its kind requires")
    CHECK_ENDED = ErrorSpec(1028, "check-ended", "CheckEnded", "make the pull request smaller")
    PHYSICAL_IDENTITY_INVALID = ErrorSpec(1029, "physical-identity-invalid", "PhysicalIdentityInvalid", "use the chassis serial number: letters and digits, with . _ : / - allowed inside")
    FLEET_POLICY_INVALID = ErrorSpec(1030, "fleet-policy-invalid", "FleetPolicyInvalid", "correct policy.json in the policy ConfigMap at this position")
    WITHOUT_EFFECT = ErrorSpec(1031, "without-effect", "DocumentInvalid", "change the document as the message describes, or remove that part")

    # 104x: Network as Code
    NAC_DATA_INVALID = ErrorSpec(1040, "nac-data-invalid", "DocumentInvalid", "correct the data file at this position")
    NAC_TEMPLATE_INVALID = ErrorSpec(1041, "nac-template-invalid", "DocumentInvalid", "correct the template at this position")
    NAC_LIMIT = ErrorSpec(1042, "nac-limit", "DocumentInvalid", "reduce the data or the template to the limit that the message names")
    CONFIGURATION_INVALID = ErrorSpec(1043, "configuration-invalid", "DocumentInvalid", "correct the key or value that the message names")
    NAC_RESOLVED_STALE = ErrorSpec(1044, "nac-resolved-stale", "DocumentInvalid", "run gitops-ctl nac resolve again and commit the files that it writes")
    DEVICES_DISAGREE = ErrorSpec(1045, "devices-disagree", "DocumentInvalid", "correct the setting on one of the devices that the message names")
    NAC_RULE_VIOLATED = ErrorSpec(1046, "nac-rule-violated", "DocumentInvalid", "correct the data, or the rule that the message names")
    AUTHORITY_MISSING = ErrorSpec(1047, "authority-missing", "AuthorityMissing", "undo the change, or have an authorized person endorse it")

    # 105x: rendering
    RENDER_FAILED = ErrorSpec(1050, "render-failed", "RenderFailed", "correct the input that the message names; `gitops-ctl render` shows the same error")
    RENDER_NOT_AUTHORIZED = ErrorSpec(1051, "render-not-authorized", "RenderNotAuthorized", "undo the change to the input, or have an authorized person endorse it")
    RENDER_UNSTABLE = ErrorSpec(1052, "render-unstable", "RenderUnstable", "give the chart a fixed value or an existing Secret")
    DEVICE_HALF_REMOVED = ErrorSpec(1053, "device-half-removed", "DocumentInvalid", "run gitops-ctl device retire with its name, or onboard it again")
    VALUE_CUT = ErrorSpec(1080, "value-cut", "DocumentInvalid", "put the value in quotes")
    HOOK_WITHOUT_STAGED = ErrorSpec(1090, "hook-without-staged", "DocumentInvalid", "make `gitops-ctl nac resolve --staged` the only command of the hook")

    # 11xx: history and authorization
    UNSIGNED = ErrorSpec(1101, "unsigned", "Unsigned", "sign the commit and push again")
    BAD_SIGNATURE = ErrorSpec(1102, "bad-signature", "BadSignature", "sign the commit again")
    UNKNOWN_SIGNER = ErrorSpec(1103, "unknown-signer", "UnknownSigner", "sign with a key that the trust policy lists")
    REVOKED_SIGNER = ErrorSpec(1104, "revoked-signer", "RevokedSigner", "sign with a key that is not revoked")
    COMMITTER_MISMATCH = ErrorSpec(1105, "committer-mismatch", "CommitterMismatch", "commit with an email address that the trust policy lists")
    PATH_NOT_AUTHORISED = ErrorSpec(1106, "path-not-authorised", "PathNotAuthorised", "have an authorized person sign, or change the trust policy first")
    NEEDS_FORGE_REVIEWS = ErrorSpec(1107, "needs-forge-reviews", "NeedsForgeReviews", "approve the pull request at its head, or merge on a workstation")
    MALFORMED_OBJECT = ErrorSpec(1108, "malformed-object", "MalformedObject", "recreate the commit with a standard Git client")
    UNSUPPORTED_FORMAT = ErrorSpec(1109, "unsupported-format", "UnsupportedFormat", "sign with SSH or OpenPGP")
    OBJECT_TOO_LARGE = ErrorSpec(1110, "object-too-large", "ObjectTooLarge", "make the object smaller")
    POLICY_INVALID = ErrorSpec(1111, "policy-invalid", "PolicyInvalid", "correct the trust policy")
    SIGNATURE_IN_FUTURE = ErrorSpec(1112, "signature-in-future", "SignatureInFuture", "correct the signer's clock; verification is retried automatically")
    HISTORY_REWRITTEN = ErrorSpec(1113, "history-rewritten", "HistoryRewritten", "restore the branch, or pin a new root")
    VERIFICATION_IN_PROGRESS = ErrorSpec(1114, "verification-in-progress", "VerificationInProgress", "wait")
    HISTORY_UNAVAILABLE = ErrorSpec(1115, "history-unavailable", "HistoryUnavailable", "make sure the server provides the history between the last accepted commit and the tip")
    RECOVERY_INVALID = ErrorSpec(1120, "recovery-invalid", "RecoveryInvalid", "make a new recovery commit on top of the branch, and sign it yourself")
    HEAD_UNAVAILABLE = ErrorSpec(1121, "head-unavailable", "HeadUnavailable", "restore the head of the pull request at the forge, or recover; if the commit is already accepted, pin a new root")
    REVIEW_REQUIRED = ErrorSpec(1122, "review-required", "ReviewRequired", "propose the change, and have a colleague approve it with `gitops-ctl review approve`")
    EMERGENCY_REFUSED = ErrorSpec(1130, "emergency-refused", "EmergencyRefused", "correct the revert, or have a colleague approve it")

    # 20xx: the API server
    UNAVAILABLE = ErrorSpec(2001, "unavailable", "Unavailable", "wait; it is retried automatically")
    REPLY_LOST = ErrorSpec(2002, "reply-lost", "Unavailable", "wait; it is retried automatically")
    RATE_LIMITED = ErrorSpec(2003, "rate-limited", "Unavailable", "wait; it is retried automatically")
    BLOCKED = ErrorSpec(2004, "blocked", "Blocked", "see the message")
    FORBIDDEN = ErrorSpec(2005, "forbidden", "Forbidden", "grant the missing permission; `gitops-ctl rights SYNC -n NAMESPACE` lists all that are needed")
    NOT_FOUND = ErrorSpec(2006, "not-found", "NotFound", "create the object that the message names")
    CONFLICT = ErrorSpec(2007, "conflict", "Conflict", "wait; it is replanned automatically")
    REFUSED = ErrorSpec(2008, "refused", "ApplyRefused", "correct the document as the API server's message describes")
    KIND_NOT_SERVED = ErrorSpec(2009, "kind-not-served", "DependencyNotReady", "install the CustomResourceDefinition")
    UNAUTHENTICATED = ErrorSpec(2010, "unauthenticated", "Forbidden", "renew the credentials")
    LEADERSHIP_LOST = ErrorSpec(2011, "leadership-lost", "LeadershipLost", "no action needed: another replica takes over")
    CLUSTER_UNREACHABLE = ErrorSpec(2012, "cluster-unreachable", "ClusterUnreachable", "make the API server reachable, or correct the kubeconfig")
    CRD_OUTDATED = ErrorSpec(2013, "crd-outdated", "CrdOutdated", "apply the CustomResourceDefinitions of this release")
    GONE = ErrorSpec(2014, "version-expired", "Unavailable", "no action needed: the objects are listed again")
    STATUS_REFUSED = ErrorSpec(2015, "status-refused", "StatusRefused", "apply the CustomResourceDefinitions of this release, or correct the admission policy that the message names")
    CRD_FOREIGN = ErrorSpec(2016, "crd-foreign", "CrdForeign", "leave this feature to the other program, or uninstall that program and delete its CRD")

    # 21xx: sync
    OWNED_ELSEWHERE = ErrorSpec(2101, "owned-elsewhere", "OwnedElsewhere", "remove the object from the other Sync first")
    FIELD_CONFLICT = ErrorSpec(2102, "field-conflict", "FieldConflict", "remove the field from Git, let the other manager release it, or annotate the object with gitops-ctl.dev/apply: Override")
    RECREATE_REQUIRED = ErrorSpec(2103, "recreate-required", "RecreateRequired", "commit the annotation gitops-ctl.dev/recreate with the UID of the live object")
    APPLY_REFUSED = ErrorSpec(2104, "apply-refused", "ApplyRefused", "correct the document as the API server's message describes")
    DEPENDENCY_NOT_READY = ErrorSpec(2105, "dependency-not-ready", "DependencyNotReady", "wait; it continues automatically")
    PRUNE_BLOCKED = ErrorSpec(2106, "prune-blocked", "PruneBlocked", "commit gitops-ctl.dev/allow-prune with the digest of the set, or restore the documents")
    PRUNE_FAILED = ErrorSpec(2107, "prune-failed", "PruneFailed", "see the message; the delete is retried")
    HEALTH_CHECK_FAILED = ErrorSpec(2108, "health-check-failed", "HealthCheckFailed", "inspect the objects that the message names")
    SOURCE_NOT_FOUND = ErrorSpec(2109, "source-not-found", "SourceNotFound", "create the GitSource in the same namespace")
    SOURCE_NOT_TRUSTED = ErrorSpec(2110, "source-not-trusted", "SourceNotTrusted", "set a trust root on the GitSource")
    SOURCE_NOT_ACCEPTED = ErrorSpec(2111, "source-not-accepted", "SourceNotAccepted", "see the GitSource status for the rejected commit")
    FIGHTING = ErrorSpec(2112, "fighting", "Fighting", "let only one of the two managers write the field")
    SUSPENDED = ErrorSpec(2113, "suspended", "Suspended", "resume it")
    OBJECTS_HELD = ErrorSpec(2114, "objects-held", "ObjectsHeld", "see status.held, or run `gitops-ctl explain` on one of the objects")
    HIDDEN_IN_GIT = ErrorSpec(2115, "hidden-in-git", "HiddenInGit", "remove the file from .gitops-ctlignore, or delete it")
    CONSENT_MISSING = ErrorSpec(2116, "consent-missing", "ConsentMissing", "have a person with the consent verb commit the annotation that the message names")
    SWITCH_IN_PROGRESS = ErrorSpec(2117, "switch-in-progress", "SwitchInProgress", "wait for the running kube-proxy migration, or set the mode back to its target")
    IDENTITY_MISMATCH = ErrorSpec(2118, "identity-mismatch", "IdentityMismatch", "use the name that the message gives, or omit it")
    HISTORIC_ROLLOUT = ErrorSpec(2119, "historic-rollout", "HistoricRollout", "remove the blocks that the message names, and request the rollout again")
    KUEUE_VERSION_UNSUPPORTED = ErrorSpec(2120, "kueue-version-unsupported", "KueueVersionUnsupported", "install Kueue 0.17 or newer, which serves v1beta2")
    LEDGER_INVALID = ErrorSpec(2121, "ledger-invalid", "LedgerInvalid", "restore ledger.json as the manager wrote it; nothing is admitted until then")
    HOOK_FAILED = ErrorSpec(2122, "hook-failed", "HookFailed", "read the logs of the hook, then commit a fix or run `gitops-ctl reconcile` on the Sync")
    REFERENCE_LEADS = ErrorSpec(2130, "reference-leads", "ReferenceManagerActive", "stop the other manager; this one continues automatically when its Lease expires")
    OBJECT_OCCUPIED = ErrorSpec(2131, "object-occupied", "ObjectOccupied", "rename or remove the object that the message names; it is never adopted")
    ADMISSION_UNPROVEN = ErrorSpec(2132, "admission-unproven", "AdmissionUnproven", "install the policies and roles of this release, with managedTopology and admission enabled; it is retried " "automatically")

    # 214x: the reservation ledger
    LEDGER_IDENTITY = ErrorSpec(2140, "ledger-identity", "LedgerIdentityInvalid", "restore the ledger that the policy is bound to; do not empty or replace it")

    # 215x: documents of software rollouts
    WORKLOAD_POLICY_UNSUPPORTED = ErrorSpec(2150, "workload-policy-unsupported", "WorkloadPolicyUnsupported", "allow the drain in the fleet policy, or use workloads.policy: BlockIfRunning")
    SOURCE_KIND_UNSUPPORTED = ErrorSpec(2151, "source-kind-unsupported", "SourceKindUnsupported", "serve the image over https or sftp and set its url")
    DEVICE_LOCKED = ErrorSpec(2152, "device-locked", "DeviceLocked", "wait for the rollout, or cancel it")
    CONTROL_REVISION = ErrorSpec(2153, "control-revision", "ControlRevisionStale", "use the revision that the message names")
    APPROVAL_MISMATCH = ErrorSpec(2154, "approval-mismatch", "ApprovalHashMismatch", "approve status.frozenPlan.hash")
    ROLLOUT_STATE = ErrorSpec(2155, "rollout-state", "WrongRolloutState", "see the message for what must happen first")

    # 217x: sync windows and decryption
    WINDOW_CLOSED = ErrorSpec(2170, "window-closed", "WindowClosed", "wait for the time that the message names, or change spec.windows")
    DECRYPTION_FAILED = ErrorSpec(2171, "decryption-failed", "DecryptionFailed", "put the age key of a recipient into the Secret that spec.decryption names")
    SHARD_CHANGED = ErrorSpec(2200, "shard-changed", "ShardChanged", "no action needed: the manager of the new shard continues")
    SOURCE_NOT_FOLLOWED = ErrorSpec(2201, "source-not-followed", "SourceNotFollowed", "make the accepted commit fetchable for every replica of the manager")
    WOULD_FAIL = ErrorSpec(2210, "would-fail", "WouldFail", "correct what the message names, and push again")

    # 219x: the Cilium Helm Job
    DELETED_VALUES_UNANSWERED = ErrorSpec(2230, "deleted-values-unanswered", "DeletedValuesUnanswered", "commit whether the device loses or keeps the values")
    RESTORE_UNREVIEWED = ErrorSpec(2180, "restore-unreviewed", "RestoreUnreviewed", "commit mode: report, review the differences, then commit mode: apply")
    HELM_VALUES_REFUSED = ErrorSpec(2190, "helm-values-refused", "HelmValuesRefused", "remove or correct the value that the message names")
    MACHINE_PATCH_REFUSED = ErrorSpec(2195, "machine-patch-refused", "MachinePatchRefused", "correct the patch that the message names")

    # 30xx: Git transport
    URL_REFUSED = ErrorSpec(3001, "url-refused", "UrlRefused", "use https://host/path or ssh://user@host/path")
    AUTHENTICATION_FAILED = ErrorSpec(3002, "authentication-failed", "AuthenticationFailed", "correct the credentials Secret")
    HOST_KEY_REFUSED = ErrorSpec(3003, "host-key-refused", "HostKeyRefused", "add the server's host key to the known_hosts ConfigMap")
    CERTIFICATE_REFUSED = ErrorSpec(3004, "certificate-refused", "CertificateRefused", "add the server's CA to the ConfigMap, or renew the certificate")
    FETCH_TIMEOUT = ErrorSpec(3005, "fetch-timeout", "FetchTimeout", "raise spec.timeout, or check the server")
    FETCH_TOO_LARGE = ErrorSpec(3006, "fetch-too-large", "FetchTooLarge", "raise spec.limits, or make the repository smaller")
    FETCH_FAILED = ErrorSpec(3007, "fetch-failed", "FetchFailed", "see the message; it is retried automatically")
    REF_NOT_FOUND = ErrorSpec(3008, "ref-not-found", "RefNotFound", "push the branch or tag, or correct spec.ref")
    CREDENTIALS_MISSING = ErrorSpec(3009, "credentials-missing", "CredentialsMissing", "create the Secret that the message names")
    REPOSITORY_DAMAGED = ErrorSpec(3011, "repository-damaged", "RepositoryDamaged", "no action needed: the repository is cloned again")
    TREE_LIMIT = ErrorSpec(3012, "tree-limit", "FetchTooLarge", "raise spec.limits, or make the tree smaller")
    REMOTE_UNAVAILABLE = ErrorSpec(3013, "remote-unavailable", "RemoteUnavailable", "make the server reachable, or correct the pin; it is retried automatically")

    # 302x: forge API
    TOKEN_REJECTED = ErrorSpec(3020, "token-rejected", "TokenRejected", "store a valid token in the forge Secret")
    FORBIDDEN_OR_MISSING = ErrorSpec(3021, "forbidden-or-missing", "ForbiddenOrMissing", "give the token the permission that the message names")
    REPOSITORY_UNAVAILABLE = ErrorSpec(3022, "repository-unavailable", "RepositoryUnavailable", "correct spec.forge.project, or unarchive the project")
    REDIRECT_REFUSED = ErrorSpec(3023, "redirect-refused", "RedirectRefused", "use the URL that the message names, if you trust it")
    ANSWER_REFUSED = ErrorSpec(3024, "answer-refused", "AnswerRefused", "correct spec.forge.baseURL, or check any proxy in front of the forge")
    FORGE_UNAVAILABLE = ErrorSpec(3025, "forge-unavailable", "ForgeUnavailable", "wait; it is retried automatically")
    FORGE_RATE_LIMITED = ErrorSpec(3026, "forge-rate-limited", "ForgeRateLimited", "wait; it continues automatically")
    FORGE_REFUSED = ErrorSpec(3027, "forge-refused", "ForgeRefused", "change what the message names")
    PULL_REQUEST_EXISTS = ErrorSpec(3028, "pull-request-exists", "PullRequestExists", "allow the token to read all pull requests of the project")
    NO_DIFFERENCE = ErrorSpec(3029, "no-difference", "NoDifference", "no action needed: the base branch already has the change")
    HEAD_MISSING = ErrorSpec(3030, "head-missing", "HeadMissing", "no action needed: the branch is pushed again")
    BASE_MISSING = ErrorSpec(3031, "base-missing", "BaseMissing", "correct spec.ref.branch of the GitSource")
    NOT_OFFERED = ErrorSpec(3032, "not-offered", "NotOffered", "do it manually, as the message describes")

    # 304x: proposals
    PUSH_REFUSED = ErrorSpec(3040, "push-refused", "PushRefused", "allow the account to push branches that start with gitops-ctl/; for a rule about signatures, run `gitops-ctl doctor`")
    LEASE_LOST = ErrorSpec(3041, "lease-lost", "LeaseLost", "no action needed: the branch is read again")
    REFSPEC_REFUSED = ErrorSpec(3042, "refspec-refused", "RefspecRefused", "name one commit and one branch that is not the base branch")
    SIGNING_KEY_INVALID = ErrorSpec(3043, "signing-key-invalid", "SigningKeyInvalid", "store one SSH or OpenPGP private key in the Secret")
    PUSH_FAILED = ErrorSpec(3044, "push-failed", "PushFailed", "see the message; it is retried automatically")
    PROPOSER_MISSING = ErrorSpec(3045, "proposer-missing", "ProposerMissing", "set spec.proposer and spec.ref.branch on the GitSource")
    CHANGE_INVALID = ErrorSpec(3046, "change-invalid", "ChangeInvalid", "correct spec.changes of the Proposal")

    # 305x: edits of files in Git
    SPLICE_REFUSED = ErrorSpec(3050, "splice-refused", "SpliceRefused", "make the change manually")
    VALUES_REFUSED = ErrorSpec(3051, "values-refused", "ValuesRefused", "set the values that the message names manually")

    # 306x: proxies and notifications
    PROXY_INVALID = ErrorSpec(3060, "proxy-invalid", "ProxyInvalid", "set it to http://host:port or http://user:password@host:port, with the login percent-encoded")
    PROXY_FAILED = ErrorSpec(3061, "proxy-failed", "ProxyFailed", "check HTTPS_PROXY and the rules of the proxy, or add the server to NO_PROXY")
    NOTIFICATIONS_INVALID = ErrorSpec(3062, "notifications-invalid", "NotificationsInvalid", "correct the file of notification endpoints")
    NOTIFICATION_FAILED = ErrorSpec(3063, "notification-failed", "NotificationFailed", "check the endpoint with gitops-ctl notify-test")
    WOULD_BE_REJECTED = ErrorSpec(3070, "would-be-rejected", "WouldBeRejected", "change the trust policy; the proposal then goes on by itself")

    # 40xx: machines
    MACHINE_UNREACHABLE = ErrorSpec(4001, "machine-unreachable", "MachineUnreachable", "make its address reachable from the worker, or correct it")
    MACHINE_CERTIFICATE_REFUSED = ErrorSpec(4002, "machine-certificate-refused", "MachineCertificateRefused", "store a talosconfig for this cluster, with a valid client certificate, in the Secret")
    MACHINE_NOT_AUTHORISED = ErrorSpec(4003, "machine-not-authorised", "MachineNotAuthorised", "use a talosconfig with the role os:admin")
    WRONG_MACHINE = ErrorSpec(4004, "wrong-machine", "WrongMachine", "correct spec.address, spec.nodeName or spec.role of the TalosMachine")
    MACHINE_ANSWER_UNUSABLE = ErrorSpec(4005, "machine-answer-unusable", "MachineAnswerUnusable", "check which service is listening at the machine's address")
    MACHINE_CONFIG_REFUSED = ErrorSpec(4006, "machine-config-refused", "MachineConfigRefused", "correct the configuration as the machine's error describes")
    MACHINE_CONFIG_UNREADABLE = ErrorSpec(4007, "machine-config-unreadable", "MachineConfigUnreadable", "change the configuration as the message describes")
    MACHINE_REPLY_LOST = ErrorSpec(4008, "machine-reply-lost", "MachineReplyLost", "no action needed: the configuration is read back")
    TALOSCONFIG_INVALID = ErrorSpec(4009, "talosconfig-invalid", "TalosconfigInvalid", "regenerate the file with `talosctl config new`")
    PROXY_IMAGE_UNKNOWN = ErrorSpec(4010, "proxy-image-unknown", "ProxyImageUnknown", "set spec.cni.proxyImage of the TalosCluster")
    CREDENTIAL_NOT_MOUNTED = ErrorSpec(4011, "credential-not-mounted", "CredentialNotMounted", "mount the Secret into the cluster worker, read-only")

    # 410x: NETCONF of network devices
    NETCONF_UNAVAILABLE = ErrorSpec(4101, "netconf-unavailable", "NetconfUnavailable", "make the NETCONF port reachable, or correct its address")
    HOST_KEYS_INVALID = ErrorSpec(4102, "host-keys-invalid", "HostKeysInvalid", "add the host key to known_hosts in the credential Secret")
    DEVICE_HOST_KEY_REFUSED = ErrorSpec(4103, "device-host-key-refused", "DeviceHostKeyRefused", "find out why the host key changed")
    DEVICE_CREDENTIAL_REFUSED = ErrorSpec(4104, "device-credential-refused", "DeviceCredentialRefused", "correct the stored login")
    NETCONF_REPLY_LOST = ErrorSpec(4105, "netconf-reply-lost", "NetconfReplyLost", "no action needed: the device is read again")
    NETCONF_REFUSED = ErrorSpec(4106, "netconf-refused", "NetconfRefused", "correct what the device's error describes")
    NETCONF_ANSWER_UNUSABLE = ErrorSpec(4107, "netconf-answer-unusable", "NetconfAnswerUnusable", "check which service is listening at the device's address")
    DEVICE_CREDENTIAL_INVALID = ErrorSpec(4108, "device-credential-invalid", "DeviceCredentialInvalid", "correct the credential Secret")
    DEVICE_CHASSIS_DIFFERS = ErrorSpec(4109, "device-chassis-differs", "PhysicalIdentityMismatch", "correct the address; for a new chassis, or a stack that has lost that member, run gitops-ctl device replace")

    # 411x: the claim journal of the device worker
    JOURNAL_UNAVAILABLE = ErrorSpec(4110, "journal-unavailable", "JournalUnavailable", "free disk space under --journal-dir, or make it writable")
    CLAIM_HISTORY_LOST = ErrorSpec(4111, "claim-history-lost", "ClaimHistoryLost", "restore the journal, or attest the open upgrade")

    # 4115 and up: SSH below NETCONF
    SSH_SHA1_REQUIRED = ErrorSpec(4115, "ssh-sha1-required", "SshSha1Required", "enable SHA-2 algorithms on the SSH server, or allow SHA-1 for this device")

    # 412x: gNOI of network devices
    GNOI_UNAVAILABLE = ErrorSpec(4120, "gnoi-unavailable", "GnoiUnavailable", "make the gNOI port of the device reachable from the worker, or correct spec.address and spec.gnoi.port")
    GNOI_TLS_REFUSED = ErrorSpec(4121, "gnoi-tls-refused", "GnoiUnavailable", "correct the certificates of the device, or those in the Secret of spec.gnoi.tls")
    GNOI_NOT_AUTHORISED = ErrorSpec(4122, "gnoi-not-authorised", "GnoiUnavailable", "correct username and password in the credential Secret, or allow gNOI for the account")
    GNOI_UNSUPPORTED = ErrorSpec(4123, "gnoi-unsupported", "GnoiUnavailable", "use a device software release that offers this service")
    GNOI_NOT_PROVISIONED = ErrorSpec(4124, "gnoi-not-provisioned", "NotProvisioned", "install the gNOI certificate by hand, or with certificateProvisioning")
    GNOI_ANSWER_UNUSABLE = ErrorSpec(4125, "gnoi-answer-unusable", "GnoiUnavailable", "check which service is listening at the device's address")
    GNOI_MATERIAL_INVALID = ErrorSpec(4126, "gnoi-material-invalid", "GnoiMaterialInvalid", "store ca.crt, and optionally both tls.crt and tls.key, as PEM in the Secret of spec.gnoi.tls")

    # 413x: device images and the worker's spool
    IMAGE_URL_REFUSED = ErrorSpec(4130, "image-url-refused", "SourceUnreachable", "use exactly https://HOST/FILE or sftp://HOST/FILE")
    IMAGE_ADDRESS_REFUSED = ErrorSpec(4131, "image-address-refused", "SourceUnreachable", "use a server with public addresses, or add its network to the worker's --image-source-allow")
    IMAGE_SOURCE_UNREACHABLE = ErrorSpec(4132, "image-source-unreachable", "SourceUnreachable", "make the image server reachable from the worker")
    IMAGE_SOURCE_REFUSED = ErrorSpec(4133, "image-source-refused", "SourceUnreachable", "correct the URL, the server or the credential")
    IMAGE_CREDENTIAL_INVALID = ErrorSpec(4134, "image-credential-invalid", "SourceUnreachable", "correct the Secret that urlSecretRef names")
    IMAGE_DIGEST_MISMATCH = ErrorSpec(4135, "image-digest-mismatch", "SourceDigestMismatch", "correct the digest in the plan, or the image on the server")
    SPOOL_FULL = ErrorSpec(4136, "spool-full", "SpoolFull", "free disk space for the worker, or let other upgrades end")
    IMAGE_FILE_INVALID = ErrorSpec(4137, "image-file-invalid", "Usage", "pass the whole image for these switches")
    WORKER_WITHOUT_POD = ErrorSpec(4140, "worker-without-pod", "WorkerWithoutPod", "start the worker as a Pod, or with a token that is bound to one")
    ROTATION_PENDING = ErrorSpec(4150, "rotation-pending", "RotationPending", "let the operation finish, or recover it")
    WORKER_QUARANTINED = ErrorSpec(4151, "worker-quarantined", "WorkerQuarantined", "remove that object if it is still there, find out who made it, and change the devices' credentials")
    HANDOFF_REJECTED = ErrorSpec(4152, "handoff-rejected", "HandoffRejected", "set the annotation to the device's status.nodeIdentity.nodeUID")
    HANDOFF_BLOCKED = ErrorSpec(4153, "handoff-blocked", "HandoffBlocked", "finish or remove what the message names")

    # 416x: Cilium
    REPLACEMENT_OFF = ErrorSpec(4160, "replacement-off", "ReplacementOffInGit", "keep kubeProxyReplacement: true until a migration has restored kube-proxy")

    # 90xx: gitops-ctl itself and the local system
    INTERNAL = ErrorSpec(9001, "internal", "InternalError", "report it with the log lines of this reconcile")
    USAGE = ErrorSpec(9002, "usage", "Usage", "see --help")
    TOOL_MISSING = ErrorSpec(9003, "tool-missing", "ToolMissing", "install it with the command that the message names")
    DISK_SHORT = ErrorSpec(9004, "disk-short", "DiskShort", "free disk space")
    MEMORY_SHORT = ErrorSpec(9005, "memory-short", "MemoryShort", "free memory")
    LOCAL_SYSTEM = ErrorSpec(9006, "local-system", "LocalSystem", "see the log file that the message names")
    LOCAL_BUSY = ErrorSpec(9007, "local-busy", "LocalBusy", "wait for the other process")
    LIBRARY_MISSING = ErrorSpec(9008, "library-missing", "LibraryMissing", "install gitops-ctl with Python 3.14, for which the library is published")
    BACKUP_UNREADABLE = ErrorSpec(9020, "backup-unreadable", "Usage", "use another copy of the file, or another key")
    BACKUP_INCOMPLETE = ErrorSpec(9021, "backup-incomplete", "Usage", "remove the cause, and make another backup")
    RESTORE_REFUSED = ErrorSpec(9022, "restore-refused", "Usage", "restore into a new installation")
    DEVICE_LIST_INVALID = ErrorSpec(9010, "device-list-invalid", "Usage", "correct the list of devices at this place")
    RACK_LIST_INVALID = ErrorSpec(9011, "rack-list-invalid", "Usage", "correct the list of racks at this place")
    # fmt: on

    @property
    def label(self) -> str:
        """The code as users see it, such as `GC1003`."""
        return f"GC{self.value.number}"

    @property
    def slug(self) -> str:
        return self.value.slug

    @property
    def reason(self) -> str:
        return self.value.reason

    @property
    def fix(self) -> str:
        return self.value.fix
