/** A hunt blames a cache that is wrong just after its entries expire, and not carts that are meant to expire. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'

const root = join(import.meta.dirname, '../../..')

/** Has no timer. An item is missing from its 3599th second on, for LAPSE seconds. */
const SERVER = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
while ($c = $s->accept) { next unless ($method, $path) = split " ", <$c>; 1 while <$c> =~ /\\S/;
  $added{$path} = time if $method eq "PUT"; $late = time - $added{$path} - 3599;
  print $c "HTTP/1.1 200 OK\\r\\n\\r\\n", $late >= 0 && $late < $ENV{LAPSE} ? 0 : 1; close $c }`

const TEST = `import assert from 'node:assert'
import { defineTest } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  settle: 1,
  actions: {
    add: { run: (app, id) => app.put('/' + id), expires: false },
    look: {
      readOnly: true,
      input: ({ random, calls }) => random.pick(calls.filter((one) => one.action === 'add' && one.outcome === 'ok')).input,
      run: async (app, id) => assert(await app.get('/' + id), 'it is gone'),
    },
  },
})`

/** A login lasts for half an hour, and is possible only in the first two hours. */
const SHOP = `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 80, Listen => 99, ReuseAddr => 1);
while ($c = $s->accept) { next unless (undef, $path) = split " ", <$c>; 1 while <$c> =~ /\\S/;
  $isOk = $path eq "/login" ? time - $^T < 7200 : time - substr($path, 1) < 1800;
  print $c "HTTP/1.1 ", $isOk ? 200 : 401, " X\\r\\n\\r\\n", time; close $c }`

const SHOP_TEST = `import { defineTest } from 'schism/test'
export default defineTest({
  compose: 'compose.yaml',
  settle: 1,
  setup: (app) => app.post('/login'),
  actions: { buy: async (app) => void (await app.post('/' + app.setup)) },
})`

const createProject = (lapseS: number, server = SERVER, code = TEST) => {
  const cwd = mkdtempSync(join(tmpdir(), 'schism-ageing-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  const command = ['perl', '-e', server.replaceAll('$', '$$$$')]
  const api = { image: 'schism/base:bookworm', command, ports: ['80'], environment: { LAPSE: lapseS } }
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services: { api } }))
  writeFileSync(join(cwd, 'test.mjs'), code)
  mkdirSync(join(cwd, 'node_modules'))
  symlinkSync(root, join(cwd, 'node_modules/schism'))
  const run = async (line: string, exitCode: number): Promise<string> => {
    const argv = [join(root, 'bin/schism.mjs'), ...line.split(' ')]
    const { stdout, stderr, ...ended } = await execa('node', argv, { cwd, reject: false })
    expect(ended.exitCode, stdout + stderr).toBe(exitCode)
    return stdout.replaceAll(/\s+/g, ' ')
  }
  return { cwd, run }
}

test('a hunt finds a lapse after an hour', async () => {
  const output = await createProject(30).run('hunt test.mjs --seed 1 --jobs 1 --faults request:lose --shrink-runs 0', 1)
  expect(output).toMatch(/it is gone.*the system idled for 1 h/)
})

test.each([
  ['is a violation', 'false', 1, 'give it expires: true', 'idle'],
  ['is excused if the test says that it expires', 'true', 0, 'as if something was meant to expire', 'idle'],
  ['is excused also if only the warm start has added it', 'true', 0, 'as if something was meant to expire', 'warm'],
])('an item that is gone for good %s', async (_, expires, exitCode, says, start) => {
  const { cwd, run } = createProject(1e9, SERVER, TEST.replace('expires: false', `expires: ${expires}`))
  const all = ['add', 'look'].map((f, at) => ({ at, thread: 0, f, value: null, choices: { id: at + 1 } }))
  const plan = { start, episodes: [], calls: start === 'warm' ? all.slice(1) : all, idle: { at: 0.5, for: 3600 } }
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify(plan))
  const output = await run('test test.mjs --backend virtual-time --plan plan.json --time-limit 2', exitCode)
  expect(output).toContain(says)
})

test.each([
  ['gives the old system a fresh login', 3600, 0, /^(?!.*meant to expire).*idled for 1 h/],
  ['that fails leaves the run without a verdict', 86_400, 2, /after 24 h of idling, setting up .* failed/],
])('a setup after the idle time %s', async (_, forS, exitCode, says) => {
  const { cwd, run } = createProject(0, SHOP, SHOP_TEST)
  const [calls, idle] = [[{ at: 0.1, thread: 0, f: 'buy', value: 1 }], { at: 0, for: forS, beforeSetup: true }]
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes: [], calls, idle }))
  expect(await run('test test.mjs --backend virtual-time --plan plan.json --time-limit 2', exitCode)).toMatch(says)
})
