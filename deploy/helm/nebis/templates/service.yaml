apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    app: {{ .Release.Name | quote }}
  ports:
    - {name: http, port: {{ .Values.service.port | int }}, targetPort: http}
