# The image that you built from the Containerfile. The tag defaults to the chart's appVersion.
image:
  repository: gitops-ctl
  tag: ""
  pullPolicy: IfNotPresent

imagePullSecrets: []

# One replica is enough: a new Pod stands by until the old one releases the Lease.
replicas: 1

# Above 1, all replicas are active and split the GitSources and the devices. Use about four shards for each replica.
shards: 1

# The namespace of your switches, or a list of several. It turns devices on as on a server: it sets `managedTopology` to
# run their workers, keep their history, and run a node worker only during an upgrade. It creates a missing namespace
# and a missing fleet policy. `managedTopology.options` override these defaults. Pods on switches also need
# `managedTopology.appHosting`.
devices: ""

# For the Pods of all workers: those of devices, network controllers and Talos clusters. Use it if only some machines
# reach the management network. The values at the end of this file are for the manager alone.
workerPods:
  nodeSelector: {}
  tolerations: []
  # The workers' own app.kubernetes.io labels cannot be replaced.
  labels: {}
  priorityClassName: ""
  # Without it, device workers have no requests or limits, which a ResourceQuota may refuse.
  resources: {}

# Namespaces that have their own GitSources and Syncs. In each, the manager may impersonate only the listed
# ServiceAccounts and read only the listed Secrets and ConfigMaps. These ServiceAccounts are also the ones that may
# write authorizing annotations.
tenants: []
#  - namespace: team-a
#    serviceAccounts: [applier]
#    secrets: [git-credentials]
#    configMaps: [git-ca, git-known-hosts]

# Namespaces with TalosClusters. Each gets a cluster worker, the only process that connects to machines and target
# clusters. Its credentials are mounted from the Secrets named here; it cannot read Secrets through the API.
workers: []
#  - namespace: team-a
#    clusters: [{name: north, talosconfig: north-talosconfig, kubeconfig: north-kubeconfig}]
#    machines: [{name: cp-1, config: cp-1-machineconfig}]
#    serviceProbe: auto

# Of the cluster workers, unless `workerPods.resources` is set.
workerResources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi

# Resources that the manager lists and watches, as itself, to detect drift. `gitops-ctl rights` adds the other kinds
# that a Sync uses. Objects of unwatched kinds are read by name at each interval, as the Sync's ServiceAccount. "*" and
# Secrets are not allowed.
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

# Topology-aware scheduling: TopologySources and the Node Feature Discovery and Kueue objects derived from them.
scheduling:
  # Namespace of snapshots, credentials and NodeFeatures. Changing it migrates nothing: the NodeFeatures in the old
  # namespace are removed first.
  workerNamespace: gpustack-system
  # Helm leaves an existing namespace alone. Set this to false if `helm template` must do so too.
  createNamespace: true
  # Extra manager flags, without the leading dashes. See `gitops-ctl manager --help-all`.
  options: {}
  #  reference-defaults: true
  #  require-drain-approval: true
  #  admission-checks: [provisioning]
  #  model-namespaces: [serving]  # whoever may write a ModelDeployment there can run Pods there

# The chart installs the CRDs of the features that are turned on, and stops at one that is another program's.
crds:
  # Set to false if you apply them yourself, with `gitops-ctl crds`.
  install: true
  # The CRDs of topology-aware scheduling. Set to false beside GPUStack's operator, which has a TopologySource too.
  topology: true

