"""Finds the inputs of a project: from the module block of a Terraform root, or from the layout of a directory."""

import posixpath
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Final, NamedTuple

from gitops_ctl.documents.nac.files import ProjectFiles, join_path, list_files, read_text
from gitops_ctl.documents.nac.hcl.expressions import Expression, Literal, Scope
from gitops_ctl.documents.nac.hcl.functions.catalog import build_functions
from gitops_ctl.documents.nac.hcl.functions.signature import to_texts
from gitops_ctl.documents.nac.hcl.parser import Block, parse_file
from gitops_ctl.documents.nac.hcl.values import Budget, HclError, UnsupportedError, to_text
from gitops_ctl.documents.nac.model import NacError, Node, Origin
from gitops_ctl.documents.nac.templates import SourceText, build_node

DATA_SUFFIXES: Final = (".yaml", ".yml")
# Misnamed data: vlans.nac.yaml.txt from Notepad, vlans.ymal, vlans. Copies that editors and Git leave are not.
_MAY_BE_DATA: Final = re.compile(
    r"(?!\.[_#]|.*(?:~|\.(?:bak|orig|sw.))$)(?:.*\.(?:nac|y[aml]{1,4}|txt$)|[^.]*$)", re.IGNORECASE
)
# The arguments that say where the code and the data are, and those that change nothing on a controller.
_INPUT_ARGUMENTS: Final = frozenset(
    ("source", "version", "providers", "depends_on", "write_default_values_file", "write_model_file")
) | {"yaml_directories", "yaml_files", "model", "templates_directories"}
_MAX_STEPS: Final = 2_000_000
_VERSION: Final = re.compile(r"(?:^\s*(=|~>)?\s*v?|[?&]ref=v?)([0-9]+\.[0-9]+(?:\.[0-9]+)?(?:-[\w.]+)?)\s*$")


class ModuleArgument(NamedTuple):
    """An argument of a module block. `evaluate` returns its value, or raises NacError."""

    origin: Origin
    evaluate: Callable[[], Any]


@dataclass(frozen=True, slots=True)
class ProjectInputs:
    """The data files of a Network as Code project, and the arguments of its Terraform module block.

    Attributes:
        base: the directory that paths in the data are relative to.
        is_terraform: `base` is a Terraform root. Otherwise it is a guess, and its parents are tried too.
        data_files: in merge order.
        model: the `model` argument, which is merged last.
        version: the version of the upstream module, or empty if the project does not pin one.
        allows_newer: the version is the lowest of a range such as `~> 0.1`, which has later minor releases too.
        is_unpinned: Terraform downloads the module, and nothing says which release.
        skipped_files: files among the data that are not read, although their name suggests data.
        cli_template_directories: where the module for Catalyst Center finds the texts of its templates.
        arguments: the module block's arguments that do not name inputs, by name.
    """

    base: str
    data_files: tuple[str, ...]
    is_terraform: bool = False
    model: Node | None = None
    managed_devices: tuple[Node, ...] = ()
    managed_device_groups: tuple[Node, ...] = ()
    version: str = ""
    skipped_files: tuple[str, ...] = ()
    is_unpinned: bool = False
    cli_template_directories: tuple[str, ...] = ()
    allows_newer: bool = False
    arguments: Mapping[str, ModuleArgument] = field(default_factory=dict, compare=False, repr=False)


def find_inputs(files: ProjectFiles, root: str, *, product: str = "iosxe") -> ProjectInputs:
    """Return the data files and module arguments of the project at `root`. Raises NacError if none is there.

    `root` is a Terraform root or one of its `.tf` files, a directory that holds `data/`, a data directory, or one file.
    """
    if files.is_file(root):
        if not root.endswith(".tf"):
            return ProjectInputs(posixpath.dirname(root), (root,))
        root = posixpath.dirname(root)
    if not files.is_directory(root):
        raise NacError("there is no such file or directory", Origin(root))
    terraform = _TerraformRoot(files, root)
    if (inputs := terraform.read_module(product)) is not None:
        return inputs
    data = posixpath.join(root, "data")
    data_files, skipped = _list_data_files(files, [data if files.is_directory(data) else root], hidden=False)
    if not data_files:
        hint = "name a Terraform root, a directory with .yaml files, or one data file"
        hint += f"; {skipped[0]} is not read because of its name" if skipped else ""
        raise NacError("there is no Network as Code data here", Origin(root or "."), hint=hint)
    return ProjectInputs(root, tuple(data_files), skipped_files=skipped)


