"""`gitops-ctl doctor`: check an installation, and name each fix."""
