"""`gitops-ctl try`: judges a change from a folder of backups, without a repository or a running process.

`reading` turns the texts into the data that `onboard` would import from their twins. `changes` applies a ticket to
that, or pairs it with a second folder. `verdict` asks the judge that `plan` asks, through `versions`.
"""
