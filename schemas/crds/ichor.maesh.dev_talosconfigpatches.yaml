# Generated from gitops_ctl/api by `python -m gitops_ctl.api.schemas.generate`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: talosconfigpatches.ichor.maesh.dev
  labels:
    app.kubernetes.io/part-of: gitops-ctl
spec:
  group: ichor.maesh.dev
  names:
    kind: TalosConfigPatch
    listKind: TalosConfigPatchList
    plural: talosconfigpatches
    singular: talosconfigpatch
    categories:
    - gitops
  scope: Namespaced
  versions:
  - name: v1alpha1
    served: true
    storage: true
    additionalPrinterColumns:
    - name: Cluster
      type: string
      jsonPath: .spec.targets.clusterRef.name
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        description: A machine configuration patch in a document of its own. With `spec.rollOut`, its TalosCluster rolls it
          out.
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
            description: A machine configuration patch and its targets.
            properties:
              patch:
                description: The patch, in the legacy or the multi-document format.
                maxLength: 262144
                minLength: 1
                type: string
              targets:
                description: The machines that get the patch.
                properties:
                  clusterRef:
                    description: Reference to a TalosCluster in the same namespace.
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
                    maxItems: 1000
                    type: array
                    x-kubernetes-list-type: set
                required:
                - clusterRef
                type: object
              rollOut:
                type: boolean
                description: 'True rolls the patch out with `spec.machineConfig` of its TalosCluster, and each change of the
                  spec then needs

                  the verb `install`. False says that another tool applies it. Without the field, it is not applied either.'
            required:
            - patch
            - targets
            type: object
        required:
        - spec
        type: object
