"""Build requests and decode replies from the resource definitions of a Terraform provider.

`tools/network_controllers` extracts the definitions, whose types are in `model.py`. `attributes.py` checks values against them,
and `codec.py` converts between values and JSON bodies.
"""
