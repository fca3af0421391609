"""The gNOI server of a simulated switch: the OS and System services, with fault injection.

It follows the specification strictly. Its state is a device file that it shares with the NETCONF server in
`simulators.iosxe`.
"""
