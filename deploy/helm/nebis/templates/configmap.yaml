apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-nebis
data:
  nebis.yaml: |
    {{- include "nebis.file" . | nindent 4 }}
