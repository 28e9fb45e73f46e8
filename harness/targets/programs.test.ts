/**
 * Maelstrom programs from the command line to the verdict: correct ones, wrong ones, and those that break the protocol.
 */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import { createTestFolder } from '../../results/testing/folders.ts'
import { withoutIsolation } from '../testing/built.ts'
import { commandIn } from '../testing/command.ts'
import { readGuideSection, runGuideStep } from '../testing/guide.ts'
import { requireToolchain } from '../testing/toolchains.ts'
import { starterLanguages } from './starts.ts'

const bin = join(import.meta.dirname, '../../bin/schism.mjs')
const cwd = createTestFolder()
const schism = commandIn({ cwd })

/** Writes a node that never replicates: correct as a single node, incorrect in a cluster of two. */
const writeNode = (mistake = ''): string => {
  const source = `
    let [ids, sum, requests] = [0, 0, 0]
    const [set, map] = [[], {}]
    const error = (code) => ({ type: 'error', code })
    const step = ([f, k, v]) => {
      if (f !== 'r') map[k] = f === 'w' ? v : [...(map[k] ?? []), v]
      return [f, k, f === 'r' ? (map[k] ?? null) : v]
    }
    const handlers = {
      echo: ({ echo }) => ({ echo }),
      generate: () => ({ id: ids++ }),
      add: ({ element, delta }) => void (delta === undefined ? set.push(element) : (sum += delta)),
      read: ({ key }) =>
        key === undefined ? { value: process.argv[2] === 'g-set' ? set : sum } : key in map ? { value: map[key] } : error(20),
      write: ({ key, value }) => void (map[key] = value),
      cas: ({ key, from, to }) => (map[key] === from ? void (map[key] = to) : error(key in map ? 22 : 20)),
      txn: ({ txn }) => ({ txn: txn.map(step) }),
      send: ({ key, msg }) => ({ offset: (map[key] ??= []).push([map[key].length, msg]) - 1 }),
      poll: ({ offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(([k, at]) => [k, map[k]?.slice(at) ?? []])) }),
      list_committed_offsets: () => ({ offsets: {} }),
    }
    require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
      const { src, dest, body } = JSON.parse(line)
      const answer = { type: body.type + '_ok', in_reply_to: body.msg_id, ...handlers[body.type]?.(body) }
      const reply = () => console.log(JSON.stringify({ src: dest, dest: src, body: answer }))
      requests++
      ${mistake}
      reply()
    })`
  writeFileSync(join(cwd, 'alone.cjs'), source)
  return './alone.cjs'
}

const realTime = ' --backend programs'

const run = async (program: string, words: string) => {
  const { exitCode, stdout, stderr } = await schism(
    'test',
    '--bin',
    program,
    ...`--time-limit 1 --rate 200 --seed 1 --quiet ${words}`.split(' '),
  )
  return `${exitCode} ${stdout}${stderr}`.replaceAll(/\s+/g, ' ')
}

test.each([
  ['unique-ids', '', 'duplicated'],
  ['g-set -o settle=1ms', '', 'divergence|lost'],
  ['g-counter -o settle=1ms', '', 'too-low'],
  ['pn-counter -o settle=1ms', '', 'too-low|too-high'],
  ['lin-kv', '', 'stale-read|nonlinearizable'],
  ['txn-list-append', '', 'found by list-append'],
  ['txn-rw-register', '', 'found by rw-register'],
  ['kafka -o settle=1ms', ' -o read-ms=300', 'inconsistent-offsets'],
])(
  'the %s workload passes with one node, and fails with two nodes that do not replicate',
  async (workload, hurry, anomaly) => {
    const program = `${writeNode()} ${workload}`
    expect(await run(program, `-w ${workload} --node-count 1 --availability total`)).toMatch(/^0 VALID/)
    expect(await run(program, `-w ${workload} --node-count 2 --concurrency 2n${hurry}`)).toMatch(
      new RegExp(`^1 VIOLATION .*(${anomaly})`, 's'),
    )
  },
)

test('a node that ignores the topology is a set-up error', async () => {
  expect(await run(writeNode('if (body.type === "topology") return'), '-w broadcast --node-count 1')).toMatch(
    /^253 SET-UP ERROR .*expected topology_ok/,
  )
})