def read_module_blocks(files: ProjectFiles, root: str, products: Sequence[str]) -> dict[str, ProjectInputs]:
    """Return the inputs of each of `products` that has a module block in the Terraform root at `root`.

    A block whose source and label name no product counts for the first of `products`.
    """
    directory = posixpath.dirname(root) if root.endswith(".tf") and files.is_file(root) else root
    if not files.is_directory(directory):
        return {}
    terraform = _TerraformRoot(files, directory)
    first, *others = products
    found = {first: terraform.read_module(first, others=others)}
    found |= {product: terraform.read_module(product) for product in others if terraform.list_modules(product)}
    return {product: inputs for product, inputs in found.items() if inputs is not None}


def guess_root(files: ProjectFiles, path: str, data_directories: Collection[str]) -> str:
    """Guess the root directory of the project that the file `path` belongs to.

    It is the nearest directory above with a `.tf` file, else the parent of the nearest one named `data`, else the
    topmost one that is in `data_directories`.
    """
    above = [path[:end] for end in range(len(path) - 1, 0, -1) if path[end] == "/"] + [""]
    for directory in above:
        if any(name.endswith(".tf") for name in files.list_directory(directory)):
            return directory
    for directory in above:
        if posixpath.basename(directory) == "data":
            return posixpath.dirname(directory)
    return next(directory for directory in reversed(above) if directory in data_directories)


def _list_data_files(
    files: ProjectFiles, directories: Iterable[str], *, hidden: bool
) -> tuple[list[str], tuple[str, ...]]:
    """Return the YAML files below the directories, and the other files whose names suggest that they are data.

    With `hidden`, names that start with a dot count as data too.
    """
    data = []
    skipped = []
    for path in (path for directory in directories for path in list_files(files, directory, hidden=hidden)):
        name = posixpath.basename(path)
        if name.lower().endswith(DATA_SUFFIXES) and (hidden or not name.startswith(".")):
            data.append(path)
        elif _MAY_BE_DATA.match(name):
            skipped.append(path)
    return data, tuple(skipped)


class _Namespace(dict[str, Any]):
    """`var` or `local`. Values are evaluated on first use, since unused ones may need providers or credentials."""

    def __init__(self, compute: Callable[[str], Any]) -> None:
        super().__init__()
        self._compute = compute
        self._pending: set[str] = set()

    def __contains__(self, name: object) -> bool:
        return True

    def __missing__(self, name: str) -> Any:
        if name in self._pending:
            raise UnsupportedError(f"{name} refers to itself")
        self._pending.add(name)
        self[name] = self._compute(name)
        return self[name]


