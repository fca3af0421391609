"""Apply the patch in a comment as its reader does, with the Git program."""

import re
import subprocess


def apply_patch(comment, directory):
    """Apply the one patch of a comment in a directory. Like a forge's copy button, it drops the last line break."""
    (patch,) = re.findall(r"(?ms)^<details><summary>The patch.*?^(`{3,})diff\n(.*?)\n\1$", comment)
    subprocess.run(["git", "apply"], cwd=directory, input=patch[1], text=True, check=True)


def sign_patch(repo, comment, *, branch, signer):
    """Commit the patch of a comment on a branch of a test repository, and return the commit."""
    repo.switch(branch)
    apply_patch(comment, repo.path)
    commit = repo.commit(signer=signer, message="consent")
    repo.switch("main")
    return commit
