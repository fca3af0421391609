"""`gitops-ctl migrate`: the options and output of the migration from Flux and Argo CD, which `sync.migrate` plans."""
