{{- $topology := include "gitops-ctl.topology" . | fromJson }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "gitops-ctl.manager" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "gitops-ctl.selector" . | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      # The new pod waits as a standby, so an upgrade has no gap.
      maxUnavailable: 0
      maxSurge: 1
  template:
    metadata:
      labels:
        {{- include "gitops-ctl.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "gitops-ctl.manager" . }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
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
        - name: manager
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - manager
            - --namespace=$(POD_NAMESPACE)
            - --identity=$(POD_NAME)/$(POD_UID)
            - --cache-dir=/cache
            - --health-address=:8081
            - --metrics-address=:8080
            {{- if .Values.webhook.enabled }}
            - --webhook-address=:9292
            {{- end }}
            {{- if gt (int .Values.shards) 1 }}
            - --shards={{ int .Values.shards }}
            {{- end }}
            - --log-level={{ .Values.logLevel }}
            {{- range (.Values.render | default dict).allowedNetworks }}
            - --render-source-allow={{ . }}
            {{- end }}
            {{- if include "gitops-ctl.notificationsSecret" . }}
            - --notifications-file=/notifications/notifications.yaml
            {{- end }}
            - --worker-namespace={{ .Values.scheduling.workerNamespace }}
            {{- range $name, $value := .Values.scheduling.options }}
            {{- if kindIs "bool" $value }}
            - --{{ if not $value }}no-{{ end }}{{ $name }}
            {{- else if kindIs "slice" $value }}
            {{- range $value }}
            - --{{ $name }}={{ . }}
            {{- end }}
            {{- else }}
            - --{{ $name }}={{ include "gitops-ctl.argument" $value }}
            {{- end }}
            {{- end }}
            {{- $controllers := include "gitops-ctl.controllerNamespaces" . | fromJsonArray }}
            {{- range $controllers }}
            - --controller-namespace={{ . }}
            {{- end }}
            {{- if $topology.enabled }}
            - --managed-topology
            - --fleet-policy={{ $topology.fleetPolicy }}
            {{- if include "gitops-ctl.quarantine" . }}
            - --worker-quarantine
            {{- end }}
            {{- end }}
            {{- if or $topology.enabled $controllers }}
            - --worker-image={{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) }}
            - --worker-fs-group={{ include "gitops-ctl.user" . | default "0" }}
            {{- with include "gitops-ctl.workerPods" . | fromJson }}
            - {{ printf "--worker-pod=%s" (toJson .) | quote }}
            {{- end }}
            {{- range .Values.imagePullSecrets }}
            - --worker-pull-secret={{ .name }}
            {{- end }}
            {{- end }}
            {{- if $topology.enabled }}
            {{- range $name, $value := $topology.options }}
            {{- if kindIs "bool" $value }}
            {{- if $value }}
            - --{{ $name }}
            {{- else if eq $name "packed-storage" }}
            - --no-{{ $name }}
            {{- end }}
            {{- else if kindIs "slice" $value }}
            {{- range $value }}
            - --{{ $name }}={{ . }}
            {{- end }}
            {{- else }}
            - --{{ $name }}={{ include "gitops-ctl.argument" $value }}
            {{- end }}
            {{- end }}
            {{- end }}
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            {{- if (.Values.render | default dict).plugins }}
            - name: GITOPS_CTL_RENDER_PLUGINS
              value: /plugins
            {{- end }}
            {{- with $topology.drivers }}
            - name: GITOPS_CTL_DRIVERS
              value: {{ join "," . | quote }}
            {{- end }}
            {{- include "gitops-ctl.proxyEnv" . | nindent 12 }}
          ports:
            - name: metrics
              containerPort: 8080
              protocol: TCP
            - name: health
              containerPort: 8081
              protocol: TCP
            {{- if .Values.webhook.enabled }}
            - name: webhook
              containerPort: 9292
              protocol: TCP
            {{- end }}
          # A standby is live and ready: readiness means that the process can take over, not that it is the leader.
          startupProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: cache
              mountPath: /cache
            - name: tmp
              mountPath: /tmp
            {{- if (.Values.render | default dict).plugins }}
            - name: plugins
              mountPath: /plugins
              readOnly: true
            {{- end }}
            {{- if include "gitops-ctl.notificationsSecret" . }}
            - name: notifications
              mountPath: /notifications
              readOnly: true
            {{- end }}
      volumes:
        - name: cache
          emptyDir:
            sizeLimit: {{ .Values.cache.sizeLimit | quote }}
        - name: tmp
          emptyDir:
            {{- /* Eight renders can run at once, and a plugin has a writable copy of its inputs. */}}
            sizeLimit: {{ if (.Values.render | default dict).plugins }}2Gi{{ else }}256Mi{{ end }}
        {{- with (.Values.render | default dict).plugins }}
        - name: plugins
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with include "gitops-ctl.notificationsSecret" . }}
        - name: notifications
          secret:
            secretName: {{ . | quote }}
            # A missing Secret is reported, and does not keep the manager from starting.
            optional: true
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
