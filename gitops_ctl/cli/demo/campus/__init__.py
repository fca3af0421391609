"""`gitops-ctl demo`: from Network as Code data to three switches."""
