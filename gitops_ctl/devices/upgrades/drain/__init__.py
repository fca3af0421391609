"""The pure rules of a workload drain. `steps/drain.py` runs it."""
