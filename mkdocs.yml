site_name: gitops-ctl
site_description: A GitOps controller for networks and the clusters beside them
docs_dir: docs
theme:
  name: material
  font: false
  features:
    - navigation.indexes
    - navigation.sections
    - content.code.copy
markdown_extensions:
  - admonition
  - tables
  - toc:
      permalink: true
  - pymdownx.superfences
plugins:
  - search
  - mkdocstrings:
      handlers:
        python:
          options:
            show_source: false
            show_root_heading: true
            docstring_style: google
# `make docs` is strict, so each of these warnings fails it.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
  links:
    not_found: warn
# The maintainers' book has its own index, develop/README.md.
not_in_nav: |
  /adr/*.md
  /develop/*.md
  /explanation/*.md
  /what-can-go-wrong.md
  /reference/claims.md
  /errors/*.md
  /reference/kinds/*.md
  /reference/cli/*.md
nav:
  - index.md
  - Start:
      - tutorial-site.md
      - tutorial-team.md
      - tutorial-switches.md
      - tutorial-kubectl.md
      - how-a-change-travels.md
      - explanation/guarantees.md
      - limits.md
      - glossary.md
  - Switches:
      - howto/try.md
      - howto/device-access.md
      - howto/onboard.md
      - howto/configure-devices.md
      - reference/network-as-code.md
      - howto/ownership.md
      - howto/outages.md
      - howto/pause.md
      - howto/stages.md
      - howto/network-checks.md
      - howto/diagnose.md
      - howto/show-commands.md
      - howto/history.md
      - howto/audit.md
      - howto/replace-switches.md
      - reference/iosxr.md
  - Upgrades:
      - howto/upgrade-switches.md
      - howto/upgrade-stops.md
      - reference/rollout-documents.md
  - Network controllers:
      - howto/network-controllers.md
      - howto/network-controller-stops.md
      - reference/network-controllers.md
  - Clusters:
      - howto/cilium.md
      - howto/maintain-talos.md
      - howto/topology.md
      - howto/cluster-stops.md
      - reference/rack-lists.md
  - A team:
      - howto/review.md
      - howto/complete.md
      - howto/review-without-forge.md
      - howto/emergency.md
      - howto/trust.md
      - howto/consents.md
      - explanation/security-model.md
  - Run it:
      - howto/server.md
      - howto/install.md
      - howto/monitoring.md
      - howto/backup.md
      - howto/upgrade-notes.md
      - reference/status.md
      - performance.md
      - reference/supported-systems.md
  - Other uses:
      - tutorial-first-sync.md
      - howto/render.md
      - howto/migrate.md
      - howto/app-hosting.md
  - Look it up:
      - Commands and kinds:
          - reference/cli.md
          - reference/kinds.md
          - reference/trust.md
          - reference/annotations.md
          - reference/chart-values.md
          - reference/telemetry.md
          - reference/python.md
          - reference/compatibility.md
          - reference/guarantee-details.md
      - Reasons and errors:
          - reference/reasons.md
          - reference/errors.md
          - reference/check-reasons.md
          - reference/history-reasons.md
          - reference/upgrade-reasons.md
          - reference/node-reasons.md
          - reference/cluster-reasons.md
      - The data of switches:
          - reference/configuration-keys.md
          - reference/iosxr-keys.md
          - reference/data-examples.md
          - reference/data-rules.md
          - reference/template-functions.md
          - reference/ios-commands.md
          - reference/ios-habits.md
          - reference/input-files.md
          - reference/recordings.md
      - Outages:
          - reference/consequences.md
          - reference/effects.md
          - reference/link-rules.md
          - reference/not-judged.md
      - Controllers and clusters:
          - reference/controller-details.md
          - reference/catalyst-center-keys.md
          - reference/talos.md
          - reference/kube-proxy-conflicts.md
          - reference/scheduling.md
          - reference/rendering.md
          - reference/migration.md
