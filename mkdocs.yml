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
validation:
  links:
    not_found: warn
not_in_nav: |
  /errors/*.md
  /reference/kinds/*.md
  /reference/cli/*.md
  /adr/*.md
nav:
  - index.md
  - 'Tutorial: first change': tutorial-switches.md
  - 'Tutorial: the demo': tutorial.md
  - 'Tutorial: first Sync': tutorial-first-sync.md
  - 'Tutorial: Cilium': tutorial-kube-proxy-switch.md
  - 'Tutorial: racks': tutorial-topology.md
  - 'Tutorial: rollout': tutorial-rollout.md
  - How to:
      - Install and operate:
          - howto/install.md
          - howto/server.md
          - howto/image.md
          - howto/first-repository.md
          - howto/editor.md
          - howto/ci.md
          - howto/render.md
          - howto/migrate.md
          - howto/rights.md
          - howto/operate.md
          - howto/backup.md
          - howto/web-view.md
          - howto/monitoring.md
          - howto/notifications.md
          - howto/shards.md
      - Commits and consent:
          - howto/refused-commit.md
          - howto/give-consent.md
          - howto/sops.md
          - howto/allow-a-prune.md
          - howto/new-root.md
      - Forges:
          - howto/forges.md
          - howto/checks-on-pull-requests.md
          - howto/merge-at-a-forge.md
          - howto/pull-requests.md
      - Device configuration:
          - howto/network-as-code.md
          - howto/configure-devices.md
          - howto/review-device-changes.md
          - howto/import-a-device.md
          - howto/lab.md
          - howto/device-access.md
          - howto/device-workers.md
          - howto/conformance.md
      - Network controllers: howto/network-controllers.md
      - Software rollouts:
          - howto/managed-topology.md
          - howto/app-hosting.md
          - howto/pod-groups.md
          - howto/fleet-policy.md
          - howto/rights-for-rollouts.md
          - howto/images-for-switches.md
          - howto/plan-a-rollout.md
          - howto/follow-a-rollout.md
          - howto/drain.md
          - howto/release-a-device.md
          - howto/upgrade-one-device.md
          - howto/one-switch-upgrade.md
          - howto/verify-cabling.md
      - Talos and Cilium:
          - howto/cluster-worker.md
          - howto/cilium-values.md
          - howto/cilium-helm-job.md
      - Scheduling:
          - howto/topology-sources.md
          - howto/change-topology.md
          - howto/topograph.md
          - howto/model-deployments.md
  - troubleshooting.md
  - Explanation:
      - explanation/architecture.md
      - explanation/security-model.md
      - explanation/guarantees.md
      - explanation/trust.md
      - explanation/signatures.md
      - explanation/sync.md
      - explanation/apply.md
      - explanation/device-configuration.md
      - explanation/device-ownership.md
      - explanation/device-transactions.md
      - explanation/controller-apply.md
      - explanation/talos.md
      - explanation/kube-proxy-switch.md
      - explanation/topology-scheduling.md
      - explanation/reservations.md
      - explanation/rollout-simulation.md
      - what-can-go-wrong.md
      - performance.md
  - Reference:
      - Kinds: reference/kinds.md
      - Supported systems: reference/supported-systems.md
      - reference/compatibility.md
      - Manifests: reference/documents.md
      - reference/rendering.md
      - reference/hooks.md
      - Trust documents: reference/trust.md
      - reference/annotations.md
      - reference/prune.md
      - reference/sync-controls.md
      - reference/migrate.md
      - reference/forges.md
      - reference/rollouts.md
      - reference/drain.md
      - reference/worker-accounts.md
      - reference/app-hosting.md
      - reference/device-permissions.md
      - reference/cilium-values.md
      - reference/scheduling.md
      - reference/model-deployments.md
      - Network as Code: reference/network-as-code.md
      - reference/template-functions.md
      - Mapping tables: reference/mapping-tables.md
      - Device behaviors: reference/device-behaviors.md
      - Device lists: reference/device-lists.md
      - reference/network-controllers.md
      - Controller engine: reference/controller-engine.md
      - Catalyst Center: reference/catalyst-center.md
      - Catalyst SD-WAN: reference/sdwan.md
      - Nexus Dashboard: reference/nexus-dashboard.md
      - Local programs: reference/local-programs.md
      - Command line: reference/cli.md
      - reference/chart-values.md
      - reference/reasons.md
      - Errors: reference/errors.md
      - Metrics and events: reference/telemetry.md
      - Python: reference/python.md
      - glossary.md
  - Decisions: adr/README.md
