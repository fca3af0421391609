"""A simulated Catalyst Center, written from the descriptions in Cisco's Python SDK and Terraform provider.

It has not been compared with a real controller. The rules are the published ones; the error codes and texts are not.
"""
