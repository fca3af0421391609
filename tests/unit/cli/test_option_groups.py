"""Options that reach a command as one dataclass."""

from dataclasses import dataclass

import pytest

from gitops_ctl.cli.option_groups import group_options


@dataclass
class Login:
    user: str
    port: int = 22


@dataclass
class Request:
    url: str
    login: Login


@group_options("login", Login, prefix="git_")
@group_options("request", Request)
def command(*, request: Request, user: str) -> tuple[Request, str]:
    return request, user


def test_groups_nest_and_leave_other_options_alone():
    assert command(url="a", git_user="b", user="c") == (Request("a", Login("b")), "c")


def test_an_option_that_no_field_takes_is_never_dropped():
    with pytest.raises(TypeError, match="git_prot"):
        command(url="a", git_user="b", user="c", git_prot=830)
