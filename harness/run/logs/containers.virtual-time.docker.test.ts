/** The output and the files of a compose application are judged and kept, in containers and on virtual time. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { baseImage } from '../../backends/shared/engine/dockerfile.ts'

const bin = join(import.meta.dirname, '../../../bin/schism.mjs')

/** A set over REST. Its first add prints a failed assertion, writes a log file, and leaves a link to the root. */
const server = String.raw`
use IO::Socket::INET;
my $listener = IO::Socket::INET->new(LocalPort => 8080, Listen => 50, ReuseAddr => 1);
while (my $client = $listener->accept) {
  my ($method) = split ' ', <$client>;
  my $length = 0;
  while (<$client>) { $length = $1 if /^content-length: (\d+)/i; last if /^\r$/ }
  read $client, my $element, $length;
  if ($method eq 'PUT' && push(@all, $element) == 1) {
    warn "Assertion failed: one is too many\n";
    mkdir '/tmp/log'; symlink '/', '/data/root';
    open my $log, '>', '/tmp/log/db'; print $log "ready\nreplica diverged\n";
    open my $wal, '>', '/data/wal'; print $wal "\0\1\2";
  }
  my $body = $method eq 'PUT' ? '' : '[' . join(',', @all) . ']';
  print $client "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ", length $body, "\r\n\r\n$body";
}`

test.each(['docker', 'virtual-time'])('logs fail a run, which keeps the named files, on %s', async (backend) => {
  const cwd = createTestFolder()
  const command = ['perl', '-e', server.replaceAll('$', '$$$$')]
  const n1 = { image: baseImage, command, expose: [8080], volumes: ['data:/data'] }
  writerIn(cwd)('compose.yml', JSON.stringify({ services: { n1 }, volumes: { data: {} } }))
  const words = `test --compose compose.yml --client http -w set --time-limit 2 --rate 30 --concurrency 1 --seed 1
    --backend ${backend} --fail-on-log diverged --log-files /tmp/log --keep-files /data`
  const { exitCode, all } = await execa('node', [bin, ...words.split(/\s+/)], { cwd, reject: false, all: true })
  expect(exitCode, all).toBe(1)
  const read = (path: string): string => readFileSync(join(cwd, 'results/runs/latest', path), 'utf8')
  expect((JSON.parse(read('verdict.json')) as VerdictRecord).anomalies.map(({ summary }) => summary)).toEqual([
    expect.stringMatching(/^n1 at [\d.]+ s: Assertion failed: one is too many$/),
    'n1 in /tmp/log/db: replica diverged',
  ])
  expect([read('files/n1/data/wal'), read('files/n1/tmp/log/db')]).toEqual(['\0\x01\x02', 'ready\nreplica diverged\n'])
  expect(existsSync(join(cwd, 'results/runs/latest/files/n1/data/root'))).toBe(false)
})
