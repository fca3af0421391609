# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosoperations.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosOperation
    listKind: TalosOperationList
    plural: talosoperations
    singular: talosoperation
    categories:
    - gitops
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      jsonPath: .status.verdict.ready
    - name: Reason
      type: string
      jsonPath: .status.verdict.reason
    - name: Cluster
      type: string
      jsonPath: .spec.clusterRef.name
    - name: Kind
      type: string
      jsonPath: .spec.kind
    - name: Target
      type: string
      jsonPath: .spec.target
    - name: Phase
      type: string
      jsonPath: .status.phase
    - name: Step
      type: string
      jsonPath: .status.step
    - name: PullRequest
      type: string
      jsonPath: .status.pullRequest.url
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Paused
      type: string
      jsonPath: .status.conditions[?(@.type=="Paused")].reason
      priority: 1
    - name: Commit
      type: string
      jsonPath: .spec.sourceCommit
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: One kube-proxy migration or maintenance of a TalosCluster. Only the manager creates it.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object.
          kind:
            type: string
            description: Kind of this object.
          metadata:
            type: object
          spec:
            description: The change to make. Immutable.
            properties:
              clusterRef:
                description: The TalosCluster to change.
                properties:
                  name:
                    description: Name of the TalosCluster.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              kind:
                description: Type of the operation. `cni` is a kube-proxy migration, `config` a rollout of patches, `kubernetes`
                  an upgrade.
                enum:
                - cni
                - config
                - kubernetes
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              target:
                description: Mode that the cluster is migrated to. For other kinds, the declared mode, which the operation
                  leaves alone.
                enum:
                - enabled
                - replaced
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              sourceCommit:
                description: The accepted commit in which the request, or the desired mode and its consent, were present.
                maxLength: 64
                minLength: 40
                pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              machineConfig:
                description: The patches of an operation of kind `config`.
                properties:
                  patches:
                    description: The patches, applied in order to the active configuration, before the TalosConfigPatches.
                      What earlier patches added and these lack is removed.
                    items:
                      description: A strategic merge patch for the configuration of some machines.
                      properties:
                        name:
                          description: Name of the patch, for messages.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        patch:
                          description: One or more YAML documents, as for `talosctl patch machineconfig`. It must not contain
                            secrets.
                          maxLength: 262144
                          minLength: 1
                          type: string
                        roles:
                          description: Machine roles that the patch applies to. Empty means all roles.
                          items:
                            enum:
                            - controlplane
                            - worker
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: set
                        machines:
                          description: Names of the TalosMachines that the patch applies to. Empty means all machines.
                          items:
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          maxItems: 500
                          type: array
                          x-kubernetes-list-type: set
                      required:
                      - name
                      - patch
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  reboot:
                    description: When a machine whose configuration changes is rebooted. `never` refuses a change that needs
                      a reboot.
                    enum:
                    - ifNeeded
                    - always
                    - never
                    type: string
                  drain:
                    description: Cordon a Node and evict its Pods before its machine reboots.
                    type: boolean
                  drainTimeoutSeconds:
                    maximum: 86400
                    minimum: 1
                    type: integer
                    description: How long the Pods of a Node may take to leave it before the rollout pauses. Defaults to 300.
                  minReadySeconds:
                    description: How long a changed machine must stay healthy before the next one starts.
                    maximum: 1200
                    minimum: 0
                    type: integer
                  rerun:
                    description: Increase this counter to roll the same patches out again, such as after a change by hand.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              kubernetes:
                description: The version of an operation of kind `kubernetes`.
                properties:
                  version:
                    description: 'Release to upgrade to, such as `1.36.3`: in the minor version that runs, or in the next
                      one.'
                    maxLength: 16
                    minLength: 1
                    pattern: ^v?1\.[1-9][0-9]{0,2}\.(0|[1-9][0-9]{0,2})$
                    type: string
                  rerun:
                    description: Increase this counter to run the same upgrade again, such as for a machine that was on hold.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - version
                type: object
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              machines:
                items:
                  maxLength: 253
                  minLength: 1
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  type: string
                maxItems: 500
                type: array
                description: 'The only TalosMachines that a rollout changes: those that the last one left out. Omitted for
                  all machines.'
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - clusterRef
            - kind
            - target
            - sourceCommit
            type: object
            x-kubernetes-validations:
            - message: kubernetes belongs to the kind kubernetes
              rule: has(self.kubernetes) == (self.kind == 'kubernetes')
            - message: machineConfig belongs to the kind config
              rule: has(self.machineConfig) == (self.kind == 'config')
          status:
            description: Progress of the operation.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                description: Phase of the operation.
                enum:
                - Pending
                - Preflight
                - AwaitingCNIChange
                - VerifyingNewSide
                - SwitchingMachines
                - RemovingKubeProxy
                - ConfiguringMachines
                - UpgradingKubernetes
                - Paused
                - Succeeded
                - Cancelled
                type: string
              step:
                maxLength: 64
                minLength: 3
                pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?$
                type: string
                description: Current step, such as `replaced/5-switch-machines`.
              operation:
                description: The values of the cluster's `spec.cni.operation` that were last handled.
                properties:
                  resume:
                    description: Last handled value of `resume`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  cancel:
                    description: Last handled value of `cancel`.
                    type: boolean
                  breakLock:
                    description: Last handled value of `breakLock`.
                    type: boolean
                type: object
              clocks:
                description: Timeouts of the waits in progress.
                items:
                  description: A persisted timeout. Restarting the manager does not extend it.
                  properties:
                    name:
                      description: What the operation is waiting for.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9/]*[a-z0-9])?$
                      type: string
                    startedAt:
                      description: Time at which the wait started.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    deadline:
                      description: Time at which the wait times out.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - name
                  - startedAt
                  - deadline
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              requests:
                description: Requests from the manager to the cluster worker.
                items:
                  description: A request from the manager to the cluster worker for one action or observation.
                  properties:
                    id:
                      description: Unique ID of the request, as `<step>/<machine or cluster>#<attempt>`.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    action:
                      description: What the worker is to do.
                      enum:
                      - observe
                      - apply-mode
                      - remove-kube-proxy
                      - restore-kube-proxy
                      - probe-service
                      - run-helm-job
                      - prepare
                      - apply-config
                      - stage-config
                      - reboot
                      - sync-kube-proxy
                      - drain-node
                      - uncordon-node
                      - unstage-config
                      - evict-kube-proxy
                      type: string
                    machine:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                      description: Name of the TalosMachine, if the action concerns one.
                    mode:
                      description: Mode that the action works toward.
                      enum:
                      - enabled
                      - replaced
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash that the machine's active configuration must have before the change.
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration to apply, or of the staged one that `unstage-config` discards.
                  required:
                  - id
                  - action
                  - mode
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              claims:
                description: Requests that the worker has started to execute. Written by the worker.
                items:
                  description: Record that the worker is about to execute a request. Each request is claimed at most once.
                  properties:
                    id:
                      description: ID of the request.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    worker:
                      description: Identity of the worker that claimed it.
                      maxLength: 253
                      minLength: 1
                      type: string
                    at:
                      description: Time of the claim.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - id
                  - worker
                  - at
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              receipts:
                description: Results of the requests. Written by the worker.
                items:
                  description: The result of a request.
                  properties:
                    id:
                      description: ID of the request.
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    result:
                      description: '`Unknown` means that the worker cannot tell whether the action took effect.'
                      enum:
                      - Done
                      - Refused
                      - Unknown
                      type: string
                    at:
                      description: Time of the result.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    reason:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                      description: Why the request was not done.
                    message:
                      description: Human-readable explanation of the result.
                      maxLength: 2000
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration that was applied, or of the values of the Helm Job that was started.
                    warnings:
                      description: Warnings that Talos returned.
                      items:
                        maxLength: 2000
                        type: string
                      maxItems: 20
                      type: array
                  required:
                  - id
                  - result
                  - at
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - id
                x-kubernetes-list-type: map
              observed:
                description: Live state of the cluster, as observed by the cluster worker.
                properties:
                  at:
                    description: Time of the observation.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  request:
                    maxLength: 340
                    minLength: 3
                    pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                    type: string
                    description: ID of the latest `observe` request that existed when this observation started, if any.
                  release:
                    description: Release of gitops-ctl that the worker runs. It is asked for no new change unless that is
                      the manager's.
                    maxLength: 128
                    type: string
                  cilium:
                    description: Observed state of Cilium.
                    properties:
                      present:
                        description: True if the ConfigMap cilium-config exists.
                        type: boolean
                      value:
                        maxLength: 256
                        type: string
                        description: Value of kube-proxy-replacement in cilium-config. Omitted if the key is missing.
                      mode:
                        description: The mode that this value selects.
                        enum:
                        - enabled
                        - replaced
                        - mixed
                        - unknown
                        type: string
                      agents:
                        description: Rollout status of the DaemonSet cilium. Omitted if it does not exist.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      operator:
                        description: Rollout status of the Deployment cilium-operator. Omitted if it does not exist.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      checksum:
                        maxLength: 256
                        type: string
                        description: Configuration checksum annotation of the agents' Pod template.
                      templateGeneration:
                        description: Number of changes to the agents' Pod template. Other changes to the DaemonSet do not
                          count.
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      templateWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Time of the last write to the agents' Pod template.
                      configWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Time of the last write to cilium-config by a field manager that owns the key, or a setting
                          that is checked.
                      oldestAgentStart:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Start time of the longest-running agent container. Omitted if any agent is not running.
                      lagging:
                        description: The first agent Pods that are outdated or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      overrides:
                        description: CiliumNodeConfigs that override the mode on some Nodes.
                        items:
                          description: A CiliumNodeConfig that overrides Cilium's kube-proxy replacement setting on some Nodes.
                          properties:
                            object:
                              description: The CiliumNodeConfig, as `<namespace>/<name>`.
                              maxLength: 317
                              minLength: 1
                              type: string
                            value:
                              description: Its value of kube-proxy-replacement.
                              maxLength: 256
                              type: string
                            nodes:
                              description: The first Nodes that it selects.
                              items:
                                maxLength: 253
                                minLength: 1
                                type: string
                              maxItems: 20
                              type: array
                          required:
                          - object
                          type: object
                        maxItems: 20
                        type: array
                      version:
                        description: Version of the agent image.
                        maxLength: 128
                        type: string
                      serviceHost:
                        maxLength: 256
                        type: string
                        description: KUBERNETES_SERVICE_HOST of the agents. Omitted if it is not set.
                      servicePort:
                        maxLength: 256
                        type: string
                        description: KUBERNETES_SERVICE_PORT of the agents. Omitted if it is not set.
                      dependentFeatures:
                        description: Helm values of the enabled features that require kube-proxy replacement.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      namespace:
                        maxLength: 256
                        type: string
                        description: Namespace of Cilium's objects.
                      searchProblem:
                        maxLength: 2000
                        type: string
                        description: Why Cilium could not be found or read outside kube-system.
                      apiClients:
                        items:
                          description: How a container of Cilium reaches the API server, in a running Pod or in a Pod template.
                          properties:
                            container:
                              description: Name of the container.
                              maxLength: 256
                              type: string
                            host:
                              description: Host of the API server. Empty if it is not set or cannot be read.
                              maxLength: 256
                              type: string
                            port:
                              description: Port of the API server.
                              maxLength: 256
                              type: string
                            route:
                              description: What the address depends on. `Loopback` is KubePrism, and `PodLoopback` lacks the
                                host network for it.
                              enum:
                              - Direct
                              - Loopback
                              - PodLoopback
                              - Service
                              - ClusterDNS
                              - Unset
                              - Invalid
                              - Unknown
                              type: string
                          required:
                          - container
                          - route
                          type: object
                        maxItems: 20
                        type: array
                        description: The distinct ways in which the agents and the operator reach the API server.
                      possibleConflicts:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                        description: What the agents' settings let the kube-proxy replacement break, if the cluster has it.
                      agentValues:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                        description: Values of kube-proxy-replacement in the agents' arguments or environment, which override
                          cilium-config.
                      helmJobs:
                        items:
                          description: A Helm Job in kube-system of the target cluster.
                          properties:
                            name:
                              description: Name of the Job. It is derived from `valuesHash`.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            valuesHash:
                              description: Hash of the image, the chart and the effective values.
                              maxLength: 256
                              type: string
                            state:
                              description: '`Running` lasts until no Pod of the Job can run any more.'
                              enum:
                              - Running
                              - Succeeded
                              - Failed
                              type: string
                            message:
                              description: Why the Job failed.
                              maxLength: 2000
                              type: string
                          required:
                          - name
                          - state
                          type: object
                        maxItems: 20
                        type: array
                        description: The Helm Jobs that deploy Cilium, running ones first. Omitted if there are none.
                    required:
                    - present
                    - mode
                    type: object
                  kubeProxy:
                    description: Observed state of kube-proxy.
                    properties:
                      present:
                        description: True if the DaemonSet kube-proxy exists.
                        type: boolean
                      rollOut:
                        description: Rollout status of the DaemonSet kube-proxy.
                        properties:
                          generation:
                            description: Generation of the workload.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            description: Generation that its controller last observed.
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            description: Desired number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            description: Current number of Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            description: Number of Pods that run the current template.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            description: Number of ready Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            description: Number of available Pods.
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      pods:
                        description: Number of Pods with the kube-proxy labels.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      objects:
                        description: The kube-proxy objects that exist.
                        items:
                          description: A Kubernetes object that belongs to kube-proxy.
                          properties:
                            group:
                              description: API group of the object. Empty for the core group.
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              description: Kind of the object.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Namespace of the object. Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
                              description: Name of the object.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - kind
                          - name
                          type: object
                        maxItems: 50
                        type: array
                      missing:
                        description: Objects that a control plane renders but that do not exist.
                        items:
                          description: A Kubernetes object that belongs to kube-proxy.
                          properties:
                            group:
                              description: API group of the object. Empty for the core group.
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              description: Kind of the object.
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Namespace of the object. Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
                              description: Name of the object.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - kind
                          - name
                          type: object
                        maxItems: 50
                        type: array
                      rendered:
                        description: True if a control plane currently renders the kube-proxy manifest.
                        type: boolean
                      lagging:
                        description: The first kube-proxy Pods that are outdated or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      unavailable:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                        description: Number of kube-proxy Pods that are terminating or not ready.
                    required:
                    - present
                    type: object
                  machines:
                    description: Observed state of each machine.
                    items:
                      description: Observed state of one machine.
                      properties:
                        name:
                          description: Name of the TalosMachine.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        reachable:
                          description: True if the Talos API responded.
                          type: boolean
                        problem:
                          description: Why the machine could not be observed.
                          properties:
                            reason:
                              description: CamelCase reason for the problem.
                              maxLength: 64
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            message:
                              description: Human-readable explanation of the problem.
                              maxLength: 2000
                              type: string
                          required:
                          - reason
                          type: object
                        version:
                          description: Talos version.
                          maxLength: 128
                          type: string
                        type:
                          description: Machine type that the machine reports.
                          maxLength: 32
                          type: string
                        nodeName:
                          description: Node name that the machine reports.
                          maxLength: 253
                          type: string
                        contract:
                          enum:
                          - v1.13
                          - v1.14
                          type: string
                          description: Format of the kube-proxy settings in its configuration. Omitted if it has none.
                        kubeProxy:
                          enum:
                          - enabled
                          - disabled
                          type: string
                          description: Whether the active configuration enables kube-proxy.
                        hashActive:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the active configuration.
                        hashPersistent:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the configuration that the machine will use after a reboot.
                        hashWanted:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Hash of the configuration that the current request would apply.
                        pending:
                          description: Differences between the active configuration and the one in `configSecretRef`, or the
                            patched one.
                          items:
                            description: A difference between a machine's active configuration and the one in `configSecretRef`.
                            properties:
                              path:
                                description: Document kind or dotted path of the difference. Values are never shown.
                                maxLength: 512
                                minLength: 1
                                type: string
                              class:
                                description: What the change requires to take effect, such as a reboot.
                                enum:
                                - safe
                                - kube-proxy
                                - reboot
                                - install
                                - api-server
                                - unsupported
                                - unknown
                                type: string
                            required:
                            - path
                            - class
                            type: object
                          maxItems: 200
                          type: array
                        etcdVoters:
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 20
                          type: array
                          description: The voting members of etcd, as this control plane reports them during maintenance.
                        removedSettings:
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 20
                          type: array
                          description: Flags, feature gates and admission plugins of its configuration that the requested
                            Kubernetes no longer has.
                        duplicateFiles:
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 20
                          type: array
                          description: The files that its active configuration creates more than once, which can stop it from
                            booting.
                        cordoned:
                          type: boolean
                          description: True if an operation has cordoned the machine's Node for a reboot.
                        drain:
                          description: A drain that waits.
                          properties:
                            message:
                              description: The Pods that have not left the Node, and why.
                              maxLength: 2000
                              type: string
                            deadline:
                              description: Time at which the drain fails.
                              format: date-time
                              maxLength: 35
                              pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                              type: string
                          required:
                          - message
                          - deadline
                          type: object
                        proxyPod:
                          description: The kube-proxy Pod on a machine's Node.
                          properties:
                            name:
                              description: Name of the Pod.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            updated:
                              description: True if it was created from the DaemonSet's current template.
                              type: boolean
                            ready:
                              description: True if it is ready and not terminating.
                              type: boolean
                          required:
                          - name
                          - updated
                          - ready
                          type: object
                        kubePrism:
                          description: Observed state of KubePrism, the machine's local load balancer for the API server.
                          properties:
                            healthy:
                              description: True if KubePrism is healthy.
                              type: boolean
                            port:
                              maximum: 65535
                              minimum: 1
                              type: integer
                              description: Port on which KubePrism listens.
                          required:
                          - healthy
                          type: object
                        gates:
                          description: Results of the health checks after the machine was changed.
                          items:
                            description: A health check that runs after a machine was changed.
                            properties:
                              name:
                                description: Name of the check.
                                enum:
                                - api
                                - services
                                - proxy
                                - manifest
                                - static-pods
                                - node
                                - version
                                type: string
                              passed:
                                description: True if the check passed.
                                type: boolean
                              message:
                                description: Human-readable detail about the result.
                                maxLength: 2000
                                type: string
                            required:
                            - name
                            - passed
                            type: object
                          maxItems: 8
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                      required:
                      - name
                      - reachable
                      type: object
                    maxItems: 500
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  service:
                    description: Result of probing the Service `kubernetes` and DNS from a Pod, or else from where the worker
                      runs.
                    properties:
                      request:
                        maxLength: 340
                        minLength: 3
                        pattern: ^(enabled|replaced|config|kubernetes)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                        type: string
                        description: ID of the request that triggered the probe.
                      result:
                        description: Result of the probe. `NotPossible` means that the worker could not run it.
                        enum:
                        - Answered
                        - NotAnswered
                        - NotPossible
                        type: string
                      reason:
                        maxLength: 64
                        minLength: 1
                        pattern: ^[A-Z][A-Za-z0-9]*$
                        type: string
                        description: CamelCase reason for the result.
                      message:
                        description: Human-readable explanation of the result.
                        maxLength: 2000
                        type: string
                      at:
                        description: Time of the probe.
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - result
                    - at
                    type: object
                  probeFailedOn:
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                    description: The Node on which the last probe failed. The following probes run there, until one passes.
                  hostPorts:
                    description: The Pods with a hostPort, which only Cilium's kube-proxy replacement serves here.
                    properties:
                      pods:
                        description: The first of them, each as `<namespace>/<name> (<ports>)`.
                        items:
                          maxLength: 2000
                          type: string
                        maxItems: 20
                        type: array
                      count:
                        description: Number of all such Pods.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      problem:
                        maxLength: 2000
                        type: string
                        description: Why the Pods could not be listed.
                    type: object
                  survey:
                    description: What the cluster has, whether or not Git declares it.
                    properties:
                      controlPlanesKnown:
                        description: False if the worker could read neither the Nodes nor the static Pods of the control planes.
                        type: boolean
                      undeclaredControlPlanes:
                        description: The first control plane Nodes that have no TalosMachine.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      undeclaredNodes:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                        description: The first Nodes that run Talos and have no TalosMachine.
                      undeclaredCount:
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                        description: Number of all such Nodes.
                      signs:
                        description: What the kube-proxy replacement can break here.
                        items:
                          description: Something in the cluster that Cilium's kube-proxy replacement can break.
                          properties:
                            name:
                              description: Its name in `spec.cni.ignoredFeatures`.
                              maxLength: 256
                              type: string
                            evidence:
                              description: Where it was seen.
                              maxLength: 2000
                              type: string
                          required:
                          - name
                          - evidence
                          type: object
                        maxItems: 20
                        type: array
                    required:
                    - controlPlanesKnown
                    type: object
                  kubernetesVersion:
                    description: Version of the API server.
                    maxLength: 128
                    type: string
                  lowestVersion:
                    maxLength: 128
                    type: string
                    description: During an upgrade, the lowest version of the control plane components and Talos's kube-proxy.
                  problems:
                    description: Problems that prevented observation, such as invalid credentials or an unreachable cluster.
                    items:
                      description: A problem that prevents the worker from observing or changing something.
                      properties:
                        reason:
                          description: CamelCase reason for the problem.
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        message:
                          description: Human-readable explanation of the problem.
                          maxLength: 2000
                          type: string
                      required:
                      - reason
                      type: object
                    maxItems: 20
                    type: array
                required:
                - at
                type: object
              baseline:
                description: State of the Cilium agents when the operation started. It is used to prove that they have restarted
                  since.
                properties:
                  checksum:
                    maxLength: 256
                    type: string
                    description: Configuration checksum annotation of the agents' Pod template.
                  generation:
                    description: Number of changes to the agents' Pod template.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  at:
                    description: Time at which the baseline was taken.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - at
                type: object
              confirmed:
                description: 'The last accepted commit in which the manager found an operation''s change.


                  While the GitSource has accepted another commit, the worker changes no machine and evicts no Pod.'
                properties:
                  sourceNamespace:
                    description: Namespace of the GitSource.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                    type: string
                  sourceName:
                    description: Name of the GitSource.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  revision:
                    description: ID of the commit.
                    maxLength: 64
                    minLength: 40
                    pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                    type: string
                required:
                - sourceNamespace
                - sourceName
                - revision
                type: object
              machines:
                description: Progress of each machine.
                items:
                  description: Progress of one machine.
                  properties:
                    name:
                      description: Name of the TalosMachine.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      description: Role of the machine.
                      enum:
                      - controlplane
                      - worker
                      type: string
                    state:
                      description: State of the machine.
                      enum:
                      - Pending
                      - Preparing
                      - Applying
                      - Verifying
                      - Done
                      - OnHold
                      - Failed
                      - Staged
                      - Rebooting
                      - Draining
                      - Drained
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration before the change.
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the desired configuration.
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                      description: Hash of the configuration that was applied.
                    appliedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                      description: Time at which the configuration was applied.
                    message:
                      description: Human-readable explanation of the state.
                      maxLength: 2000
                      type: string
                  required:
                  - name
                  - role
                  - state
                  type: object
                maxItems: 500
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              removed:
                description: kube-proxy objects that the worker deleted.
                items:
                  description: A kube-proxy object that was removed or restored.
                  properties:
                    group:
                      description: API group of the object. Empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      description: Kind of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Namespace of the object. Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      description: Name of the object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
                      description: Time of the change.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  - at
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - uid
                x-kubernetes-list-type: map
              restored:
                description: kube-proxy objects that the worker recreated.
                items:
                  description: A kube-proxy object that was removed or restored.
                  properties:
                    group:
                      description: API group of the object. Empty for the core group.
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      description: Kind of the object.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Namespace of the object. Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      description: Name of the object.
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the object.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
                      description: Time of the change.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - kind
                  - name
                  - uid
                  - at
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - uid
                x-kubernetes-list-type: map
              conditions:
                description: Current conditions of the object.
                items:
                  description: A status condition that follows the kstatus conventions.
                  properties:
                    type:
                      description: Condition type, in CamelCase.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    status:
                      description: Status of the condition.
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    reason:
                      description: CamelCase reason for the status.
                      maxLength: 128
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      description: Human-readable explanation of the status.
                      maxLength: 2000
                      type: string
                    observedGeneration:
                      description: Generation of the object that the condition was computed for.
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    lastTransitionTime:
                      description: Time at which the status last changed.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - type
                  - status
                  - reason
                  - lastTransitionTime
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              pullRequest:
                description: The pull request that proposes the change to Cilium's values. For information only.
                properties:
                  url:
                    description: URL of the pull request.
                    maxLength: 2048
                    type: string
                  number:
                    description: Number of the pull request.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  state:
                    description: State of the pull request.
                    maxLength: 63
                    type: string
                  headSha:
                    description: Head commit of the pull request.
                    maxLength: 64
                    type: string
                  valuesHash:
                    description: Hash of the proposed file contents.
                    maxLength: 128
                    type: string
                type: object
              verdict:
                description: What `gitops-ctl status` says of the object. Only the manager writes it, and nothing acts on
                  it.
                properties:
                  ready:
                    description: '`True` if the object is as Git says. `Unknown` while that is under way or not known.'
                    enum:
                    - 'True'
                    - 'False'
                    - Unknown
                    type: string
                  reason:
                    description: The cause in one word. `gitops-ctl explain REASON` explains it.
                    maxLength: 128
                    minLength: 1
                    type: string
                  message:
                    description: The cause, and the next command if a person has to act.
                    maxLength: 2000
                    type: string
                  observedGeneration:
                    description: Generation of the object that was judged.
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  consents:
                    items:
                      description: A consent that something waits for. It counts once it is in Git, in a commit by someone
                        who may give it.
                      properties:
                        annotation:
                          description: Key of the annotation.
                          maxLength: 256
                          type: string
                        field:
                          description: 'For the approval of a rollout, which is no annotation: the path of the field. Its
                            value is JSON.'
                          maxLength: 256
                          type: string
                        value:
                          description: The value that it needs.
                          maxLength: 131072
                          type: string
                        given:
                          description: 'Set if Git has another value, which does not count: the start of that value.'
                          maxLength: 256
                          type: string
                        object:
                          description: 'Set if it belongs on another object: that one, as `<Kind>.<group>/<namespace>/<name>`.'
                          maxLength: 640
                          type: string
                        file:
                          description: The file that declares the object, if it is known.
                          maxLength: 4096
                          type: string
                      required:
                      - value
                      type: object
                    maxItems: 20
                    type: array
                    description: The consents that are due, each with the key and the value of its annotation.
                required:
                - ready
                - reason
                type: object
            type: object
        required:
        - spec
        type: object
