"""Resolves one device's Network as Code data: variables, templates, defaults, interface groups, CLI and secrets.

Nine layers are merged: file templates, model templates and configuration, each of `global`, the groups and the device.
"""

import posixpath
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field, replace
from functools import cache, partial
from typing import Any, Final

from gitops_ctl.api import patterns
from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.lru import LruCache
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.defaults import apply_defaults
from gitops_ctl.documents.nac.files import ProjectFiles, join_path, read_text
from gitops_ctl.documents.nac.hcl.functions.catalog import PROVIDER_FUNCTIONS, build_functions
from gitops_ctl.documents.nac.hcl.values import Budget
from gitops_ctl.documents.nac.interfaces import InterfaceExpander
from gitops_ctl.documents.nac.inventory import CLI_KEYS, DataInventory, Section, find_named, read_section
from gitops_ctl.documents.nac.merge import Merger
from gitops_ctl.documents.nac.model import (
    DEFAULTS_LAYER,
    SECRET_PLACEHOLDER,
    CliBlock,
    FindModelType,
    NacError,
    Node,
    Origin,
    ResolvedDevice,
    SecretReference,
    build_problem,
)
from gitops_ctl.documents.nac.module import IOSXE_MODULE, DeviceModule
from gitops_ctl.documents.nac.overrides import OverrideFinder
from gitops_ctl.documents.nac.packing import is_packed
from gitops_ctl.documents.nac.scalars import INTERFACE_GROUP_PATH, DataModel, ScalarReader
from gitops_ctl.documents.nac.secrets import VAULT_HEADER, contains_secret, require_whole_secret
from gitops_ctl.documents.nac.templates import SourceText, TemplateRenderer, Variables, build_node, has_template
from gitops_ctl.documents.nac.terraform import ProjectInputs
from gitops_ctl.documents.nac.translation import translate_keys
from gitops_ctl.documents.pointer import format_pointer

_MODULE_LAYER: Final = "defaults of the module"
_KEPT_TREES: Final = 16


@dataclass(frozen=True, slots=True)
class ProductModel:
    """What resolving needs of a product: the rules of its Terraform module, and the types of its mapping tables.

    Attributes:
        find_type: returns the type at a path of the configuration. It keeps defaults for the items of a list away from
            devices without that list, and recognizes configuration that is indented too little.
        values: has the types of the values.
    """

    module: DeviceModule = IOSXE_MODULE
    find_type: FindModelType = lambda _path: None
    values: DataModel = field(default_factory=DataModel)


@dataclass(frozen=True, slots=True)
class _Contributor:
    """One source of a device's configuration, with the variables of its templates: `global`, a group or the device."""

    section: Section
    layer: str
    variables: Variables


