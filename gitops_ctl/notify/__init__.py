"""Notifications: tell people through webhooks and chat services when the system needs them.

`plan` decides what needs a person, `notifier` watches the objects, and `outbox` sends. `record` keeps unsent messages
across a restart. `trouble` detects what lasts, such as a site that is down.
"""
