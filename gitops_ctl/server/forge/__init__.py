"""The Gitea of `up --forge`."""
