"""Git objects, history and transport.

Objects are read as raw bytes from a bare repository and parsed here. Nothing is checked out, and a ref is trusted only
as the server has just advertised it.
"""
