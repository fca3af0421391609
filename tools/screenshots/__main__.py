"""Renew the screenshots in docs/images: `python -m tools.screenshots`. It needs Chromium and chromedriver."""

import tempfile
from pathlib import Path

from tools.screenshots.pull_request import capture_pull_request
from tools.screenshots.web_view import capture_web_view

IMAGES = Path(__file__).parents[2] / "docs/images"


def main() -> None:
    for name, capture in (("pull-request.png", capture_pull_request), ("ui.png", capture_web_view)):
        with tempfile.TemporaryDirectory(prefix="gitops-ctl-") as directory:
            capture(Path(directory), IMAGES / name)
        print(IMAGES / name)


if __name__ == "__main__":
    main()