class _TerraformRoot:
    def __init__(self, files: ProjectFiles, root: str) -> None:
        self._files = files
        self._root = root
        self._paths = sorted(path for path in files.list_directory(root) if files.is_file(path))
        self._blocks = [(source, block) for source, body in self._parse_files(".tf") for block in body.blocks]
        variables = {
            "var": _Namespace(self._compute_variable),
            "local": _Namespace(self._compute_local),
            "path": {"module": ".", "root": ".", "cwd": "."},
            "terraform": {"workspace": "default"},
        }
        self._scope = Scope(variables, build_functions(files, root), Budget(_MAX_STEPS))

    def _parse_files(self, suffix: str) -> Iterator[tuple[SourceText, Block]]:
        for path in self._paths:
            if f"/{path}".endswith(suffix) and not posixpath.basename(path).startswith("."):
                source = SourceText(read_text(self._files, path), Origin(path))
                with source.locate_errors():
                    body = parse_file(source.text)
                yield source, body

    def _evaluate(self, source: SourceText, expression: Expression, convert: Callable[[Any], Any] | None = None) -> Any:
        with source.locate_errors():
            value = expression.evaluate(self._scope, convert)
            self._scope.budget.spend_deep(value)
            return value

    def _compute_local(self, name: str) -> Any:
        for source, block in self._blocks:
            if block.kind == "locals" and name in block.attributes:
                return self._evaluate(source, block.attributes[name])
        raise HclError(f"local.{name} is not defined")

    def _compute_variable(self, name: str) -> Any:
        for suffix in (".auto.tfvars", "/terraform.tfvars"):
            for source, body in reversed(list(self._parse_files(suffix))):
                if name in body.attributes:
                    return self._evaluate(source, body.attributes[name])
        for source, block in self._blocks:
            if block.kind == "variable" and block.labels == [name] and "default" in block.attributes:
                return self._evaluate(source, block.attributes["default"])
        raise UnsupportedError(f"var.{name} has no default and no value in terraform.tfvars or *.auto.tfvars")

    def list_modules(self, product: str) -> list[tuple[SourceText, Block]]:
        """Return the module blocks with Network as Code inputs whose source or label names `product`; all for ""."""
        modules = [
            (source, block)
            for source, block in self._blocks
            if block.kind == "module" and block.attributes.keys() & {"yaml_directories", "yaml_files", "model"}
        ]
        word = product.partition("_")[0]  # upstream names the module of catalyst_center nac-catalystcenter
        return [module for module in modules if word in self._read_text(*module, "source") + "".join(module[1].labels)]

    def _find_module(self, product: str, others: Sequence[str]) -> tuple[SourceText, Block] | None:
        taken = [block for other in others for _, block in self.list_modules(other)]
        unnamed = (module for module in self.list_modules("") if not any(module[1] is block for block in taken))
        # A vendored copy of the module can have any name and path.
        candidates = self.list_modules(product) or [
            module for module in unnamed if "nac-" not in self._read_text(*module, "source")
        ]
        if len(candidates) > 1:
            source, block = candidates[1]
            hint = "resolve the data directory of each module separately"
            raise NacError(
                f"there are several module blocks for {product}", source.find_origin(block.offset), hint=hint
            )
        return candidates[0] if candidates else None

    def _read_text(self, source: SourceText, block: Block, name: str) -> str:
        return str(self._evaluate(source, block.attributes.get(name, Literal(0, "")), to_text))

    def _read_texts(self, source: SourceText, block: Block, name: str) -> tuple[Node, ...]:
        expression = block.attributes.get(name, Literal(0, None))
        texts = self._evaluate(source, expression, lambda value: to_texts(value or []))
        return tuple(Node(text, source.find_origin(expression.offset)) for text in texts)

    def _read_paths(self, source: SourceText, block: Block, name: str) -> Iterator[str]:
        exists = self._files.is_file if name.endswith("_files") else self._files.is_directory
        for relative in self._read_texts(source, block, name):
            path = join_path(self._root, relative.value, relative.origin)
            if exists(path):
                yield path
            elif not name.startswith("template") or name.endswith("_files"):  # an empty directory is not in Git
                raise NacError(f"{name} names {relative.value!r}, which does not exist", relative.origin)

    def read_module(self, product: str, *, others: Sequence[str] = ()) -> ProjectInputs | None:
        module = self._find_module(product, others)
        if module is None:
            return None
        source, block = module
        directories = self._read_paths(source, block, "yaml_directories")
        data_files, skipped = _list_data_files(self._files, directories, hidden=True)
        data_files += self._read_paths(source, block, "yaml_files")
        # Module 0.1.0 has no such lists and reads any template file, so they are checked but do not restrict.
        for name in ("template_directories", "template_files"):
            list(self._read_paths(source, block, name))
        model = None
        if (expression := block.attributes.get("model")) is not None:
            model = build_node(self._evaluate(source, expression), Node(None, source.find_origin(expression.offset)))
        pinned = _VERSION.search(self._read_text(source, block, "version") or self._read_text(source, block, "source"))
        return ProjectInputs(
            base=self._root,
            data_files=tuple(data_files),
            is_terraform=True,
            model=model,
            managed_devices=self._read_texts(source, block, "managed_devices"),
            managed_device_groups=self._read_texts(source, block, "managed_device_groups"),
            version=pinned[2] if pinned else "",
            allows_newer=bool(pinned and pinned[1] == "~>" and pinned[2].count(".") == 1),
            is_unpinned=not pinned and not self._read_text(source, block, "source").startswith((".", "/")),
            skipped_files=tuple(path for path in skipped if path not in data_files),
            cli_template_directories=tuple(self._read_paths(source, block, "templates_directories")),
            arguments={
                name: ModuleArgument(source.find_origin(value.offset), partial(self._evaluate, source, value))
                for name, value in block.attributes.items()
                if name not in _INPUT_ARGUMENTS
            },
        )
