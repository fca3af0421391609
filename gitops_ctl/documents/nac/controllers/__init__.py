"""Network as Code for network controllers: one resolved document per project."""
