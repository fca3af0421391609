"""A simulated Talos machine: its API over mutual TLS, and its manifest controller.

It follows the source of siderolabs/talos at v1.14.0-rc.1, and at v1.11.6 and v1.13.9 where a comment says so. Paths in
comments are relative to that repository; `machined/` is short for `internal/app/machined/`. Only demos and tests run
it, and it shares only the generated stubs with the rest of gitops-ctl.
"""
