apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
spec:
  serviceName: db
  selector:
    matchLabels: { app: db }
  template:
    metadata:
      labels: { app: db }
    spec:
      # PostgreSQL needs a user with a name. This one is "nobody" in every Debian image.
      securityContext: { runAsUser: 65534, fsGroup: 65534 }
      initContainers:
        - name: initdb
          image: {{ .Values.image | quote }}
          command: [sh, -ec]
          args:
            - |
              test -f /data/main/PG_VERSION && exit
              /usr/lib/postgresql/15/bin/initdb --username postgres --auth trust /data/main
              echo 'host all all all trust' >> /data/main/pg_hba.conf
          volumeMounts:
            - { name: data, mountPath: /data }
      containers:
        - name: postgres
          image: {{ .Values.image | quote }}
          command: [/usr/lib/postgresql/15/bin/postgres, -D, /data/main, -k, /tmp, -c, listen_addresses=*]
          readinessProbe:
            exec:
              command: [pg_isready, -h, 127.0.0.1, -U, postgres]
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
spec:
  serviceName: redis
  selector:
    matchLabels: { app: redis }
  template:
    metadata:
      labels: { app: redis }
    spec:
      containers:
        - name: redis
          image: {{ .Values.image | quote }}
          command: [redis-server, --protected-mode, "no", --dir, /data, --appendonly, "yes", --appendfsync, always]
          readinessProbe:
            tcpSocket: { port: 6379 }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
