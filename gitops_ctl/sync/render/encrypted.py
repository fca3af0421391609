"""Marks the rendered Secrets that must be decrypted, and holds what cannot be. Nothing is decrypted here. No I/O."""

from collections.abc import Sequence
from dataclasses import replace

from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import Document, Loaded
from gitops_ctl.documents.sops.encrypted_file import EncryptedFile
from gitops_ctl.documents.sops.marking import mark_document


def mark_encrypted(output: Loaded, sources: Sequence[EncryptedFile] | None) -> Loaded:
    """Return the output without SOPS metadata, and with an error for each object that cannot be decrypted.

    `sources` are the SOPS files among the inputs, or None if the Sync does not decrypt.
    """
    marked = [mark_document(document, sources) for document in output.documents]
    return replace(
        output,
        documents=tuple(item for item in marked if isinstance(item, Document)),
        problems=(*output.problems, *(item for item in marked if isinstance(item, Diagnostic))),
    )
