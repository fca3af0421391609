# Run by pre-commit or prek.  `.ci/run` runs the same checks through `make check`.
repos:
  - repo: https://github.com/pre-commit/pre-commit-hooks
    rev: v6.0.0
    hooks:
      - id: end-of-file-fixer
        exclude: ^(gitops_ctl/(server|lab)/programs/modules|tools/peers)/
      - id: trailing-whitespace
        exclude: ^(gitops_ctl/(server|lab)/programs/modules|tools/peers)/|\.diff$
      - id: check-added-large-files
        args: [--maxkb=1024]
      - id: check-toml
      - id: check-yaml
        args: [--allow-multiple-documents]
        exclude: ^(charts/.*/templates|tests/data)/
      - id: detect-private-key
        exclude: ^tests/
      - id: check-merge-conflict
  - repo: local
    hooks:
      - id: ruff-format
        name: ruff format
        entry: .venv/bin/ruff format --check --quiet
        language: system
        types: [python]
      - id: ruff
        name: ruff
        entry: .venv/bin/ruff check --quiet
        language: system
        types: [python]
      - id: mypy
        name: mypy
        entry: .venv/bin/mypy
        language: system
        types: [python]
        pass_filenames: false
      - id: layers
        name: import-linter
        entry: .venv/bin/lint-imports
        language: system
        types: [python]
        pass_filenames: false
      - id: rooms
        name: sizes of files and functions
        entry: .venv/bin/python -m tools.check_sizes
        language: system
        types: [python]
        pass_filenames: false
      - id: hidden-ifs
        name: loops that hide an if
        entry: .venv/bin/python -m tools.check_hidden_ifs
        language: system
        files: ^(gitops_ctl|tools)/.*\.py$
      - id: generated
        name: CRDs and schemas are those of the models
        entry: .venv/bin/python -m gitops_ctl.api.schemas.generate --check
        language: system
        files: ^(gitops_ctl/api|schemas)/
        pass_filenames: false
      - id: changelog
        name: changelog fragment
        entry: .venv/bin/towncrier check --staged --compare-with HEAD
        language: system
        files: ^(gitops_ctl|schemas|charts)/
        pass_filenames: false
