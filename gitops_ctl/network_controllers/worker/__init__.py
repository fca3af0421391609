"""The worker of one NetworkController: the engine on which every adapter runs.

`reconciler` takes one config from its checks to its status, and `apply` is the only module that sends a write. A
controller has no transactions, and a repeated request can create a second object. So each operation is stored in the
journal, in the config's status, before it is sent, and one with an unknown outcome is observed before it is sent again.
"""
