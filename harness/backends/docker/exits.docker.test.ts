/** Tests how exits of a real container are classified: crashes, deliberate shutdowns, and exits caused by faults. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { listErrorReasons } from '../../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../../results/contracts/run.ts'
import { baseImage } from '../shared/engine/dockerfile.ts'

const bin = join(import.meta.dirname, '../../../bin/schism.mjs')

/**
 * A server that stores a set in a file and serves it over REST. Its first argument is Perl code to run before each
 * request.
 */
const server = String.raw`
use IO::Socket::INET;
my $listener = IO::Socket::INET->new(LocalPort => 8080, Listen => 50, ReuseAddr => 1);
$SIG{PIPE} = 'IGNORE';
$SIG{TERM} = sub { exit 0 };
while (my $client = $listener->accept) {
  my ($method, $path) = split ' ', <$client>;
  my $length = 0;
  while (<$client>) { $length = $1 if /^content-length: (\d+)/i; last if /^\r$/ }
  read $client, my $element, $length;
  $requests++;
  eval $ARGV[0];
  my $body = '';
  if ($method eq 'PUT') {
    # One file for each element, so that a full disk shows at once.
    open my $file, '>', "/data/$element.new" or die "stopping: $!\n";
    print $file 'x' x 4096;
    close $file or die "stopping: $!\n";
    rename "/data/$element.new", "/data/$element" or die "stopping: $!\n";
  } else { $body = '[' . join(',', map { m{/(\d+)$} } glob '/data/*') . ']' }
  print $client "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: ", length $body, "\r\n\r\n$body";
}`

const runTest = async (mistake: string, episodes: readonly object[], seconds = 5) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-exits-'))
  const command = ['perl', '-e', server, mistake].map((word) => word.replaceAll('$', '$$$$'))
  const service = { image: baseImage, command, expose: [8080], volumes: ['data:/data'] }
  writeFileSync(join(cwd, 'compose.yml'), JSON.stringify({ services: { n1: service }, volumes: { data: {} } }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const words = 'test --compose compose.yml --service n1 --client http -w set --plan plan.json'
  const argv = [bin, ...words.split(' '), '--time-limit', `${seconds}`, '--rate', '30', '--concurrency', '2']
  const { exitCode } = await execa('node', argv, { cwd, reject: false })
  const text = readFileSync(join(cwd, 'results/runs/latest/verdict.json'), 'utf8')
  const verdict = JSON.parse(text) as VerdictRecord
  return { exitCode, ...verdict, errors: listErrorReasons(verdict) }
}

const onNode = (at: number, fault: string, more = {}) => ({
  at,
  for: 1,
  fault,
  plan: { targets: ['n1'], ...more },
})

test('a container that exits on its own is reported as a crash, even if a later heal restarts it', async () => {
  const mistake = `if ($requests == 20 && mkdir '/data/crashed') { warn "panic: no log\\nbye\\n"; exit 2 }`
  expect(await runTest(mistake, [onNode(3.5, 'kill')])).toMatchObject({
    exitCode: 1,
    errors: [],
    anomalies: [{ type: 'crash', node: 'n1', summary: expect.stringMatching(/exit code 2.*panic: no log$/) }],
  })
})

test('a kill, a stop and an exit on a full disk are not crashes', async () => {
  const episodes = [onNode(0.5, 'kill'), onNode(2, 'stop', { graceMs: 2000 }), onNode(3.5, 'disk-full')]
  // Slow restarts delay the last fault. If it began just before the time limit, it would end before a write meets it.
  expect(await runTest('', episodes, 14)).toMatchObject({
    exitCode: 0,
    excuses: [
      { name: 'exit-after-local-fault', detail: expect.stringMatching(/^n1 ended .*No space left.*disk-full #3/) },
    ],
  })
})

test('a node that cannot start after a kill is reported as a crash', async () => {
  const mistake = `if ($requests == 1 && !mkdir '/data/lock') { warn "stale lock\\n"; exit 1 }`
  expect(await runTest(mistake, [onNode(1, 'kill')])).toMatchObject({
    exitCode: 1,
    errors: [],
    anomalies: [{ type: 'crash', summary: expect.stringContaining('stale lock') }],
  })
})
