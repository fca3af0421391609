# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: syncs.gitops-ctl.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: gitops-ctl.dev
  names:
    kind: Sync
    listKind: SyncList
    plural: syncs
    singular: sync
    categories:
    - gitops
    shortNames:
    - gsync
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
    - name: Revision
      type: string
      jsonPath: .status.lastAppliedRevision
      description: Last commit that was fully applied
    - name: Since
      type: date
      jsonPath: .status.conditions[?(@.type=="Ready")].lastTransitionTime
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    - name: Source
      type: string
      jsonPath: .spec.sourceRef.name
      priority: 1
    - name: Path
      type: string
      jsonPath: .spec.path
      priority: 1
    - name: Objects
      type: integer
      jsonPath: .status.counts.objects
      priority: 1
    - name: Held
      type: integer
      jsonPath: .status.counts.held
      priority: 1
    - name: Drifted
      type: integer
      jsonPath: .status.counts.drifted
      priority: 1
    - name: Suspended
      type: boolean
      jsonPath: .spec.suspend
      priority: 1
    - name: Message
      type: string
      jsonPath: .status.verdict.message
      priority: 1
    schema:
      openAPIV3Schema:
        description: Keeps a cluster in sync with a directory of a verified GitSource.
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
            description: The manifests to apply and how to apply them.
            properties:
              sourceRef:
                description: The GitSource that provides the manifests.
                properties:
                  name:
                    description: Name of the GitSource.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - name
                type: object
              path:
                description: Directory of the manifests, relative to the repository root. Empty for the root.
                maxLength: 1024
                pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                type: string
              targetNamespace:
                maxLength: 63
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                type: string
                description: Default namespace for namespaced manifests that do not set one.
              render:
                description: Build the manifests with Kustomize or Helm. If omitted, the files under `path` are applied as
                  they are.
                properties:
                  remote:
                    description: A directory in another Git repository, at another revision or in an OCI artifact. It stands
                      in for `spec.path`.
                    properties:
                      url:
                        description: HTTPS URL of the Git repository, or `oci://` and the name of the artifact without a tag.
                        maxLength: 1024
                        minLength: 1
                        pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                        type: string
                      ref:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: 'The branch or tag that `render --pin` looks up. It is never followed: only the pin decides
                          what is rendered.'
                      commit:
                        maxLength: 40
                        minLength: 40
                        pattern: ^[0-9a-f]{40}$
                        type: string
                        description: 'For a Git repository: the commit to use.'
                      digest:
                        maxLength: 71
                        minLength: 71
                        pattern: ^sha256:[0-9a-f]{64}$
                        type: string
                        description: 'For an OCI artifact: the digest of its manifest.'
                      path:
                        description: The directory, relative to the root of the repository or artifact.
                        maxLength: 1024
                        pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                        type: string
                      valuesFiles:
                        description: Values files for `helm`, relative to the root of the repository or artifact. All other
                          values win over them.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      secretRef:
                        description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
                        properties:
                          name:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - name
                        type: object
                    required:
                    - url
                    type: object
                    x-kubernetes-validations:
                    - message: pin a Git repository by commit, and an OCI artifact by digest
                      rule: 'self.url.startsWith(''oci://'') ? !has(self.commit) : !has(self.digest)'
                  helm:
                    description: Renders a chart with `helm template`. The release's namespace is `spec.targetNamespace`.
                    properties:
                      chart:
                        description: A remote chart. If omitted, `spec.path` is the chart's directory.
                        properties:
                          repository:
                            description: URL of the directory with `index.yaml`, or `oci://` and the path above the chart.
                            maxLength: 1024
                            minLength: 1
                            pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                            type: string
                          name:
                            description: Name of the chart.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[!-~]+$
                            type: string
                          version:
                            description: Exact version of the chart.
                            maxLength: 253
                            minLength: 1
                            pattern: ^[!-~]+$
                            type: string
                          digest:
                            maxLength: 71
                            minLength: 71
                            pattern: ^sha256:[0-9a-f]{64}$
                            type: string
                            description: Digest of the archive, or of the OCI manifest. Nothing is rendered without it; `render
                              --pin` prints it.
                          secretRef:
                            description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
                            properties:
                              name:
                                description: Name of the Secret.
                                maxLength: 253
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                            required:
                            - name
                            type: object
                        required:
                        - repository
                        - name
                        - version
                        type: object
                      releaseName:
                        maxLength: 53
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                        description: Name of the release. Defaults to the name of the Sync.
                      valuesFiles:
                        description: Values files, relative to the repository root. A later file wins.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      valuesYaml:
                        maxLength: 262144
                        minLength: 1
                        type: string
                        description: Values as YAML text, which can contain `null`. They win over the files.
                      values:
                        x-kubernetes-preserve-unknown-fields: true
                        description: Values that win over all others.
                        type: object
                        x-kubernetes-map-type: atomic
                      skipCrds:
                        default: false
                        description: Leave out the chart's `crds/` directory.
                        type: boolean
                      kubeVersion:
                        maxLength: 64
                        pattern: ^[!-~]+$
                        type: string
                        description: Kubernetes version in `.Capabilities`. Defaults to the version that the pinned Helm was
                          built for.
                      apiVersions:
                        description: API versions to add to `.Capabilities`, such as `monitoring.coreos.com/v1`.
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        maxItems: 256
                        type: array
                    type: object
                  jsonnet:
                    description: Evaluates Jsonnet files, each to an object or a list of objects, and adds these to what `kustomize`
                      builds.
                    properties:
                      files:
                        description: The files, relative to the repository root, or to that of `remote`.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 256
                        minItems: 1
                        type: array
                      libs:
                        description: Directories, relative to that root, for imports that are not beside the importing file.
                          A later one wins.
                        items:
                          maxLength: 1024
                          pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                          type: string
                        maxItems: 32
                        type: array
                      extVars:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Strings for `std.extVar`.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      extCode:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Expressions for `std.extVar`.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      tlas:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Strings for the arguments of a file that is a function.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      tlaCode:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Expressions for the arguments of a file that is a function.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                    required:
                    - files
                    type: object
                  kustomize:
                    description: Builds `spec.path`, or the output of `helm`, with `kustomize build`. The fields edit its
                      kustomization.
                    properties:
                      namespace:
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                        description: Namespace of all namespaced objects. Unlike `spec.targetNamespace`, it replaces the one
                          that they have.
                      namePrefix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Prefix for all names.
                      nameSuffix:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: Suffix for all names.
                      components:
                        description: Components to add, relative to `spec.path`.
                        items:
                          maxLength: 1024
                          minLength: 1
                          type: string
                        maxItems: 64
                        type: array
                      patches:
                        description: Patches to add.
                        items:
                          description: A strategic merge patch or a JSON patch.
                          properties:
                            patch:
                              description: The patch, as YAML or JSON text.
                              maxLength: 262144
                              minLength: 1
                              type: string
                            target:
                              description: Selects the objects to patch, as in a kustomization.
                              properties:
                                group:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: API group.
                                version:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: API version.
                                kind:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Kind.
                                namespace:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Namespace, as a regular expression.
                                name:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Name, as a regular expression.
                                labelSelector:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Label selector.
                                annotationSelector:
                                  maxLength: 1024
                                  minLength: 1
                                  type: string
                                  description: Annotation selector.
                              type: object
                          required:
                          - patch
                          type: object
                        maxItems: 128
                        type: array
                      images:
                        description: Images to replace.
                        items:
                          description: Replaces parts of an image reference.
                          properties:
                            name:
                              description: The image to replace, without a tag.
                              maxLength: 1024
                              minLength: 1
                              type: string
                            newName:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new name.
                            newTag:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new tag.
                            digest:
                              maxLength: 1024
                              minLength: 1
                              type: string
                              description: Its new digest.
                          required:
                          - name
                          type: object
                        maxItems: 128
                        type: array
                      replicas:
                        description: Replica counts to set.
                        items:
                          description: Sets the replicas of a workload.
                          properties:
                            name:
                              description: Name of the workload.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            count:
                              description: Number of replicas.
                              maximum: 2147483647
                              minimum: 0
                              type: integer
                          required:
                          - name
                          - count
                          type: object
                        maxItems: 128
                        type: array
                      commonLabels:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Labels for all objects, their Pod templates and their selectors.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      commonAnnotations:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Annotations for all objects and their Pod templates.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                    type: object
                  plugin:
                    description: Runs a plugin that the operator has installed, in `spec.path`. It gets the variables of an
                      Argo CD plugin.
                    properties:
                      name:
                        description: Name of the plugin, followed by `-` and its version if it has one.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                      inputs:
                        description: Files and directories that it can read besides `spec.path`, relative to the repository
                          root or that of `remote`.
                        items:
                          maxLength: 1024
                          pattern: ^(\.|(\.?/)?((\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*/?)?)$
                          type: string
                        maxItems: 64
                        type: array
                      env:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Variables, which it gets as `ARGOCD_ENV_<name>`. The values are not expanded.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      parameters:
                        description: Parameters.
                        items:
                          description: A parameter of a plugin, which gets it in `ARGOCD_APP_PARAMETERS` and as `PARAM_<NAME>`.
                          properties:
                            name:
                              description: Name of the parameter.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[!-~]+$
                              type: string
                            string:
                              maxLength: 65536
                              type: string
                              description: Its value, if that is a text.
                            array:
                              items:
                                maxLength: 65536
                                type: string
                              maxItems: 256
                              type: array
                              description: Its value, if that is a list.
                            map:
                              additionalProperties:
                                maxLength: 65536
                                type: string
                              maxProperties: 512
                              type: object
                              x-kubernetes-map-type: atomic
                              description: Its value, if that is a mapping.
                          required:
                          - name
                          type: object
                        maxItems: 64
                        type: array
                      appName:
                        maxLength: 253
                        minLength: 1
                        pattern: ^[!-~]+$
                        type: string
                        description: '`ARGOCD_APP_NAME`. Defaults to the name of the Sync.'
                      kubeVersion:
                        maxLength: 64
                        pattern: ^[!-~]+$
                        type: string
                        description: '`KUBE_VERSION`. Defaults to the version that the pinned Helm was built for.'
                      apiVersions:
                        description: '`KUBE_API_VERSIONS`.'
                        items:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        maxItems: 256
                        type: array
                    required:
                    - name
                    type: object
                  substitute:
                    description: Replaces `${NAME}` in the rendered objects, with the syntax of Flux.
                    properties:
                      variables:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: Values by name. They win over the files.
                        maxProperties: 512
                        type: object
                        x-kubernetes-map-type: atomic
                      files:
                        description: Files with ConfigMaps whose `data` are variables, relative to the repository root. A
                          later file wins.
                        items:
                          maxLength: 4096
                          minLength: 1
                          pattern: ^(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*(/(\.?[^./\x00-\x1f\x7f]|\.\.[^/\x00-\x1f\x7f])[^/\x00-\x1f\x7f]*)*$
                          type: string
                        maxItems: 32
                        type: array
                      undefined:
                        default: Fail
                        description: Whether a variable without a value or default fails the render (`Fail`) or is empty,
                          as in Flux (`Empty`).
                        enum:
                        - Fail
                        - Empty
                        type: string
                    type: object
                  labels:
                    additionalProperties:
                      maxLength: 65536
                      type: string
                    description: Labels for the metadata of all objects.
                    maxProperties: 512
                    type: object
                    x-kubernetes-map-type: atomic
                  annotations:
                    additionalProperties:
                      maxLength: 65536
                      type: string
                    description: Annotations for the metadata of all objects.
                    maxProperties: 512
                    type: object
                    x-kubernetes-map-type: atomic
                  ignore:
                    description: Files to leave out of a directory without a kustomization, as the lines of a `.gitops-ctlignore`
                      in it.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 1000
                    type: array
                  exclude:
                    description: Rendered objects that are neither applied nor pruned.
                    items:
                      description: Selects rendered objects by the fields that are set.
                      properties:
                        group:
                          description: API group. Empty for the core group.
                          maxLength: 253
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                          type: string
                        kind:
                          maxLength: 63
                          minLength: 1
                          pattern: ^[A-Za-z][A-Za-z0-9]*$
                          type: string
                          description: Kind. If omitted, all kinds of the group.
                        namespace:
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                          description: Namespace in the rendered object.
                        name:
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                          description: Name.
                      type: object
                      x-kubernetes-validations:
                      - message: a kind starts with a capital letter, unless group is that of a CRD
                        rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                    maxItems: 256
                    type: array
                  charts:
                    description: Pins for the remote dependencies in `Chart.yaml` and for the `helmCharts` of kustomizations.
                    items:
                      description: A chart in an HTTPS repository or an OCI registry.
                      properties:
                        repository:
                          description: URL of the directory with `index.yaml`, or `oci://` and the path above the chart.
                          maxLength: 1024
                          minLength: 1
                          pattern: ^(https|oci)://[^\x00-\x20\x7f?#@]+$
                          type: string
                        name:
                          description: Name of the chart.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        version:
                          description: Exact version of the chart.
                          maxLength: 253
                          minLength: 1
                          pattern: ^[!-~]+$
                          type: string
                        digest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: Digest of the archive, or of the OCI manifest. Nothing is rendered without it; `render
                            --pin` prints it.
                        secretRef:
                          description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
                          properties:
                            name:
                              description: Name of the Secret.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - repository
                      - name
                      - version
                      type: object
                    maxItems: 64
                    type: array
                  remotes:
                    description: Pins for the URLs in kustomizations. A Git URL whose `ref` is a full commit ID needs none.
                    items:
                      description: The pin of a URL that a kustomization lists as a resource or component.
                      properties:
                        url:
                          description: The URL, exactly as the kustomization has it.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        commit:
                          maxLength: 40
                          minLength: 40
                          pattern: ^[0-9a-f]{40}$
                          type: string
                          description: 'For a directory in a Git repository: the commit to use.'
                        digest:
                          maxLength: 71
                          minLength: 71
                          pattern: ^sha256:[0-9a-f]{64}$
                          type: string
                          description: 'For a single file: the digest of its content.'
                        secretRef:
                          description: Secret with the `host` that it is for, and `username`, `password` or `ca.crt`.
                          properties:
                            name:
                              description: Name of the Secret.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                          required:
                          - name
                          type: object
                      required:
                      - url
                      type: object
                      x-kubernetes-validations:
                      - message: give a commit or a digest, not both
                        rule: '!(has(self.commit) && has(self.digest))'
                    maxItems: 64
                    type: array
                  hooks:
                    default: Hold
                    description: Whether the install, upgrade and sync hooks of Helm and Argo CD are held, left out (`Skip`)
                      or run.
                    enum:
                    - Hold
                    - Skip
                    - Run
                    type: string
                  randomValues:
                    default: Hold
                    description: Whether objects that a chart renders differently each time are held, or created once and
                      never updated.
                    enum:
                    - Hold
                    - CreateOnce
                    type: string
                type: object
                x-kubernetes-validations:
                - message: set helm, kustomize or both, or else only plugin
                  rule: (has(self.helm) || has(self.kustomize)) != has(self.plugin)
                - message: 'jsonnet needs kustomize; set kustomize: {}'
                  rule: '!has(self.jsonnet) || has(self.kustomize)'
              decryption:
                description: Decrypt Secrets that are encrypted with SOPS. If omitted, they are held.
                properties:
                  secretRef:
                    description: Secret whose values hold age identities. It is read from the manager's cluster, as the Sync's
                      ServiceAccount.
                    properties:
                      name:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                    required:
                    - name
                    type: object
                required:
                - secretRef
                type: object
              serviceAccountName:
                description: ServiceAccount in the same namespace that is impersonated for every apply, prune and Secret read.
                maxLength: 253
                minLength: 1
                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                type: string
              kubeConfigSecretRef:
                description: Secret with the kubeconfig of a remote cluster to apply to. The ServiceAccount is then one in
                  that cluster.
                properties:
                  name:
                    description: Name of the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  key:
                    default: kubeconfig
                    description: Key in the Secret.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[-._a-zA-Z0-9]+$
                    type: string
                required:
                - name
                type: object
              interval:
                default: 10m
                description: Interval between full resyncs. New commits and drift are handled immediately.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 30s and 24h
                  rule: duration(self) >= duration('30s') && duration(self) <= duration('24h')
              prune:
                description: Settings for deleting objects that were removed from Git.
                properties:
                  enabled:
                    default: false
                    description: Delete objects that were removed from Git. If false, they stay and are counted as kept.
                    type: boolean
                  maxPercent:
                    default: 25
                    description: 'Largest percentage of the inventory that may be pruned without a consent.


                      Applies when more than five objects would be pruned.'
                    maximum: 100
                    minimum: 0
                    type: integer
                  allowEmpty:
                    default: false
                    description: Allow an empty set of manifests to prune everything without a consent.
                    type: boolean
                  delay:
                    maxLength: 20
                    minLength: 2
                    pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                    type: string
                    x-kubernetes-validations:
                    - message: must be between 0s and 24h
                      rule: duration(self) >= duration('0s') && duration(self) <= duration('24h')
                    description: Time to wait before pruning, so that a mistaken commit can be reverted. Defaults to no delay.
                  skipSafeguards:
                    description: 'Safeguards to turn off.


                      `DataLoss` requires a consent to prune volumes and CRDs that have objects, `InUse` keeps objects that
                      are in use,

                      and `ForeignKeepMarks` honors the keep annotations of other tools.'
                    items:
                      enum:
                      - DataLoss
                      - InUse
                      - ForeignKeepMarks
                      type: string
                    maxItems: 3
                    type: array
                    x-kubernetes-list-type: set
                type: object
                default: {}
              deletionPolicy:
                default: Orphan
                description: Whether the managed objects are kept (`Orphan`) or deleted (`Delete`) when the Sync is deleted.
                enum:
                - Orphan
                - Delete
                type: string
              drift:
                default: Correct
                description: Whether changes made outside Git are reverted (`Correct`) or only reported (`Report`).
                enum:
                - Correct
                - Report
                type: string
              ignoreFields:
                description: Fields that Git sets only when it creates the object. Later changes are not drift.
                items:
                  description: Fields that Git sets only when it creates the object. Later changes are not drift.
                  properties:
                    group:
                      maxLength: 253
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*)?$
                      type: string
                      description: API group of the objects; empty for the core group. Defaults to any.
                    kind:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                      description: Kind of the objects. Defaults to any.
                    namespace:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      description: Namespace of the objects. Defaults to any.
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: Name of the object. Defaults to any.
                    paths:
                      description: JSON pointers, such as `/spec/replicas`. A step may be `*`, or `key=value` to select list
                        items.
                      items:
                        maxLength: 512
                        minLength: 2
                        pattern: ^(/([^~/\x00-\x1f\x7f]|~[01])*)*$
                        type: string
                      maxItems: 64
                      type: array
                    managers:
                      description: Field managers whose fields are ignored, such as `kube-controller-manager`.
                      items:
                        maxLength: 128
                        minLength: 1
                        type: string
                        x-kubernetes-validations:
                        - message: must not be a field manager of gitops-ctl
                          rule: '!self.startsWith(''gitops-ctl'')'
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: set
                  type: object
                  x-kubernetes-validations:
                  - message: give paths, or managers, or both
                    rule: (has(self.paths) && size(self.paths) > 0) || (has(self.managers) && size(self.managers) > 0)
                  - message: a kind starts with a capital letter, unless group is that of a CRD
                    rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                maxItems: 64
                type: array
              takeOverFrom:
                description: 'Field managers of the tool that applied these objects before, such as `kustomize-controller`.


                  Conflicts with them are forced, and what only they declared is removed, except from Pod templates.'
                items:
                  maxLength: 128
                  minLength: 1
                  type: string
                  x-kubernetes-validations:
                  - message: must not be a field manager of gitops-ctl
                    rule: '!self.startsWith(''gitops-ctl'')'
                maxItems: 16
                type: array
                x-kubernetes-list-type: set
              syncWaves:
                type: boolean
                description: Order objects by `argocd.argoproj.io/sync-wave`. A wave waits until the earlier ones are healthy.
              windows:
                description: Periods that allow or deny changes. While closed, the Sync does not apply, prune or repair drift.
                items:
                  description: A recurring period in which the Sync may, or may not, change the cluster.
                  properties:
                    kind:
                      description: With `Allow` windows, the Sync writes only during one of them. `Deny` takes precedence.
                      enum:
                      - Allow
                      - Deny
                      type: string
                    schedule:
                      description: Start of the window, as a cron expression with five fields.
                      maxLength: 128
                      minLength: 9
                      type: string
                    duration:
                      description: Length of the window.
                      maxLength: 20
                      minLength: 2
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      type: string
                      x-kubernetes-validations:
                      - message: must be between 1m and 8784h
                        rule: duration(self) >= duration('1m') && duration(self) <= duration('8784h')
                    timeZone:
                      default: UTC
                      description: IANA time zone of the schedule, such as `Europe/Berlin`.
                      maxLength: 64
                      minLength: 1
                      type: string
                  required:
                  - kind
                  - schedule
                  - duration
                  type: object
                maxItems: 32
                type: array
              stages:
                description: The order in which its devices get a change, and the windows of each. Devices that none selects
                  come last.
                items:
                  description: Devices that get a change together, after those of the earlier stages.
                  properties:
                    name:
                      description: Name of the stage, for status and previews.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                    selector:
                      description: Selects CiscoDevices by their labels in Git. A device is in the first stage that selects
                        it.
                      properties:
                        matchLabels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: Labels that must have exactly these values.
                          maxProperties: 32
                          type: object
                          x-kubernetes-validations:
                          - message: keys must have 1 to 96 characters
                            rule: self.all(key, key.size() >= 1 && key.size() <= 96)
                        matchExpressions:
                          description: Label requirements, all of which must hold.
                          items:
                            description: A requirement on the labels of a CiscoDevice.
                            properties:
                              key:
                                description: Label key.
                                maxLength: 96
                                minLength: 1
                                type: string
                              operator:
                                description: How the label relates to `values`.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                type: string
                              values:
                                description: Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist.
                                items:
                                  maxLength: 63
                                  pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                                  type: string
                                maxItems: 32
                                type: array
                                x-kubernetes-list-type: set
                            required:
                            - key
                            - operator
                            type: object
                            x-kubernetes-validations:
                            - message: In and NotIn need values, Exists and DoesNotExist take none
                              rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                          maxItems: 32
                          type: array
                      type: object
                    soak:
                      maxLength: 20
                      minLength: 2
                      pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                      type: string
                      x-kubernetes-validations:
                      - message: must be between 0s and 720h
                        rule: duration(self) >= duration('0s') && duration(self) <= duration('720h')
                      description: How long its devices must stay in sync with a change before later stages get it. Defaults
                        to no wait.
                    windows:
                      description: Its `Allow` windows replace those of the Sync. A `Deny` window of either counts.
                      items:
                        description: A recurring period in which the Sync may, or may not, change the cluster.
                        properties:
                          kind:
                            description: With `Allow` windows, the Sync writes only during one of them. `Deny` takes precedence.
                            enum:
                            - Allow
                            - Deny
                            type: string
                          schedule:
                            description: Start of the window, as a cron expression with five fields.
                            maxLength: 128
                            minLength: 9
                            type: string
                          duration:
                            description: Length of the window.
                            maxLength: 20
                            minLength: 2
                            pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                            type: string
                            x-kubernetes-validations:
                            - message: must be between 1m and 8784h
                              rule: duration(self) >= duration('1m') && duration(self) <= duration('8784h')
                          timeZone:
                            default: UTC
                            description: IANA time zone of the schedule, such as `Europe/Berlin`.
                            maxLength: 64
                            minLength: 1
                            type: string
                        required:
                        - kind
                        - schedule
                        - duration
                        type: object
                      maxItems: 16
                      type: array
                  required:
                  - name
                  - selector
                  type: object
                  x-kubernetes-validations:
                  - message: others is the stage of the devices that no stage selects
                    rule: self.name != 'others'
                maxItems: 16
                type: array
              devicesAtOnce:
                x-kubernetes-int-or-string: true
                maximum: 10000
                minimum: 1
                pattern: ^([1-9][0-9]?|100)%$
                description: 'How many of its devices are configured at the same time: a number, or a share such as `25%`.


                  A fleet policy that an administrator wrote stays the upper bound. If omitted, the fleet policy alone decides.'
              onDocumentError:
                default: HoldObject
                description: Whether an invalid manifest holds only its own object (`HoldObject`) or the whole Sync (`HoldUnit`).
                enum:
                - HoldObject
                - HoldUnit
                type: string
              dryRun:
                default: false
                description: Validate each stage with a server-side dry run before applying it.
                type: boolean
              dependsOn:
                description: Syncs in the same namespace that must first be Ready at their latest revision.
                items:
                  maxLength: 253
                  minLength: 1
                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              wait:
                default: false
                description: Report Ready only when every object is healthy, apart from this Sync and the Syncs that depend
                  on it.
                type: boolean
              timeout:
                default: 5m
                description: Time that objects may take to become healthy, and that each hook may take to finish.
                maxLength: 20
                minLength: 2
                pattern: ^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$
                type: string
                x-kubernetes-validations:
                - message: must be between 1s and 1h
                  rule: duration(self) >= duration('1s') && duration(self) <= duration('1h')
              healthChecks:
                description: Objects to wait for, and custom health rules.
                items:
                  description: An object to wait for, or CEL expressions that define health for a kind.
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
                      pattern: ^[A-Za-z][A-Za-z0-9]*$
                      type: string
                    namespace:
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      type: string
                      description: Namespace of the object.
                    name:
                      maxLength: 253
                      minLength: 1
                      type: string
                      description: Name of the object to wait for. If omitted, the expressions apply to every object of the
                        kind.
                    inProgress:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true while it is progressing. Evaluated first.
                    failed:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true if it has failed. Evaluated second.
                    current:
                      maxLength: 1024
                      minLength: 1
                      type: string
                      description: CEL expression over `object` that is true if it is healthy. Evaluated last.
                  required:
                  - kind
                  type: object
                  x-kubernetes-validations:
                  - message: give a name, or the expression current, or both
                    rule: has(self.name) || has(self.current)
                  - message: inProgress and failed need the expression current beside them
                    rule: has(self.current) || !(has(self.inProgress) || has(self.failed))
                  - message: a kind starts with a capital letter, unless group is that of a CRD
                    rule: '!has(self.kind) || self.kind.matches(''^[A-Z]'') || (has(self.group) && self.group.contains(''.''))'
                maxItems: 64
                type: array
              suspend:
                default: false
                description: Stop applying, pruning and repairing drift, and hold every write to its devices, controllers
                  and machines.
                type: boolean
            required:
            - sourceRef
            - serviceAccountName
            type: object
            x-kubernetes-validations:
            - message: each stage needs a name of its own
              rule: '!has(self.stages) || self.stages.all(a, self.stages.exists_one(b, b.name == a.name))'
          status:
            description: Result of the last reconcile.
            properties:
              observedGeneration:
                description: Generation of the spec that this status describes.
                maximum: 9007199254740992
                minimum: 0
                type: integer
              lastHandledReconcileAt:
                maxLength: 256
                type: string
                description: Last value of the `gitops-ctl.dev/requested-at` annotation that was handled.
              lastAttemptedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The last commit that the Sync tried to apply.
              lastAppliedRevision:
                maxLength: 40
                minLength: 40
                pattern: ^[0-9a-f]{40}$
                type: string
                description: The last commit that was applied completely, with no object held.
              counts:
                description: Object counts as of the last completed reconcile.
                properties:
                  objects:
                    description: Number of objects declared in Git.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  applied:
                    description: Number of objects that match Git.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  held:
                    description: Number of objects that are held. See `status.held`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  drifted:
                    description: Number of objects that have drifted. See `status.drift`.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  unhealthy:
                    description: Number of objects that are not healthy, or not yet.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  kept:
                    description: Number of objects that were removed from Git but are kept, deliberately or because they are
                      in use.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  terminating:
                    description: Number of pruned objects that are still terminating.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                type: object
              inventory:
                description: The Inventory objects of the Sync, named `<name>-0`, `<name>-1` and so on.
                properties:
                  name:
                    description: Name prefix of the Inventory objects.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  shards:
                    description: Number of Inventory objects.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  entries:
                    description: Total number of entries.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                required:
                - name
                type: object
              held:
                description: The first 50 held objects. `counts.held` has the total.
                items:
                  description: An object that the Sync leaves unchanged because of a problem or a missing consent.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    reason:
                      description: CamelCase reason for the hold.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    message:
                      description: Human-readable explanation of the hold.
                      maxLength: 1000
                      type: string
                    file:
                      description: Path of the file that declares the object.
                      maxLength: 4096
                      type: string
                    line:
                      description: Line in that file, or 0 if unknown.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    since:
                      description: Time since which the object has been held.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                    recreateUid:
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                      description: 'With the reason `RecreateRequired`: the value for the annotation `gitops-ctl.dev/recreate`.'
                    consent:
                      description: The consent that would release it. `status.verdict.consents` repeats it.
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
                  required:
                  - object
                  - reason
                  - since
                  type: object
                maxItems: 50
                type: array
              drift:
                description: The first 50 drifted objects. `counts.drifted` has the total.
                items:
                  description: An object whose live state differs from what was applied.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    change:
                      description: Whether the object was deleted or modified.
                      enum:
                      - Missing
                      - Changed
                      type: string
                    pointers:
                      description: JSON pointers to the declared fields that differ. Values are never shown.
                      items:
                        maxLength: 512
                        type: string
                      maxItems: 20
                      type: array
                    more:
                      description: Number of differing fields not listed in `pointers`.
                      maximum: 2147483647
                      minimum: 0
                      type: integer
                    manager:
                      description: Field manager that wrote last, if known.
                      maxLength: 256
                      type: string
                    since:
                      description: Time at which the drift was first detected.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - change
                  - since
                  type: object
                maxItems: 50
                type: array
              kept:
                description: The first objects that a prune keeps intentionally.
                items:
                  description: An object that was removed from Git but is kept in the cluster.
                  properties:
                    object:
                      description: The object, as in `held`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    message:
                      description: Why it is kept.
                      maxLength: 1000
                      type: string
                  required:
                  - object
                  type: object
                maxItems: 50
                type: array
              blockedPruneDigest:
                maxLength: 71
                minLength: 71
                pattern: ^sha256:[0-9a-f]{64}$
                type: string
                description: 'While a prune needs a consent: the value for the annotation `gitops-ctl.dev/allow-prune`.'
              lastPrune:
                description: The last completed prune. A consent for that set of objects cannot be used again.
                properties:
                  digest:
                    description: Digest of the set of pruned objects, as used in the `allow-prune` annotation.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  count:
                    description: Number of pruned objects.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  at:
                    description: Time of the prune.
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                  consentCommit:
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                    description: Commit that introduced the consent, if one was required.
                required:
                - digest
                - count
                - at
                type: object
              hooks:
                description: The latest run of a Sync's hooks. There is one run for each version of the rendered objects.
                properties:
                  number:
                    description: Number of the run, from 1.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  revision:
                    description: The commit that started the run.
                    maxLength: 40
                    minLength: 40
                    pattern: ^[0-9a-f]{40}$
                    type: string
                  digest:
                    description: Digest of the rendered objects and hooks.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  inputs:
                    description: Digest of the latest commit and Sync generation that rendered them.
                    maxLength: 71
                    minLength: 71
                    pattern: ^sha256:[0-9a-f]{64}$
                    type: string
                  operation:
                    description: Which Helm hooks run. `FinishInstall` runs `pre-upgrade` and `post-install`, after an unfinished
                      install.
                    enum:
                    - Install
                    - FinishInstall
                    - Upgrade
                    type: string
                  phase:
                    description: Whether the run is before (`Pre`), among (`During`) or after (`Post`) the applies, or `Done`.
                    enum:
                    - Pre
                    - During
                    - Post
                    - Done
                    type: string
                  step:
                    description: Number of finished steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  steps:
                    description: Number of steps in this phase.
                    maximum: 2147483647
                    minimum: 0
                    type: integer
                  startedAt:
                    format: date-time
                    maxLength: 35
                    pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                    type: string
                    description: Time at which the hooks of the current step were created.
                  failure:
                    maxLength: 1000
                    type: string
                    description: The hook that failed, and why.
                  request:
                    maxLength: 256
                    type: string
                    description: Value of `gitops-ctl.dev/requested-at` at the failure. Another value runs the hook again.
                required:
                - number
                - revision
                - digest
                - inputs
                - operation
                - phase
                - step
                - steps
                type: object
              recreated:
                description: The last 50 recreated objects, newest first.
                items:
                  description: An object that was deleted and recreated under a signed consent, which cannot be used again.
                  properties:
                    object:
                      description: The object, as `<Kind>.<group>/<namespace>/<name>`.
                      maxLength: 640
                      minLength: 1
                      type: string
                    uid:
                      description: UID of the deleted object, as given in the `recreate` annotation.
                      maxLength: 64
                      minLength: 1
                      pattern: ^[-0-9a-zA-Z]+$
                      type: string
                    consentCommit:
                      description: Commit that introduced the consent.
                      maxLength: 40
                      minLength: 40
                      pattern: ^[0-9a-f]{40}$
                      type: string
                    at:
                      description: Time at which the object was recreated.
                      format: date-time
                      maxLength: 35
                      pattern: ^[12][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9](\.[0-9]{1,9})?(Z|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$
                      type: string
                  required:
                  - object
                  - uid
                  - consentCommit
                  - at
                  type: object
                maxItems: 50
                type: array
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
        x-kubernetes-validations:
        - message: a Sync must not depend on itself
          rule: '!has(self.spec.dependsOn) || !self.spec.dependsOn.exists(name, name == self.metadata.name)'
