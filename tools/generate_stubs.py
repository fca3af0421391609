"""`python -m tools.generate_stubs` writes `gitops_ctl/api/proto` from the protocol files of Talos and OpenConfig.

The files come from the Go modules below, whose checksums are pinned here. The protocol of the COSI state service is our
own file. `SOURCES.json` beside the stubs says what they were made from.

Only the calls and messages that `used` names are generated, with all the types that they refer to. A message keeps all
of its fields. To make another call, add it there and run this again.

Each protocol file moves below the prefix of the package, because modules called `common` or `github` would hide others.
The protocol packages stay as they are, and so do the names on the wire.

With `--check` nothing is written, and the exit code is 1 if a fresh run gives something else.
"""

import argparse
import asyncio
import hashlib
import importlib.metadata
import json
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, MutableSequence
from dataclasses import dataclass
from importlib.resources import files
from pathlib import Path
from typing import Any

from google.protobuf.descriptor_pb2 import DescriptorProto, FileDescriptorSet
from grpc_tools import protoc

from gitops_ctl.core.progress import stderr_progress
from gitops_ctl.server.programs.golang import ensure_go

ROOT = Path(__file__).parent.parent
TARGET = ROOT / "gitops_ctl" / "api" / "proto"
PREFIX = "gitops_ctl/api/proto"


@dataclass(frozen=True)
class Published:
    """Protocol files of one Go module.

    Attributes:
        sum: of the module, as the checksum database of Go has it.
        package: folder of the stubs below the prefix; the licence text goes there too.
        root: folder of the protocol files in the module.
        used: by file, the calls (`Service.Method`) and other messages that the product and its simulators use.
        imported: how one file of the module names another, before its path.
    """

    module: str
    version: str
    sum: str
    package: str
    licence: str
    used: Mapping[str, tuple[str, ...]]
    root: str = ""
    imported: str = ""


TALOS = Published(
    module="github.com/siderolabs/talos",
    version="v1.14.0",
    sum="h1:A1RIiEj4jObjRsZB5HC/KDmKokhU4pXsvixD+57czKw=",
    package="talos",
    licence="MPL-2.0",
    root="api/",
    used={
        "common/common.proto": (),
        "machine/machine.proto": (
            "MachineService.ApplyConfiguration",
            "MachineService.EtcdMemberList",
            "MachineService.Hostname",
            "MachineService.ImagePull",
            "MachineService.Kubeconfig",
            "MachineService.Read",
            "MachineService.Reboot",
            "MachineService.ServiceList",
            "MachineService.Version",
        ),
        "resource/config/config.proto": (
            "MachineConfigSpec",
            "MachineTypeSpec",
        ),
        "resource/definitions/enums/enums.proto": (),
        "resource/definitions/k8s/k8s.proto": (
            "BootstrapManifestsConfigSpec",
            "KubePrismConfigSpec",
            "KubePrismStatusesSpec",
            "ManifestSpec",
            "ManifestStatusSpec",
            "NodeStatusSpec",
            "NodenameSpec",
            "StaticPodSpec",
            "StaticPodStatusSpec",
        ),
        "resource/definitions/proto/proto.proto": (),
        "resource/definitions/runtime/runtime.proto": (
            "BootIDSpec",
            "MachineStatusSpec",
        ),
        "resource/definitions/v1alpha1/v1alpha1.proto": ("ServiceSpec",),
    },
)
GNOI = Published(
    module="github.com/openconfig/gnoi",
    # Later releases import the files of five more modules, and say the same on the wire.
    version="v0.5.0",
    sum="h1:r0cbY1biqAcVLCUjsQjF3UZlU1yZAgbmW24dK0R53MI=",
    package="gnoi",
    licence="Apache-2.0",
    imported="github.com/openconfig/gnoi/",
    used={
        "types/types.proto": (),
        "common/common.proto": (),
        "cert/cert.proto": (
            "CertificateManagement.GetCertificates",
            "CertificateManagement.Install",
        ),
        "file/file.proto": ("File.Get",),
        "os/os.proto": (
            "OS.Activate",
            "OS.Install",
            "OS.Verify",
        ),
        "system/system.proto": (
            "System.CancelReboot",
            "System.Reboot",
            "System.RebootStatus",
            "System.Time",
        ),
    },
)
GNMI = Published(
    module="github.com/openconfig/gnmi",
    version="v0.14.1",
    sum="h1:qKMuFvhIRR2/xxCOsStPQ25aKpbMDdWr3kI+nP9bhMs=",
    package="gnmi",
    licence="Apache-2.0",
    root="proto/",
    imported="github.com/openconfig/gnmi/proto/",
    used={"gnmi_ext/gnmi_ext.proto": (), "gnmi/gnmi.proto": ("gNMI.Capabilities", "gNMI.Subscribe")},
)
MODULES = (TALOS, GNOI, GNMI)
STATUS = "google/rpc/status.proto"
COSI = "cosi/state.proto"

