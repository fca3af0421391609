"""Configuration of IOS-XE: maps between the keys of `nac-iosxe` and the Cisco-IOS-XE-native YANG model.

A key is mapped by a row in `tables/`. `profile` and `facts` tell the YANG engine where IOS-XE departs from its model,
and `driver` is what the worker uses to read and write a device. Most other modules handle one such departure.
"""
