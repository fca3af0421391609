"""Counts the failed logins of each account, so that a TACACS+ or RADIUS server does not lock it."""
