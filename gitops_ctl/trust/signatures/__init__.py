"""Create and verify SSH and OpenPGP signatures.

`registry` maps each signature format to its verifier, `sshsig` or `openpgp`.
"""
