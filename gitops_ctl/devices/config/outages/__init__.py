"""Connects the model of the network to Git: the versions of each switch, and the consent that an outage needs.

The preview, `consent waiting` and the manager's `guard` all ask `judge`, so that they agree.
"""