class DeviceResolver:
    """Resolves the devices of one project, and caches what they share."""

    def __init__(
        self,
        inventory: DataInventory,
        inputs: ProjectInputs,
        files: ProjectFiles,
        model: ProductModel,
        scalars: ScalarReader,
    ) -> None:
        self._inventory = inventory
        self._inputs = inputs
        self._files = files
        self._find_type = cache(model.find_type)
        self._problems = problems = scalars.problems
        self._module = model.module
        self._rules = rules = model.module.select_rules(inputs.version)
        functions = build_functions(files, inputs.base) | (PROVIDER_FUNCTIONS if rules.has_provider_functions else {})
        self._renderer = TemplateRenderer(functions, Budget(0), scalars)
        self._merger = Merger(Budget(0), problems)
        self._sources: dict[Node, SourceText] = {}
        self._labelled: dict[tuple[Node, str], Node] = {}
        self._trees = LruCache[Section, Node](_KEPT_TREES)
        self._memberships = {
            (group, str(reference.value)): reference.origin
            for group in inventory.groups.values()
            for reference in group.get("devices", [])
        }

    @property
    def has_read_global(self) -> bool:
        return self._renderer.has_read(self._inventory.product)

    def read_global(self) -> None:
        """Mark the `GLOBAL` variable as read in this process, after a template has read it in a child process."""
        self._inventory.product.to_plain()

    def resolve(self, device: Section, budget: Budget, *, keeps_tree: bool = False) -> ResolvedDevice:
        """Merge a device's global, group and own data, render its templates and apply defaults. Return the result.

        `budget` limits the work. Without `keeps_tree`, a device with packed data is resolved again if its tree is needed.
        Raises `NacError` or `LimitError`.
        """
        self._renderer.budget = budget
        self._merger.budget = budget
        levels = self._list_contributors(device)
        own = levels[-1][0]
        layers = [layer for level in levels for layer in self._build_layers(level)]
        tree = self._merger.merge([Node({}, device.origin, own.layer), *layers])
        tree = self._renderer.render_values(tree, own.variables)
        overrides = self._start_overrides(device, [contributor for level in levels for contributor in level])
        tree = self._apply_module_defaults(self._complete(tree, own, overrides), device)
        tree = translate_keys(tree, self._module.key_rules)

        secrets: list[SecretReference] = []
        configuration = _extract_configuration(tree, [], secrets, budget, partial(overrides.add_value, tree))
        keeps_tree = keeps_tree or not is_packed(device.fields.get("configuration"))
        return ResolvedDevice(
            name=device.name,
            object_name=build_object_name(device.name),
            origin=device.origin,
            configuration=configuration,
            load_tree=(lambda: tree) if keeps_tree else partial(self._rebuild_tree, device, budget.limit),
            secrets=tuple(sorted(secrets, key=lambda secret: secret.pointer)),
            cli=self._collect_cli(levels),
            yang_profile=_read_yang_profile((item.section for level in levels for item in level), self._module),
            product=self._module.product,
            model_version=self._inputs.version or self._module.version,
            overrides=tuple(overrides.found),
        )

    def _rebuild_tree(self, device: Section, steps: int) -> Node:
        return self._trees.get(device) or self._trees.put(
            device, self.resolve(device, Budget(steps), keeps_tree=True).tree
        )

    def _start_overrides(self, device: Section, contributors: list[_Contributor]) -> OverrideFinder:
        """Return a finder that knows where the device gets its groups and templates, and has its replaced variables."""
        overrides = OverrideFinder(device.name)
        joined = {str(reference.value): reference.origin for reference in device.get("device_groups", [])}
        for contributor in contributors:
            section = contributor.section
            membership = joined.get(section.name) or self._memberships.get((section, device.name))
            uses = (membership,) if membership else ()
            overrides.layer_uses[contributor.layer] = uses
            for kind in ("file", "model"):
                for _, layer, origin in self._list_templates(contributor, kind):
                    overrides.layer_uses[layer] = (*uses, origin)

            # The templates of a group always get its variables.
            variables = (contributor if section.get("templates", []) else contributors[-1]).variables
            for name, value in section.get("variables", {}).items():
                if variables[name] is not value:
                    overrides.add_variable(name, value, contributor.layer, variables[name])
        return overrides

    def _list_contributors(self, device: Section) -> list[list[_Contributor]]:
        """Return the sources of a device's configuration with their variables, as lists: global, its groups, itself."""
        global_section = self._inventory.global_section
        groups = self._inventory.groups_by_device[device.name]
        variables = {"GLOBAL": self._inventory.product}
        for section in (global_section, *groups, device):
            variables.update(section.get("variables", {}))
        return [
            [_Contributor(global_section, "global", variables)],
            # Two groups may use one template with different values, so a group's own variables come last here.
            [_Contributor(group, f"group {group.name}", variables | group.get("variables", {})) for group in groups],
            [_Contributor(device, f"device {device.name}", variables)],
        ]

    def _list_templates(self, contributor: _Contributor, kind: str) -> Iterator[tuple[Section, str, Origin]]:
        """Yield each template of one type with its layer, and the place that names it."""
        for reference in contributor.section.get("templates", []):
            template = find_named(self._inventory.templates, reference, "template", self._inventory.key)
            if template.get("type", "") == kind:
                yield template, f"{contributor.layer}, {kind} template {template.name}", reference.origin

    def _build_layers(self, level: list[_Contributor]) -> Iterator[Node]:
        """Yield the configuration layers of one level (global, groups or device), lowest precedence first.

        They are the rendered file templates, then the model templates, then the `configuration` mappings.
        """
        for contributor in level:
            for template, layer, _ in self._list_templates(contributor, "file"):
                yield self._renderer.render_file(self._read_source(template), contributor.variables, layer)
        # A module that sorts keeps the model templates of groups in a map, which Terraform iterates by name.
        for contributor in sorted(level, key=lambda item: item.section.name) if self._rules.sorts_groups else level:
            rendered = [
                self._renderer.render_values(self._label_configuration(template, layer), contributor.variables)
                for template, layer, _ in self._list_templates(contributor, "model")
            ]
            if rendered:
                yield self._merger.merge(rendered)
        for contributor in level:
            yield self._label_configuration(contributor.section, contributor.layer)

    def _label_configuration(self, section: Section, layer: str) -> Node:
        node = section.fields.get("configuration")
        if node is None:
            return Node({}, section.origin, layer)
        if is_packed(node):
            return node.copy_to_layer(layer)
        if (node, layer) not in self._labelled:
            self._labelled[node, layer] = node.copy_to_layer(layer)
        return self._labelled[node, layer]

    def _read_source(self, template: Section) -> SourceText:
        reference = template.fields["file"]
        if reference not in self._sources:
            base = self._inputs.base
            path = join_path(base, reference.value, reference.origin)
            # Paths are relative to the Terraform root. If only its data directory was named, the root is further up.
            while not self._files.is_file(path) and base and not self._inputs.is_terraform:
                base = posixpath.dirname(base)
                path = posixpath.normpath(posixpath.join(base, reference.value))
                base = "" if path.startswith("..") else base
            if path.startswith("..") or not self._files.is_file(path):
                hint = "write the path relative to the Terraform root, or to the directory that holds data/"
                raise NacError(f"the template file {reference.value!r} does not exist", reference.origin, hint=hint)
            self._sources[reference] = SourceText(read_text(self._files, path), Origin(path))
            if not self._sources[reference].text.strip():
                self._problems.append(build_problem("the template file is empty", Origin(path), severity="warning"))
        return self._sources[reference]

    def _complete(self, tree: Node, device: _Contributor, overrides: OverrideFinder) -> Node:
        """Return a device's configuration with the project's defaults applied and its interface groups expanded.

        Which comes first depends on the version of the Terraform module.
        """

        @cache
        def render_group(group: Section) -> Node:
            configuration = self._label_configuration(group, f"interface group {group.name}")
            return self._renderer.render_values(configuration, device.variables, INTERFACE_GROUP_PATH)

        # The output of write_model_file has only devices. Its interfaces still name the groups that were applied.
        is_rendered = self._inventory.product.value.keys() == {"devices"} and "managed" in device.section.fields

        def find_group(reference: Node) -> Node:
            if is_rendered:
                return Node({}, reference.origin)
            return render_group(
                find_named(self._inventory.interface_groups, reference, "interface group", self._inventory.key)
            )

        policy = device.section.fields.get("interface_group_policy")
        rules = self._rules
        if policy is not None and not rules.has_interface_ranges:
            message = f"the module for {self._module.product} has no interface_group_policy"
            raise NacError(message, policy.origin, hint="remove it; the interface groups of all layers are merged")
        expander = InterfaceExpander(
            self._merger, find_group, policy, device.layer, overrides, has_ranges=rules.has_interface_ranges
        )
        defaults = self._label_configuration(self._inventory.device_defaults, DEFAULTS_LAYER)
        if defaults.value and rules.defaults_first:
            tree = expander.expand(apply_defaults(tree, defaults, self._find_type))
            self._problems.extend((*expander.problems, *_find_winning_defaults(tree)))
            return tree
        tree = expander.expand(tree)
        self._problems.extend(expander.problems)
        all_defaults = [defaults]
        if rules.reads_flat_defaults:
            all_defaults.append(self._label_configuration(self._inventory.defaults, DEFAULTS_LAYER))
        for more in all_defaults:
            tree = apply_defaults(tree, more, self._find_type) if more.value else tree
        return tree

    def _apply_module_defaults(self, tree: Node, device: Section) -> Node:
        """Return a device's configuration with the built-in defaults of the Terraform module's version applied.

        If the project leaves the version open, report each default of the newest one that would switch something on,
        such as `shutdown`. If the newest defaults then differ from those of the project's version, none is applied.
        """
        newest = self._module.select_rules("").defaults
        inputs = self._inputs
        is_open = not inputs.version or (inputs.allows_newer and newest != self._rules.defaults)
        defaults = newest if is_open else self._rules.defaults
        if not defaults:
            return tree
        node = build_node(defaults, Node(None, device.origin, _MODULE_LAYER))
        completed = apply_defaults(tree, node, lambda _path: list)
        if is_open:
            self._problems.extend(self._report_open_default(*found) for found in _find_set_flags(completed, ()))
        return completed if defaults == self._rules.defaults else tree

    def _report_open_default(self, item: Node, path: tuple[str, ...]) -> Diagnostic:
        module = self._module
        *parents, key = path
        message = f"this item has no {key}, which is true by default in some versions of the module and not in others"
        defaults = ".".join(("defaults", module.product, "devices", "configuration", *parents))
        hint = f"set {key} to true or false, here or in {defaults}"
        if self._inputs.is_unpinned or self._inputs.allows_newer:
            release = module.last_release or module.version
            hint += f'; or pin the module block with version = "{release}", or with ?ref=v{release} in a Git source'
        return build_problem(message, item.origin, hint=hint)

    def _collect_cli(self, levels: list[list[_Contributor]]) -> tuple[CliBlock, ...]:
        entries: list[tuple[Section, str, str]] = []
        for level, contributors in enumerate(levels):
            for contributor in contributors:
                suffix = f"/{contributor.section.name}" if level == 1 else ""
                for template, *_ in self._list_templates(contributor, "cli"):
                    if content := template.fields.get("content"):
                        text = self._renderer.render_text(content, contributor.variables)
                        entries.append((template, template.name + suffix, text))
        entries += ((item, item.name, item.get("content", "")) for item in self._read_device_cli(levels[-1][0].section))
        blocks: dict[str, CliBlock] = {}
        for section, name, text in sorted(entries, key=lambda entry: self._read_order(entry[0])):
            if text.strip():
                self._require_last_stage(section)
                block = _check_cli(CliBlock(name, text, section.fields["content"].origin))
                if self._rules.joins_cli_lines:
                    block = replace(block, content=" ".join(filter(None, map(str.strip, text.split("\n")))))
                if blocks.setdefault(name, block).content != block.content:
                    raise NacError(f"the CLI block {name} is also defined at {blocks[name].origin}", section.origin)
        return tuple(blocks.values())

    def _read_device_cli(self, device: Section) -> Iterator[Section]:
        for item in device.get("cli_templates", []):
            if not self._rules.has_device_cli:
                hint = "move it to templates with type: cli, and name it in the templates of the device"
                raise NacError(f"module {self._inputs.version} ignores cli_templates", item.origin, hint=hint)
            yield read_section(item, CLI_KEYS, self._problems)

    def _require_last_stage(self, template: Section) -> None:
        stage = template.fields.get("stage") or self._inventory.template_defaults.fields.get("stage")
        if stage is not None and stage.value != "post":
            message = f"stage {stage.value[:60]!r} is not supported: CLI blocks are sent after the rest of the data"
            hint = (
                "write stage: post if nothing in the data needs these lines first; else set them on the device by hand"
            )
            raise NacError(message, stage.origin, hint=hint)

    def _read_order(self, template: Section) -> int:
        order = template.fields.get("order") or self._inventory.template_defaults.fields.get("order")
        if order is not None and order.value not in range(10):
            raise NacError("order must be between 0 and 9", order.origin)
        return int(order.value) if order else 0


