"""Evaluate an ApplicationSet whose generators need nothing but Git: list, Git and matrix."""

import posixpath
import re
from collections.abc import Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from itertools import islice
from typing import Final

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.core.label_selector import matches_selector
from gitops_ctl.documents.edit.values import to_token
from gitops_ctl.documents.loader import split_texts
from gitops_ctl.sync.migrate.checkout import match_glob, parse_text
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.go_templates import evaluate_templates
from gitops_ctl.sync.migrate.model import APPLICATION, FindingSeverity, iterate_scalars, merge_values
from gitops_ctl.sync.migrate.source_object import SourceObject

MAX_APPLICATIONS: Final = 2000
_PLACEHOLDER: Final = re.compile(r"\{\{\s*(.*?)\s*\}\}")


def expand_application_set(context: ClusterContext, source: SourceObject) -> list[JsonObject]:
    """Return the Applications that an Argo CD ApplicationSet generates now.

    A generator that cannot be evaluated from Git is reported as a BLOCKED finding.
    """
    applications: list[JsonObject] = []
    template = {"template": source.take("template"), "patch": source.take_text("templatePatch")}
    evaluator = _Evaluator(context, is_go=bool(source.take("goTemplate")))
    for path in source.list_items("generators"):
        try:
            for filled in evaluator.fill(template, evaluator.generate(source.take_mapping(path))):
                patch = parse_text(get_str(filled, "patch"))
                application = merge_values(get_object(filled, "template"), patch if isinstance(patch, dict) else EMPTY)
                applications.append(
                    {"apiVersion": f"{APPLICATION.group}/v1alpha1", "kind": APPLICATION.kind, **application}
                )
        except ValueError as error:
            source.report(FindingSeverity.BLOCKED, path, f"the generator cannot be evaluated from Git: {error}")
    source.take("goTemplateOptions")
    source.report_unread()
    if applications:
        source.report(FindingSeverity.TODO, "generators", "the set is evaluated once: a new entry needs a new Sync")
    return applications


