from gitops_ctl.git.source.checks.messages import CONTEXT, MARKER
from gitops_ctl.git.source.checks.names import qualify_context, qualify_marker


def build_source(name):
    return {"metadata": {"annotations": {"gitops-ctl.dev/check-name": name}}}


def test_a_second_source_posts_under_names_of_its_own():
    assert (qualify_context(CONTEXT, {}), qualify_marker(MARKER, {})) == (CONTEXT, MARKER)
    assert qualify_context(CONTEXT, build_source("topology")) == "gitops-ctl/check/topology"
    assert MARKER not in qualify_marker(MARKER, build_source("topology"))


def test_the_name_cannot_end_the_html_comment():
    assert qualify_marker(MARKER, build_source("GPU --> @all")) == "<!-- gitops-ctl:check:gpu-all -->"
