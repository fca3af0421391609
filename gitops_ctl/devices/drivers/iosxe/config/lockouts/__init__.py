"""Finds the changes that may keep people from logging in to a switch, while NETCONF goes on working. No I/O."""
