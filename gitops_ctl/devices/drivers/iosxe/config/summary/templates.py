"""Resolves the interface templates of a port."""

from collections.abc import Iterator

from gitops_ctl.core.json_value import JsonObject, get_objects, get_str


class InterfaceTemplates:
    """The interface templates of one configuration."""

    def __init__(self, configuration: JsonObject) -> None:
        self._by_name = {
            get_str(item, "name"): (item, f"/templates/{position}")
            for position, item in enumerate(get_objects(configuration, "templates"))
        }

    def list_layers(self, port: JsonObject, pointer: str = "") -> Iterator[tuple[JsonObject, str]]:
        """Yield the data and the pointer of each template of a port, and last of the port. A later one wins."""
        for source in get_objects(port, "source_templates"):
            template = self._by_name.get(get_str(source, "name"))
            if template is None:
                continue
            if nested := self._by_name.get(get_str(template[0], "source_template")):
                yield nested
            yield template
        yield port, pointer
