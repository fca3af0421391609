"""The gNOI client: it installs and activates software, hashes files and installs a device's certificate."""
