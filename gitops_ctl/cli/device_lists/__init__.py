"""Readers for lists of devices: arguments, CSV, Ansible, NetBox and Network as Code."""
