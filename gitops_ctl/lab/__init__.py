"""Simulators and demos, for trying the product without hardware and for its tests.

It ships in the wheel, but only its own commands load it: `gitops-ctl lab` (`cli/`, with the switches of `devices/`) and
`gitops-ctl demo` (`demo/`). `simulators/` has the switches, network controllers and Talos machines; start at
`simulators/iosxe/switch.py`. `git/` and `programs/` have the other servers that the demos run.
"""
