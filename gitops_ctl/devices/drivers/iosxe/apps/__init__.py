"""IOx applications: `translate` turns a Pod into one, and `hosting` reads and changes them."""
