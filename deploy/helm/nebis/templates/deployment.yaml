{{- $settings := (include "nebis.file" . | fromYaml).nebis.idempotent.gateway }}
{{- $port := $settings.listen | splitList ":" | last | int }}
{{- $adminPort := $settings.admin | splitList ":" | last | int }}
{{- if has (int .Values.app.port) (list $port $adminPort) }}
{{- fail "the gateway listens on app.port too; set settings.gateway.listen or .admin to another, such as 0.0.0.0:8081" }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name | quote }}
spec:
  replicas: {{ .Values.replicas | int }}
  strategy:
    rollingUpdate: {maxUnavailable: 0}
  selector:
    matchLabels:
      app: {{ .Release.Name | quote }}
  template:
    metadata:
      labels: {{ merge (dict "app" .Release.Name) (.Values.podLabels | default dict) | toJson }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- with .Values.podSecurityContext }}
      securityContext: {{ toJson . }}
      {{- end }}
      {{- range $field := list "serviceAccountName" "priorityClassName" "nodeSelector" "affinity" "tolerations" "topologySpreadConstraints" }}
      {{- with get $.Values $field }}
      {{ $field }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      initContainers:
        {{- if .Values.store.migrate }}
        # With a wrong address or password this fails, so a roll-out keeps the old pods.
        - name: nebis-migrate
          args: [migrate, up, --config, /etc/nebis/nebis.yaml]
          {{- include "nebis.container" . | nindent 10 }}
        {{- end }}
        # With `restartPolicy: Always`, this container starts before the gateway and stops after it. If both stopped at
        # once, running requests would end with an unknown outcome.
        - name: app
          image: {{ required "set app.image to your service's image" .Values.app.image | quote }}
          restartPolicy: Always
          {{- with .Values.app.container }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
      containers:
        - name: nebis
          args: [gateway, --config, /etc/nebis/nebis.yaml]
          {{- include "nebis.container" . | nindent 10 }}
          ports:
            - name: http
              containerPort: {{ $port }}
            - name: admin
              containerPort: {{ $adminPort }}
          startupProbe:  # the gateway waits for its database before it listens
            httpGet: {path: /livez, port: admin}
            periodSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /healthz, port: admin}
            periodSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: admin}
      volumes:
        - name: nebis
          configMap:
            name: {{ include "nebis.configMap" . }}
        - name: nebis-secrets
          secret:
            secretName: {{ .Values.secretName | default (print .Release.Name "-nebis") | quote }}
        {{- with .Values.app.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
