"""`gitops-ctl lab`: simulated switches, either examples or copies of a repository's devices to try changes on."""
