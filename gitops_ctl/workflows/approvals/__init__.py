"""Tell people who approved a commit. Nothing here may decide about a commit or a write (ADR 149).

`notes` reads the controller's Git notes, `recorded` adds them to the result of `verify`, and `writes` names the people
behind a write in the history of a device.
"""
