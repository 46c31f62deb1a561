{{- define "nebis.settings" -}}
nebis:
  idempotent:
    service: {{ .Release.Name | quote }}
    gateway:
      listen: 0.0.0.0:8080
      admin: 0.0.0.0:9090
      drain-notice-millis: 5s
      drain-timeout-millis: {{ .Values.drainSeconds | int }}s
      max-buffered-bytes: 128MiB
      {{- with .Values.trustedProxies }}
      trusted-proxies: {{ toJson . }}
      {{- end }}
      upstreams:
        default:
          urls: ["http://127.0.0.1:{{ .Values.app.port | int }}"]
          {{- with .Values.app.healthPath }}
          health-path: {{ quote . }}
          {{- end }}
    dashboard:
      password-file: /run/secrets/nebis/dashboard-users
      operators: [admin]
    datasources:
      primary:
        url: {{ required "set store.url, such as postgres://nebis@postgres/nebis" .Values.store.url | quote }}
        password-file: /run/secrets/nebis/db-password
{{- end }}

{{/* Takes a value and its path. A setting has several spellings, and a placeholder is no secret. */}}
{{- define "nebis.refuseSecrets" -}}
{{- $value := index . 0 }}{{ $path := index . 1 }}
{{- if kindIs "map" $value }}
{{- range $key, $member := $value }}{{ include "nebis.refuseSecrets" (list $member (print $path "." $key)) }}{{ end }}
{{- else if kindIs "slice" $value }}
{{- range $value }}{{ include "nebis.refuseSecrets" (list . $path) }}{{ end }}
{{- else if $value }}
{{- $text := regexReplaceAll `\$\{\w+\}` (toString $value) "" }}
{{- $isSecret := and $text (regexMatch `(?i)(password|secret|api[-_]?key|authorization)$` $path) }}
{{- if or $isSecret (regexMatch `//[^/@]*:[^@]+@|[?&;]password=[^&;]` $text) }}
{{- fail (print $path " has a secret, which would be in a ConfigMap; write ${NAME} there, and take that variable from a Secret with `env`") }}
{{- end }}
{{- end }}
{{- end }}

{{- define "nebis.file" -}}
{{- if regexMatch "//[^/@]*:[^@]*@|[?&]password=" .Values.store.url }}
{{- fail "store.url has a password, which would be in a ConfigMap; put it into the Secret's key db-password" }}
{{- end -}}
{{- include "nebis.refuseSecrets" (list .Values.settings "settings") -}}
{{- $own := dict "nebis" (dict "idempotent" .Values.settings) }}
{{- mergeOverwrite (include "nebis.settings" . | fromYaml) $own | toYaml }}
{{- end }}

{{- define "nebis.configMap" -}}
{{ .Release.Name }}-nebis-settings-{{ include "nebis.file" . | sha256sum | trunc 10 }}
{{- end }}

{{- define "nebis.container" -}}
image: {{ required "set image to the gateway's image in your registry" .Values.image | quote }}
resources: {{ toJson .Values.resources }}
{{- with .Values.env }}
env: {{ toJson . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  readOnlyRootFilesystem: true
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
volumeMounts:
  - {name: nebis, mountPath: /etc/nebis, readOnly: true}
  - {name: nebis-secrets, mountPath: /run/secrets/nebis, readOnly: true}
{{- end }}
