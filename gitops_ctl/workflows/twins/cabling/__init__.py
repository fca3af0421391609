"""The cables of twins.

`sources` and `table` read what the files say, and `matching` turns that into cables.

Running twins report these cables to a worker. `samples` gives `gitops-ctl try` the same without them.
"""
