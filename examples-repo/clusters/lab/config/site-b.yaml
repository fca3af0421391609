apiVersion: v1
kind: ConfigMap
metadata:
  name: site-b-targets
  namespace: network
data:
  config.yaml: |
    targets: [core-b.example.net]
    interval: 30s
