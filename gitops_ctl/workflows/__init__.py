"""The work of the commands that span several domains. Options, prompts and printing stay in `cli`.

- `backup`, `bootstrap`, `cni_import`, `doctor`, `follow`, `forge`, `onboarding`, `pause` and `upgrade` do the work of
  the commands with those names.
- `trial` does that of `try`. `twins` reads a folder of backups for it, and for `lab --from`.
- `status` summarizes the objects of all domains, also for the web view.
- `changes` builds the commits of `commit` and `device`, and `logins` changes the password of a device.
- `crds` says which CRDs a feature needs, and `foreign_crds` whether another program has one of their names.
- `checkout` reads and checks a user's checkout, and `projects` resolves Network as Code for all domains.
"""
