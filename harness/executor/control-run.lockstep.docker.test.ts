/** The same run without its faults tells a leaked lock from a stock that sells out, through the command line. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const root = join(import.meta.dirname, '../..')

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
  ['a stock that has sold out is valid', 1, 0, /^VALID/],
])('%s, also when the run is checked again', async (_, stock, exitCode, says) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-control-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  const command = ['perl', '-e', SERVER.replaceAll('$', '$$$$')]
  const api = {
    image: 'schism/base:bookworm',
    command,
    ports: ['80'],
    environment: { STOCK: stock },
  }
  const calls = [0.1, 1].map((at) => ({ at, thread: 0, f: 'buy', value: 1 }))
  const episodes = [{ at: 1.1, for: 0.5, fault: 'kill', plan: { targets: 'api' } }]
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { api } }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ calls, episodes }))
  writeFileSync(join(cwd, 'test.mjs'), TEST)
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/schism'))
  for (const line of [
    'test test.mjs --backend lockstep --plan plan.json --time-limit 3',
    'check results/runs/latest --plug-in test.mjs',
  ]) {
    const argv = [join(root, 'bin/schism.mjs'), ...line.split(' ')]
    const { stdout, stderr, ...ended } = await execa('node', argv, { cwd, reject: false })
    expect(ended.exitCode, stdout + stderr).toBe(exitCode)
    expect(stdout.replaceAll(/\s+/g, ' ')).toMatch(says)
  }
})
