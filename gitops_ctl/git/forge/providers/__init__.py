"""One adapter for each kind of forge.

To add a forge, subclass `base.RestAdapter`, or `github_style.GithubStyleAdapter` if its API follows GitHub's, until it
satisfies `forge.adapter.ForgeAdapter`. Then name it in `forge.registry` and in the `provider` field of a GitSource.
"""
