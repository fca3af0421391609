"""Derives from the `resource` blocks of a Network as Code module which key gives each attribute its value.

The result is in the vocabulary of `gitops_ctl/network_controllers/adapters/definitions/rules.py`. An expression outside it stops
the generator, so that a new release of the module is never half understood.
"""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Final

from gitops_ctl.documents.nac.hcl import expressions as hcl
from gitops_ctl.documents.nac.hcl.parser import Block
from gitops_ctl.documents.nac.hcl.values import Budget
from gitops_ctl.network_controllers.adapters.definitions.codec import get_member
from gitops_ctl.network_controllers.adapters.definitions.model import ProviderAttribute
from gitops_ctl.network_controllers.adapters.definitions.operations import OPERATIONS
from gitops_ctl.network_controllers.adapters.definitions.rules import Rule, RuleSet

_WORDS: Final = {
    "==": "equal",
    "!=": "differ",
    "&&": "all",
    "||": "any",
    "!": "not",
    ">": "greater",
    "+": "add",
    "-": "subtract",
    "*": "multiply",
    "tostring": "text",
    "tonumber": "text",
    "toset": "concat",
}


class UnreadExpressionError(Exception):
    """The module computes a value in a way that no rule describes."""


def _uncache(node: hcl.Expression) -> hcl.Expression:
    return _uncache(node.expression) if isinstance(node, hcl.Cached) else node


def _read_name(node: hcl.Expression) -> str:
    """Return `a.b.c`, or nothing for any other expression."""
    node = _uncache(node)
    if isinstance(node, hcl.Attribute) and (parents := _read_name(node.target)):
        return f"{parents}.{node.name}"
    return node.name if isinstance(node, hcl.Variable) else ""


def _evaluate(node: hcl.Expression) -> Any:
    return node.evaluate(hcl.Scope({}, {}, Budget(9999)))


