apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosMachine
metadata:
  name: north-cp-1
  namespace: campus
spec:
  clusterRef:
    name: north
  address: 192.0.2.11
  role: controlplane
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosMachine
metadata:
  name: north-cp-2
  namespace: campus
spec:
  clusterRef:
    name: north
  address: 192.0.2.12
  role: controlplane
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosMachine
metadata:
  name: north-cp-3
  namespace: campus
spec:
  clusterRef:
    name: north
  address: 192.0.2.13
  role: controlplane
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosMachine
metadata:
  name: north-w-1
  namespace: campus
spec:
  clusterRef:
    name: north
  address: 192.0.2.21
  role: worker
---
apiVersion: ichor.maesh.dev/v1alpha1
kind: TalosMachine
metadata:
  name: north-w-2
  namespace: campus
spec:
  clusterRef:
    name: north
  address: 192.0.2.22
  role: worker
