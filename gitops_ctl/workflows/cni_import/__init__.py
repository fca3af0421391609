"""The work of `gitops-ctl cni import`: reads a Talos cluster, declares it in Git, and has the controller follow it."""
