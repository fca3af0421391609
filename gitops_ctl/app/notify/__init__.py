"""The former place of `gitops_ctl.notify`. Only the module that is started by name remains."""
