"""What the supervisor tells others: notifications of the machine's trouble, and the metrics of all its processes."""
