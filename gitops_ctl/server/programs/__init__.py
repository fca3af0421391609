"""Download or build the third-party programs that a local system runs, such as Kubernetes, etcd and Gitea."""
