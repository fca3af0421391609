"""The adapter interface and one package for each product. Nothing else in `network` imports a product."""
