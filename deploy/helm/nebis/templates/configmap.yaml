# Each version of the settings has its own ConfigMap, so an upgrade does not change those of running pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "nebis.configMap" . }}
  labels:
    nebis-settings: {{ .Release.Name | quote }}
  annotations:
    # While a roll-out is stuck, an old pod that is replaced still needs its settings.
    helm.sh/resource-policy: keep
immutable: true
data:
  nebis.yaml: |
    {{- include "nebis.file" . | nindent 4 }}
