"""Classic templates and policies. `tools/network_controllers/sdwan.py` generates `rules.json` and `resources.json`."""
