/** Manifests for the tests that run pods. They need nothing but the base image, whose Perl serves a set over HTTP. */
import { baseImage } from '../../../backends/shared/engine/dockerfile.ts'

/**
 * `web` stores a set on its claim. The Job `check` and the Deployment `caller` exit unless they reach it through its
 * Service, and `caller` always crashes once.
 * @param port the port of the Service; the pods listen on 8080
 */
export const writeExample = (port: number): string => String.raw`
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  server.pl: |
    use IO::Socket::INET;
    my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 50, ReuseAddr => 1) or die;
    $SIG{PIPE} = 'IGNORE';
    while (my $client = $server->accept) {
      my $request = <$client>;
      while (<$client>) { last if /^\r$/ }
      open my $file, '+>>', '/data/own/set' or die "set: $!";
      print $file "$1\n" if $request =~ m{^PUT /set/(\d+)};
      seek $file, 0, 0;
      my $body = '[' . join(',', map { $_ + 0 } <$file>) . ']';
      print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
    }
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: ${port}, targetPort: http}]}
---
apiVersion: v1
kind: Service
metadata: {name: peers}
spec: {clusterIP: None, selector: {app: web}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  replicas: 2
  serviceName: peers
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    metadata: {labels: {app: web}}
    spec:
      securityContext: {runAsUser: 1234, fsGroup: 2345}
      volumes:
        - {name: scripts, configMap: {name: scripts, defaultMode: 0400}}
        - {name: notes, emptyDir: {}}
      initContainers:
        - name: prepare
          image: ${baseImage}
          command: [sh, -ec, 'sleep 1; mkdir /claim/own; echo "$(hostname) $(hostname -f)" > /notes/init']
          volumeMounts: [{name: data, mountPath: /claim}, {name: notes, mountPath: /notes}]
      containers:
        - name: web
          image: ${baseImage}
          command: [sh, -ec, 'echo "init saw $(cat /srv/init) at $(ADDRESS)"; exec perl /etc/apt/server.pl']
          env: [{name: ADDRESS, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {exec: {command: [bash, -c, ': < /dev/tcp/127.0.0.1/8080']}}
          volumeMounts:
            - {name: notes, mountPath: /srv}
            - {name: data, mountPath: /data}
            - {name: scripts, mountPath: /etc/apt}
---
apiVersion: batch/v1
kind: Job
metadata: {name: check}
spec:
  template:
    spec:
      containers:
        - name: check
          image: ${baseImage}
          command: [bash, -ec, ': < /dev/tcp/web-1.peers.default.svc.cluster.local/8080; : < /dev/tcp/web.default/${port}; echo checked']
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: caller}
spec:
  template:
    spec:
      volumes: [{name: scripts, configMap: {name: scripts}}, {name: data, emptyDir: {}}]
      containers:
        - name: caller
          image: ${baseImage}
          command: [bash, -ec]
          args:
            - |
              mkdir /data/own/first 2>/dev/null && echo crashed && exit 1
              : < /dev/tcp/$(WEB_SERVICE_HOST)/$(WEB_SERVICE_PORT)
              echo connected
              exec perl /server.pl
          readinessProbe: {httpGet: {path: /set, port: 8080}}
          volumeMounts:
            - {name: scripts, mountPath: /server.pl, subPath: server.pl}
            - {name: data, mountPath: /data/own, subPath: own}
`
