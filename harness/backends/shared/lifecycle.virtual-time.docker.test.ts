/** Both backends follow the stop signal and the health check of an image, and the grace period of a service. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { baseImage } from './engine/dockerfile.ts'

const cwd = createTestFolder({
  '.dockerignore': '*\n!server.pl',
  Dockerfile: `FROM ${baseImage}
    STOPSIGNAL SIGUSR1
    HEALTHCHECK --interval=200ms CMD test -e /tmp/up
    COPY server.pl /
    CMD ["perl", "/server.pl"]`,
  'server.pl': `use IO::Socket::INET;
    $SIG{USR1} = sub { warn 'got USR1' };
    my $server = IO::Socket::INET->new(LocalPort => 80, Listen => 9, ReuseAddr => 1);
    open my $up, '>', '/tmp/up';
    while (1) {
      my $client = $server->accept or next;
      sysread $client, my $request, 9999;
      print $client "HTTP/1.0 404 Not Found\\r\\n\\r\\n";
    }`,
  'compose.yaml': `services:
    seed: { build: ., healthcheck: { retries: 500 } }
    node: { build: ., stop_grace_period: 3s, mem_limit: 1g, depends_on: { seed: { condition: service_healthy } } }
    unused: { build: . }`,
  'plan.json': JSON.stringify({ episodes: [{ at: 1, for: 0.5, fault: 'stop', plan: { targets: 'all' } }] }),
})

test.each(['docker', 'virtual-time'])('on %s, a node stops as its image and its service say', async (backend) => {
  const system = '--compose compose.yaml --service node --client http --port 80'
  const words = `test ${system} -w register --rate 1 --plan plan.json --time-limit 2 --backend ${backend}`
  const { all } = await execa('node', [join(import.meta.dirname, '../../../bin/schism.mjs'), ...words.split(' ')], {
    cwd,
    all: true,
    reject: false,
  })
  expect(all).toContain('results/runs/')
  const read = (name: string): string => readFileSync(join(cwd, 'results/runs/latest', name), 'utf8')
  expect(read('logs/node.log'), all).toContain('got USR1')
  const [, afterMs] = /"by":"killed","afterMs":(\d+)/.exec(read('history.jsonl')) ?? []
  expect(Number(afterMs), all).toBeGreaterThanOrEqual(3000)
  if (backend === 'virtual-time') expect(afterMs).toBe('3000')
  expect(JSON.parse(read('verdict.json')).excuses).toMatchObject([
    { name: 'left-out-service', detail: 'unused' },
    { name: 'left-out-setting', detail: 'mem_limit of node' },
  ])
})
