"""What commands read from a user's checkout and predict for it, without options, prompts or printing.

`cluster` records which cluster a checkout uses, `sources` finds its GitSources there, and `files` reads it for a search.
`check` runs all parts of `gitops-ctl check` on a `scope`, and `topology` has the findings of `gitops-ctl diff`.
"""
