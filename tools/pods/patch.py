"""Put the working tree's package on top of an image that a node has loaded, in seconds instead of a whole build.

The archive has only the new layer: https://github.com/opencontainers/image-spec/blob/main/image-layout.md allows blobs
to be missing, and containerd already has the others.
"""

import compileall
import hashlib
import io
import json
import tarfile
from pathlib import Path

from tools.pods.commands import ROOT
from tools.pods.images import CURRENT_IMAGE

_PACKAGE = "opt/gitops-ctl/lib/python3.14/site-packages/gitops_ctl"
_MEDIA = "application/vnd.oci.image"


def write_patch(image: Path, target: Path) -> None:
    """Write the archive for the image in `image`, whose layers are not compressed. Deleted files stay in the image."""
    blobs: dict[str, bytes] = {}

    def add_blob(kind: str, content: bytes) -> dict[str, object]:
        digest = hashlib.sha256(content).hexdigest()
        blobs[f"blobs/sha256/{digest}"] = content
        return {"mediaType": f"{_MEDIA}.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    with tarfile.open(image) as archive:
        (listed,) = json.load(archive.extractfile("manifest.json"))
        config = json.load(archive.extractfile(listed["Config"]))
        layers = [
            {"mediaType": f"{_MEDIA}.layer.v1.tar", "digest": digest, "size": archive.getmember(name).size}
            for digest, name in zip(config["rootfs"]["diff_ids"], listed["Layers"], strict=True)
        ]
    layers.append(add_blob("layer.v1.tar", _pack_package()))
    config["rootfs"]["diff_ids"].append(layers[-1]["digest"])
    manifest = {"schemaVersion": 2, "config": add_blob("config.v1+json", json.dumps(config).encode()), "layers": layers}
    entry = add_blob("manifest.v1+json", json.dumps(manifest).encode())
    index = {"schemaVersion": 2, "manifests": [entry | {"annotations": {"io.containerd.image.name": CURRENT_IMAGE}}]}
    files = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}', "index.json": json.dumps(index).encode(), **blobs}
    with tarfile.open(target, "w") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))


def _pack_package() -> bytes:
    compileall.compile_dir(ROOT / "gitops_ctl", quiet=1)
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w", format=tarfile.GNU_FORMAT) as archive:
        archive.add(ROOT / "gitops_ctl", _PACKAGE)
    return layer.getvalue()
