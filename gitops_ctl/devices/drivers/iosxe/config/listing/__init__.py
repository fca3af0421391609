"""Lists a device's configuration as `show running-config` prints it, from the table of commands.

`sources` reads the XML as data, and remembers the elements of each value. `builder` turns that into commands, and
accounts for every element that is left. `twins` finds those that only repeat another, and `spelling` has the words that
a device prints differently from what it is given.
`ports` lists equal ports only once.
`defaults` finds the commands that a device has without reporting them.
"""
