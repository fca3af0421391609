# Generated from gitops_ctl/api by `python -m gitops_ctl.api.generate`; do not edit.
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
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Paused
      type: string
      jsonPath: .status.conditions[?(@.type=="Paused")].reason
      priority: 1
    - name: PullRequest
      type: string
      jsonPath: .status.pullRequest.url
      priority: 1
    - name: Commit
      type: string
      jsonPath: .spec.sourceCommit
      priority: 1
    schema:
      openAPIV3Schema:
        description: One supervised change of a cluster; made by the controller only.
        properties:
          apiVersion:
            type: string
            description: Version of the schema of this object.
          kind:
            type: string
            description: Kind of this object.
          metadata:
            type: object
          spec:
            description: What is done to which cluster.
            properties:
              clusterRef:
                description: A TalosCluster of the same namespace.
                properties:
                  name:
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
                enum:
                - cni
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              target:
                description: Mode that the cluster is switched to.
                enum:
                - enabled
                - replaced
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
              sourceCommit:
                description: Accepted revision that completed the request.
                maxLength: 64
                minLength: 40
                pattern: ^([0-9a-f]{40}|[0-9a-f]{64})$
                type: string
                x-kubernetes-validations:
                - message: must not change
                  rule: self == oldSelf
            required:
            - clusterRef
            - kind
            - target
            - sourceCommit
            type: object
          status:
            description: Where the operation stands.
            properties:
              observedGeneration:
                maximum: 9007199254740992
                minimum: 0
                type: integer
              phase:
                enum:
                - Pending
                - Preflight
                - AwaitingCNIChange
                - VerifyingNewSide
                - SwitchingMachines
                - RemovingKubeProxy
                - Paused
                - Succeeded
                - Cancelled
                type: string
              step:
                maxLength: 64
                minLength: 3
                pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?$
                type: string
              operation:
                description: The values of the cluster's spec.cni.operation that were acted on last.
                properties:
                  resume:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  cancel:
                    type: boolean
                  breakLock:
                    type: boolean
                type: object
              clocks:
                items:
                  description: One wait; a restart never makes it longer.
                  properties:
                    name:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[a-z]([-a-z0-9/]*[a-z0-9])?$
                      type: string
                    startedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    deadline:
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
                items:
                  description: One attempt at one effect, or one look.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    action:
                      enum:
                      - observe
                      - apply-mode
                      - remove-kube-proxy
                      - restore-kube-proxy
                      - probe-service
                      type: string
                    machine:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    mode:
                      enum:
                      - enabled
                      - replaced
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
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
                items:
                  description: The worker is about to act; an id is claimed at most once.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    worker:
                      maxLength: 253
                      minLength: 1
                      type: string
                    at:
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
                items:
                  description: What came of a request.
                  properties:
                    id:
                      maxLength: 340
                      minLength: 3
                      pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                      type: string
                    result:
                      enum:
                      - Done
                      - Refused
                      - Unknown
                      type: string
                    at:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    message:
                      maxLength: 2000
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    warnings:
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
                description: The live state of one cluster.
                properties:
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  request:
                    maxLength: 340
                    minLength: 3
                    pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                    type: string
                    description: 'The newest request `observe` that was there before this look began; left out: none asked.'
                  cilium:
                    description: The CNI side.
                    properties:
                      present:
                        description: 'True: the ConfigMap cilium-config exists.'
                        type: boolean
                      value:
                        maxLength: 256
                        type: string
                        description: 'kube-proxy-replacement as it is written; left out: the key is missing.'
                      mode:
                        description: What the value means.
                        enum:
                        - enabled
                        - replaced
                        - mixed
                        - unknown
                        type: string
                      agents:
                        description: 'DaemonSet cilium; left out: it does not exist.'
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      operator:
                        description: 'Deployment cilium-operator; left out: it does not exist.'
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      checksum:
                        maxLength: 256
                        type: string
                        description: Annotation of the agents' pod template that changes with the configuration.
                      templateGeneration:
                        description: How often the agents' pod template was changed; a change of anything else of the DaemonSet
                          does not count.
                        maximum: 9007199254740992
                        minimum: 0
                        type: integer
                      templateWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Last write to the agents' pod template.
                      configWrittenAt:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: Last write to cilium-config by a manager that owns the key.
                      oldestAgentStart:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                        description: 'Start of the agent container that runs longest; left out: one of them does not run.'
                      lagging:
                        description: The first agents' pods that are old or not ready.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                      overrides:
                        items:
                          description: A CiliumNodeConfig that sets the mode for some nodes.
                          properties:
                            object:
                              description: '`<namespace>/<name>`.'
                              maxLength: 317
                              minLength: 1
                              type: string
                            value:
                              maxLength: 256
                              type: string
                            nodes:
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
                        description: Version of the agents' image.
                        maxLength: 128
                        type: string
                      serviceHost:
                        maxLength: 256
                        type: string
                        description: 'KUBERNETES_SERVICE_HOST of the agents; left out: not set.'
                      servicePort:
                        maxLength: 256
                        type: string
                      dependentFeatures:
                        description: Helm values of the features that are turned on and need the kube-proxy replacement.
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                    required:
                    - present
                    - mode
                    type: object
                  kubeProxy:
                    description: The objects of kube-proxy.
                    properties:
                      present:
                        description: 'True: the DaemonSet kube-proxy exists.'
                        type: boolean
                      rollOut:
                        description: Counts of a DaemonSet or a Deployment.  A Deployment has its replicas as `desired` and
                          `current`.
                        properties:
                          generation:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          observedGeneration:
                            maximum: 9007199254740992
                            minimum: 0
                            type: integer
                          desired:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          current:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          updated:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          ready:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                          available:
                            maximum: 2147483647
                            minimum: 0
                            type: integer
                        type: object
                      pods:
                        description: Pods with the labels of kube-proxy.
                        maximum: 2147483647
                        minimum: 0
                        type: integer
                      objects:
                        description: All that exist.
                        items:
                          description: One object of kube-proxy.
                          properties:
                            group:
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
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
                        description: Objects that a control plane renders and that do not exist.
                        items:
                          description: One object of kube-proxy.
                          properties:
                            group:
                              maxLength: 253
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                              type: string
                            kind:
                              maxLength: 63
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            namespace:
                              description: Empty for cluster-scoped objects.
                              maxLength: 63
                              pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                              type: string
                            name:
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
                        description: 'True: a control plane renders them now.'
                        type: boolean
                      lagging:
                        items:
                          maxLength: 253
                          minLength: 1
                          type: string
                        maxItems: 20
                        type: array
                    required:
                    - present
                    type: object
                  machines:
                    items:
                      description: One machine, seen for the operation.
                      properties:
                        name:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        reachable:
                          description: 'True: the Talos API answered.'
                          type: boolean
                        problem:
                          description: Something that keeps the worker from seeing or doing its work.
                          properties:
                            reason:
                              maxLength: 64
                              minLength: 1
                              pattern: ^[A-Z][A-Za-z0-9]*$
                              type: string
                            message:
                              maxLength: 2000
                              type: string
                          required:
                          - reason
                          type: object
                        version:
                          maxLength: 128
                          type: string
                        type:
                          maxLength: 32
                          type: string
                        nodeName:
                          description: What the machine itself says.
                          maxLength: 253
                          type: string
                        contract:
                          enum:
                          - v1.13
                          - v1.14
                          type: string
                          description: 'Form of its kube-proxy part; left out: it has none.'
                        kubeProxy:
                          enum:
                          - enabled
                          - disabled
                          type: string
                          description: What its active configuration says.
                        hashActive:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        hashPersistent:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                        hashWanted:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Of the configuration that the running request would apply.
                        pending:
                          items:
                            description: One difference between what a machine has and its supplied base.
                            properties:
                              path:
                                maxLength: 512
                                minLength: 1
                                type: string
                              class:
                                description: What it needs to take effect.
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
                        kubePrism:
                          description: The local load balancer for the API server.
                          properties:
                            healthy:
                              type: boolean
                            port:
                              maximum: 65535
                              minimum: 1
                              type: integer
                          required:
                          - healthy
                          type: object
                        gates:
                          items:
                            description: One check after a machine was changed (section 7.6).
                            properties:
                              name:
                                enum:
                                - api
                                - services
                                - proxy
                                - manifest
                                - static-pods
                                - node
                                type: string
                              passed:
                                type: boolean
                              message:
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
                    description: Whether the Service `kubernetes` answers where the worker runs.
                    properties:
                      request:
                        maxLength: 340
                        minLength: 3
                        pattern: ^(enabled|replaced)/[1-9][0-9]?-[a-z]([-a-z]*[a-z])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*#[1-9][0-9]*$
                        type: string
                        description: The request that asked.
                      result:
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
                      message:
                        maxLength: 2000
                        type: string
                      at:
                        format: date-time
                        maxLength: 35
                        pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                        type: string
                    required:
                    - result
                    - at
                    type: object
                  kubernetesVersion:
                    description: Version of the API server.
                    maxLength: 128
                    type: string
                  problems:
                    description: 'What kept the worker from looking: credentials, the target cluster.'
                    items:
                      description: Something that keeps the worker from seeing or doing its work.
                      properties:
                        reason:
                          maxLength: 64
                          minLength: 1
                          pattern: ^[A-Z][A-Za-z0-9]*$
                          type: string
                        message:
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
                description: How the CNI side looked when the operation began; a restart of the agents is proved against it.
                properties:
                  checksum:
                    maxLength: 256
                    type: string
                  generation:
                    maximum: 9007199254740992
                    minimum: 0
                    type: integer
                  at:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                required:
                - at
                type: object
              machines:
                items:
                  description: One machine on its way.
                  properties:
                    name:
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    role:
                      enum:
                      - controlplane
                      - worker
                      type: string
                    state:
                      enum:
                      - Pending
                      - Preparing
                      - Applying
                      - Verifying
                      - Done
                      - OnHold
                      - Failed
                      type: string
                    hashBefore:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashWanted:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    hashApplied:
                      maxLength: 71
                      minLength: 71
                      pattern: ^sha256:[0-9a-f]{64}$
                      type: string
                    appliedAt:
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    message:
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
                items:
                  description: One object that was removed or restored.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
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
                items:
                  description: One object that was removed or restored.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      description: Empty for cluster-scoped objects.
                      maxLength: 63
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?)?$
                      type: string
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                    uid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    at:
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
                items:
                  description: One condition in the kstatus convention.
                  properties:
                    type:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    status:
                      enum:
                      - 'True'
                      - 'False'
                      - Unknown
                      type: string
                    reason:
                      maxLength: 128
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      maxLength: 2000
                      type: string
                    observedGeneration:
                      maximum: 9007199254740992
                      minimum: 0
                      type: integer
                    lastTransitionTime:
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
                description: The pull request that proposes the change of the values; information only.
                properties:
                  url:
                    maxLength: 2048
                    type: string
                  number:
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  state:
                    maxLength: 63
                    type: string
                  headSha:
                    maxLength: 64
                    type: string
                  valuesHash:
                    maxLength: 128
                    type: string
                type: object
            type: object
        required:
        - spec
        type: object