_NOTICE = "# Generated from {source} by tools/generate_stubs.py; never edited by hand.\n# SPDX-License-Identifier: {licence}\n"


def module_folder(published: Published = TALOS) -> Path:
    """Return the source directory of a Go module, downloading it if necessary."""
    # Run outside any module, so that no go.mod is read.
    module = published.module
    version = published.version
    command = [asyncio.run(ensure_go(progress=stderr_progress())), "mod", "download", "-json", f"{module}@{version}"]
    result = json.loads(subprocess.run(command, check=True, capture_output=True, cwd="/").stdout)
    if result["Sum"] != published.sum:
        raise SystemExit(f"{module} {version} has the checksum {result['Sum']}, pinned is {published.sum}")
    return Path(result["Dir"])


def descriptor_set() -> bytes:
    """The compiled description of the whole Talos API in its module: an oracle that does not come from us."""
    return (module_folder(TALOS) / "api" / "lock.binpb").read_bytes()


def lay_out(sources: Path) -> Mapping[str, tuple[str, str]]:
    """Put the protocol files below `sources` as they are compiled; gives where each came from, and its licence."""
    origins = {}
    for published in MODULES:
        directory = module_folder(published)
        for name in published.used:
            text = (directory / published.root / name).read_text(encoding="utf-8")
            for other in published.used:
                moved = f'import "{PREFIX}/{published.package}/{other}";'
                text = text.replace(f'import "{published.imported}{other}";', moved)
            _write(sources / PREFIX / published.package / name, text)
            source = f"{published.module} {published.version}, {published.root}{name}"
            origins[f"{PREFIX}/{published.package}/{name}"] = (source, published.licence)
    _write(sources / PREFIX / COSI, (TARGET / COSI).read_text(encoding="utf-8"))
    origins[f"{PREFIX}/{COSI}"] = (f"{PREFIX}/{COSI}", "Apache-2.0")
    # Its name stays: another package may load the same file, and one name must have one content.
    _write(sources / STATUS, files("google.rpc").joinpath("status.proto").read_text(encoding="utf-8"))
    common = importlib.metadata.version("googleapis-common-protos")
    origins[STATUS] = (f"googleapis-common-protos {common}, {STATUS}", "Apache-2.0")
    return origins


def remove_unused(compiled: FileDescriptorSet, used: Mapping[str, tuple[str, ...]]) -> None:
    """Reduce the files that `used` names to those calls and messages, and the types that they refer to.

    Custom options go too. They are remarks on a protocol, and no part of a message.
    """
    compiled.DiscardUnknownFields()
    types = {
        f".{file.package}.{item.name}": (file.name, item)
        for file in compiled.file
        for item in (*file.message_type, *file.enum_type)
    }
    pruned = [file for file in compiled.file if file.name in used]
    wanted = [f".{file.package}.{name}" for file in pruned for name in used[file.name] if "." not in name]
    needs: dict[str, set[str]] = {file.name: set() for file in compiled.file}

    def require(file_name: str, type_name: str) -> None:
        while type_name not in types:  # a nested type stays with its top-level message
            type_name = type_name.rpartition(".")[0]
        needs[file_name].add(types[type_name][0])
        if type_name not in wanted:
            wanted.append(type_name)

    for file in pruned:
        for service in file.service:
            _keep(service.method, [f"{service.name}.{method.name}" in used[file.name] for method in service.method])
            for method in service.method:
                require(file.name, method.input_type)
                require(file.name, method.output_type)
        calls = {f"{service.name}.{method.name}" for service in file.service for method in service.method}
        if unknown := {
            name for name in used[file.name] if name not in calls and f".{file.package}.{name}" not in types
        }:
            raise SystemExit(f"{file.name} has no {', '.join(sorted(unknown))}")
    for name in wanted:  # `require` appends to it
        file_name, item = types[name]
        if isinstance(item, DescriptorProto):
            for type_name in _list_field_types(item):
                require(file_name, type_name)

    for file in pruned:
        del file.extension[:]
        _keep(file.service, [bool(service.method) for service in file.service])
        _keep(file.dependency, [name in needs[file.name] for name in file.dependency])
        for items in (file.message_type, file.enum_type):
            _keep(items, [f".{file.package}.{item.name}" in wanted for item in items])


def _list_field_types(message: DescriptorProto) -> Iterator[str]:
    yield from (field.type_name for field in message.field if field.type_name)
    for nested in message.nested_type:
        yield from _list_field_types(nested)


