"""Convert a Flux HelmRelease and its source."""

import base64
import hashlib
import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_str
from gitops_ctl.sync.migrate.checkout import join_path, parse_text
from gitops_ctl.sync.migrate.context import ClusterContext
from gitops_ctl.sync.migrate.flux.shared_fields import (
    convert_access,
    convert_common,
    convert_duration,
    convert_ignore_rules,
    get_base_name,
    resolve_path,
    take_reference,
)
from gitops_ctl.sync.migrate.helm_values import build_inline_values, set_literal, set_value
from gitops_ctl.sync.migrate.model import FindingSeverity, SyncDraft, drop_empty, merge_values
from gitops_ctl.sync.migrate.source_object import SourceObject

_MAX_RELEASE_NAME: Final = 53
_BY_NAME_HINT: Final = "let the chart refer to the Secret by name, and commit the other values"
_FLUX_CHARTS: Final = ("flux-operator", "flux-instance", "flux2", "flux2-sync")
_Chart = tuple[dict[str, JsonValue], dict[str, JsonValue]]
"""The fields of a Sync that name the chart's directory, if it has one, and the Helm options that name the chart."""


def convert_helm_release(context: ClusterContext, source: SourceObject) -> list[SyncDraft]:
    """Convert a Flux HelmRelease into a list of one draft Sync.

    The list is empty, and a finding says why, if the chart cannot be located or installs Flux itself.
    """
    located = _locate_chart(context, source)
    if located is None:
        return []
    place, helm = located
    if get_str(helm, "chart", "name") in _FLUX_CHARTS:
        source.report(FindingSeverity.DROPPED, "", "the chart installs Flux itself, which the switch stops")
        return []
    namespace = source.take_text("targetNamespace") or source.id.namespace
    spec: dict[str, JsonValue] = {
        **place,
        "targetNamespace": namespace,
        "prune": {"enabled": True},
        "wait": not any([source.take("install.disableWait"), source.take("upgrade.disableWait")]),
        "drift": None if source.take_text("driftDetection.mode") == "enabled" else "Report",
        "takeOverFrom": ["helm-controller", "helm"],
        "ignoreFields": convert_ignore_rules(source, "driftDetection.ignore"),
    }
    draft = context.add_draft(source, name=f"{get_base_name(source.id)}-chart", spec=spec)
    convert_common(context, source, draft)
    skips_crds = source.take_text("install.crds") == "Skip"
    if (policy := source.take_text("upgrade.crds")) and policy != ("Skip" if skips_crds else "CreateReplace"):
        effect = "never applies" if skips_crds else "creates and updates"
        text = (
            f"the policy {policy} has no equivalent: the Sync {effect} the CRDs of the chart; see render.helm.skipCrds"
        )
        source.report(FindingSeverity.DROPPED, "upgrade.crds", text)
    helm |= drop_empty({"releaseName": _get_release_name(source), "skipCrds": skips_crds})
    draft.get_section("render")["helm"] = helm | context.get_capabilities() | _convert_values(context, source, helm)
    _convert_post_renderers(source, draft)
    _convert_upgrade(source, draft)
    if source.take("install.createNamespace"):
        context.add_namespace(
            source, "install.createNamespace", namespace, is_local="kubeConfigSecretRef" not in draft.spec
        )
    source.take("storageNamespace")  # there is no release to store
    source.report_unread()
    return [draft]


def _convert_upgrade(source: SourceObject, draft: SyncDraft) -> None:
    """Convert the timeout and the hook settings of a HelmRelease.

    A Sync has one timeout and one mode for hooks. The release is installed, so those of an upgrade count.
    """
    if text := source.take_text("upgrade.timeout"):
        draft.spec["timeout"] = convert_duration(source, "upgrade.timeout", text)
        if source.peek("install.timeout") == text:
            source.take("install.timeout")
    if source.peek("install.disableWait") and not source.peek("upgrade.disableWait"):
        source.report(
            FindingSeverity.DROPPED, "install.disableWait", "the Sync does not wait at an upgrade either; see spec.wait"
        )
    if source.take("upgrade.disableHooks"):
        draft.get_section("render")["hooks"] = "Skip"
        if not source.take("install.disableHooks"):
            text = "the install hooks are skipped too: set spec.render.hooks: Run to install the chart in a new cluster"
            source.report(FindingSeverity.TODO, "upgrade.disableHooks", text)


