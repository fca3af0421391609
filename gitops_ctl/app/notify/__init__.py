"""Notifications: tell people through webhooks and chat services when the system needs them."""
