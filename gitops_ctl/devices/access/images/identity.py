"""What an image file is, and whether it fits the version that a plan asks for."""

import re
from dataclasses import dataclass
from typing import Final

from gitops_ctl.devices.access.images.spool import SpooledImage
from gitops_ctl.devices.access.operational.model import InstallState
from gitops_ctl.devices.access.preflight import CheckStatus, PreflightCheck, fail_check, warn_check
from gitops_ctl.devices.model.versions import is_same_version, is_smu, matches_target, parse_named_release

PATCH_REFUSED: Final = (
    "the image is a patch (SMU), and a rollout installs only full images: "
    "install it on the device with `install add file FILE activate commit`"
)
_HEADER_BYTES: Final = 2**16
_VERSION_FIELD: Final = re.compile(r"CW_FULL_VERSION=?\$([0-9]{1,4}(?:\.[0-9][0-9a-z]{0,15}){2,6})")
_NAME_FIELD: Final = re.compile(r"CW_IMAGE=?\$([^$]{1,256})\$")


@dataclass(frozen=True, slots=True)
class ImageIdentity:
    """What an image says about itself. `version` is empty if that is unknown."""

    version: str = ""
    is_patch: bool = False


async def read_identity(image: SpooledImage) -> ImageIdentity:
    """Read the version and the kind of an image from its header."""
    header = (await anext(image.chunks(_HEADER_BYTES), b"")).decode("latin-1")
    version = _VERSION_FIELD.search(header)
    name = _NAME_FIELD.search(header)
    return ImageIdentity(version[1] if version else "", is_patch=name is not None and is_smu(name[1]))


def check_image(image: ImageIdentity, location: str, *, target: str, install: InstallState) -> PreflightCheck:
    """Return the check `Source`, which passes if reaching `target` on this device means that this image runs.

    The name in `location`, a path or URL, stands in for a version that the image does not tell.
    """
    if image.is_patch or is_smu(location):
        return fail_check("Source", "ImageIsPatch", PATCH_REFUSED)

    version = image.version or parse_named_release(location)
    is_running = matches_target(install.true_running, target)
    if not version and is_running:
        message = (
            f"the device already runs {target}, and nothing shows that the image has this version: "
            "give the file its Cisco name, or leave the device out"
        )
        return fail_check("Source", "ImageVersionUnknown", message)

    # The device would count a version that it has already as the target, and the image would stay unused.
    others = [item.name for item in install.list_matching(target) if not is_same_version(item.true_name, version)]
    fix = "set targetVersion to the image's version in a new rollout"
    if version and others:
        message = f"the image has {version}, but {target} also means {others[0]}, which the device has: {fix}"
        return fail_check("Source", "WrongVersion", message)
    if not version or is_same_version(version, target):
        return PreflightCheck("Source", CheckStatus.PASS)
    if image.version:
        return fail_check("Source", "WrongVersion", f"the image has {version}, but the plan has {target}: {fix}")
    return warn_check("Source", "WrongVersion", f"the image is named {version}, but the plan has {target}")