test.each([
  [
    'prints garbage',
    'if (requests > 3) console.log("oops")',
    '',
    /^1 .*n0 printed 'oops': expected one JSON.* found protocol-error/,
  ],
  [
    'exits at the start',
    'console.error("no config"); process.exit(3)',
    '',
    /^253 SET-UP ERROR n0 ended with exit code 3;.* 'no config'/,
  ],
  ['prints half a line', 'process.stdout.write("{"); process.exit()', '', /^253 .*n0 ended.*half a line.*'\{'/],
  ['prints 100 MB', 'console.log("x".repeat(1e8))', '', /^253 .*n0 printed a line of more than 16 MB/],
  ['does not answer init', 'return', ' -o init-ms=300', /^253 .*n0 did not answer init/],
  ['sends a malformed reply', 'delete answer.echo', '', /^1 .*echo_ok.*expected another echo.* found malformed-answer/],
  [
    'gives a wrong answer and then crashes',
    'answer.echo = 1; if (requests > 5) throw 1',
    '',
    /^1 .*crashed: n0 ended.* found crash .*wrong-echo/,
  ],
  ['does not answer', 'if (requests > 1) return', ' --operation-timeout 0.3', /^2 .*n0 answered none of its/],
  ['has no name', 'console.log(JSON.stringify({ src: "", dest, body }))', '', /^253 .*"n0", as "src"/],
  ['adds an extra field to its reply', 'answer.more = 1', '', /^0 .*extra field 'more', which Maelstrom would refuse/],
  ['refuses', 'if (requests === 2) answer.type = "error"', ' --availability total', /^1 .* also unavailable /],
  [
    'answers twice, and ignores SIGTERM',
    'if (requests === 2) reply(), process.on("SIGTERM", () => {}), setInterval(() => {}, 1000)',
    '',
    /^0 .*n0 answered request 1 of c\d twice.*n0 ignored SIGTERM/,
  ],
])('schism diagnoses a program that %s', async (_, mistake, more, expected) => {
  expect(await run(writeNode(mistake), `-w echo --nodes 1${more}`)).toMatch(expected)
})

test('a run in real time is valid, and its command asks for real time again', async () => {
  expect(await run(writeNode(), `-w echo --nodes 1${realTime}`)).toMatch(/^0 VALID/)
  const { command } = JSON.parse(readFileSync(join(cwd, 'results/runs/latest/run.json'), 'utf8'))
  expect(command).toContain(realTime)
})

test('kafka: messages that no poll ever returns are a violation', async () => {
  expect(await run(writeNode('answer.msgs = {}'), '-w kafka --nodes 1 -o settle=1ms -o read-ms=2000')).toMatch(
    /^1 VIOLATION .*unseen/,
  )
})

test.each([
  ['loses the messages of later keys', 'if (body.key > 20) delete map[body.key]', /^1 VIOLATION/],
  [
    'returns one message at a time, and knows no committed offsets',
    `for (const log of Object.values(answer.msgs ?? {})) log.splice(1)
     if (answer.offsets && requests % 2) Object.assign(answer, error(20))`,
    /^0 VALID/,
  ],
])('the kafka workload correctly judges a program that %s', async (_, mistake, expected) => {
  const words = '-w kafka --nodes 1 --max-writes-per-key 3 -o settle=1ms -o read-ms=1000'
  expect(await run(writeNode(mistake), words)).toMatch(expected)
})

test('messages sent before the final reads are counted, and a service ignores unknown message types', async () => {
  const late = `if (requests === 1) setTimeout(() => {
    for (let nth = 0; nth < 100; nth++) console.log(JSON.stringify({ src: dest, dest: 'lin-kv', body: { type: 'error' } }))
  }, 2000)`
  const words = 'test -w g-set --nodes n1 --time-limit 1 -o settle=3s --json --bin'.split(' ')
  await schism(...words, writeNode(late), 'g-set')
  const read = (name: string) => readFileSync(join(cwd, 'results/runs/latest', name), 'utf8')
  const operations = read('history.jsonl').match(/"invoke"/g)!.length
  const { messagesPerOp } = JSON.parse(read('verdict.json')).checkers.performance.stats
  expect(messagesPerOp).toBeCloseTo(100 / operations, 2)
})

test.each(['', realTime])('the error for a script names its missing interpreter%s', async (more) => {
  writeFileSync(join(cwd, 'script'), '#!/nowhere/cobol\n', { mode: 0o755 })
  expect(await run('./script', `-w echo --nodes 1${more}`)).toMatch(/^253 .*interpreter \/nowhere\/cobol/)
})

