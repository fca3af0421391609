"""The record of the data that a resolved file had while its device was only compared, and its form in an annotation.

The annotation is `complete` or `partial`, and then the packed versions.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.api.names import ANNOTATION_NAC_SOURCE
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.kube.packed_field import pack_json, unpack_json

_MAX_UNPACKED_BYTES: Final = 4 * 1024 * 1024


class RecordedVersion(msgspec.Struct, frozen=True):
    """Earlier data, or a part of it. `secrets` has the `secret/key` of each value from a Secret, by pointer."""

    configuration: dict[str, Any]
    secrets: dict[str, str] = {}


@dataclass(frozen=True, slots=True)
class EarlierData:
    """The record. It is unpacked only when its versions are needed.

    Attributes:
        claims_complete: it goes back to the import, if it can be read.
    """

    claims_complete: bool = False
    packed: str = ""

    @property
    def is_complete(self) -> bool:
        """True if earlier commits have nothing to add."""
        return self.claims_complete and _unpack(self.packed) is not None

    @property
    def versions(self) -> tuple[RecordedVersion, ...]:
        """Oldest first."""
        return _unpack(self.packed) or ()

    def encode(self) -> str:
        return f"{'complete' if self.claims_complete else 'partial'} {self.packed}".rstrip()


def read_earlier_data(annotations: JsonObject) -> EarlierData | None:
    """Return the record in the annotations of a configuration, or None if they have none."""
    if ANNOTATION_EARLIER_DATA not in annotations:
        return None
    extent, _, packed = get_str(annotations, ANNOTATION_EARLIER_DATA).partition(" ")
    # Only the resolver keeps the record, so that of a file which is now edited by hand has gaps.
    return EarlierData(extent == "complete" and ANNOTATION_NAC_SOURCE in annotations, packed)


def pack_versions(versions: Iterable[RecordedVersion]) -> str:
    """Return the text for `EarlierData.packed`."""
    return pack_json(msgspec.json.encode(list(versions), order="sorted"))


@lru_cache(maxsize=16)
def _unpack(packed: str) -> tuple[RecordedVersion, ...] | None:
    if not packed:
        return ()
    try:
        return msgspec.json.decode(unpack_json(packed, limit=_MAX_UNPACKED_BYTES), type=tuple[RecordedVersion, ...])
    except ValueError, RecursionError:
        return None
