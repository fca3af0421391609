"""`gitops-ctl explain` for error codes, reasons and phases."""
