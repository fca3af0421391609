"""Configuration of IOS-XE devices from Network as Code."""
