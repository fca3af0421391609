"""A command finds the same digest for a document as the worker stores."""

import json

import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfig
from gitops_ctl.network_controllers.document_digest import has_compared
from gitops_ctl.network_controllers.worker.source import build_desired_state
from tests.support.api.network_controllers import a_controller_config
from tests.support.network_controllers.example import MEMBER, ExampleAdapter


@pytest.mark.parametrize(("mode", "field"), [("apply", "lastAppliedHash"), ("report", "lastObservedHash")])
def test_a_status_is_about_the_document_that_the_worker_has_read_and_no_other(mode, field):
    config = a_controller_config(
        mode=mode,
        managedSections=["members"],
        source={"configMapRef": {"name": "intent", "key": "data"}},
        secretRefs=[{"section": "members", "path": "/0/password", "source": "alias"}],
    )
    text = json.dumps({"example": {"members": [MEMBER], "teams": "ignored"}})
    model = parse(NetworkControllerConfig, config)
    config["status"] = {field: build_desired_state(model, text, {"alias": "x"}, ExampleAdapter(), "example").digest}

    assert has_compared(config, text)
    others = [text.replace(MEMBER["name"], "another"), "example: {members: []}", "example: {}", "[", ""]
    assert not any(has_compared(config, other) for other in others)
