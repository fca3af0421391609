"""Download or build the programs of the local system."""
