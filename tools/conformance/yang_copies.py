"""Patched copies of Cisco's YANG modules; neither netconfd nor libyang loads them as published.

Cisco's license keeps the modules out of this repository, so the copies are made on first use in a cache directory.
"""

import hashlib
import os
import re
import shutil
import tempfile
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from pyang import context, repository, statements, yang_parser

from tools.yang.module_sets import read_module_sets
from tools.yang.schema import SERVICES_MODULE, add_services_module

_PREFIX = "Cisco-IOS-XE-"
_STATUS = re.compile(r"^\s*status (deprecated|current);\n", re.MULTILINE)
# Siblings that exclude each other with `when`: OSPF traps and pseudowires in 17.9, IS-IS distribute lists up to 17.12.
_CYCLIC_WHEN = re.compile(
    r"when 'not ?\(\.\./(enable\)|source/template/type/pseudowire\)|(gateway-or-prefix/options|route-map/name)\) and .*)';"
)

_XR_RULE = re.compile(r"""^( *)(?:must|when)\s+(?:"[^"]*"|'[^']*'|[\s+])+(?:;|\{.*?^\1\})""", re.MULTILINE | re.DOTALL)

# netconfd cannot hold two siblings of one name from different modules: (module, keyword, name, grouping or any).
_NAME_CLASHES = (
    ("interfaces", "container", "macsec-option", None),
    ("interfaces", "container", "negotiation", None),
    ("switch", "container", "l2protocol-tunnel", None),
    ("switch", "container", "load-balancing", None),
    ("bgp", "container", "bgp", "snmp-server-trap-bgp-deprecated-grouping"),
    ("nhrp", "container", "nhrp", "snmp-server-trap-nhrp-grouping"),
    ("interfaces", "list", "eigrp", None),
    ("atm", "container", "ip", "config-interface-atm-grouping"),
    ("atm", "leaf", "load-interval", "config-interface-atm-grouping"),
)
_XR_NAME_CLASHES = (("interface", "encapsulation"), ("logging-correlator", "suppress"), ("mpls-te", "logging"))


@dataclass(frozen=True, slots=True)
class YangModules:
    """A directory of YANG files, and the modules to load from it with imports first.

    A module that `features` does not list has all its features.
    """

    directory: Path
    load_order: tuple[str, ...]
    features: Mapping[str, frozenset[str]] = field(default_factory=dict)


def find_modules(root: Path) -> YangModules:
    """Find `load-order.txt` in `root`, and the modules in `root` or in one directory below it."""
    native = next(iter([*root.glob(f"{_PREFIX}native.yang"), *sorted(root.glob(f"*/{_PREFIX}native.yang"))]), None)
    order = root / "load-order.txt"
    if native is None or not order.is_file():
        raise FileNotFoundError(
            f"{root} needs load-order.txt and {_PREFIX}native.yang; see docs/develop/conformance.md"
        )
    return YangModules(native.parent, tuple(order.read_text().split()))


def find_platform_modules(directory: Path, platform: str) -> YangModules:
    """Return the configuration modules, deviations and features that a platform implements in one release."""
    implemented = read_module_sets(directory)[platform]
    present = {file.stem for file in directory.glob(f"{_PREFIX}*.yang") if not re.search("-(oper|rpc)$", file.stem)}
    names = sorted(
        present & implemented.keys(), key=lambda name: (name.endswith("-deviation"), name != f"{_PREFIX}features", name)
    )
    return YangModules(directory, tuple(names), {name: implemented[name] - {""} for name in names})


def copy_for_netconfd(modules: YangModules) -> YangModules:
    """Copy the modules without the statements that netconfd cannot load or evaluates wrongly."""
    # netconfd brings its own revisions of the IETF modules.
    files = [file for file in sorted(modules.directory.glob("*.yang")) if not file.name.startswith("ietf-")]
    files = add_services_module(files)
    return YangModules(_copy_once("netconfd", files, _patch_for_netconfd), _extend_load_order(modules))


