# Kubernetes: Redis and four workers. This file passes the Kubernetes schemas, but we have NOT RUN it.
#   kubectl create secret generic schism --from-literal=password=… --from-literal=secret="$SCHISM_QUEUE_SECRET"
#   kubectl apply -f kubernetes.yml
apiVersion: v1
kind: Service
metadata:
  name: schism-queue
spec:
  selector: { app: schism-queue }
  ports: [{ port: 6379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: schism-queue
spec:
  selector: { matchLabels: { app: schism-queue } }
  template:
    metadata: { labels: { app: schism-queue } }
    spec:
      containers:
        - name: redis
          image: YOUR-WORKER-IMAGE
          args: [redis-server, --requirepass, $(PASSWORD), --save, '']
          env:
            - name: PASSWORD
              valueFrom: { secretKeyRef: { name: schism, key: password } }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: schism-worker
spec:
  replicas: 4
  selector: { matchLabels: { app: schism-worker } }
  template:
    metadata: { labels: { app: schism-worker } }
    spec:
      terminationGracePeriodSeconds: 120
      volumes: [{ name: socket, emptyDir: {} }]
      # A Docker engine as a sidecar, which starts before the worker and stops after it. Simulated runs do not need it.
      initContainers:
        - name: engine
          image: docker:dind
          restartPolicy: Always
          args: [dockerd, --host=unix:///run/engine/docker.sock]
          securityContext: { privileged: true }
          volumeMounts: [{ name: socket, mountPath: /run/engine }]
          startupProbe:
            exec: { command: [docker, --host=unix:///run/engine/docker.sock, version] }
            failureThreshold: 30
      containers:
        - name: worker
          image: YOUR-WORKER-IMAGE
          # For your own system, add --allow-code.
          args: [node, node_modules/schism/bin/schism.mjs, worker]
          resources: { requests: { cpu: '2', memory: 4Gi } }
          volumeMounts: [{ name: socket, mountPath: /run/engine }]
          env:
            - name: DOCKER_HOST
              value: unix:///run/engine/docker.sock
            - name: PASSWORD
              valueFrom: { secretKeyRef: { name: schism, key: password } }
            - name: SCHISM_QUEUE
              value: redis://:$(PASSWORD)@schism-queue:6379
            - name: SCHISM_QUEUE_SECRET
              valueFrom: { secretKeyRef: { name: schism, key: secret } }
