# What the telemetry collector polls at site A.
apiVersion: v1
kind: ConfigMap
metadata:
  name: site-a-targets
  namespace: network
data:
  config.yaml: |
    targets: [core-a.example.net, access-a.example.net]
    interval: 30s
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: site-a-alerts
  namespace: network
data:
  config.yaml: |
    notify: noc@example.net
    uplinkUtilization: 80
