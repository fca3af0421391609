"""Output is UTF-8 also where the locale names no character set."""

import os
import subprocess
import sys

import pytest

pytestmark = pytest.mark.ci


def test_render_prints_accents_under_an_ascii_locale(tmp_path):
    data = "iosxe: {devices: [{name: a, configuration: {interfaces: {loopbacks: [{id: 0, description: Zoë}]}}}]}"
    (tmp_path / "devices.nac.yaml").write_text(data, encoding="utf-8")
    done = subprocess.run(
        [sys.executable, "-m", "gitops_ctl", "nac", "render", str(tmp_path), "--device", "a"],
        env=os.environ | {"LC_ALL": "C", "PYTHONUTF8": "0", "PYTHONCOERCECLOCALE": "0"},
        capture_output=True,
        check=True,
    )
    assert "<description>Zoë</description>" in done.stdout.decode()
