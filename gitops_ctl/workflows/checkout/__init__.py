"""What commands read from a user's checkout and predict for it, without options, prompts or printing.

`cluster` records which cluster a checkout uses, `sources` finds its GitSources there, and `files` reads it for a search.
`check` runs `gitops-ctl check` on a `scope`, with the parts `check_nac`, `nac_validate` and `check_renders`.
`render_holds` predicts which rendered objects the manager would hold, with its audits in `render_audit`. `diff`
compares the checkout with the cluster, and `topology` adds the findings that need the cluster's Nodes. `origin` finds the
file and commit that an object comes from.
"""
