"""IPv4 access lists as sets of packets: what a list admits, and what an edit of it changes. No I/O."""
