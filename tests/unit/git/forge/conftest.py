"""Fixtures with GitHub's published OpenAPI description, downloaded once into the user's cache and required."""

import asyncio
import json

import pytest

from tests.support.git.forge.github import OPERATIONS, FakeGithub
from tests.support.git.forge.github_gateway import APP_OPERATIONS
from tests.support.git.forge.openapi import Interface
from tools.peers.descriptions import GITHUB, load_description


def _interface(name: str, base: str) -> Interface:
    directory = asyncio.run(load_description(GITHUB))
    return Interface(json.loads((directory / name).read_bytes()), operations=(*OPERATIONS, *APP_OPERATIONS), base=base)


@pytest.fixture(scope="session")
def github_interface() -> Interface:
    return _interface("api.github.com.json", "https://api.github.com")


@pytest.fixture(scope="session")
def enterprise_interface() -> Interface:
    return _interface("ghes-3.19.json", "https://ghe.example.net/api/v3")


@pytest.fixture
def github(github_interface: Interface) -> FakeGithub:
    return FakeGithub(github_interface)
