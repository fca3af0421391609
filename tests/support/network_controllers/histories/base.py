"""Random edits of a product's data, and what its simulator has, under the names that a plan uses.

Each adapter has a module here with its `HISTORY`. Each edit sets a value that occurs nowhere else, so a search of the
simulator's records tells whether it is there.
"""


class History:
    """A product's data and simulator.

    Attributes:
        values: every value that an edit has set.
        pushes: the kinds that a plan lists as an upper bound.
    """

    pushes = ()

    def __init__(self, random):
        self.random = random
        self.values = []

    def create_value(self, form):
        self.values.append(form.format(100 + len(self.values)))
        return self.values[-1]

    def toggle(self, node, key, form, wrap=lambda value: value):
        """Remove a key, or give it a new value."""
        if key in node and self.random.random() < 0.5:
            del node[key]
        else:
            node[key] = wrap(self.create_value(form))

    def create_name(self):
        return f"name{self.random.randrange(10**6)}"

    def list_pushed(self, simulator):
        """Return what was sent to devices since the last call, as texts that the plan must have."""
        return []
