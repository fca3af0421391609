"""Which proxy the environment selects."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.proxy import Proxy, find_proxy, parse_proxy

ENVIRONMENT = {"https_proxy": "secure.example.net:3128", "HTTP_PROXY": "http://plain.example.net", "NO_PROXY": ".svc"}


@pytest.mark.parametrize(
    ("scheme", "host", "proxy"),
    [
        ("https", "git.example.net", Proxy("secure.example.net", 3128)),
        ("http", "git.example.net", Proxy("plain.example.net", 80)),
        ("https", "gitea.forge.svc", None),
        ("https", "[::1]", None),
        ("ssh", "git.example.net", Proxy("secure.example.net", 3128)),
        ("ssh", "gitea.forge.svc", None),
        ("file", "", None),
    ],
)
def test_the_scheme_and_no_proxy_select_the_proxy(scheme, host, proxy):
    assert find_proxy(scheme, host, 443, environment=ENVIRONMENT) == proxy


def test_ssh_prefers_all_proxy_which_may_be_socks():
    environment = {**ENVIRONMENT, "all_proxy": "socks5h://bot:planted@socks.example.net"}
    proxy = find_proxy("ssh", "git.example.net", 22, environment=environment, allow_socks=True)
    assert proxy == parse_proxy(proxy.url) == Proxy("socks.example.net", 1080, "bot", "planted", is_socks=True)
    assert find_proxy("https", "git.example.net", 443, environment=environment) == Proxy("secure.example.net", 3128)


def test_the_login_survives_encoding_and_is_not_shown():
    proxy = parse_proxy("http://corp%5Cbot:planted%40word@[2001:db8::1]:8080/")
    assert (proxy.username, proxy.password, str(proxy)) == ("corp\\bot", "planted@word", "[2001:db8::1]:8080")
    assert parse_proxy(proxy.url) == proxy
    assert "planted" not in repr(proxy)


@pytest.mark.parametrize(
    "text", ["socks5://a:planted@proxy", "https://proxy", "http://a:1/planted@proxy", "a:planted", "http://", "a..b"]
)
def test_an_unusable_variable_is_named_but_not_quoted(text):
    with pytest.raises(BlockedError) as caught:
        find_proxy("https", "git.example.net", 443, environment={"HTTPS_PROXY": text})
    assert (caught.value.code, caught.value.subject) == (ErrorCode.PROXY_INVALID, "HTTPS_PROXY")
    assert "planted" not in caught.value.message
