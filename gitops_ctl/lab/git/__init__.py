"""A Git server and a checkout that signs its commits, for demos and tests."""