def _check_cli(block: CliBlock) -> CliBlock:
    if contains_secret(block.content) or re.search(r"(?:^|\s)!env +\w+\s*$", block.content, re.MULTILINE):
        hint = "configure this value through the data model, where it becomes a reference to a Secret"
        raise NacError("CLI text cannot hold an !env or !vault value", block.origin, hint=hint)
    return block


def _find_winning_defaults(node: Node) -> Iterator[Diagnostic]:
    if type(node.value) in (dict, list):
        for child in node.value.values() if type(node.value) is dict else node.value:
            yield from _find_winning_defaults(child)
    elif node.layer == DEFAULTS_LAYER and node.overrode is not None and node.overrode.value != node.value:
        message = f"the default at {node.origin} overrides this value of an interface group"
        hint = "remove the default, or set the value on the interface"
        yield build_problem(message, node.overrode.origin, hint=hint, severity="warning")


def _find_set_flags(node: Node, path: tuple[str, ...]) -> Iterator[tuple[Node, tuple[str, ...]]]:
    """Yield (mapping, key path) for each key that a default of the Terraform module has set to true.

    Mappings with `managed: false` are skipped.
    """
    if type(node.value) is list:
        for item in node.value:
            yield from _find_set_flags(item, path)
    elif type(node.value) is dict:
        for key, child in node.value.items():
            if child.layer != _MODULE_LAYER or child.value is not True:
                yield from _find_set_flags(child, (*path, key))
            elif "managed" not in node.value or node.value["managed"].value is not False:
                yield node, (*path, key)


