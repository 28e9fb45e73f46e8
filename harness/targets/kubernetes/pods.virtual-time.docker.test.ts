/** A test of an application whose pod has a sidecar, and whose effects need a CronJob. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { baseImage } from '../../backends/shared/engine/dockerfile.ts'
import { startSchism } from '../../testing/queue.ts'

/**
 * Only the sidecar can reach `web`, which listens on localhost. It shows an order only after the CronJob has sent it.
 */
const writeManifests = (schedule: string, route: string): string => String.raw`
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  web.pl: |
    use IO::Socket::INET;
    my $server = IO::Socket::INET->new(LocalAddr => '127.0.0.1:8080', Listen => 50, ReuseAddr => 1) or die;
    $SIG{PIPE} = 'IGNORE';
    my (@outbox, @sent);
    while (my $client = $server->accept) {
      my $request = <$client>;
      push @outbox, $1 if $request =~ m{^POST /orders/(\d+)};
      push @sent, splice @outbox if $request =~ m{^POST /send };
      my $body = '[' . join(',', @sent) . ']';
      print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " . length($body) . "\r\n\r\n$body";
    }
  proxy.pl: |
    use IO::Socket::INET;
    my $server = IO::Socket::INET->new(LocalPort => 9000, Listen => 50, ReuseAddr => 1) or die;
    $SIG{PIPE} = 'IGNORE';
    while (my $client = $server->accept) {
      my $request = <$client> or next;
      while (<$client>) { last if /^\r$/ }
      my $web = IO::Socket::INET->new('127.0.0.1:8080') or next;
      print $web $request;
      print {$client} readline $web;
    }
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: front}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  template:
    metadata: {labels: {app: web}}
    spec:
      volumes: [{name: scripts, configMap: {name: scripts}}]
      containers:
        - name: web
          image: ${baseImage}
          command: [perl, /srv/web.pl]
          volumeMounts: [{name: scripts, mountPath: /srv}]
        - name: proxy
          image: ${baseImage}
          command: [perl, /srv/proxy.pl]
          ports: [{name: front, containerPort: 9000}]
          readinessProbe: {httpGet: {path: /, port: front}}
          volumeMounts: [{name: scripts, mountPath: /srv}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: send}
spec:
  schedule: '${schedule}'
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: send
              image: ${baseImage}
              command: [bash, -ec, 'exec 3<>/dev/tcp/web/80; printf "POST ${route} HTTP/1.1\r\n\r\n" >&3; head -1 <&3']
`

const TEST = `
import { defineTest, exactlyOnce } from 'schism/test'
export default defineTest({
  compose: 'all.yaml',
  actions: { order: async (app, id) => void (await app.post('/orders/' + id)) },
  invariants: { 'each order is sent once': exactlyOnce('order', (app) => app.get('/')) },
  timeLimit: 4,
  rate: 10,
})`

const play = async (words: string, schedule: string, route: string) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-pods-'))
  writeFileSync(join(cwd, 'all.yaml'), writeManifests(schedule, route))
  writeFileSync(join(cwd, 'app.schism.js'), TEST)
  const { child, printed } = startSchism(words.split(' '), { cwd })
  const { exitCode } = await child
  const readLog = () => readFileSync(join(cwd, 'results/runs/latest/logs/send.log'), 'utf8')
  return { exitCode, text: printed().replaceAll(/\s+/g, ' '), readLog }
}

test.concurrent.each(['virtual-time', 'docker'])(
  'on %s, a sidecar shares localhost, and the test waits for the CronJob',
  async (backend) => {
    const words = `test --backend ${backend} --faults pause --seed 1`
    const { exitCode, text, readLog } = await play(words, '* * * * *', '/send')
    expect(exitCode, text).toBe(0)
    expect(readLog()).toContain('200 OK')
  },
)

test.concurrent('an effect is lost if the CronJob has run, and has not sent it', async () => {
  const { exitCode, text } = await play('test --backend virtual-time --faults none', '* * * * *', '/')
  expect(exitCode, text).toBe(1)
})

test.concurrent('an effect that waits for a rare CronJob makes the verdict unknown', async () => {
  const { exitCode, text } = await play('test --backend virtual-time --faults none', '0 3 * * *', '/send')
  expect([exitCode, text]).toEqual([2, expect.stringContaining('the job send had not run')])
})
