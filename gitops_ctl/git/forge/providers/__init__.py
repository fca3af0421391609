"""Adapters for GitHub, GitLab, Gitea and plain Git servers."""
