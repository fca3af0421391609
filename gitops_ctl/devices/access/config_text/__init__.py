"""Gets the text of `show running-config`: from a backup, or from the command line of a device.

`saved` finds the configuration in what a tool or a terminal has saved, `backups` reads a folder of such files, and
`fetching` asks a device. The driver reads the commands themselves.
"""
