"""Builds the XML of the operational models of a simulated switch."""

from lxml import etree

CISCO = "http://cisco.com/ns/yang/Cisco-IOS-XE-"


class XmlBuilder:
    """Builds an XML tree whose elements are all in the namespace of one YANG model."""

    def __init__(self, model: str, name: str, *, prefix: str = CISCO) -> None:
        self._namespace = prefix + model
        self.root = etree.fromstring(f'<{name} xmlns="{self._namespace}"/>')

    def add_child(self, parent: etree._Element, name: str, text: object = None) -> etree._Element:
        element = etree.SubElement(parent, f"{{{self._namespace}}}{name}")
        if text is not None:
            element.text = str(text)
        return element

    def add_path(self, parent: etree._Element, path: str, **fields: object) -> etree._Element:
        """Add a nested element for each `/`-separated name in `path`, and return the innermost.

        `fields` become its leaves, with `_` in a name written as `-`.
        """
        for name in path.split("/"):
            parent = self.add_child(parent, name)
        self.add_leaves(parent, **fields)
        return parent

    def add_leaves(self, parent: etree._Element, **fields: object) -> None:
        for name, value in fields.items():
            self.add_child(parent, name.replace("_", "-"), value)
