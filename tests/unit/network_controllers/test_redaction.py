"""A diff of an inline document shows ordinary values, and only that the others changed."""

import pytest

from gitops_ctl.app.domains import network_controllers
from gitops_ctl.documents.redaction import is_sensitive
from gitops_ctl.network_controllers.adapters.model import EntryKind
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry, Registration
from gitops_ctl.sync.drift.diff import FieldDifference, diff_objects
from tests.support.api.network_controllers import a_controller_config
from tests.support.network_controllers.example import DESCRIPTOR, ExampleAdapter

MODEL = {"format": DESCRIPTOR.format, "modelVersion": "1"}


class MottoAdapter(ExampleAdapter):
    """Its secrets have ordinary names."""

    kinds = (EntryKind("team", "teams", write_only=frozenset({"motto"})), EntryKind("banner", "banners"))
    private_keys = frozenset({"text"})


@pytest.fixture(autouse=True)
def _adapters(monkeypatch):
    monkeypatch.setattr(
        "gitops_ctl.network_controllers.installed_adapters.ADAPTERS",
        AdapterRegistry([Registration(DESCRIPTOR, MottoAdapter)]),
    )
    network_controllers.register()


def config(section, model=MODEL, **item):
    source = {"inline": {"example": {section: [{"name": "red", **item}]}}}
    return a_controller_config(managedSections=["teams"], modelSource=model, source=source)


def test_an_ordinary_value_is_shown():
    before, after = (config("teams", motto="tulip", floor=floor) for floor in (1, 2))
    assert diff_objects(before, after) == (FieldDifference("/spec/source/inline/example/teams/name=red/floor", 1, 2),)


def test_items_without_a_name_are_compared_one_by_one_and_their_order_counts():
    first, second = {"id": 1, "seats": [{"row": 1}]}, {"id": 2}
    before = config("teams", floor=[first, second])
    after = config("teams", floor=[first | {"seats": [{"row": 2}]}, second])
    pointer = "/spec/source/inline/example/teams/name=red/floor/id=1/seats/0/row"
    assert diff_objects(before, after) == (FieldDifference(pointer, 1, 2),)
    assert [item.pointer for item in diff_objects(before, config("teams", floor=[second, first]))] == ["/spec/source"]


@pytest.mark.parametrize(
    "build",
    [
        pytest.param(lambda value: config("teams", motto=value), id="write-only"),
        pytest.param(lambda value: config("banners", text=value), id="private key"),
        pytest.param(lambda value: config("teams", radius={"key": value}), id="unsupported key"),
        pytest.param(lambda value: config("rooms", name=value), id="unsupported section"),
        pytest.param(lambda value: config("teams", name=7, floor=value), id="invalid document"),
        pytest.param(lambda value: config("teams", MODEL | {"format": "netascode-x"}, floor=value), id="no adapter"),
    ],
)
def test_a_value_that_may_be_a_secret_differs_but_is_not_shown(build):
    in_config_map = a_controller_config(source={"configMapRef": {"name": "intent", "key": "document"}})
    for before in (build("tulip"), in_config_map):
        differences = [item for item in diff_objects(before, build("daisy")) if "/source/inline" in item.pointer]
        assert differences != []
        assert [value for value in ("tulip", "daisy") if value in repr(differences)] == []


def test_a_parser_message_quotes_no_value_of_the_document():
    assert is_sensitive(config("teams", key="tulip"), "/spec/source/inline/example/teams/0/key")
