"""From what is asked for to a frozen, hashed plan, and back from the object that publishes it.  Pure."""
