"""API types of gitops-ctl: the pydantic models and the CRDs and JSON Schemas generated from them.

There is one package for each API group, and `kinds` lists every kind. `names` has the labels, annotations and
finalizers. All of these are stable interfaces. `schemas` generates the CRDs, and `proto` holds the generated gRPC
stubs of gNOI and Talos.
"""
