"""A gNMI client that subscribes to samples. It uses the connection and the login of gNOI."""
