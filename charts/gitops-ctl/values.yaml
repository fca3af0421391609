# Where the image is that you built from the Containerfile; the tag is that of the release unless another one is given.
image:
  repository: gitops-ctl
  tag: ""
  pullPolicy: IfNotPresent

imagePullSecrets: []

# One is enough: a new pod is a standby until the old one has let go of the Lease.
replicas: 1

# Namespaces with a GitSource and Syncs of their own.  For each of them the manager may impersonate exactly these ServiceAccounts,
# and read exactly these Secrets and ConfigMaps.  The accounts are also those that may write authorising annotations.
tenants: []
#  - namespace: team-a
#    serviceAccounts: [applier]
#    secrets: [git-credentials]
#    configMaps: [git-ca, git-known-hosts]

# Namespaces with TalosClusters.  Each gets a cluster worker, the only process that talks to machines and to the target clusters; its
# credentials are mounted from the Secrets that are named here, and it may read no Secret.
workers: []
#  - namespace: team-a
#    clusters: [{name: north, talosconfig: north-talosconfig, kubeconfig: north-kubeconfig}]
#    machines: [{name: cp-1, config: cp-1-machineconfig}]
#    serviceProbe: auto

workerResources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi

# Kinds that the manager watches for drift, with its own rights and never anything but list and watch; `gitops-ctl rights` adds the
# other kinds of a Sync.  What is not watched is read by name, as the ServiceAccount of its Sync, at each interval.  Neither "*" nor
# Secrets are accepted.
informers:
  - group: ""
    resources: [configmaps, limitranges, namespaces, persistentvolumeclaims, resourcequotas, serviceaccounts, services]
  - group: apiextensions.k8s.io
    resources: [customresourcedefinitions]
  - group: apps
    resources: [daemonsets, deployments, statefulsets]
  - group: autoscaling
    resources: [horizontalpodautoscalers]
  - group: batch
    resources: [cronjobs, jobs]
  - group: kueue.x-k8s.io
    resources: [localqueues]
  - group: networking.k8s.io
    resources: [ingresses, networkpolicies]
  - group: policy
    resources: [poddisruptionbudgets]
  - group: rbac.authorization.k8s.io
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]

# Topology-aware scheduling: TopologySources, and what is made of them for Node Feature Discovery and Kueue.
scheduling:
  # Where snapshots, credentials and NodeFeatures are.  Another namespace is no migration: NodeFeatures in the old one are removed first.
  workerNamespace: gpustack-system
  # False where somebody else makes that namespace.
  createNamespace: true
  # Flags of the manager by name, without the dashes; `gitops-ctl manager --help` lists them.
  options: {}
  #  reference-defaults: true
  #  require-drain-approval: true
  #  admission-checks: [provisioning]

# Managed topology: Nodes of CiscoDevices and rollouts of their software.  It changes who may write Nodes.
managedTopology:
  enabled: false
  # Namespaces with CiscoDevices.  In each of them the manager looks after the two device workers, and may read Secrets.
  namespaces: []
  # ConfigMaps of the fleet policy, which comes from Git, and of its ledger, in the namespace of the manager.
  fleetPolicy: gitops-ctl-topology-policy
  ledger: gitops-ctl-topology-ledger
  # True creates a minimal fleet policy instead, which is enough to configure devices: one at a time, no zones, no risk groups.
  createFleetPolicy: false
  # ServiceAccounts of the two device workers, by the names that the fleet policy has for them.  They are reserved to the manager in the namespaces above.
  workerAccounts:
    appHosting: gitops-ctl-app-hosting
    networkManagement: gitops-ctl-network-management
  # Flags of the manager by name, without the dashes.
  options: {}
  #  app-hosting-access: readOnly
  #  image-source-allow: [10.0.0.0/8]
  #  worker-storage-class: gp3

admission:
  # False leaves the policies out: then a person with kubectl can write what only Git should say.
  enabled: true
  # User names that may write statuses and Inventories beside the manager, for the time of a restore.
  restorers: []
  # True lets Syncs change gitops-ctl itself: its lists, definitions, roles and Deployments.  Their authors can then lift every guard.
  selfManaged: false

# A Service for push webhooks.  TLS is ended before it; a push only makes the next poll come at once.
# A standby answers 503: with more than one replica some pushes wait for the poll.
webhook:
  enabled: false
  port: 80

logLevel: info

# User and group ID of all Pods: a number, `platform` to leave them to the cluster, or `auto`, which is `platform` on OpenShift
# and 65532 elsewhere.
runAsUser: auto

resources:
  requests:
    cpu: 100m
    memory: 192Mi
  limits:
    memory: 1Gi

# Clones of the sources; a cache that is rebuilt when it is lost.
cache:
  sizeLimit: 4Gi

nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podLabels: {}
podAnnotations: {}
