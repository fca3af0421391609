"""The work of `gitops-ctl upgrade`, which writes and steers an ordinary IOSXESoftwareRollout.

`image` checks the file, `targets` chooses the switches, `document` builds the rollout, and `live` reads what became of it.
"""
