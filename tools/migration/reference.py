"""What Flux and Argo CD would apply, from bare `kustomize build` and `helm template`.

The settings are read from the former tool's objects, not from the Sync. Only the directory, the pins and what an
ApplicationSet or ResourceSet generates are taken from the migration.
"""

import io
import json
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
from base64 import b64decode, b64encode
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from string import Template
from typing import Any

import yaml

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import get_list, get_object, get_str
from gitops_ctl.core.sandbox.confinement import deny_sockets
from gitops_ctl.server.programs.renderers import locate_renderer
from gitops_ctl.sync.migrate.argo.sources import match_braces
from gitops_ctl.sync.migrate.model import SyncDraft
from gitops_ctl.sync.render.plugins import find_plugin, list_commands
from tools.migration.charts import LocalChartStore

Tree = dict[str, Any]
_NAMES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
_VARIABLE = re.compile(r"\$(\$)|\$\{(\w+)(?::?[-=]((?:\$\{\w+\}|[^}])*))?\}")


class NoReferenceError(Exception):
    """The bare programs cannot produce the objects either."""


class _Loader(yaml.CSafeLoader):
    """Reads dates and `=` as text, as Kubernetes does."""


for _tag in ("timestamp", "value"):
    _Loader.add_constructor(f"tag:yaml.org,2002:{_tag}", _Loader.construct_yaml_str)


def parse_objects(text: str) -> list[Tree]:
    documents = [item for item in yaml.load_all(text, _Loader) if isinstance(item, dict) and "kind" in item]
    return [
        obj
        for item in documents
        for obj in (item.get("items") or () if str(item["kind"]).endswith("List") and "items" in item else [item])
    ]


def _run(program: str, *arguments: str) -> str:
    done = subprocess.run([locate_renderer(program), *arguments], capture_output=True, text=True, check=False)
    if done.returncode:
        raise NoReferenceError(done.stderr.strip()[-300:])
    return done.stdout


