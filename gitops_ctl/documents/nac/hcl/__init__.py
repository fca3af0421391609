"""The HCL template and expression language, with bounded evaluation.

`parser` builds the tree of `expressions`, whose nodes evaluate themselves within the limits in `values`.
"""
