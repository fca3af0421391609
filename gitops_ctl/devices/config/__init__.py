"""Configuration of devices from Network as Code, through their drivers. It knows no vendor's models or RPCs.

In the manager, `controller` grants permission to write; start with `reconciler`. In the network worker,
`worker.pipeline` compares and writes. `validation` and `explain` serve `check`, the commands and pull requests.
"""
