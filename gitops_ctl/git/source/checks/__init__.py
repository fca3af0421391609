"""Post commit statuses and pull request comments to the forge.

Start at `reconciler`. Anyone may open a pull request, so `sandbox` runs `check` on its head in a child process with
limits and without secrets. `publisher` posts the report in the words of `messages`.
"""
