"""The gNOI client for software installs and reloads."""
