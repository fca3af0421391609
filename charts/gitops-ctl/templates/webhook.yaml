{{- if .Values.webhook.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: gitops-ctl-webhook
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "gitops-ctl.labels" . | nindent 4 }}
spec:
  type: ClusterIP
  selector:
    {{- include "gitops-ctl.selector" . | nindent 4 }}
  ports:
    - name: webhook
      port: {{ .Values.webhook.port }}
      targetPort: webhook
      protocol: TCP
{{- end }}
