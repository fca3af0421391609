"""The adapter interface and one package for each product. Start with `base`. Nothing else here imports a product."""