def _keep(items: MutableSequence[Any], flags: list[bool]) -> None:
    for index in reversed(range(len(flags))):
        if not flags[index]:
            del items[index]


def _run_protoc(*arguments: str) -> None:
    if protoc.main(["protoc", *arguments]) != 0:
        raise SystemExit(f"protoc refused {arguments[-1]}")


def compile_all(sources: Path, origins: Mapping[str, tuple[str, str]]) -> None:
    """Write the stubs of each file beside its source, and head each with where it is from."""
    used = {f"{PREFIX}/{item.package}/{name}": names for item in MODULES for name, names in item.used.items()}
    includes = (f"-I{sources}", f"-I{files('grpc_tools').joinpath('_proto')}")
    outputs = (f"--python_out={sources}", f"--pyi_out={sources}")
    service_output = f"--grpc_python_out={sources}"
    _run_protoc(*includes, *outputs, STATUS)
    _run_protoc(*includes, *outputs, service_output, f"{PREFIX}/{COSI}")

    descriptors = sources / "descriptors.binpb"
    _run_protoc(*includes, "--include_imports", f"--descriptor_set_out={descriptors}", *used)
    compiled = FileDescriptorSet.FromString(descriptors.read_bytes())
    remove_unused(compiled, used)
    descriptors.write_bytes(compiled.SerializeToString())
    for file in compiled.file:
        if file.name in used and (file.message_type or file.enum_type):
            services = [service_output] if file.service else []
            _run_protoc(f"--descriptor_set_in={descriptors}", *outputs, *services, file.name)

    for made in sorted((*sources.rglob("*_pb2*.py"), *sources.rglob("*_pb2.pyi"))):
        origin = str(made.relative_to(sources)).partition("_pb2")[0] + ".proto"
        source, licence = origins[origin]
        text = re.sub(
            r"\bfrom google\.rpc import", f"from {PREFIX.replace('/', '.')}.google.rpc import", made.read_text()
        )
        _write(made, _NOTICE.format(source=source, licence=licence) + text)


def generate(into: Path) -> None:
    """Write the whole package into `into`, except our own protocol file and the docstring of the package."""
    with tempfile.TemporaryDirectory() as directory:
        sources = Path(directory)
        origins = lay_out(sources)
        compile_all(sources, origins)
        _write(into / "SOURCES.json", _manifest(sources, origins))
        for made in (*sources.rglob("*_pb2*.py"), *sources.rglob("*_pb2.pyi")):
            place = str(made.relative_to(sources)).removeprefix(f"{PREFIX}/")
            _write(into / place, made.read_text())
    for published in MODULES:
        licence = into / published.package / "LICENSE"
        shutil.copyfile(module_folder(published) / "LICENSE", licence)
        licence.chmod(0o644)
    for package in {made.parent for made in into.rglob("*_pb2.py")}:
        while package != into:
            _write(package / "__init__.py", "")
            package = package.parent  # noqa: PLW2901  every folder up to the package itself


def differences(fresh: Path, committed: Path = TARGET) -> list[str]:
    """Return the generated files that differ between two directories."""
    own = {COSI, "__init__.py"}
    names = {
        str(path.relative_to(directory))
        for directory in (fresh, committed)
        for path in directory.rglob("*")
        if path.is_file() and "__pycache__" not in path.parts
    }
    return sorted(name for name in names - own if _bytes(fresh / name) != _bytes(committed / name))


def _manifest(sources: Path, origins: Mapping[str, tuple[str, str]]) -> str:
    tools = {name: importlib.metadata.version(name) for name in ("grpcio-tools", "protobuf")}
    listed = [
        {
            "file": name,
            "source": source,
            "licence": licence,
            "sha256": hashlib.sha256((sources / name).read_bytes()).hexdigest(),
        }
        for name, (source, licence) in sorted(origins.items())
    ]
    modules = [{"module": item.module, "version": item.version, "sum": item.sum} for item in MODULES]
    tree = {"modules": modules, "tools": tools, "files": listed}
    return json.dumps(tree, indent=2) + "\n"


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def _bytes(path: Path) -> bytes | None:
    return path.read_bytes() if path.is_file() else None


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tools.generate_stubs")
    parser.add_argument("--check", action="store_true", help="write nothing; say what a fresh run would change")
    if not parser.parse_args().check:
        generate(TARGET)
        return 0
    with tempfile.TemporaryDirectory() as directory:
        generate(Path(directory))
        changed = differences(Path(directory))
    print(*(f"stale: {PREFIX}/{name}" for name in changed), sep="\n", end="\n" if changed else "")
    return 1 if changed else 0


if __name__ == "__main__":
    sys.exit(main())