class ModuleReader:
    """Reads the resource blocks of one module.

    Args:
        prefix: that of the provider's resource types, such as `sdwan_`.
        defaults: the content of the module's `defaults.yaml`.
        tables: the module's locals.
        own_rules: by resource type and dotted attribute, rules to use instead of the module's.
    """

    def __init__(
        self, prefix: str, defaults: Any, tables: dict[str, hcl.Expression], own_rules: Mapping[str, Rule]
    ) -> None:
        self._prefix = prefix
        self._defaults = defaults
        self._tables = tables
        self._places: dict[str, str] = {}
        self._item = ""
        self._own_rules = own_rules
        self._trail: list[str] = []
        self._attributes: Sequence[ProviderAttribute] | None = None

    def read_block(self, block: Block, attributes: Sequence[ProviderAttribute], other: RuleSet | None) -> RuleSet:
        """Convert the rules for these attributes. `other` is from a block for the remaining items of the same list."""
        self._places = {"local": ""}
        self._trail = [block.labels[0].removeprefix(self._prefix)]
        conditions = list(self._bind_loop(block.attributes["for_each"], "each.value"))
        self._attributes = attributes
        lists = {place for name, place in self._places.items()}
        # The item is what has the name. A block without one sets a reference in the item that has its condition.
        named = block.attributes.get("name") or conditions[0]
        self._item = ""
        self._item = max(_list_keys(self._read(named, []), [{""}]), key=len).rpartition(".")[0]
        rules = self._read_fields([*block.attributes.items()], [])
        when = self._read(conditions[0], []) if conditions else None
        when = None if when == {"set": ["?"]} else when
        keys = {path for rule in (when, *rules.values()) for path in _list_keys(rule, [{""}])} - {""}
        if other is not None:
            names = dict.fromkeys((*rules, *other.attributes))
            choices = {name: (rules.get(name), other.attributes.get(name)) for name in names}
            rules = {name: a if a == b else {"if": when, "then": a, "else": b} for name, (a, b) in choices.items()}
            keys = keys | {*other.keys}
            when = None
        return RuleSet(self._item, tuple(sorted(keys)), rules, when, self._item in lists)

    def _bind_loop(self, node: hcl.Expression, result: str) -> Iterator[hcl.Expression]:
        """Note the place in a document that each loop variable and `result` stand for, and yield the conditions."""
        node = _uncache(node)
        if isinstance(node, hcl.Call) and node.name == "flatten":
            yield from self._bind_loop(node.arguments[0], result)
        elif isinstance(node, hcl.For):
            yield from self._bind_loop(node.loop.collection, node.loop.value_name)
            yield from self._bind_loop(node.value, result)
            if node.condition:
                yield node.condition
        elif isinstance(node, hcl.MappingConstructor):
            for key, value in node.entries:
                yield from self._bind_loop(value, f"{result}.{_evaluate(key)}")
        elif isinstance(node, (hcl.Call, hcl.ListConstructor)):
            yield from self._bind_loop((node.arguments if isinstance(node, hcl.Call) else node.elements)[0], result)
        elif fields := {name: place for name, place in self._places.items() if name.startswith(f"{_read_name(node)}.")}:
            self._places |= {result + name.removeprefix(_read_name(node)): place for name, place in fields.items()}
        else:
            self._places[result] = self._find_place(_read_name(node))

    def _find_place(self, name: str) -> str:
        variable = max((known for known in self._places if f"{name}.".startswith(f"{known}.")), key=len, default="")
        if not variable:
            raise UnreadExpressionError(name)
        return (self._places[variable] + name.removeprefix(variable)).strip(".")

    def _read_fields(self, fields: Sequence[tuple[str, hcl.Expression]], loops: list[str]) -> dict[str, Rule]:
        # Terraform drops a field that the provider does not have. Versions, which only trigger updates, go the same way.
        rules = {}
        outer = self._attributes
        known = {item.name: item.attributes for item in outer or ()}
        for name, value in fields:
            if not outer or name in known:
                self._trail.append(name)
                self._attributes = known.get(name)
                rules[name] = self._read(value, loops)
                self._trail.pop()
        self._attributes = outer
        own = (path.rpartition(".") for path in self._own_rules)
        return rules | {name: self._own_rules[f"{at}.{name}"] for at, _, name in own if at == ".".join(self._trail)}

    def _read(self, node: hcl.Expression, loops: list[str]) -> Rule:  # noqa: PLR0911 - one case for each node
        if name := _read_name(node):
            return self._read_key(name, loops)
        match node := _uncache(node):
            case hcl.Literal():
                return {"value": node.value} if isinstance(node.value, str) else node.value
            case hcl.Template():
                parts = [self._read_part(part, loops) for part in node.parts] or [{"value": ""}]
                return parts[0] if len(parts) == 1 else {"text": parts}
            case hcl.ListConstructor():
                return [self._read(element, loops) for element in node.elements]
            case hcl.MappingConstructor():
                return {"fields": self._read_fields([(_evaluate(key), value) for key, value in node.entries], loops)}
            case hcl.For(key=None, condition=None, loop=hcl.Loop(key_name="")):
                item = self._read(node.value, [*loops, node.loop.value_name])
                outer = self._attributes
                self._attributes = None  # these mappings are not attributes yet
                source = self._read(node.loop.collection, loops)
                self._attributes = outer
                return {"each": source, "item": item}
            case hcl.Conditional():
                return _build_choice(*(self._read(n, loops) for n in (node.condition, node.if_true, node.if_false)))
            case hcl.Attribute():
                return self._read_reference(node, loops)
            case hcl.Index() if (table := _read_name(node.target)).startswith("local."):
                return {"lookup": [{"value": _evaluate(self._tables[table[6:]])}, self._read(node.key, loops)]}
            case hcl.Index():
                return {"element": [self._read(node.target, loops), self._read(node.key, loops)]}
            case hcl.Unary():
                return _build_operation(node.symbol, [self._read(node.operand, loops)])
            case hcl.Binary():
                return _build_operation(node.symbol, [self._read(node.left, loops), self._read(node.right, loops)])
            case hcl.Call(expand=False):
                return _build_operation(node.name, [self._read(argument, loops) for argument in node.arguments])
        raise UnreadExpressionError(f"{type(node).__name__} at offset {node.offset}")

    def _read_reference(self, node: hcl.Attribute, loops: list[str]) -> Rule:
        """Read `type.block[key].id`, or another attribute of that resource, which has the name of its key."""
        index: Any = node
        while not (isinstance(index, hcl.Index) and _read_name(index.target).startswith(self._prefix)):
            index = _uncache(index.target)
        # The key starts with the names of the object's parents, which the adapter knows.
        key = _uncache(index.key)
        name = self._read_part(key.parts[-1], loops) if isinstance(key, hcl.Template) else self._read(key, loops)
        reference = {"id": _read_name(index.target).partition(".")[0].removeprefix(self._prefix), "of": name}
        return reference if node.name == "id" else {"key": {"value": node.name}, "of": reference}

    def _read_part(self, part: hcl.Part, loops: list[str]) -> Rule:
        if isinstance(part, hcl.Text):
            return {"value": part.text}
        assert isinstance(part, hcl.Interpolation)
        return self._read(part.expression, loops)

    def _read_key(self, name: str, loops: list[str]) -> Rule:
        variable, _, rest = name.partition(".")
        if name.startswith("local.defaults."):
            value = get_member(self._defaults, rest)
            return {"first": []} if value is None else {"value": value}
        if variable in loops:
            return "^" * loops[::-1].index(variable) + rest
        place = self._find_place(name)
        if self._item and not f"{place}.".startswith(f"{self._item}."):
            raise UnreadExpressionError(f"{place} is outside {self._item}")
        return "^" * len(loops) + place.removeprefix(self._item).strip(".")


