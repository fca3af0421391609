"""Reads the Cisco-IOS-XE operational models. `queries` is the capability `STATE`; `parser` decodes the replies."""
