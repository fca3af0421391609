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
not_in_nav: |
  /errors/*.md
  /reference/kinds/*.md
  /reference/cli/*.md
  /adr/*.md
  /howto/one-switch-upgrade.md
  /howto/waves.md
nav:
  - index.md
  - Start:
      - tutorial-switches.md
      - tutorial-everyday-jobs.md
      - tutorial-kubectl.md
      - tutorial.md
      - limits.md
      - explanation/guarantees.md
  - Switch configuration:
      - howto/try.md
      - howto/configure-devices.md
      - howto/outages.md
      - howto/diagnose.md
      - Related jobs:
          - howto/rehearse.md
          - howto/device-access.md
          - howto/find-keys.md
          - howto/network-checks.md
          - howto/pause.md
          - howto/replace-switches.md
          - howto/history.md
          - howto/web-view.md
      - How it works:
          - explanation/device-configuration.md
          - explanation/grants.md
          - explanation/device-transactions.md
          - explanation/checkout-commands.md
          - explanation/history-and-diagnostics.md
      - The data:
          - Network as Code: reference/network-as-code.md
          - reference/configuration-keys.md
          - reference/campus-ports.md
          - reference/routes-and-filters.md
          - reference/iosxr-keys.md
          - reference/template-functions.md
      - Details:
          - Device lists: reference/device-lists.md
          - reference/onboarding.md
          - reference/logins.md
          - reference/lockouts.md
          - reference/device-assumptions.md
          - reference/ios-commands.md
          - reference/previews.md
          - reference/consequences.md
          - reference/link-rules.md
          - reference/routes-and-lists.md
          - reference/access-lists.md
          - reference/not-judged.md
          - reference/waves.md
          - reference/network-checks.md
          - reference/history.md
          - reference/web-view.md
          - reference/diagnostics.md
          - reference/rehearsals.md
          - reference/iosxr.md
  - Software upgrades:
      - howto/upgrade-switches.md
      - howto/upgrade-stops.md
      - howto/fleet-policy.md
      - howto/gnoi-certificate.md
      - reference/upgrade-steps.md
      - reference/rollouts.md
      - reference/rollout-documents.md
      - reference/cabling.md
      - explanation/upgrades.md
  - Network controllers:
      - howto/network-controllers.md
      - howto/network-controller-stops.md
      - reference/network-controllers.md
      - reference/controller-adapters.md
      - reference/catalyst-center.md
      - reference/sdwan.md
      - explanation/network-controllers.md
  - From kube-proxy to Cilium:
      - howto/cilium.md
      - howto/cilium-stops.md
      - howto/maintain-talos.md
      - explanation/kube-proxy-switch.md
      - explanation/talos-operations.md
      - reference/talos.md
  - Topology inventories:
      - howto/topology.md
      - howto/topology-stops.md
      - reference/rack-lists.md
      - reference/scheduling.md
  - Review and trust:
      - howto/review.md
      - howto/trust.md
      - howto/refused-commit.md
      - explanation/trust.md
      - explanation/security-model.md
      - reference/forges.md
      - Trust documents: reference/trust.md
  - Run the controller:
      - howto/server.md
      - howto/install.md
      - howto/managed-topology.md
      - howto/upgrade-notes.md
      - howto/monitoring.md
      - howto/backup.md
      - troubleshooting.md
      - performance.md
      - what-can-go-wrong.md
      - reference/manager.md
      - reference/packed-storage.md
      - reference/device-nodes.md
      - reference/worker-accounts.md
      - reference/notifications.md
      - reference/switch-telemetry.md
      - explanation/local-system.md
      - explanation/web-view-and-notifications.md
  - Other uses:
      - Kubernetes manifests:
          - tutorial-first-sync.md
          - howto/render.md
          - howto/migrate.md
          - explanation/sync.md
          - reference/rendering.md
          - reference/migrate.md
      - Pods on switches:
          - howto/app-hosting.md
          - reference/app-hosting.md
          - explanation/device-nodes.md
  - Reference:
      - Command line: reference/cli.md
      - Kinds: reference/kinds.md
      - reference/recordings.md
      - Supported systems: reference/supported-systems.md
      - reference/claims.md
      - reference/compatibility.md
      - reference/annotations.md
      - reference/chart-values.md
      - reference/status.md
      - reference/reasons.md
      - Errors: reference/errors.md
      - Metrics and events: reference/telemetry.md
      - Python: reference/python.md
      - glossary.md
  - Develop:
      - explanation/architecture.md
      - explanation/manager.md
      - explanation/hand-written-code.md
      - explanation/drivers.md
      - Mapping tables: reference/mapping-tables.md
      - develop/conformance.md
      - develop/release.md
      - Decisions: adr/README.md
