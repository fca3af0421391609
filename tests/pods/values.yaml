# The values of the installation that the tests share. The namespaces named here are created first.
managedTopology:
  enabled: true
  namespaces: [access, campus]
  createFleetPolicy: true
  quarantine: true
  options:
    image-source-ca: image-server-ca
    # The node's own network, or that of kind.
    image-source-allow: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
networkControllers:
  namespaces: [controllers]
workers:
  - namespace: network
    clusters: [{name: north, talosconfig: north-talosconfig, kubeconfig: north-kubeconfig}]
workerPods:
  nodeSelector: {kubernetes.io/os: linux}
  tolerations: [{key: dedicated, operator: Exists}]
  labels: {example.net/team: network}