# Managed topology: a Node for each CiscoDevice, and software rollouts. Enabling it changes who may write Nodes.
managedTopology:
  enabled: false
  # Namespaces with CiscoDevices. In each, the manager runs the two device workers and may read Secrets.
  namespaces: []
  # Allows CiscoDevices with `spec.appHosting`. The manager may then grant the right to delete Pods and write their status.
  appHosting: false
  # Namespaces whose Pods a rollout may evict from device Nodes. The fleet policy must allow them in `workloadDrain` too.
  drainNamespaces: []
  # Replace a worker's ServiceAccount at once if it has a foreign binding, token or Pod. The manager may then read all
  # role bindings, and delete the RoleBindings and Pods of those accounts.
  quarantine: true
  # Names of the fleet policy ConfigMap, which comes from Git, and of its ledger. Both are in the manager's namespace.
  fleetPolicy: gitops-ctl-topology-policy
  ledger: gitops-ctl-topology-ledger
  # Create a minimal fleet policy instead: no zones, no risk groups, and one device at a time unless a Sync's
  # `devicesAtOnce` or an upgrade's `--at-once` allows more.
  createFleetPolicy: false
  # ServiceAccounts of the two device workers, as named in the fleet policy. They are reserved for the manager in the
  # namespaces above.
  workerAccounts:
    appHosting: gitops-ctl-app-hosting
    networkManagement: gitops-ctl-network-management
  # Drivers of other packages to enable. The image must have these packages.
  drivers: []
  # Extra manager flags, without the leading dashes.
  options: {}
  #  app-hosting-access: readOnly
  #  history: https://git.example.net/network/history.git  # or local
  #  history-sessions: 500  # how many devices each network worker subscribes to; the default is 200
  #  packed-storage: true  # or false; if unset, the first onboard chooses. See docs/performance.md#packed-storage
  #  image-source-allow: [10.0.0.0/8]
  #  image-source-ca: image-server-ca  # a ConfigMap with ca.crt, in each namespace above
  #  network-workers: [campus=3]  # split the devices of a namespace among several workers, each with a volume
  #  worker-storage-class: gp3

# Network controllers such as Catalyst Center: one worker for each NetworkController.
networkControllers:
  # Namespaces with NetworkControllers. In each, the manager may create Deployments, which can mount its Secrets. Use one
  # namespace for each controller unless their configuration authors trust each other.
  namespaces: []

admission:
  # Install the admission policies. Without them, a user with kubectl can write approvals and consents that should come
  # only from Git.
  enabled: true
  # Users who may write statuses and Inventories in addition to the manager. Set it only while restoring a backup.
  restorers: []
  # Let Syncs change gitops-ctl itself: its account lists, CRDs, roles and Deployments. Their authors can then remove
  # every control.
  selfManaged: false

# A Service for push webhooks, which only trigger an immediate poll. Terminate TLS in front of it. A standby replica
# responds with 503, so with more than one replica and no shards some pushes wait for the next poll.
webhook:
  enabled: false
  port: 80

notifications:
  # A Secret in the release namespace whose key `notifications.yaml` lists webhooks and chat services.
  secretName: ""

monitoring:
  # A headless Service for the metrics of the managers. `serviceMonitor` implies it.
  service:
    enabled: false
  # These two need the Prometheus Operator. Set `labels` to those that your Prometheus selects.
  serviceMonitor:
    enabled: false
    # At most 1m, because the rules look back two minutes.
    interval: 30s
    labels: {}
  rules:
    enabled: false
    labels: {}
    # Names of alerts in monitoring/rules.yaml to leave out.
    disabled: []
  # A ConfigMap for Grafana's dashboard sidecar. Without `labels`, it gets grafana_dashboard: "1".
  dashboard:
    enabled: false
    labels: {}

# An HTTP proxy for the manager's requests to Git servers, forges and notification endpoints.
proxy:
  # http://host:port. For a proxy with a login, name a Secret whose key `url` is http://user:password@host:port instead.
  url: ""
  secretName: ""
  # Another proxy for ssh:// sources: http://host:port or socks5://host:port. With a login, use that Secret's key `sshUrl`.
  sshUrl: ""
  # Hosts, domains and networks to reach directly, in addition to .svc and .cluster.local.
  noProxy: []

logLevel: info

render:
  # Private networks, as CIDRs, that may host the remote charts and bases of Syncs.
  allowedNetworks: []
  # A volume with the files of render plugins, and their programs in bin/. For example `configMap: {name: render-plugins}`
  # or `image: {reference: ...}`. Without one, no plugin runs.
  plugins: {}

# User and group ID of all Pods: a number, `platform` to leave them to the cluster, or `auto`, which is `platform` on OpenShift
# and 65532 elsewhere.
runAsUser: auto

resources:
  requests:
    cpu: 100m
    memory: 192Mi
  limits:
    memory: 1Gi

# Volume for the Git clones. It is a cache and is rebuilt if lost.
cache:
  sizeLimit: 4Gi

# For the manager's Pods. See `workerPods` for the workers.
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
podLabels: {}
podAnnotations: {}
