# Each version of the settings has its own ConfigMap, so an upgrade does not change those of running pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "nebis.configMap" . }}
  labels:
    nebis-settings: {{ .Release.Name | quote }}
  annotations:
    # While a roll-out is stuck, an old pod that is replaced still needs its settings. Helm leaves the hooks of other
    # revisions in place. `resource-policy: keep` would do that too, but Helm 3 cannot roll back to a kept resource.
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation
immutable: true
data:
  nebis.yaml: |
    {{- include "nebis.file" . | nindent 4 }}
