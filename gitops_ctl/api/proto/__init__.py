"""Generated protobuf messages and gRPC stubs of gNOI and Talos.

Only workers import them. `python -m tools.generate_stubs` writes them.
"""