def _extract_configuration(
    node: Node,
    path: list[str | int],
    secrets: list[SecretReference],
    budget: Budget,
    on_override: Callable[[list[str | int]], None],
) -> Any:
    """Convert resolved nodes to plain data without nulls.

    Each secret reference is replaced by a placeholder and appended to `secrets`. Raises NacError for leftover template
    syntax. `on_override` gets the path of each value that has replaced another.
    """
    value = node.value
    # A default that wins has a warning of its own.
    if node.overrode is not None and node.layer != DEFAULTS_LAYER:
        on_override(path)
    if type(value) is str:
        budget.spend(len(value) >> 6)
        if contains_secret(value):
            secrets.append(SecretReference(format_pointer(path), require_whole_secret(node), node.origin))
            return SECRET_PLACEHOLDER
        _check_resolved(node)
    if type(value) is not dict and type(value) is not list:
        return value
    budget.spend(len(value))
    children = {}
    for step, child in value.items() if type(value) is dict else enumerate(value):
        if child.value is not None:
            path.append(step)
            children[step] = _extract_configuration(child, path, secrets, budget, on_override)
            path.pop()
    return children if type(value) is dict else list(children.values())


def _check_resolved(node: Node) -> None:
    if has_template(node.value):
        hint = "defaults and values of variables are not rendered; for a literal ${ or %{ use a cli template"
        message = "the resolved value still contains ${ or %{"
        raise NacError(message, node.origin, code=ErrorCode.NAC_TEMPLATE_INVALID, hint=hint)
    if VAULT_HEADER in node.value or node.value.startswith(("!env ", "!vault ")):
        hint = "write the value with the tag !env or !vault in a data file"
        raise NacError("this text looks like a secret reference, but it is not one", node.origin, hint=hint)


