"""Notifications: tell people through webhooks and chat services when the system needs them.

`plan` decides what needs a person, `notifier` follows the objects, and `outbox` sends. The `record` carries unsent
messages over a restart.
"""
