"""`gitops-ctl render`, and the renderer with the user's programs and logins, which other commands share."""
