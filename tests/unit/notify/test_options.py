"""Mistakes in the file of endpoints are located, and no secret is quoted."""

import base64
import json

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.notify.options import load_settings
from tests.support.notify.endpoints import KEY

HOOK = {"name": "a", "webhook": "https://example.net/planted", "signingKey": f"whsec_{KEY}"}


def listing(*endpoints):
    return json.dumps({"endpoints": endpoints})


@pytest.mark.parametrize(
    ("text", "place"),
    [
        (None, "endpoints.yaml"),
        ("", "endpoints"),
        ("endpoints:\n- chat: planted: x\n", "endpoints.yaml:2"),
        ("# unused\n---\nendpoints:\n- chat: planted: x\n", "endpoints.yaml:4"),
        ("endpoints: []\n---\ncluster: planted\n", "endpoints.yaml:2"),
        (listing({**HOOK, "chat": "slack://planted"}), "endpoints[0]"),
        (listing({"name": "a"}), "endpoints[0]"),
        (listing({**HOOK, "signingKey": "planted!"}), "signingKey"),
        (listing({"name": "a", "chat": "slack://planted", "signingKey": KEY}), "signingKey"),
        (listing({**HOOK, "webhook": "ftp://example.net/planted"}), "endpoints[0].webhook"),
        (listing({**HOOK, "webhook": "https://example.net:planted/"}), "endpoints[0].webhook"),
        (listing({**HOOK, "ca": "planted"}), "endpoints[0].ca"),
        (listing({**HOOK, "topics": ["Drifted"]}), "endpoints[0].topics[0]"),
        (listing({**HOOK, "url": "planted"}), "endpoints[0].url"),
        (listing(HOOK, HOOK), "endpoints"),
        (listing(*({**HOOK, "name": f"a{number}"} for number in range(9))), "endpoints"),
    ],
)
def test_an_invalid_file_is_refused(tmp_path, text, place):
    path = tmp_path / "endpoints.yaml"
    if text is not None:
        path.write_text(text)
    with pytest.raises(Refused) as caught:
        load_settings(path)
    shown = f"{caught.value.subject} {caught.value.message}"
    assert caught.value.code is ErrorCode.NOTIFICATIONS_INVALID
    assert place in shown
    assert "planted" not in shown


def test_valid_settings_do_not_show_their_secrets(tmp_path):
    (tmp_path / "endpoints.yaml").write_text("---\n" + listing(HOOK, {"name": "b", "chat": "slack://planted"}))
    settings = load_settings(tmp_path / "endpoints.yaml")
    assert len(settings.endpoints[0].key) == 32
    assert not any(secret in repr(settings) for secret in ("planted", KEY))


def test_the_line_breaks_of_a_block_scalar_are_not_part_of_a_url_or_key(tmp_path):
    key = bytes(range(64))
    wrapped = base64.encodebytes(key).decode()
    hook = {"name": "a", "webhook": "https://example.net/hook\n", "signingKey": wrapped}
    (tmp_path / "endpoints.yaml").write_text(listing(hook, {"name": "b", "chat": "slack://a/b/c\n"}))
    first, second = load_settings(tmp_path / "endpoints.yaml").endpoints
    assert (first.webhook, first.key, second.chat) == ("https://example.net/hook", key, "slack://a/b/c")


@pytest.mark.parametrize("form", ["{}\n---\n", "---\n# unused\n---\n{}\n...\n"])
def test_empty_documents_are_ignored(tmp_path, form):
    (tmp_path / "endpoints.yaml").write_text(form.format(listing(HOOK)))
    assert [endpoint.name for endpoint in load_settings(tmp_path / "endpoints.yaml").endpoints] == ["a"]


@pytest.mark.parametrize(
    ("endpoint", "advice"),
    [
        ({"name": "a", "webhook": HOOK["webhook"]}, "openssl rand -base64 32"),
        ({"name": "a", "url": HOOK["webhook"]}, "webhook"),
        ({**HOOK, "signing_key": KEY}, "signingKey"),
    ],
)
def test_an_error_says_what_to_write(tmp_path, endpoint, advice):
    (tmp_path / "endpoints.yaml").write_text(listing(endpoint))
    with pytest.raises(Refused) as caught:
        load_settings(tmp_path / "endpoints.yaml")
    assert advice in f"{caught.value.message} {caught.value.hint}"
