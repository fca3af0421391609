"""The options that name a checkout and its trust policy, and the renderer for its Syncs."""

from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import POLICY_PATH

if TYPE_CHECKING:
    from gitops_ctl.sync.render.checkout import CheckoutRenderer

checkout_option = click.option(
    "-C", "directory", type=click.Path(exists=True, file_okay=False, path_type=Path), default=Path(), help="Checkout."
)
directory_option = click.option(
    "-C",
    "directory",
    type=click.Path(file_okay=False, path_type=Path),
    default=Path(),
    help="Directory of the checkout.",
)
policy_path_option = click.option(
    "--policy-path", default=POLICY_PATH, show_default=True, help="Path of the trust policy."
)


def open_renderer(root: Path) -> CheckoutRenderer:
    """Return the renderer for the checkout at `root`. Few repositories need one, so its modules are imported only now."""
    from gitops_ctl.cli.render.checkout import open_checkout_renderer  # noqa: PLC0415

    return open_checkout_renderer(root)
