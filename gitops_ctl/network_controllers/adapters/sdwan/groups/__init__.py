"""Configuration groups and policy groups, their routers, and deploys."""
