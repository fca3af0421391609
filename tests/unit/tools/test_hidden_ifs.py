"""The check that refuses a loop in place of an `if`."""

import pytest

from tools.check_hidden_ifs import HiddenIf, find_hidden_ifs, main


@pytest.mark.parametrize(
    ("source", "form"),
    [
        ("for x in xs if c else (): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in [] if c else xs: use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in xs if c else ys if d else {}: use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("[x for x in (xs if c else '')]", HiddenIf.CONDITIONAL_ITEMS),
        ("for i, x in enumerate((xs if c else {}).values()): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("yield from xs if c else ()", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in (*xs, *([y] if c else [])): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in xs or (() if c else ys): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in xs + (ys if c else []): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x, y in product(xs if c else (), ys): use(x)", HiddenIf.CONDITIONAL_ITEMS),
        ("for x in (one,): use(x)", HiddenIf.ONE_ITEM_LITERAL),
        ("[y for x in xs for y in [read(x)]]", HiddenIf.ONE_ITEM_LITERAL),
        ("for x in (y for y in xs if y): use(x)", HiddenIf.FILTERING_GENERATOR),
        ("for k, v in ((k, v) for k, v in pairs if v): use(k)", HiddenIf.FILTERING_GENERATOR),
        ("for x in sorted(xs)[:1]: use(x)", HiddenIf.ONE_ITEM_SLICE),
        ("[x for x in xs[-1:]]", HiddenIf.ONE_ITEM_SLICE),
        ("for x in xs: raise Refused(x)", HiddenIf.SINGLE_PASS),
        ("for x in xs:\n if x: return x\n else: break", HiddenIf.SINGLE_PASS),
        ("for x in xs:\n for y in x: continue\n return x", HiddenIf.SINGLE_PASS),
    ],
)
def test_a_hidden_if_is_found(source, form):
    assert find_hidden_ifs(source) == [(1, form)]


@pytest.mark.parametrize(
    "source",
    [
        "for x in xs if c else ys: use(x)",
        "for x in xs[:2]: use(x)",
        "for x in (first, second if c else ''): use(x)",
        "for x in compare(old if c else {}, new): use(x)",
        "for x in [*xs]: xs.remove(x)",
        "for x in [x for x in xs if x]: xs.remove(x)",
        "for x in (y.name for y in xs if y): use(x)",
        "for x in sorted(x for x in xs if x): use(x)",
        "for x in xs:\n if x: return x",
        "for x in xs:\n if not x: continue\n return x",
        "for x in xs:\n with suppress(OSError): return read(x)",
        "for x in xs:\n try: return read(x)\n except OSError: pass",
        "async for x in xs: return x",
    ],
)
def test_a_real_loop_is_accepted(source):
    assert find_hidden_ifs(source) == []


def test_the_command_fails_with_the_file_and_line_of_a_finding(tmp_path, capsys):
    (tmp_path / "plain.py").write_text("for x in xs: use(x)\n")
    (tmp_path / "hidden.py").write_text("xs = read()\nfor x in xs[:1]: use(x)\n")

    assert main([str(tmp_path / "plain.py")]) == 0
    assert main([str(tmp_path)]) == 1
    assert f"{tmp_path / 'hidden.py'}:2: {HiddenIf.ONE_ITEM_SLICE.value}" in capsys.readouterr().out
