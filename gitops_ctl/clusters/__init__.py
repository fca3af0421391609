"""Operations on clusters: the kube-proxy switch, the Talos client and topology-aware scheduling."""
