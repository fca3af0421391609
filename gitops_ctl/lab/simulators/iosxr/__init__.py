"""A simulated IOS-XR router. docs/develop/iosxr-behavior.md names the source of each behaviour."""
