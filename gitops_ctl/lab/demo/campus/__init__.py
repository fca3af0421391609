"""`gitops-ctl demo`: configure three switches from Network as Code data."""
