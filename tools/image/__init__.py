"""Steps of the Containerfile. They run with the Python of the installation, and import nothing else from tools/."""
