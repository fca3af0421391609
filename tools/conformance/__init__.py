"""Independent judges of NETCONF edits, built on Cisco's YANG modules: netconfd and libyang."""
