"""`gitops-ctl device`: replace, retire, rename or group a managed switch, or change its login. Start at `command`."""
