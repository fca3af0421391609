"""Pure planners for the identity, Node and health of a device."""
