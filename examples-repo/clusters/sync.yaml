# Applies everything below clusters/, also this file. `gitops-ctl bootstrap` creates it first, with the GitSource `network`.
# The GitSource pins the first commit and the trust policy, so it exists only in the cluster.
apiVersion: gitops-ctl.dev/v1alpha1
kind: Sync
metadata:
  name: network
  namespace: campus
spec:
  sourceRef:
    name: network
  path: clusters
  serviceAccountName: applier
  prune:
    enabled: true
