"""Benchmarks for `make bench`. Each figure is compared with a reference from the same run.

A reference is another program that does the same work. A ratio is the median of the ratios of the rounds, so it can
differ from the quotient of the two medians. Requests are counted in the API server's audit log. "No writes" leaves out
Leases and health evidence that is due, and "no requests" also the status write that answers a request.
"""
