"""Feature profiles and their features. `tools/network_controllers/sdwan.py` generates `rules.json` and `resources.json`."""