def copy_xr_for_netconfd(modules: YangModules) -> YangModules:
    """Copy the configuration models of IOS-XR without the rules between nodes, and with another name for one of two siblings."""
    files = [file for file in sorted(modules.directory.glob("*.yang")) if not re.search("^ietf-|-oper", file.name)]
    return replace(modules, directory=_copy_once("netconfd-xr", files, _patch_xr_for_netconfd))


def _patch_xr_for_netconfd(text: str) -> str:
    for module, name in _XR_NAME_CLASHES:
        if text.startswith(f"module Cisco-IOS-XR-um-{module}-cfg "):
            text = re.sub(rf"(?m)^    container {name} {{", f"    container {module}-{name} {{", text)
    return re.sub(r"(?m)^ *(mandatory true|min-elements \d+);", "", _XR_RULE.sub("", text))


def copy_for_libyang(modules: YangModules) -> YangModules:
    """Copy the modules without what libyang refuses: `status`, as current nodes refer to deprecated ones, and cycles."""
    files = add_services_module(sorted(modules.directory.glob("*.yang")))
    directory = _copy_once("libyang", files, lambda text: _CYCLIC_WHEN.sub("", _STATUS.sub("", text)))
    return replace(modules, directory=directory, load_order=_extend_load_order(modules))


def _extend_load_order(modules: YangModules) -> tuple[str, ...]:
    """Return the modules to load, with that for the access lists of NETCONF if they configure IOS-XE."""
    if f"{_PREFIX}native" in modules.load_order and SERVICES_MODULE.stem not in modules.load_order:
        return (*modules.load_order, SERVICES_MODULE.stem)
    return modules.load_order


def _copy_once(judge: str, files: list[Path], patch: Callable[[str], str]) -> Path:
    digest = hashlib.sha256()
    for file in (Path(__file__), *files):
        digest.update(file.read_bytes())
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "gitops-ctl" / "yang"
    target = cache / f"{judge}-{digest.hexdigest()[:16]}"
    if target.is_dir():
        return target
    cache.mkdir(parents=True, exist_ok=True)
    scratch = Path(tempfile.mkdtemp(dir=cache))
    try:
        for file in files:
            (scratch / file.name).write_text(patch(file.read_text(encoding="utf-8")), encoding="utf-8")
        scratch.rename(target)
    except OSError:
        if not target.is_dir():  # else another process was faster
            raise
    finally:
        shutil.rmtree(scratch, ignore_errors=True)
    return target


def _patch_for_netconfd(text: str) -> str:
    parser_context = context.Context(repository.FileRepository(use_env=False))
    module = yang_parser.YangParser().parse(parser_context, "module", text)
    if module is None:
        raise ValueError(f"not a YANG module: {text[:80]!r}")
    return "".join(_write_statement(module, module.arg.removeprefix(_PREFIX), None))


def _write_statement(statement: statements.Statement, module: str, grouping: str | None) -> Iterator[str]:
    keyword = statement.keyword if isinstance(statement.keyword, str) else ":".join(statement.keyword)
    if keyword == "grouping":
        grouping = statement.arg
    if _is_dropped(statement, module, grouping):
        return
    yield keyword if statement.arg is None else f"{keyword} {_quote(statement.arg)}"
    body = [part for child in statement.substmts for part in _write_statement(child, module, grouping)]
    if (module, grouping, keyword, statement.arg) == ("line", "line-grouping-common", "container", "transport"):
        body.append("uses transport-input-grouping;\n")  # what the dropped augments of this module add
    yield f" {{\n{''.join(body)}}}\n" if body else ";\n"


def _is_dropped(statement: statements.Statement, module: str, grouping: str | None) -> bool:
    keyword = statement.keyword
    parent = statement.parent
    if keyword in {"refine", "must", "when", "description"}:
        return True
    if keyword == "range":
        return parent.arg == "decimal64"
    if keyword == "augment":
        return module == "line" and parent.keyword == "uses"
    return any((module, keyword, statement.arg, where) in _NAME_CLASHES for where in (None, grouping))


def _quote(argument: str) -> str:
    if re.fullmatch(r"[\w.:-]+", argument):
        return argument
    return ' + "\'" + '.join(f"'{part}'" for part in argument.split("'"))
