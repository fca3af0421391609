"""Simulated devices and machines for the demos and the tests."""
