"""Check all documents of a checkout.

Start at `repository`. It validates each file alone (`files`), keeps those reports in a `cache`, and then applies the
rules that span files.
"""
