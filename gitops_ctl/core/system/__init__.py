"""What the processes need from the operating system: locks, private files, ports, signals and system calls.

Each module has one of these topics; `linux` has the system calls that some builds of Python lack.
"""