test('a hunt in real time prints a command that repeats its violation', async () => {
  const words = `hunt -w unique-ids --nodes 2 --time-limit 1 -f none --shrink-runs 0${realTime} --program`.split(' ')
  const { stdout } = await schism(...words, writeNode())
  const command = /^repeat +npx schism (.*)/m.exec(stdout)![1]!
  expect((await schism(...command.split(' '))).stdout).toMatch(/^VIOLATION .*one ID twice/)
})

test.each(['', realTime])('a node keeps its files after a kill, and stops running during a pause%s', async (more) => {
  const counting = `
    const file = process.env.SCHISM_DATA + '/starts'
    if (requests === 1) require('fs').appendFileSync(file, 'x'), ids = 1e6 * require('fs').statSync(file).size`
  const episodes = ['pause', 'kill'].map((fault, nth) => ({
    at: 0.1 + 0.4 * nth,
    for: 0.2,
    fault,
    plan: { targets: ['n0'] },
  }))
  writeFileSync(join(cwd, 'plan.json'), JSON.stringify({ episodes }))
  const words = `test -w unique-ids --nodes 1 --time-limit 4 --plan plan.json${more} --program`.split(' ')
  const { stdout, stderr } = await schism(...words, writeNode(`${counting}, console.error('start', ids / 1e6)`))
  expect(stdout + stderr).toMatch(/1 of 1 nodes frozen/)
  expect(readFileSync(join(cwd, 'results/runs/latest/logs/n0.log'), 'utf8')).toMatch(/start 1\n.*start 2/)
})

// Under the supervisor, a node does not know its process ID on the host.
test('all nodes in real time exit when the schism process is killed', async () => {
  const file = join(createTestFolder(), 'pid')
  const program = writeNode(
    `setInterval(() => {}, 1e3); require('fs').writeFileSync('${file}', '' + process.pid); return`,
  )
  const words = `test -w echo --nodes 1${realTime} --program`.split(' ')
  const running = execa('node', [bin, ...words, program], {
    cwd,
    reject: false,
  })
  const readPid = () => readFileSync(file, 'utf8')
  await expect.poll(readPid, { timeout: 120_000 }).toMatch(/\d/)
  running.kill('SIGKILL')
  const readCommand = async () => (await execa('cat', [`/proc/${readPid()}/cmdline`], { reject: false })).stdout
  await expect.poll(readCommand).toBe('')
})

describe('the example program in', () => {
  test.for([
    ['javascript', 'node --version'],
    ['python', 'python3 --version'],
    ['go', 'go version'],
    ['rust', 'rustc --version'],
  ] as const)('%s survives lost messages', async ([language, probe], context) => {
    await requireToolchain(context, probe)
    const { files, next } = starterLanguages.program![language]!
    const file = files[0]!
    await schism('init', 'program', '--language', language)
    expect(readFileSync(join(cwd, file), 'utf8').split('\n').length).toBeLessThanOrEqual(60)
    for (const command of next.slice(0, -1)) await execa(command, { shell: true, cwd })
    const program = /--program (\S+)/.exec(next.at(-1)!)![1]!
    expect(await run(program, '-w broadcast --nodes 2 -f loss --lenient-faults -o read-early=yes')).toMatch(
      /set: valid/,
    )
  })
})

test('every code block in the guide for users of Maelstrom works', async () => {
  const folder = join(cwd, 'guide')
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true })
  symlinkSync(bin, join(folder, 'node_modules/.bin/schism'))
  const steps = readGuideSection('guides/coming-from.md', 'Maelstrom')
  expect(steps).toHaveLength(6)
  for (const step of steps) await withoutIsolation(() => runGuideStep(step, folder))
})

test.for([
  { tool: 'Jepsen', count: 4 },
  { tool: 'Porcupine', count: 3 },
])('every code block in the guide for users of $tool works', async ({ tool, count }) => {
  const folder = join(cwd, `coming-from-${tool}`)
  mkdirSync(folder)
  const steps = readGuideSection('guides/coming-from.md', tool)
  expect(steps).toHaveLength(count)
  for (const step of steps) await runGuideStep({ ...step, place: 'this process' }, folder)
})

test('final reads find a transaction that a restart has lost', async () => {
  const calls = [{ at: 0.1, thread: 0, f: 'txn', value: [['append', 0, 1]] }]
  const episodes = [{ at: 0.5, for: 0.1, fault: 'kill', plan: { targets: 'all' } }]
  writeFileSync(join(cwd, 'lost.json'), JSON.stringify({ calls, episodes }))
  expect(await run(writeNode(), '-w txn-list-append --node-count 1 --plan lost.json')).toMatch(
    /^1 VIOLATION .*found by list-append/,
  )
})
