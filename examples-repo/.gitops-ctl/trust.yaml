# Who may write what in this repository.  The controller reads it from the parent of each commit that it judges.
# The keys are examples whose private halves exist nowhere: `gitops-ctl demo` puts fresh ones in their place, and so do you.
apiVersion: gitops-ctl.dev/v1alpha1
kind: TrustPolicy
people:
  - name: network-author
    kubernetesUser: network-author@example.net
    emails: [network-author@example.net]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIH71WeozNUVHkwUbLGtNDBcf2YN/FFMBSytXywwepe2S"
  - name: platform-author
    kubernetesUser: platform-author@example.net
    emails: [platform-author@example.net]
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFVXaa2ylhL9nMqDMgmo/eJQNewJ2J6rEZNuj9AgYAG7"
  - name: change-approver
    kubernetesUser: change-approver@example.net
    emails: [change-approver@example.net]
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
# Signs the pull requests that the controller opens.  It authorises nothing: whoever merges one is judged for what it changes.
proposers:
  - name: gitops-ctl
    keys:
      - ssh: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJJBKBqIuiEbuG0SVvpfxWQ2Fnr7yJLRcJSJjjzFstkn"
    paths: ["clusters/**", "values/**"]
roles:
  network: [network-author]
  platform: [platform-author]
  approver: [change-approver]
  policy-admin: [policy-admin-a, policy-admin-b]
rules:
  # The policy changes only when two of its admins agree: one commits, the other has consented before.
  - {paths: [".gitops-ctl/trust.yaml"], verbs: [trust], roles: [policy-admin], threshold: 2}
  - {paths: [".gitops-ctl/consents/**"], verbs: [consent, edit], roles: [policy-admin, approver]}
  # A mass removal, a recreation and a switch of kube-proxy need somebody who approves changes.
  - {paths: ["clusters/**"], verbs: [consent], roles: [approver]}
  # Who consents to a switch may also write down what it is to be; without this a platform author writes it, before or after.
  - {paths: ["clusters/north/cluster.yaml"], verbs: [edit], roles: [platform, approver]}
  - {paths: ["network/**", "clusters/campus/configs/**", "clusters/lab/config/**", "clusters/lab/devices/**"], verbs: [edit, delete], roles: [network]}
  - {paths: ["clusters/**", "values/**", "README.md"], verbs: [edit, delete], roles: [platform]}
  # Who steers a switch that runs: resume, cancel, break its lock.
  - {kinds: [TalosCluster.ichor.maesh.dev], verbs: [control], roles: [platform]}
  # Software rollouts: the network asks and steers, somebody else approves the exact hash; what a device is, is the platform's to say.
  - {paths: ["clusters/campus/rollouts/**"], verbs: [plan, control], roles: [network]}
  - {paths: ["clusters/campus/rollouts/**"], verbs: [approve, activate], roles: [approver]}
  # A recovery takes two persons besides the author of the plan; the one who agrees first needs the right to a Consent, above.
  - {paths: ["clusters/campus/rollouts/**"], verbs: [recover], roles: [network, approver, policy-admin], threshold: 2}
  - {paths: ["clusters/campus/inventory/**"], verbs: [topology], roles: [platform]}
  - {paths: ["clusters/campus/policy/**"], verbs: [policy], roles: [platform]}
  # Device configuration: the network changes it; CLI blocks, a mass removal and an unprotected management change need an approver.
  - {paths: ["clusters/campus/configs/**"], verbs: [cli, mass-removal, management-change], roles: [approver]}
  - {paths: ["clusters/campus/configs/**"], verbs: [enforce, secret], roles: [network]}
  - {verbs: [merge], roles: [network, platform, approver]}