def _get_release_name(source: SourceObject) -> str:
    prefix = source.take_text("targetNamespace")
    name = source.take_text("releaseName") or (f"{prefix}-{source.id.name}" if prefix else source.id.name)
    if len(name) <= _MAX_RELEASE_NAME:
        return name
    return f"{name[:40]}-{hashlib.sha256(name.encode()).hexdigest()[:12]}"  # as helm-controller shortens it


def _locate_chart(context: ClusterContext, source: SourceObject) -> _Chart | None:
    if source.peek("chartRef") is None:
        return _convert_chart_template(context, source, source, "chart.spec.")
    kind, namespace, name = reference = take_reference(source, "chartRef")
    holder = context.find(reference)
    if holder is None or kind not in ("HelmChart", "OCIRepository"):
        source.report(
            FindingSeverity.BLOCKED, "chartRef", f"no HelmChart or OCIRepository {namespace}/{name} is in Git"
        )
        return None
    if kind == "HelmChart":
        return _convert_chart_template(context, source, holder, "")
    repository, _, chart = holder.take_text("url").rstrip("/").rpartition("/")
    tag, versions, digest = (holder.take_text(f"ref.{name}") for name in ("tag", "semver", "digest"))
    holder.take("layerSelector")
    pin = {"repository": repository, "name": chart, "version": versions or tag or "*", "digest": digest}
    return {}, {"chart": drop_empty(pin) | convert_access(context, holder)}


def _convert_chart_template(
    context: ClusterContext, source: SourceObject, holder: SourceObject, prefix: str
) -> _Chart | None:
    """Return the Sync fields and the Helm options that name a chart, or None if it cannot be located.

    `holder` has the fields of a Flux HelmChart below `prefix`. It is the HelmRelease `source`, or a HelmChart.
    """
    chart = holder.take_text(f"{prefix}chart")
    version = holder.take_text(f"{prefix}version")
    files = holder.take_texts(f"{prefix}valuesFiles")
    kind, namespace, name = reference = take_reference(holder, f"{prefix}sourceRef")
    for unneeded in ("interval", "reconcileStrategy"):  # a chart changes only with a commit
        holder.take(f"{prefix}{unneeded}")
    if kind != "HelmRepository":
        location = resolve_path(context, holder, reference=f"{prefix}sourceRef", path=chart)
        if location is None:
            return None
        values = drop_empty({"valuesFiles": [join_path("", file) for file in files]})
        return (location.build_spec(**values), {}) if location.files.remote else (location.build_spec(), values)
    repository = context.find(reference)
    if repository is None:
        source.report(FindingSeverity.BLOCKED, "chart", f"the HelmRepository {namespace}/{name} is not in Git")
        return None
    if set(files) - {"values.yaml"}:
        source.report(FindingSeverity.BLOCKED, "chart", "copy the values files from inside the remote chart into Git")
    repository.take("type")
    pin: dict[str, JsonValue] = {
        "repository": repository.take_text("url").rstrip("/"),
        "name": chart,
        "version": version or "*",
    }
    return {}, {"chart": pin | convert_access(context, repository)}