def _read_yang_profile(sections: Iterable[Section], module: DeviceModule) -> dict[str, Node]:
    """Return the validated values from the sections' `yang_profile`; a later section wins.

    The key is an extension to Cisco's data model. Raises NacError for an invalid one.
    """
    values: dict[str, Node] = {}
    for section in sections:
        for key, node in section.get("yang_profile", {}).items():
            if node.value is not None:
                values[key] = node.replace_value(str(node.value)) if type(node.value) is float else node
    for key, node in values.items():
        if key not in ("release", "platform", "extra_nodes"):
            hint = "use release, platform and extra_nodes"
            raise NacError(f"unknown key {key[:60]!r} in yang_profile", node.origin, hint=hint)
        if key == "extra_nodes" and not (type(node.value) is list and all(type(n.value) is str for n in node.value)):
            hint = "write it like [process-id/passive-interface-config]"
            raise NacError("yang_profile.extra_nodes must be a list of names", node.origin, hint=hint)
        if key == "release" and not (type(node.value) is str and re.fullmatch(patterns.RELEASE, node.value)):
            raise NacError("yang_profile.release must be a version", node.origin, hint='write it like "17.12"')
        if key == "platform" and not module.platforms:
            raise NacError(f"yang_profile has no platform for {module.product}", node.origin, hint="remove it")
        if key == "platform" and node.value not in module.platforms:
            hint = (
                "write it in capitals; every Catalyst from 9200 to 9600 is C9000; without it, keys of any platform pass"
            )
            raise NacError(
                f"yang_profile.platform must be one of {', '.join(module.platforms)}", node.origin, hint=hint
            )
    return values
