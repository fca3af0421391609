"""Kueue and Node Feature Discovery, which the topology demo and the tests build from the Go modules in `modules/`."""
