/** `schism check` on histories from other tools: options, limits and messages. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import type { Conclusion } from '../../results/contracts/outcome.ts'
import { commandIn } from '../testing/command.ts'
import { createEdnFolder, event, ok, staleRead } from '../testing/edn-files.ts'

const root = join(import.meta.dirname, '..', '..')
const { folder, schism, judged, file } = createEdnFolder()

/**
 * A compare-and-set fails although the register held the expected value. That is a violation only if failure means a
 * mismatch.
 */
const refused = file('refused.edn', [
  ok(0, 'write', '5'),
  event(0, 'invoke', 'cas', '[5 6]'),
  event(0, 'fail', 'cas', '[5 6]'),
  ok(0, 'read', 'nil', '5'),
])
const stale = file('stale.edn', staleRead)
const set = file('set.edn', [ok(0, 'add', '1'), ok(1, 'read', 'nil', '#{1}')])

describe('--html', () => {
  test('writes the report of a history file', async () => {
    const page = join(folder, 'stale.html')
    expect((await schism('check', stale, '--html', page)).exitCode).toBe(1)
    expect(readFileSync(page, 'utf8')).toContain('"outcome":"violation"')
  })

  test.each(['--quiet', '--model=register'])(
    'draws the longest order and the weaker levels with %s',
    async (option) => {
      const page = join(folder, 'explained.html')
      await schism('check', stale, option, '--html', page)
      expect(readFileSync(page, 'utf8')).toMatch(/"partial":\{.*"placement":\{/)
    },
  )

  test('keeps the verdict if the file cannot be written', async () => {
    const { exitCode, stderr } = await schism('check', set, '--json', '--html', join(folder, 'missing/set.html'))
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('could not write the report')])
  })

  test('never overwrites a history', async () => {
    expect((await schism('check', '--html', set, stale)).exitCode).toBe(254)
  })
})

test('the plan of a finding is refused, with the command that records its history', async () => {
  const plan = file('finding.json', [JSON.stringify({ violates: {}, version: 1 }, null, 2)])
  const { exitCode, stderr } = await schism('check', plan)
  expect([exitCode, stderr]).toEqual([254, expect.stringContaining(`"npx schism replay ${plan}"`)])
})