def _build_operation(name: str, operands: list[Rule]) -> Rule:
    """Return the shortest rule for a function or an operator. Most of them only ask whether a key is set."""
    if name == "try":
        operands = [operand for operand in operands if operand != {"first": []}]
        is_optional = len(operands) == 2 and isinstance(operands[0], str) and operands[1] is None
        return f"{operands[0]}?" if is_optional else operands[0] if len(operands) == 1 else {"first": operands}
    if name == "can":
        return {"set": [_build_operation("try", [operands[0], None])]}
    if name in ("==", "!=") and operands[1] is None:
        return {"set" if name == "!=" else "unset": operands[:1]}
    if name == "anytrue":
        return {"any": operands[0]}
    word = _WORDS.get(name, name)
    if word not in (*OPERATIONS, "all", "any"):
        raise UnreadExpressionError(name)
    return {word: operands}


def _build_choice(test: Rule, then: Rule, otherwise: Rule) -> Rule:
    """Drop the guard of a loop over a list that may be missing or empty."""
    if isinstance(otherwise, dict) and "each" in otherwise and then is None:
        source = otherwise["each"]
        source = source["first"][0] if isinstance(source, dict) and source.get("first", [])[1:] == [[]] else source
        if isinstance(source, str) and test == {"first": [{"equal": [{"length": [source]}, 0]}, True]}:
            return {"each": f"{source}?", "item": otherwise["item"]}
    return {"if": test, "then": then, "else": otherwise}


def _list_keys(rule: Rule, scopes: list[set[str]], *, only_results: bool = False) -> Iterator[str]:
    """Yield the dotted paths that a rule reads, without list levels, or only those whose values it passes on."""
    if isinstance(rule, str):
        path = rule.strip("^?")
        yield from (f"{base}.{path}".strip(".") for base in scopes[-1 - rule.count("^")] if base or path)
    elif isinstance(rule, list):
        for child in rule:
            yield from _list_keys(child, scopes, only_results=only_results)
    elif isinstance(rule, dict) and "each" in rule:
        items = set(_list_keys(rule["each"], scopes, only_results=True))
        if not only_results:
            yield from _list_keys(rule["each"], scopes)
        yield from _list_keys(rule["item"], [*scopes, items], only_results=only_results)
    elif isinstance(rule, dict) and "value" not in rule:
        hidden = ("id", "if", "fields", "keys") if only_results else ("id",)
        children = [[*child.values()] if key == "fields" else child for key, child in rule.items() if key not in hidden]
        yield from _list_keys(children, scopes, only_results=only_results)
