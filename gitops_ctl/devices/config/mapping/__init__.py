"""Translation between Network as Code keys and the Cisco-IOS-XE-native YANG model."""
