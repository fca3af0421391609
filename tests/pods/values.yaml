# The values of the installation that the tests share. The namespaces named here are created first.
tenants: []
