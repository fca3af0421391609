"""Turns a ticket of IOS commands into an edit of the Network as Code files. It writes no file.

Start at `editing.TicketPlanner`. `sections` finds the devices and groups in the files, `layers` decides what each of them
gets, and `rewriting` puts that into the text.
"""
