"""Lasting trouble, such as a site that is down or a token that expires. Notifications and `doctor` share this.

`objects` and `expiry` detect it from values, and `credentials` reads those values. `plan` decides when its start and
its end are announced. `app.trouble_watch` runs the detectors in the manager. Those of a server's machine are in
`server`.
"""
