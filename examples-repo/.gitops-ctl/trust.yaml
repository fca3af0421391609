# Who may change what in this repository. Each commit is verified against the policy in its parent.
# The keys are placeholders without private keys. `gitops-ctl lab site` generates new ones; replace them with yours.
apiVersion: gitops-ctl.dev/v1alpha1
kind: TrustPolicy
people:
  - name: network-author
    kubernetesUser: network-author@example.net
    emails: [network-author@example.net]
    forgeAccounts: [network-author]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2S"
  - name: platform-author
    kubernetesUser: platform-author@example.net
    emails: [platform-author@example.net]
    forgeAccounts: [platform-author]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFVXaa2ylhL9nMqDMgmo/eJQNewJ2J6rEZNuj9AgYAG7"
  - name: change-approver
    kubernetesUser: change-approver@example.net
    emails: [change-approver@example.net]
    forgeAccounts: [change-approver]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOmwEqY34WxcWQr9v5YuCFRTpe6XmofXxDnM67szR4L4"
  - name: policy-admin-a
    emails: [policy-admin-a@example.net]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICD5/uMP9zgLqUIuDy5bZtUV+wNQWgXioi5hj2AsQnpu"
  - name: policy-admin-b
    emails: [policy-admin-b@example.net]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOQ/73uYLVbyvGjEe4NbRI5J5FsRo/WfU9l4TR2VyyOs"
# Signs the pull requests that the controller opens. It authorizes nothing: the person who merges must be authorized.
proposers:
  - name: gitops-ctl
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJJBKBqIuiEbuG0SVvpfxWQ2Fnr7yJLRcJSJjjzFstkn"
    paths: ["clusters/**", "network/**", "values/**"]
# People may push their own signed commits; `gitops-ctl review on` would end that.
requireReview: false
# The forge signs its merges. A pull request of the controller needs the approval of someone who may make that change.
merges:
  forgeKeys:
    - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINHXzX/6Uextt/opF08k5qElJhf0xpdo3slD8W1myeOC"
  allowVerbs: [approve, activate, consent]
roles:
  network: [network-author]
  platform: [platform-author]
  approver: [change-approver]
  policy-admin: [policy-admin-a, policy-admin-b]
rules:
  # Changing the policy takes two admins: one signs a Consent first, and the other commits the change.
  - {paths: [".gitops-ctl/trust.yaml"], verbs: [trust], roles: [policy-admin], threshold: 2}
  - {paths: [".gitops-ctl/consents/**"], verbs: [consent, edit], roles: [policy-admin, approver]}
  # A mass prune, a recreation and a kube-proxy migration need an approver's consent.
  - {paths: ["clusters/**"], verbs: [consent], roles: [approver]}
  # Lets the approver set the target mode along with the consent. Otherwise a platform author sets it separately.
  - {paths: ["clusters/north/cluster.yaml"], verbs: [edit], roles: [platform, approver]}
  - {paths: ["network/**", "catalyst-center/**", "clusters/campus/configs/**", "clusters/controllers/configs/**", "clusters/lab/config/**", "clusters/lab/devices/**"], verbs: [edit, delete], roles: [network]}
  - {paths: ["clusters/**", "values/**", "topology/**", "README.md"], verbs: [edit, delete], roles: [platform]}
  # Who may resume or cancel a running migration, or break its lock.
  - {kinds: [TalosCluster.ichor.maesh.dev], verbs: [control], roles: [platform]}
  # A Helm Job that deploys Cilium administers its cluster, so an approver chooses its image, chart and values.
  - {kinds: [TalosCluster.ichor.maesh.dev, TalosConfigPatch.ichor.maesh.dev], verbs: [install], roles: [approver]}
  # Software rollouts: network plans and controls, an approver approves the exact hash, platform defines the devices.
  - {paths: ["clusters/campus/rollouts/**"], verbs: [plan, control], roles: [network]}
  - {paths: ["clusters/campus/rollouts/**"], verbs: [approve, activate], roles: [approver]}
  # A recovery takes two people other than the plan's author. The first needs the consent verb, granted above.
  - {paths: ["clusters/campus/rollouts/**"], verbs: [recover], roles: [network, approver, policy-admin], threshold: 2}
  - {paths: ["clusters/campus/inventory/**"], verbs: [topology, apps], roles: [platform]}
  - {paths: ["clusters/campus/policy/**"], verbs: [policy], roles: [platform]}
  # Device configuration: network changes it. CLI blocks, mass removals and unprotected management changes need an approver.
  - {paths: ["clusters/campus/configs/**"], verbs: [cli, mass-removal, management-change], roles: [approver]}
  - {paths: ["clusters/campus/configs/**"], verbs: [enforce, secret], roles: [network]}
  # Network controllers: platform defines the endpoints. Applying and deleting need an approver.
  - {paths: ["clusters/controllers/endpoints/**"], verbs: [endpoint], roles: [platform]}
  - {paths: ["clusters/controllers/configs/**"], verbs: [secret], roles: [network]}
  - {paths: ["clusters/controllers/configs/**"], verbs: [enforce, prune], roles: [approver]}
  - {verbs: [merge], roles: [network, platform, approver]}
