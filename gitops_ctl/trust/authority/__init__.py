"""Who may change the documents that decide a write to a device or a network controller (ADR 47).

`needs` says which authority a document needs, `audit` whether its authors have it, and `screen` takes away the effect
of the rest. `held` predicts the result in a checkout.
"""
