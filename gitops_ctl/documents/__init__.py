"""Parse and validate the manifests in a repository: a strict loader, schemas, rules and admission policies.

Nothing in this package uses the network or assumes that its input is well-formed.

Start at `loader`, which parses one file, and `check`, which validates a checkout with the `schemas`, `rules` and `cel`
policies that a Sync also uses. `nac` resolves Network as Code data, `edit` changes YAML in place, and `sops` decrypts
it.
"""
