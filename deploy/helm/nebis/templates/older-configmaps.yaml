{{- /*
Chart 0.5.0 kept its ConfigMaps with `resource-policy: keep`. Helm 3 can roll back to one of its revisions only if the
current revision lists that ConfigMap too. So this lists them, unchanged, until they are deleted.
*/}}
{{- if .Release.IsUpgrade }}
{{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
{{- $isOwn := eq (dig "labels" "nebis-settings" "" .metadata) $.Release.Name }}
{{- $isManaged := eq (dig "annotations" "meta.helm.sh/release-name" "" .metadata) $.Release.Name }}
{{- $isKept := eq (dig "annotations" "helm.sh/resource-policy" "" .metadata) "keep" }}
{{- if and $isOwn $isManaged $isKept }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .metadata.name }}
  labels:
    nebis-settings: {{ $.Release.Name | quote }}
  annotations:
    helm.sh/resource-policy: keep
immutable: true
data: {{ toJson .data }}
{{- end }}
{{- end }}
{{- end }}
