apiVersion: v2
name: gitops-ctl
description: A GitOps controller that applies only signed, authorized commits. Installs the manager, its RBAC and admission policies.
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.30.0-0"
