apiVersion: v1
kind: ConfigMap
metadata:
  name: shop
data:
  DATABASE_URL: postgres://postgres@db/postgres
  REDIS_URL: redis://redis
  BUGS: {{ .Values.bugs | quote }}
{{- range $name := list "payments" "api" "worker" }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
spec:
  selector:
    matchLabels: { app: {{ $name }} }
  template:
    metadata:
      labels: { app: {{ $name }} }
    spec:
      containers:
        - name: {{ $name }}
          image: {{ $.Values.image | quote }}
          command: [node, /app/src/{{ $name }}.js]
          envFrom:
            - configMapRef: { name: shop }
          {{- if eq $name "api" }}
          # The API exits if the database is not up yet, and Kubernetes starts it again.
          readinessProbe:
            httpGet: { path: /health, port: 3000 }
          {{- else if eq $name "payments" }}
          readinessProbe:
            tcpSocket: { port: 9000 }
          {{- end }}
{{- end }}