describe('a model with settings', () => {
  const valid = async (...args: string[]) => (await judged(...args)).results[0].valid

  test('takes its initial state from the options', async () => {
    const zero = file('zero.edn', [ok(0, 'read', 'nil', '0')])
    expect(await valid(zero, '-m', 'register')).toBe(false)
    expect(await valid(zero, '-m', 'register', '--initial', '0')).toBe(true)
    const keyed = file('zeros.edn', [ok(0, 'read', '[:x nil]', '[:x 0]'), ok(0, 'read', '[:y nil]', '[:y 1]')])
    expect(await valid(keyed, '-m', 'register', '--initial', '0', '--initial', 'y=1')).toBe(true)
    const maps = file('maps.edn', [ok(0, 'read', '[{:a 1 :b 2} nil]', '[{:a 1 :b 2} 7]')])
    expect(await valid(maps, '-m', 'register', '--initial', '{"b": 2, "a": 1}=7')).toBe(true)
  })

  test("treats a failed compare-and-set as an observation only if the format defines it so, unlike Jepsen's", async () => {
    expect(await valid(refused)).toBe(true)
    expect(await valid(refused, '--failed-cas', 'observe')).toBe(false)
    const own = join(folder, 'refused.jsonl')
    await schism('convert', refused, '--to', 'jsonl', '--output', own)
    expect(await valid(own)).toBe(true)
    writeFileSync(own, readFileSync(own, 'utf8').replace(/,"error":"[^"]*"/, ''))
    expect(await valid(own)).toBe(false)
    expect(await valid(own, '--failed-cas', 'drop')).toBe(true)
  })

  test('reads the observed value of a failed compare-and-set, in any format', async () => {
    const told = file('told.edn', [
      ok(0, 'write', '5'),
      event(0, 'invoke', 'cas', '[1 6]'),
      event(0, 'fail', 'cas', '[1 6 3]'),
      ok(0, 'read', 'nil', '5'),
    ])
    expect(await valid(told)).toBe(false)
    expect(await valid(told, '--failed-cas', 'drop')).toBe(true)
  })

  test('applies the rule for a failed compare-and-set to a failed dequeue too', async () => {
    const queue = file('queue.edn', [
      ok(0, 'enqueue', '1'),
      event(1, 'invoke', 'dequeue', 'nil'),
      event(1, 'fail', 'dequeue', 'nil'),
    ])
    expect(await valid(queue, '-m', 'total-queue')).toBe('unknown')
    const own = join(folder, 'queue.jsonl')
    await schism('convert', queue, '--to', 'jsonl', '--output', own)
    expect(await valid(own, '-m', 'total-queue')).toBe('unknown')
    writeFileSync(own, readFileSync(own, 'utf8').replace(/,"error":"[^"]*"/, ''))
    expect(await valid(own, '-m', 'total-queue')).toBe(false)
  })

  test('does not affect a checker with the same name as the model', async () => {
    const late = file('late-set.edn', [ok(0, 'add', '2'), ok(1, 'read', 'nil', '#{1}'), ok(1, 'read', 'nil', '#{1 2}')])
    const begun = [late, '-m', 'set', '--initial', '[1]']
    expect(await valid(late, '-m', 'set')).toBe(false)
    expect(await valid(...begun)).toBe(true)
    expect(await valid(...begun, '-c', 'linearizable')).toBe(false)
    const counter = file('counter.edn', [
      event(0, 'invoke', 'add', '[:a 2]'),
      ok(1, 'read', '[:a nil]', '[:a 5]'),
      ok(1, 'read', '[:a nil]', '[:a 3]'),
      event(0, 'ok', 'add', '[:a 2]'),
    ])
    expect(await valid(counter, '-m', 'counter', '--initial', 'a=3')).toBe(true)
    expect(await valid(counter, '-m', 'counter', '--initial', 'b=3')).toBe(false)
    const { stderr } = await schism('check', counter, '-m', 'counter', '--initial', '[1]')
    expect(stderr).toMatch(/--initial: initial state \[1\]: expected a whole number/)
  })

  test('adds a note if a violation depends on how failed operations are interpreted', async () => {
    const own = file('refused-again.jsonl', [
      '{"type":"invoke","process":0,"f":"write","value":5}',
      '{"type":"ok","process":0,"f":"write","value":5}',
      '{"type":"invoke","process":0,"f":"cas","value":[5,6]}',
      '{"type":"fail","process":0,"f":"cas","value":[5,6]}',
    ])
    const notes = async (...args: string[]) => (await judged(...args)).results[0].notes
    expect(await notes(own, '--model', 'cas-register')).toEqual([
      expect.stringMatching(/assumes that a compare-and-set which failed.*--failed-cas drop/),
    ])
    expect(await notes(own, '-m', 'cas-register', '--failed-cas', 'observe')).toEqual([])
    expect((await judged(stale)).results[0].notes.join()).not.toContain('--failed-cas')
  })
})

test('a history without a successful operation is unknown with every checker', async () => {
  const paths = [
    file('nemesis.edn', ['{:type :info, :f :kill, :value nil, :process :nemesis}']),
    file('failures.edn', [
      event(0, 'invoke', 'write', '1'),
      event(0, 'fail', 'write', '1'),
      event(0, 'invoke', 'read', 'nil'),
      event(0, 'info', 'read', 'nil'),
    ]),
  ]
  for (const args of [[], ['--model', 'register']]) {
    const { exitCode, results } = await judged(...paths, ...args)
    expect(results.map(({ reasons }: Conclusion) => reasons[0]!.message)).toEqual([
      'the history has no client operations',
      'none of its 2 operations succeeded',
    ])
    expect(exitCode).toBe(2)
  }
})

test('a missing input is a usage error', async () => {
  expect((await schism('check', '--json', '--')).exitCode).toBe(254)
})

describe('standard input', () => {
  const piped = (input: string, ...args: string[]) =>
    execa('node', [join(root, 'bin', 'schism.mjs'), ...args], { reject: false, input })

  test('is checked like a file', async () => {
    const { exitCode, stdout } = await piped(readFileSync(stale, 'utf8'), 'check', '-')
    expect(stdout).toMatch(/^VIOLATION/)
    expect(exitCode).toBe(1)
  })

  test('is converted like a file', async () => {
    const { stdout } = await piped(readFileSync(set, 'utf8'), 'convert', '-', '--to', 'jsonl')
    expect(stdout.split('\n')).toHaveLength(4)
  })

  test('is rejected if it is empty', async () => {
    const { exitCode, stderr } = await piped('', 'check', '-')
    expect(stderr).toMatch(/standard input: the file is empty/)
    expect(exitCode).toBe(254)
  })
})

describe('the default model', () => {
  const notes = async (...args: string[]) => (await judged(...args)).results[0].notes

  test('is inferred from the operations, with a note', async () => {
    expect(await notes(set)).toEqual([
      'model inferred from the operations: set; use --model to choose another (see "schism list")',
    ])
    expect(await notes(set, '--promise', 'sequential')).toEqual([
      expect.stringMatching(/^model inferred from the operations: set;/),
    ])
    expect(await notes(set, '--model', 'set')).toEqual([])
  })

  test('is multi-register for transactions that repeat a value, with a note that suggests rw-register', async () => {
    const path = file('moment.edn', [ok(0, 'txn', '[[:w 1 1] [:r 2 nil]]'), ok(0, 'txn', '[[:w 1 1]]')])
    const { stdout } = await schism('check', path)
    expect(stdout.replace(/\s+/g, ' ')).toContain(
      'note model inferred from the operations: multi-register; --model rw-register checks isolation levels',
    )
    const { stdout: other } = await schism('check', path, '--model', 'rw-register')
    expect(other).toMatch(/^VALID .*passed\s+the\s+rw-register\s+checker/s)
    expect(other).not.toContain('model inferred')
  })
})

describe('a violation that depends on assumptions', () => {
  test('suggests the initial value that the first reads returned', async () => {
    const path = file('began.edn', [ok(0, 'read', 'nil', '0'), ok(0, 'write', '4')])
    const { results, exitCode } = await judged(path)
    expect(exitCode).toBe(1)
    expect(results[0].notes.join()).toMatch(/--initial 0, which finds no violation/)
    expect((await judged(path, '--initial', '0')).exitCode).toBe(0)
  })

  test('is unknown if a weaker model fits the same operations and the user chose none', async () => {
    const path = file('unordered.edn', [ok(0, 'enqueue', '1'), ok(0, 'enqueue', '2'), ok(0, 'dequeue', 'nil', '2')])
    const { results, exitCode } = await judged(path)
    expect(exitCode).toBe(2)
    expect(results[0].reasons[0].message).toMatch(/--model queue finds a violation .*, --model total-queue finds none$/)
    expect((await judged(path, '--model', 'queue')).exitCode).toBe(1)
  })
})

describe('an option of a checker', () => {
  const overdrawn = file('overdrawn.edn', [ok(0, 'read', 'nil', '{0 12, 1 -2}')])
  const bank = ['--model', 'bank', overdrawn]

  test('can change the verdict', async () => {
    expect((await judged(...bank)).exitCode).toBe(1)
    expect((await judged('--option', 'negative=allowed', ...bank)).exitCode).toBe(0)
  })

  test.each([
    [['--option', 'negative=yes', ...bank], /--option negative=yes: expected refused or allowed/],
    [['--option', 'a=1', '--model', 'stats', overdrawn], /--option a: stats has no options/],
    [['--option', 'a=1', stale], /--option a: cas-register is a model, and only checkers have options/],
  ])('%s is refused', async (args, message) => {
    const { exitCode, stderr } = await schism('check', ...args)
    expect(stderr).toMatch(message)
    expect(exitCode).toBe(254)
  })
})

test('a set history with removals is checked by the set model, because the set checker cannot handle removals', async () => {
  const removed = file('removed.edn', [ok(0, 'add', '1'), ok(0, 'remove', '1'), ok(1, 'contains', '1', '[1 true]')])
  const { results } = await judged(removed)
  expect(Object.keys(results[0].checkers)).toEqual(['linearizable'])
})

describe('a witness', () => {
  test('is a linearization, or the longest partial one', async () => {
    const good = await judged(set, '--model', 'set', '--witness')
    expect(good.results[0].witness).toEqual({ valid: true, orders: [{ ops: [0, 2] }] })
    const bad = await judged(stale, '--witness')
    expect(bad.results[0].witness).toMatchObject({ valid: false, partial: { key: 'x' } })
  })

  test('is printed as JSON only', async () => {
    const { exitCode, stderr } = await schism('check', stale, '--witness')
    expect([exitCode, stderr]).toEqual([254, 'schism: --witness: only works with --json'])
  })
})

describe('schism check on several files', () => {
  test.each([
    [
      'an unknown level',
      ['--promise', 'linearisable'],
      /--promise linearisable: unknown; did you mean "linearizable"\?/,
    ],
    ['a checker as a level', ['--promise', 'stats'], /--promise stats: stats is a checker, not a promise/],
    [
      'a level of a checker',
      ['--model', 'stats', '--promise', 'sequential'],
      /--promise: only works with models, and stats is a checker/,
    ],
    [
      'an initial state of a checker',
      ['--model', 'stats', '--initial', '1'],
      /--initial: only works with models, and stats is a checker/,
    ],
    ['an initial state that is no JSON', ['--initial', '{'], /--initial \{: expected a JSON value/],
    [
      'an initial state that would be rounded',
      ['--initial', 'x=9007199254740993'],
      /the number 9007199254740993 is beyond 2\^53, .*: expected a string/,
    ],
    ['an unknown model', ['--model', 'regster'], /unknown model "regster"; did you mean "register"\?/],
  ])('exits with 254 and one error line for %s', async (_, args, message) => {
    const { exitCode, stderr, stdout } = await schism('check', refused, stale, ...args)
    expect(stderr).toMatch(message)
    expect(stderr.trim()).not.toContain('\n')
    expect(stdout).toBe('')
    expect(exitCode).toBe(254)
  })

  test('transactions with unknown micro-operations are refused', async () => {
    const path = file('increment.edn', [event(0, 'invoke', 'txn', '[[:inc 1 2]]')])
    const { exitCode, stderr } = await schism('check', path)
    expect(stderr).toMatch(
      /increment\.edn: cannot infer the model: the operations \(txn\) fit list-append, multi-register/,
    )
    expect(exitCode).toBe(254)
  })
})

describe('many files', () => {
  test('are checked in order, each with its own model', async () => {
    const paths = Array.from({ length: 12 }, (_, at) => [refused, stale, set][at % 3]!)
    const { results } = await judged(...paths)
    expect(results.map(({ input }: { input: string }) => input)).toEqual(paths)
    expect(results.map(({ valid }: { valid: unknown }) => valid).slice(0, 3)).toEqual([true, false, true])
  })

  test('end with the counts and the first violation, also if the last file is valid', async () => {
    const { stdout } = await schism('check', set, stale, set)
    const summary = ['3 histories: 2 valid, 1 violation, 0 unknown, no errors', `first violation: ${stale}`]
    expect(stdout.split('\n').slice(-2)).toEqual(summary)
  })

  test('get a headline each, and only the first violation gets its report, unless the output is verbose', async () => {
    const alone = (await schism('check', stale)).stdout
    expect(alone).toMatch(/^level +keeps /m)
    const headlines = (await schism('check', '--quiet', set, stale, stale)).stdout.split('\n\n')[0]
    const { stdout } = await schism('check', set, stale, stale)
    expect(stdout.slice(0, stdout.lastIndexOf('\n\n'))).toBe(`${headlines}\n\n${alone}`)
    const verbose = await schism('check', '--verbose', set, stale, stale)
    expect(verbose.stdout.match(/keeps \w+/g)).toHaveLength(2)
  })

  test('are still checked if an option does not fit one of them', async () => {
    const lists = file('lists.edn', [ok(0, 'txn', '[[:append 1 1]]')])
    const { exitCode, stdout, stderr } = await schism('check', lists, stale, '--promise', 'read-after-write')
    expect([exitCode, stderr]).toEqual([
      1,
      expect.stringContaining(`${lists}: --promise read-after-write: no isolation level`),
    ])
    expect(stdout).toContain('2 histories: 0 valid, 1 violation, 0 unknown, 1 error')
  })

  test('get one error if an option fits none of them', async () => {
    const { exitCode, stdout, stderr } = await schism('check', stale, stale, '--promise', 'linearisable')
    expect([exitCode, stdout, stderr.split('\n').length]).toEqual([254, '', 1])
  })

  test('are still checked if one file exceeds the memory limit', async () => {
    const lines = Array.from({ length: 150_000 }, (_, at) =>
      event(at, 'invoke', 'write', `[${at} "${'x'.repeat(200)}${at}"]`),
    )
    const large = file('large.edn', lines)
    const words = ['check', '--json', set, large, stale, set, '--memory', '32MB']
    const { stdout, exitCode } = await commandIn({ cwd: folder, isIsolated: true })(...words)
    const { results } = JSON.parse(stdout)
    expect(results.map(({ valid }: { valid: unknown }) => valid)).toEqual([true, 'unknown', false, true])
    expect(results[1].reasons[0].message).toMatch(/out of memory: the limit is 32 MiB/)
    expect(exitCode).toBe(1)
  })
})

test('checking a run folder also checks availability', async () => {
  const store = join(folder, 'runs')
  const options = ['--backend', 'sim', '--time-limit', '3', '--seed', '1', '--store', store]
  await schism('test', 'raft', '--workload', 'register', ...options)
  const run = join(store, 'latest')
  const [result] = (await judged(run)).results
  expect(Object.keys(result.checkers).toSorted()).toEqual(expect.arrayContaining(['availability', 'linearizable']))
  expect(result.checkers.availability.stats).toBeDefined()

  // Checking a run again preserves its infrastructure failure.
  const path = join(run, 'verdict.json')
  const reasons = [{ code: 'fault-failed', message: 'partition: a probe passed' }]
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), reasons }))
  for (let time = 0; time < 2; time++) {
    const again = await schism('check', run)
    expect(again.exitCode).toBe(253)
    expect(again.stdout).toContain('a probe passed')
  }
})
