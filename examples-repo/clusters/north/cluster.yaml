# A Talos cluster that uses kube-proxy. To migrate to Cilium, change kubeProxy below in a signed commit
# and give consent for that change. See docs/howto/consents.md.
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosCluster
metadata:
  name: north
  namespace: campus
spec:
  talosconfigSecretRef:
    name: north-talosconfig
  kubeconfigSecretRef:
    name: north-kubeconfig
  cni:
    kubeProxy: enabled
    handover: git
    values:
      sourceRef:
        name: network
      path: values/north/cilium.yaml
      shape: A
    deniedVersions:
      # Nodes that run Cilium without kube-proxy have lost host networking when upgraded to these releases.
      - component: cilium
        versions: ">=1.19.0 <1.20.0"
        reason: nodes lose their host network without kube-proxy; try one node first, and take this row out when it holds
