name: gitops-ctl
description: Check the documents of a repository, and verify its commits against the trust policy.
inputs:
  path:
    description: The checkout. Verification needs its history, so check it out with fetch-depth 0.
    default: .
  check:
    description: Run `gitops-ctl check`.
    default: "true"
  strict:
    description: Treat the warnings of `check` as errors.
    default: "false"
  verify:
    description: Run `gitops-ctl verify` on the commits of the pull request or push.
    default: "true"
  root:
    description: The trusted root commit, as in spec.trust.root of the GitSource. By default the first commit with a trust policy.
    default: ""
runs:
  using: composite
  steps:
    - name: Install
      shell: bash
      run: |
        python3 -m venv "$RUNNER_TEMP/gitops-ctl-uv"
        "$RUNNER_TEMP/gitops-ctl-uv/bin/pip" install --quiet --disable-pip-version-check uv==0.14.1
        UV_PROJECT_ENVIRONMENT="$RUNNER_TEMP/gitops-ctl" "$RUNNER_TEMP/gitops-ctl-uv/bin/uv" sync --quiet \
          --project "$GITHUB_ACTION_PATH" --frozen --no-default-groups --no-editable
    - name: Check
      if: inputs.check == 'true'
      shell: bash
      # Inputs reach the scripts as variables, so that they stay text.
      env:
        CHECKOUT: ${{ inputs.path }}
        STRICT: ${{ inputs.strict }}
      run: |
        [ "$STRICT" = true ] || STRICT=
        "$RUNNER_TEMP/gitops-ctl/bin/gitops-ctl" check -C "$CHECKOUT" -o github ${STRICT:+--strict}
    - name: Verify
      if: ${{ !cancelled() && inputs.verify == 'true' }}
      shell: bash
      env:
        CHECKOUT: ${{ inputs.path }}
        ROOT: ${{ inputs.root }}
        BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
        # For a pull request, the checkout is a merge that no person signed.
        TIP: ${{ github.event.pull_request.head.sha || github.sha }}
        DEFAULT_BRANCH: ${{ github.event.repository.default_branch }}
        REF: ${{ github.ref }}
      run: |
        cd "$CHECKOUT"
        # A new branch has no earlier tip, and that of a force-pushed one is not fetched.
        git cat-file -e "$BASE^{commit}" 2>/dev/null || BASE=
        START=$(git merge-base "${BASE:-origin/$DEFAULT_BRANCH}" "$TIP") || { echo "::error::The history is missing. Check out with fetch-depth: 0."; exit 1; }
        RANGE="$START..$TIP"
        # Compared with itself, the default branch would have nothing to verify.
        if [ -z "$BASE" ] && [ "$REF" = "refs/heads/$DEFAULT_BRANCH" ]; then RANGE=$TIP; fi
        "$RUNNER_TEMP/gitops-ctl/bin/gitops-ctl" verify commits ${ROOT:+--root "$ROOT"} "$RANGE"
