"""Turn the files of a Sync into objects with Helm, Jsonnet, Kustomize and variable substitution (ADR 27).

Start at `renderer`. The programs are never trusted with the repository or the network: `helm`, `jsonnet` and
`kustomize` collect the inputs into a `workspace`, `pins` and `remotes` add what is remote, and `programs` runs them
confined. The collected inputs are also the cache key, and tell `accepted` whose authority the output needs.
`plugins` runs a program that the operator installed, in place of all three.
Pull request checks use this package too, so it imports nothing else of `sync`.
"""
