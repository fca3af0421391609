"""Run gitops-ctl and its own Kubernetes control plane as a systemd service, and manage people's access to it."""
