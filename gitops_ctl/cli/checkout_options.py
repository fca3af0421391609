"""The options that name a checkout and its trust policy."""

from pathlib import Path

import click

from gitops_ctl.api.names import POLICY_PATH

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
