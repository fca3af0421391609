"""The controllers that work with a Git server.

- `source` fetches a branch, has `trust` verify it, and publishes the accepted revision. It also checks pull requests.
- `proposal` opens a pull request when a value in Git must change.
- `forge` has the clients for GitHub, GitLab and Gitea that both use.

Git objects and their transport are in `core.repository`.
"""
