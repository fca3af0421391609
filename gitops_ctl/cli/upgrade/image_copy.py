"""Gets an image file into the server's image directory, or says how to."""

from urllib.parse import urlsplit

from gitops_ctl.cli.connection import load_cluster_config
from gitops_ctl.cli.installation import find_system_at, guess_system
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.upgrade.session import UpgradeSession
from gitops_ctl.core.errors import Refused
from gitops_ctl.server.images import fetch_needed_images, format_copy_commands, require_image_directory, store_image
from gitops_ctl.workflows.upgrade.image import SoftwareImage


def require_image_store(session: UpgradeSession) -> None:
    """Raise Refused if the installation can only download images."""
    try:
        session.cluster.run(require_image_directory)
    except Refused as error:
        error.hint = "put the file on an HTTPS server too, and add --url URL"
        raise


def copy_image(session: UpgradeSession, image: SoftwareImage) -> None:
    """Store the image if the controller is the user's own local system. Otherwise print the commands that do it."""
    target = session.request.target
    url = session.cluster.run(lambda _client: load_cluster_config(target, with_credentials=False)).host
    recorded = guess_system(session.checkout.path, target.kubeconfig)
    system = find_system_at(url, recorded.path, None) or find_system_at(url, None, target.kubeconfig)
    if system is not None and not system.is_server:
        needed = session.cluster.run(fetch_needed_images)
        with image.file.open("rb") as stream:
            store_image(system, stream, sha256=image.sha256, needed=needed)
        return

    host = urlsplit(url).hostname or ""
    commands = format_copy_commands(image.file, host="" if host in ("localhost", "127.0.0.1", "::1") else host)
    session.report["copyCommands"] = list(commands)
    echo("", "The checks fail until the server has the image. If it does not yet, run:")
    echo(*(f"  {command}" for command in commands), "")
