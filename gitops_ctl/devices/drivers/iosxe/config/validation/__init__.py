"""Checks of `nac-iosxe` data that go beyond the types of the YANG model."""
