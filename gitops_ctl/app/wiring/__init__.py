"""One module per optional domain, each building its controllers. It is imported when the domain's kinds are in use."""