class ReferenceBuilder:
    """Builds in a scratch copy of a checkout, which it edits and restores. Remote bases are never requested."""

    def __init__(self, root: Path, charts: LocalChartStore, *, variables: Mapping[str, str]) -> None:
        self._root = root
        self._charts = charts
        self._variables = variables
        self._outputs: dict[SyncDraft, list[Tree]] = {}

    def build(self, draft: SyncDraft) -> list[Tree]:
        """Return the objects for the origin of a draft."""
        if draft.generated is not None:
            raise NoReferenceError("this tool does not build ResourceSets")
        if draft not in self._outputs:
            origin = draft.origin
            parent = draft.parent
            if parent is not None and parent.generated is not None:
                self._outputs[parent] = json.loads(json.dumps(parent.generated))
            siblings = [] if parent is None else self._outputs.get(parent) or self.build(parent)
            same = (obj for obj in siblings if (obj["kind"], obj["metadata"]["name"]) == (origin.kind, origin.name))
            found = (obj for obj in same if obj["metadata"].get("namespace", origin.namespace) == origin.namespace)
            spec: Any = next(found, draft.manifest)["spec"]
            build = {"Kustomization": self._build_flux, "HelmRelease": self._build_release}.get(
                origin.kind, self._build_argo
            )
            self._outputs[draft] = build(draft, spec)
        return self._outputs[draft]

    def _locate(self, draft: SyncDraft) -> Path:
        """Return the directory of a draft. A remote commit is unpacked beside the checkout."""
        remote = get_object(draft.spec, "render", "remote")
        if not remote:
            return self._root / get_str(draft.spec, "path")
        root = self._root.with_name(commit := get_str(remote, "commit"))
        if not root.exists():
            try:
                archive = self._charts.run_git(get_str(remote, "url"), "archive", commit)
            except GitopsError as error:
                raise NoReferenceError(error.message) from error
            with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
                tar.extractall(root, (member for member in tar if member.isfile()))
        return root / get_str(remote, "path")

    def _find_data(self, reference: Tree, namespace: str) -> Tree:
        wanted = (reference["kind"], namespace, reference["name"])
        objects = (obj for output in self._outputs.values() for obj in output)
        found = (
            obj for obj in objects if (obj["kind"], obj["metadata"].get("namespace"), obj["metadata"]["name"]) == wanted
        )
        data: Tree = next(found, {}).get("data", {})
        return data

    def _build_flux(self, draft: SyncDraft, spec: Tree) -> list[Tree]:
        edits = {
            name: spec[name] for name in ("namePrefix", "nameSuffix", "patches", "images", "components") if name in spec
        }
        edits |= {"namespace": spec["targetNamespace"]} if "targetNamespace" in spec else {}
        text = self._kustomize(self._locate(draft), edits, draft)
        variables: Tree = {}
        for reference in spec.get("postBuild", {}).get("substituteFrom", ()):
            variables |= self._find_data(reference, draft.origin.namespace) or self._variables
        variables |= spec.get("postBuild", {}).get("substitute", {})

        def substitute(part: str) -> str:
            if not variables or "kustomize.toolkit.fluxcd.io/substitute: disabled" in part:
                return part
            return _VARIABLE.sub(
                lambda match: match[1] or str(variables.get(match[2]) or substitute(match[3] or "")), part
            )

        objects = parse_objects("\n---\n".join(map(substitute, text.split("\n---\n"))))
        for obj in objects:  # without a key, a ciphertext stands for its value
            if obj.pop("sops", None) and "data" in obj:
                obj["data"] = {key: b64encode(value.encode()).decode() for key, value in obj["data"].items()}
        return _add_metadata(objects, spec)

    def _build_release(self, draft: SyncDraft, spec: Tree) -> list[Tree]:
        origin = draft.origin
        target = spec.get("targetNamespace")
        name = spec.get("releaseName") or (f"{target}-{origin.name}" if target else origin.name)
        values = [
            b64decode(text).decode() if item["kind"] == "Secret" else text
            for item in spec.get("valuesFrom", ())
            if (text := self._find_data(item, origin.namespace).get(item.get("valuesKey", "values.yaml")))
        ]
        flags = [f"--namespace={target or origin.namespace}"]
        flags += [] if spec.get("install", {}).get("crds") == "Skip" else ["--include-crds"]
        flags += ["--no-hooks"] if spec.get("upgrade", {}).get("disableHooks") else []  # the switch is an upgrade
        text = self._template(draft, name, [*values, yaml.safe_dump(spec.get("values", {}))], flags)
        for renderer in spec.get("postRenderers", ()):
            with tempfile.TemporaryDirectory() as directory:
                Path(directory, "all.yaml").write_text(text)
                text = self._kustomize(Path(directory), renderer["kustomize"], draft)
        return _add_metadata(parse_objects(text), spec)

    def _build_argo(self, draft: SyncDraft, spec: Tree) -> list[Tree]:
        if "source" not in spec:
            raise NoReferenceError("this tool does not build Applications with several sources")
        source = spec["source"]
        directory = self._locate(draft)
        if name := get_str(draft.spec, "render", "plugin", "name"):
            return parse_objects(self._run_plugin(name, draft, spec))
        has_kustomization = any((directory / name).exists() for name in _NAMES)
        if "chart" in source or ((directory / "Chart.yaml").exists() and ("helm" in source or not has_kustomization)):
            helm = source.get("helm", {})
            flags = [f"--namespace={spec.get('destination', {}).get('namespace') or 'default'}"]
            flags += [] if helm.get("skipCrds") else ["--include-crds"]
            flags += [f"--set={item['name']}={item['value']}" for item in helm.get("parameters", ())]
            values = [(directory / name).read_text() for name in helm.get("valueFiles", ())]
            values += [yaml.safe_dump(helm["valuesObject"]) if "valuesObject" in helm else helm.get("values", "")]
            return parse_objects(self._template(draft, helm.get("releaseName") or draft.origin.name, values, flags))
        if "plugin" in source and has_kustomization and "helm" in get_object(draft.spec, "render"):
            return parse_objects(self._kustomize_chart(draft, directory, spec["destination"]["namespace"]))
        if has_kustomization:
            return parse_objects(self._kustomize(directory, source.get("kustomize", {}), draft))
        options = source.get("directory", {})
        files = (
            file
            for file in directory.glob("**/*" if options.get("recurse") else "*")
            if match_braces(options.get("include") or "*", name := str(file.relative_to(directory)))
            and not match_braces(options.get("exclude", ""), name)
        )
        texts = (
            self._evaluate(file, directory, options.get("jsonnet", {}))
            if file.suffix == ".jsonnet"
            else file.read_text()
            for file in files
            if file.suffix in (".yaml", ".yml", ".json", ".jsonnet")
        )
        return [obj for text in texts for obj in parse_objects(text)]

    def _run_plugin(self, name: str, draft: SyncDraft, spec: Tree) -> str:
        plugin = find_plugin(name)
        source = spec["source"]
        variables = {
            "ARGOCD_APP_NAME": draft.origin.name,
            "ARGOCD_APP_NAMESPACE": spec["destination"].get("namespace", ""),
            "ARGOCD_APP_SOURCE_PATH": source["path"],
            "KUBE_VERSION": "1.36.0",
        }
        for item in source["plugin"].get("env", ()):
            variables[f"ARGOCD_ENV_{item['name']}"] = Template(item["value"]).safe_substitute(variables)
        variables["ARGOCD_APP_PARAMETERS"] = json.dumps(source["plugin"].get("parameters"), separators=(",", ":"))
        for item in source["plugin"].get("parameters", ()):
            pairs = (*item.get("map", {}).items(), *enumerate(item.get("array", ())))
            for key, value in (("", item.get("string")), *((f"_{key}", value) for key, value in pairs)):
                variables |= {} if value is None else {re.sub(r"\W", "_", f"PARAM_{item['name']}{key}").upper(): value}
        path = [plugin.directory / "bin", *(locate_renderer(item).parent for item in ("helm", "kustomize")), os.defpath]
        with tempfile.TemporaryDirectory() as home:
            root = self._locate(draft).joinpath(*[".."] * len(Path(source["path"]).parts)).resolve()
            directory = shutil.copytree(root, Path(home, "copy"), symlinks=True) / source["path"]
            variables |= {"HOME": home, "PATH": ":".join(map(str, path))}
            for argv in list_commands(plugin.spec):
                done = subprocess.run(
                    argv,
                    cwd=directory,
                    env=variables,
                    preexec_fn=deny_sockets,
                    capture_output=True,
                    text=True,
                    check=False,
                )
                if done.returncode:
                    raise NoReferenceError(done.stderr.strip()[-300:])
        return done.stdout

    def _kustomize_chart(self, draft: SyncDraft, directory: Path, namespace: str) -> str:
        file = next(directory / name for name in _NAMES if (directory / name).exists())
        output = directory / yaml.safe_load(file.read_text())["resources"][0]
        crds = [] if get_object(draft.spec, "render", "helm").get("skipCrds") else ["--include-crds"]
        output.write_text(self._template(draft, draft.origin.name, [], [f"--namespace={namespace}", *crds]))
        return self._kustomize(directory, {}, draft)

    def _evaluate(self, file: Path, directory: Path, options: Tree) -> str:
        import _gojsonnet  # noqa: PLC0415 - it starts Go's runtime

        variables = {
            f"{prefix}_{suffix}": {
                item["name"]: item["value"] for item in options.get(name, ()) if bool(item.get("code")) is is_code
            }
            for name, prefix in (("extVars", "ext"), ("tlas", "tla"))
            for suffix, is_code in (("vars", False), ("codes", True))
        }
        libraries = [str(directory), *(str(self._root / path) for path in options.get("libs", ()))]
        value = json.loads(_gojsonnet.evaluate_file(str(file), jpathdir=libraries, **variables))
        return yaml.safe_dump_all(value if isinstance(value, list) else [value])

    def _template(self, draft: SyncDraft, release: str, values: list[str], flags: list[str]) -> str:
        render: Any = draft.spec["render"]
        with tempfile.TemporaryDirectory() as scratch:
            chart = Path(scratch, "chart")
            if pin := render["helm"].get("chart"):
                chart = chart.with_suffix(".tgz")
                chart.write_bytes(self._charts.pack(pin["name"], pin["version"]))
            else:
                shutil.copytree(self._locate(draft), chart)
            for pin in render.get("charts", ()):
                (chart / "charts").mkdir(exist_ok=True)
                (chart / "charts" / f"{pin['name']}.tgz").write_bytes(self._charts.pack(pin["name"], pin["version"]))
            for index, text in enumerate(values):
                Path(scratch, f"{index}.yaml").write_text(text)
            files = [f"--values={scratch}/{index}.yaml" for index in range(len(values))]
            return _run("helm", "template", release, str(chart), *files, *flags)

    def _kustomize(self, directory: Path, edits: Tree, draft: SyncDraft) -> str:
        file = next((directory / name for name in _NAMES if (directory / name).exists()), directory / _NAMES[0])
        before = file.read_text() if file.exists() else None
        content = yaml.load(before, _Loader) if before else {"resources": list(_list_resources(directory, directory))}
        if before is None:  # a generated artifact may hold only a part of the directory
            hidden = [str(line).strip("/") for line in get_list(draft.spec, "render", "ignore")]
            content["resources"] = [name for name in content["resources"] if name.partition("/")[0] not in hidden]
        for name, value in edits.items():
            content[name] = [*(content.get(name) or ()), *value] if isinstance(value, list) else value
        with self._unpack_charts(directory, content, draft):
            try:
                file.write_text(yaml.safe_dump(content))
                helm = f"--helm-command={locate_renderer('helm')}"
                return _run(
                    "kustomize",
                    "build",
                    "--load-restrictor=LoadRestrictionsNone",
                    "--enable-helm",
                    helm,
                    str(directory),
                )
            finally:
                file.write_text(before) if before is not None else file.unlink()

    @contextmanager
    def _unpack_charts(self, directory: Path, content: Tree, draft: SyncDraft) -> Iterator[None]:
        """Give Kustomize its charts, and refuse a build for which it would use the network."""
        render: Any = draft.spec.get("render", {})
        own = {(chart["name"], str(chart.get("version"))) for chart in content.get("helmCharts", ())}
        if render.get("remotes") or (
            "helm" not in render and {(pin["name"], pin["version"]) for pin in render.get("charts", ())} - own
        ):
            raise NoReferenceError("this tool does not build remote bases, or the charts of a base")
        with tempfile.TemporaryDirectory() as home:
            for chart in content.get("helmCharts", ()):
                if chart.pop("repo", None):
                    archive = Path(home, "chart.tgz")
                    archive.write_bytes(self._charts.pack(chart["name"], str(chart.pop("version"))))
                    shutil.unpack_archive(archive, home)
                    content["helmGlobals"] = {"chartHome": home}
            yield


def _list_resources(directory: Path, root: Path) -> Iterator[str]:
    for path in sorted(directory.iterdir()):
        if path.is_dir() and not any((path / name).exists() for name in _NAMES):
            yield from _list_resources(path, root)
        elif path.is_dir() or path.suffix in (".yaml", ".yml"):
            yield str(path.relative_to(root))


def _add_metadata(objects: list[Tree], spec: Tree) -> list[Tree]:
    for obj in objects:
        for part, values in spec.get("commonMetadata", {}).items():
            obj["metadata"][part] = {**(obj["metadata"].get(part) or {}), **values}
    return objects
