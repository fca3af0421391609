"""A GitSource's CA bundle replaces the system CAs and never adds to them.

Python lists the refs and libgit2 fetches the pack, on separate connections. This tests libgit2, which also sends push
credentials. A test cannot change the real system CAs, so the child is given another location for them before libgit2
loads.
"""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from gitops_ctl.core.repository.remote.discovery import discover_tip
from gitops_ctl.core.repository.remote.transport import FetchRequest, Ref
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.sandbox.child import build_environment
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.core.repository.servers import Authority, HttpsGitServer

pytestmark = [pytest.mark.peers, pytest.mark.slow]

CHILD = """
import _ssl, json, sys
from pathlib import Path
_ssl.get_default_verify_paths = lambda: ("SSL_CERT_FILE", sys.argv[1], "SSL_CERT_DIR", "/nonexistent")

import pygit2
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.remote.fetch_child import Libgit2Download, configure_libgit2
from gitops_ctl.core.repository.remote.fetch import FetchRequest

request = FetchRequest.from_json(json.load(sys.stdin))
configure_libgit2(request, Path.cwd())
try:
    print(Libgit2Download(request, pygit2.init_repository("empty.git", bare=True)).list_refs().commit)
except GitopsError as error:
    print(error.code.name)
"""


@pytest.mark.parametrize(
    ("issuer", "own", "is_believed"),
    [("system", "", True), ("private", "private", True), ("system", "private", False), ("private", "", False)],
)
def test_the_cas_of_a_source_replace_those_of_the_system(
    tmp_path: Path, issuer: str, own: str, is_believed: bool
) -> None:
    authorities = {name: Authority(name) for name in ("system", "private")}
    roots, home = tmp_path / "roots.pem", tmp_path / "home"
    roots.write_bytes(authorities["system"].pem)
    home.mkdir()
    tip = RepoBuilder(tmp_path / "srv" / "work").commit({"a.yaml": "1"})
    with HttpsGitServer(tmp_path / "srv", authorities[issuer].issue(tmp_path)) as server:
        request = FetchRequest(
            url=parse_url(server.url("work/.git")),
            repository=tmp_path / "copy",
            ref=Ref("branch", "main"),
            ca=authorities[own].pem if own else None,
        )
        done = subprocess.run(
            [sys.executable, "-I", "-c", CHILD, str(roots)],
            input=json.dumps(request.to_json()),
            env=build_environment(home),
            cwd=home,
            capture_output=True,
            text=True,
            check=False,
        )
    assert done.stdout.strip() == (tip if is_believed else "CERTIFICATE_REFUSED"), done.stderr


def test_python_accepts_a_ca_without_a_key_usage_as_libgit2_does(tmp_path):
    authority = Authority(has_key_usage=False)
    tip = RepoBuilder(tmp_path / "srv" / "work").commit({"a.yaml": "1"})
    with HttpsGitServer(tmp_path / "srv", authority.issue(tmp_path)) as server:
        url = parse_url(server.url("work/.git"))
        request = FetchRequest(url=url, repository=tmp_path / "copy", ref=Ref("branch", "main"), ca=authority.pem)
        assert discover_tip(request).commit == tip
