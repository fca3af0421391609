"""The HCL template and expression language, with bounded evaluation."""
