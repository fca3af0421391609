"""IOx applications. `translate` turns a Pod into one, `inventory` reads them, and `requests` changes them."""
