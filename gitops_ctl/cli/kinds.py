"""Our kinds as a person names them on a command line: `gsrc/network`, `sync/network`; and whether one is ready."""

from dataclasses import dataclass
from typing import Final
from urllib.parse import quote

from gitops_ctl.api.names import GROUP, VERSION
from gitops_ctl.cli.connection import checked_name, require_namespace
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import condition_of
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, int_at, object_at, text_at


@dataclass(frozen=True, slots=True)
class Kind:
    """A kind and the words that mean it."""

    name: str
    plural: str
    words: tuple[str, ...]

    def path(self, namespace: str = "", name: str = "") -> str:
        scope = f"/namespaces/{quote(namespace, safe='')}" if namespace else ""
        tail = f"/{quote(name, safe='')}" if name else ""
        return f"/apis/{GROUP}/{VERSION}{scope}/{self.plural}{tail}"


GIT_SOURCE: Final = Kind("GitSource", "gitsources", ("gitsource", "gitsources", "gsrc", "source"))
SYNC: Final = Kind("Sync", "syncs", ("sync", "syncs", "gsync"))


@dataclass(frozen=True, slots=True)
class Named:
    """One object of ours in a namespace."""

    kind: Kind
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind.name}/{self.namespace}/{self.name}"

    @property
    def path(self) -> str:
        return self.kind.path(self.namespace, self.name)


def parse_named(text: str, *, namespace: str) -> Named:
    """From `<kind>/<name>`.

    Raises:
        Refused: another form, an unknown kind, a name that no object can have, or no namespace.
    """
    word, _, name = text.partition("/")
    kind = next((kind for kind in (GIT_SOURCE, SYNC) if word.lower() in kind.words), None)
    if kind is None or not name or "/" in name:
        raise Refused(f"{text!r} is not <kind>/<name>", code=ErrorCode.USAGE, hint="write gsrc/<name> or gsync/<name>")
    require_namespace(namespace)
    return Named(kind, namespace, checked_name(name))


def ready_of(tree: JsonObject) -> JsonObject:
    """The condition Ready; a True that was said of another spec says nothing of this one (gitops.md, section 10.1)."""
    status, generation = object_at(tree, "status"), int_at(tree, "metadata", "generation")
    ready = condition_of(status, "Ready") or EMPTY
    observed = int_at(status, "observedGeneration", default=generation)
    if text_at(ready, "status") != "True" or observed == generation:
        return ready
    message = (
        f"the spec is of generation {generation}, the status of {observed}; if that stays, is the manager running?"
    )
    return {"type": "Ready", "status": "Unknown", "reason": "LatestGenerationNotObserved", "message": message}
