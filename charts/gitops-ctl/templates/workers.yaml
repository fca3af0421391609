{{- $pods := include "gitops-ctl.workerPods" . | fromJson }}
{{- range .Values.workers }}
{{- $worker := . }}
---
# The cluster worker is the only process with credentials for machines and target clusters. They are mounted; it cannot
# read Secrets through the API.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: gitops-ctl-worker
  namespace: {{ .namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: gitops-ctl-worker
  namespace: {{ .namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
rules:
  - apiGroups: [ichor.maesh.dev]
    resources: [talosclusters, talosmachines, talosoperations]
    verbs: [get, list, watch]
  - apiGroups: [ichor.maesh.dev]
    resources: [talosclusters/status, talosmachines/status, talosoperations/status]
    verbs: [patch]
  # To obey a pause, and to see a revert before the manager has acted on it.
  - apiGroups: [gitops-ctl.dev]
    resources: [syncs, gitsources]
    verbs: [get]
  # To report a status that the server refused.
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: gitops-ctl-worker
  namespace: {{ .namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: gitops-ctl-worker
subjects:
  - kind: ServiceAccount
    name: gitops-ctl-worker
    namespace: {{ .namespace | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gitops-ctl-worker
  namespace: {{ .namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" $ | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: gitops-ctl-worker
  # Two workers would be safe, since each request is claimed once, but one at a time is easier to follow.
  strategy:
    type: Recreate
  template:
    metadata:
      labels:
        app.kubernetes.io/name: gitops-ctl-worker
        {{- with $pods.labels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- with pick $pods "nodeSelector" "tolerations" "priorityClassName" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- if $pods.tolerations }}
      # A wide toleration would also cover the taint that keeps Pods off the Nodes of switches.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: type, operator: NotIn, values: [virtual-kubelet]}]
      {{- end }}
      serviceAccountName: gitops-ctl-worker
      automountServiceAccountToken: true
      enableServiceLinks: false
      # Longer than an action in progress may take to finish.
      terminationGracePeriodSeconds: 40
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        {{- with include "gitops-ctl.user" $ }}
        runAsUser: {{ . }}
        runAsGroup: {{ . }}
        fsGroup: {{ . }}
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: worker
          image: {{ printf "%s:%s" $.Values.image.repository ($.Values.image.tag | default $.Chart.AppVersion) }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            - worker
            - cluster
            - --namespace={{ .namespace }}
            - --identity=$(POD_NAME)
            - --service-probe={{ .serviceProbe | default "auto" }}
            - --health-address=:8081
            - --metrics-address=:8080
            - --log-level={{ $.Values.logLevel }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          ports:
            - name: health
              containerPort: 8081
              protocol: TCP
            - name: metrics
              containerPort: 8080
              protocol: TCP
          # The probes ask only the process, and wait for five minutes of silence: a restart interrupts a request.
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 15
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            {{- toYaml ($pods.resources | default $.Values.workerResources) | nindent 12 }}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
            {{- range $index, $cluster := .clusters }}
            - name: cluster-{{ $index }}
              mountPath: /etc/gitops-ctl/clusters/{{ $cluster.name }}
              readOnly: true
            {{- end }}
            {{- range $index, $machine := .machines }}
            - name: machine-{{ $index }}
              mountPath: /etc/gitops-ctl/machines/{{ $machine.name }}
              readOnly: true
            {{- end }}
      volumes:
        - name: tmp
          emptyDir:
            sizeLimit: 64Mi
        {{- range $index, $cluster := .clusters }}
        - name: cluster-{{ $index }}
          projected:
            sources:
              - secret:
                  name: {{ $cluster.talosconfig | quote }}
                  # The worker starts without it and reports what is missing.
                  optional: true
                  items: [{key: talosconfig, path: talosconfig}]
              {{- with $cluster.kubeconfig }}
              - secret:
                  name: {{ . | quote }}
                  optional: true
                  items: [{key: kubeconfig, path: kubeconfig}]
              {{- end }}
        {{- end }}
        {{- range $index, $machine := .machines }}
        - name: machine-{{ $index }}
          secret:
            secretName: {{ $machine.config | quote }}
            optional: true
            items: [{key: machineconfig.yaml, path: machineconfig.yaml}]
        {{- end }}
{{- end }}
{{- if .Values.workers }}
---
# Lets a worker detect that it runs in its target cluster, by comparing the UID of kube-system.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: gitops-ctl-worker
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: gitops-ctl-worker
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: gitops-ctl-worker
subjects:
  {{- range .Values.workers }}
  - kind: ServiceAccount
    name: gitops-ctl-worker
    namespace: {{ .namespace | quote }}
  {{- end }}
{{- end }}
