# What a platform team has in its cluster before it hears of gitops-ctl.
apiVersion: v1
kind: Namespace
metadata: {name: network}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: team, namespace: network}
spec:
  hard: {requests.cpu: "4", requests.memory: 8Gi}
---
apiVersion: v1
kind: Secret
metadata: {name: monitoring, namespace: network}
stringData: {community: placeholder}
---
apiVersion: v1
kind: Namespace
metadata: {name: gpustack-system, labels: {example.net/team: inference}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: disks
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: example.net/disks
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logs, namespace: default}
spec:
  selector: {matchLabels: {app: logs}}
  template:
    metadata: {labels: {app: logs}}
    spec:
      tolerations: [{operator: Exists}]
      containers: [{name: logs, image: example.net/logs:1}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: default}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference:
                matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [worker-2]}]
      tolerations:
        - {key: dedicated, operator: Exists}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 1}
      containers: [{name: web, image: example.net/web:1}]
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosCluster
metadata: {name: theirs, namespace: default}
spec: {controlPlaneEndpoint: "https://192.0.2.10:6443"}