def _convert_values(context: ClusterContext, source: SourceObject, helm: dict[str, JsonValue]) -> dict[str, JsonValue]:
    """Return the Helm options `valuesFiles` and inline values for a HelmRelease's `valuesFrom` and `values`.

    Leading entries of `valuesFrom` that were generated from a file refer to that file. The rest are copied, except for
    Secrets.
    """
    files = list(get_list(helm, "valuesFiles"))
    values = dict[str, JsonValue]()
    at_paths: list[tuple[str, str]] = []
    for path in source.list_items("valuesFrom"):
        text = _read_reference(context, source, path)
        target = source.take_text(f"{path}.targetPath")
        if text is None:
            continue
        if not target and not values and not at_paths and (file := _find_values_file(context, source, text)):
            files.append(file)
        elif source.peek(f"{path}.kind") == "Secret":  # more people can read a Sync than a Secret
            source.report(
                FindingSeverity.BLOCKED, path, f"the values of a Secret are not copied into a Sync: {_BY_NAME_HINT}"
            )
        else:
            source.report(FindingSeverity.TODO, path, "these values are copied: edit them in the Sync from now on")
            if target:
                at_paths.append((path, text))
            else:
                values = merge_values(values, _parse_values(source, path, text))
    values = merge_values(values, source.take_mapping("values"))
    for path, text in at_paths:  # a target path wins even over inline values
        target = source.take_text(f"{path}.targetPath")
        is_quoted = re.fullmatch(r"""(?s)(["']).*\1""", text)
        if source.take(f"{path}.literal"):
            values = set_literal(values, target, text)
        else:
            values = set_value(values, target, text[1:-1] if is_quoted else text, as_string=bool(is_quoted))
    return drop_empty({"valuesFiles": files}) | build_inline_values(values)


def _read_reference(context: ClusterContext, source: SourceObject, path: str) -> str | None:
    item = ObjectId("", source.take_text(f"{path}.kind"), source.id.namespace, source.take_text(f"{path}.name"))
    key = source.take_text(f"{path}.valuesKey") or "values.yaml"
    is_optional = source.take(f"{path}.optional")
    provider = context.known.get(item)
    text = _read_key(provider.tree, key) if provider is not None else ""
    if "ENC[" in text or (item.kind, item.name) in context.checkout.encrypted_keys:
        source.report(
            FindingSeverity.BLOCKED, path, f"{item} is encrypted, and a render never decrypts: {_BY_NAME_HINT}"
        )
    elif text:
        return text
    elif is_optional:
        source.report(
            FindingSeverity.TODO, path, f"the optional {key} of {item} is not in Git; make sure that there is none"
        )
    else:
        hint = _BY_NAME_HINT if item.kind == "Secret" else "commit it"
        source.report(FindingSeverity.BLOCKED, path, f"no {item} with the key {key} is in Git: {hint}")
    return None


def _read_key(obj: JsonObject, key: str) -> str:
    text = get_str(obj, "data", key)
    if obj.get("kind") == "Secret":
        with suppress(ValueError):
            text = get_str(obj, "stringData", key) or base64.b64decode(text).decode()
    return text


def _parse_values(source: SourceObject, path: str, text: str) -> Mapping[str, JsonValue]:
    try:
        values = parse_text(text)
    except ValueError as error:
        source.report(FindingSeverity.BLOCKED, path, f"the values cannot be read: {error}")
        return {}
    return values if isinstance(values, Mapping) else {}


def _find_values_file(context: ClusterContext, source: SourceObject, text: str) -> str:
    """Return a file in or below the HelmRelease's directory whose content is exactly `text`, or an empty string."""
    files = context.checkout.list_below(source.locate()[0].rpartition("/")[0])
    return next((file for file in files if context.checkout.read(file) == text.encode()), "")


def _convert_post_renderers(source: SourceObject, draft: SyncDraft) -> None:
    for item in source.list_items("postRenderers"):
        for name in ("patches", "images"):
            entries = source.take(f"{item}.kustomize.{name}")
            if isinstance(entries, list) and entries:
                kustomize = draft.get_section("render", "kustomize")
                kustomize[name] = [*get_list(kustomize, name), *entries]
    source.report_unread(below="postRenderers", severity=FindingSeverity.BLOCKED)
