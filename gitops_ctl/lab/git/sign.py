"""Signs for Git in place of `ssh-keygen -Y sign -n git -f KEY FILE`, so that a demo needs no program but Git.

It runs as a module. As `ssh-keygen` does, it writes the signature to `FILE.sig`.
"""

import sys
from pathlib import Path

from gitops_ctl.trust.signatures.signing import load_signer

if __name__ == "__main__":
    key = Path(sys.argv[sys.argv.index("-f") + 1])
    file = sys.argv[-1]
    signature = load_signer({"identity": key.read_bytes()}).sign(Path(file).read_bytes())
    Path(f"{file}.sig").write_bytes(signature)
