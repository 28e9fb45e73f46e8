/**
 * The same run without its faults tells a leaked lock from a stock that sells out, and a job from a server that cannot
 * restart.
 */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const root = join(import.meta.dirname, '../..')

/** Runs the text of a test, and then checks its run again. */
const expectVerdict = async (project: object, plan: object, text: string, exitCode: number, says: RegExp) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-control-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(project))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify(plan))
  writeFileSync(join(cwd, 'test.mjs'), text)
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/schism'))
  for (const line of [
    'test test.mjs --backend virtual-time --plan plan.json --time-limit 3',
    'check results/runs/latest --plug-in test.mjs',
  ]) {
    const argv = [join(root, 'bin/schism.mjs'), ...line.split(' ')]
    const { stdout, stderr, ...ended } = await execa('node', argv, { cwd, reject: false })
    expect(ended.exitCode, stdout + stderr).toBe(exitCode)
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(says)
  }
}

/** Holds a lock in a file while it sells an item. So a kill can leak the lock. */
const SERVER = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
while ($c = $s->accept) { next unless <$c>; 1 while <$c> =~ /\\S/; $status = 409;
  if (-s "/sold" < $ENV{STOCK} && mkdir "/lock") { select(undef, undef, undef, 0.3); system("echo >> /sold"); rmdir "/lock"; $status = 200 }
  print $c "HTTP/1.1 $status X\\r\\nconnection: close\\r\\n\\r\\n"; close $c }`

const TEST = `import { always, defineTest } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  actions: { buy: (app) => app.post('/') },
  invariants: { 'it answers': always('buy', () => true) },
})`

test.each([
  [
    'a leaked lock is a violation',
    1000,
    1,
    /the action buy was refused.*In the same run without faults, it still works/,
  ],
  ['a stock that has sold out is unknown without mayRunOut', 1, 2, /^UNKNOWN.* buy was refused.*mayRunOut/],
])('%s, also when the run is checked again', async (_, stock, exitCode, says) => {
  const command = ['perl', '-e', SERVER.replaceAll('$', '$$$$')]
  const api = {
    image: 'schism/base:bookworm',
    command,
    ports: ['80'],
    environment: { STOCK: stock },
  }
  const calls = [0.1, 1].map((at) => ({ at, thread: 0, f: 'buy', value: 1 }))
  const episodes = [{ at: 1.1, for: 0.5, fault: 'kill', plan: { targets: 'api' } }]
  await expectVerdict({ services: { api } }, { calls, episodes }, TEST, exitCode, says)
})

/** Counts the lines of /data/seeds. */
const COUNTER = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
while ($c = $s->accept) { next unless <$c>; 1 while <$c> =~ /\\S/;
  print $c "HTTP/1.1 200 OK\\r\\n\\r\\n", -s "/data/seeds" || 0; close $c }`

const SEEDED_ONCE = `import { always, defineTest } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  actions: { count: (app) => app.get('/') },
  invariants: { 'it is seeded once': always('count', (count) => count <= 1) },
})`

const ONCE = 'mkdir /data/once || exit 1'

test.each([
  ['a job that does its work twice', 'echo >> /data/seeds; sleep 2', 2, /loader is a job/],
  ['a job that refuses to run twice', `${ONCE}; sleep 2`, 2, /loader is a job/],
  ['a worker that cannot restart', `${ONCE}; exec sleep 999`, 1, /loader ended with exit code 1/],
])('the kill of %s that the test does not declare', async (_, script, exitCode, says) => {
  const common = { image: 'schism/base:bookworm', volumes: ['data:/data'] }
  const services = {
    api: { ...common, command: ['perl', '-e', COUNTER.replaceAll('$', '$$$$')], ports: ['80'] },
    loader: { ...common, command: ['sh', '-c', script] },
  }
  const episodes = [{ at: 0.3, for: 0.3, fault: 'kill', plan: { targets: 'loader' } }]
  await expectVerdict({ services, volumes: { data: {} } }, { episodes }, SEEDED_ONCE, exitCode, says)
})
