"""A simulated Catalyst Center, written from the descriptions in Cisco's Python SDK and Terraform provider.

It has not been compared with a real controller. Request and reply bodies follow the SDK, and validation follows
published and reported behavior. Error messages and most error codes are invented.
"""
