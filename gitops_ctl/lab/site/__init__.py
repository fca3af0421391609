"""`gitops-ctl lab site`: the example repository with a forge, a controller, switches and a Talos cluster, to work in."""
