{{- range $name, $port := dict "db" 5432 "redis" 6379 "payments" 9000 "api" 3000 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: { app: {{ $name }} }
  ports:
    - port: {{ $port }}
{{- end }}