class _Evaluator:
    """Evaluates the generators and templates of one ApplicationSet. Raises ValueError for what needs more than Git."""

    def __init__(self, context: ClusterContext, *, is_go: bool) -> None:
        self._context = context
        self._is_go = is_go

    def generate(self, generator: JsonObject) -> list[JsonObject]:
        """Return the parameter sets of a generator."""
        kind = next((name for name in generator if name != "selector"), "")
        settings = get_object(generator, kind)
        if unknown := settings.keys() & {"template", "elementsYaml"}:
            raise ValueError(f"it uses {min(unknown)}")
        if kind == "list":
            rows = [self._adapt_parameters(element) for element in get_objects(settings, "elements")]
        elif kind == "git":
            rows = self._generate_from_git(settings)
        elif kind == "matrix" and len(children := get_objects(settings, "generators")) == 2:
            firsts = self.generate(children[0])
            pairs = (
                merge_values(second, first)
                for first, inner in zip(firsts, self.fill(children[1], firsts), strict=True)
                for second in self.generate(inner)
            )
            rows = list(islice(pairs, MAX_APPLICATIONS + 1))
        else:
            raise ValueError(f"write one Application for each result of its {kind} generator")
        if len(rows) > MAX_APPLICATIONS:
            raise ValueError(f"it yields more than {MAX_APPLICATIONS} Applications")
        selector = get_object(generator, "selector")
        return [row for row in rows if not selector or matches_selector(selector, dict(_flatten(row)))]

    def _adapt_parameters(self, parameters: JsonObject) -> JsonObject:
        """Return the parameters as the set's templates need them: nested for Go templates, else with dotted names."""
        return parameters if self._is_go else dict(_flatten(parameters))

    def _generate_from_git(self, settings: JsonObject) -> list[JsonObject]:
        try:
            checkout = self._context.open_source(get_str(settings, "repoURL"), get_str(settings, "revision"))
        except GitopsError as error:
            raise ValueError(f"{error.message}; pass --url if its repoURL is this repository") from error
        rows: list[JsonObject] = [
            self._describe_path(settings, path, file="")
            for path in checkout.all_paths[0]
            if _is_chosen(get_objects(settings, "directories"), path, is_file=False)
        ]
        for file in checkout.all_paths[1]:
            if _is_chosen(get_objects(settings, "files"), file, is_file=True):
                documents = map(parse_text, split_texts(checkout.read(file)))
                content = next(filter(None, documents), None)  # Argo CD reads only the first
                place = self._describe_path(settings, *posixpath.split(file)[:1], file=posixpath.basename(file))
                items = content if isinstance(content, list) else [content or EMPTY]
                rows += [{**self._adapt_parameters(item), **place} for item in items if isinstance(item, Mapping)]
        values = get_object(settings, "values")
        return (
            [
                {**row, **self._adapt_parameters({"values": filled})}
                for row, filled in zip(rows, self.fill(values, rows), strict=True)
            ]
            if values
            else rows
        )

    def _describe_path(self, settings: JsonObject, directory: str, *, file: str) -> JsonObject:
        names = {"basename": posixpath.basename(directory), **({"filename": file} if file else {})}
        names |= {
            f"{key}Normalized": re.sub(r"[^a-z0-9.-]", "-", name.lower()).strip("-.") for key, name in names.items()
        }
        prefix = get_str(settings, "pathParamPrefix")
        segments = directory.split("/")
        if self._is_go:
            described: JsonObject = {"path": {"path": directory, "segments": list(segments), **names}}
            return {prefix: described} if prefix else described
        path = f"{prefix}.path" if prefix else "path"
        indexed = {f"{path}[{index}]": segment for index, segment in enumerate(segments)}
        return {path: directory, **indexed, **{f"{path}.{key}": name for key, name in names.items()}}

    def fill(self, template: JsonObject, rows: Sequence[JsonObject]) -> list[JsonObject]:
        """Return the template filled with each parameter set."""
        texts = sorted({text for text in iterate_scalars(template) if isinstance(text, str) and "{{" in text})
        if self._is_go and texts and rows:
            results = evaluate_templates(self._context, texts, rows)
        else:
            results = [[_fill_placeholders(text, row) for text in texts] for row in rows]
        filled = (_replace_texts(template, dict(zip(texts, result, strict=True))) for result in results)
        return [item for item in filled if isinstance(item, Mapping)]


def _is_chosen(entries: Sequence[JsonObject], path: str, *, is_file: bool) -> bool:
    """Return True if a Git generator selects a path.

    In a pattern for files, `*` also matches slashes, as in `git ls-files`.
    """
    matching = [
        entry
        for entry in entries
        if (fnmatchcase(path, get_str(entry, "path")) if is_file else match_glob(get_str(entry, "path"), path))
    ]
    return bool(matching) and not any(entry.get("exclude") for entry in matching)


def _flatten(value: JsonValue, prefix: str = "") -> Iterator[tuple[str, str]]:
    if isinstance(value, Mapping):
        for name, child in value.items():
            yield from _flatten(child, f"{prefix}.{name}" if prefix else name)
    elif isinstance(value, (str, int, float)) or value is None:
        yield prefix, to_token(value)
    else:
        for index, child in enumerate(value):
            yield from _flatten(child, f"{prefix}.{index}")


def _fill_placeholders(text: str, row: JsonObject) -> str:
    return _PLACEHOLDER.sub(lambda match: str(row.get(match[1], match[0])), text)


def _replace_texts(value: JsonValue, texts: Mapping[str, str]) -> JsonValue:
    if isinstance(value, Mapping):
        return {texts.get(name, name): _replace_texts(child, texts) for name, child in value.items()}
    if isinstance(value, list):
        return [_replace_texts(child, texts) for child in value]
    return texts.get(value, value) if isinstance(value, str) else value
