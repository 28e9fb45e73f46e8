/** For fuzz tests: short histories that together exercise every checker and every model. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Checker } from '../../checkers/core/checker.ts'
import type { FaultRecord, Observation } from '../../checkers/shared/fault-events.ts'
import { parseHistoryLines } from '../../checkers/testing/histories.ts'
import { loadPlugIns } from '../base/catalog.ts'

const corpus = join(import.meta.dirname, '../../corpus')

/** The first events of a stored history. */
const readEvents = (path: string): readonly unknown[] =>
  readFileSync(join(corpus, path), 'utf8')
    .trimEnd()
    .split('\n')
    .slice(0, 60)
    .map((line) => JSON.parse(line) as unknown)

/**
 * Builds a sequential history in which two clients alternate. Each operation is `F ARGUMENT` or `F ARGUMENT => RESULT`.
 */
const sequence = (...operations: readonly string[]): readonly unknown[] => [
  ...parseHistoryLines(
    ...operations.flatMap((operation, place) => {
      const [call = '', result] = operation.split(' => ')
      const completion = result === undefined ? call : `${call.split(' ')[0]} ${result}`
      return [`${place % 2} invoke ${call}`, `${place % 2} ok ${completion}`]
    }),
  ),
]

/** Hand-written histories for the checkers and models that no finding covers. */
const written = {
  commands: sequence(
    'command {"send":["GET","a"],"expect":{"a":[1]}} => {"send":["GET","a"],"expect":{"a":[1]},"answer":{"a":[2]}}',
  ),
  counter: sequence('add 1', 'add 2', 'read => 3', 'read => 1'),
  kv: sequence('put@a "x"', 'append@a "y"', 'get@a => "xy"', 'get@a => "x"'),
  log: sequence(
    'assign [["a",0]]',
    'send [["send","a",1]] => [["send","a",[0,1]]]',
    'txn [["send","a",2],["poll"]] => [["send","a",[1,2]],["poll",{"a":[[0,1]]}]]',
    'poll [["poll"]] => [["poll",{"a":[[1,2],[0,1]]}]]',
    'commit [["a",1]]',
    'subscribe ["a"]',
  ),
  mutex: sequence('acquire', 'release', 'acquire', 'acquire'),
  'priority-queue': sequence('insert 2', 'insert 1', 'extract-min => 2', 'extract-min => 1'),
  queue: sequence('enqueue 1', 'enqueue 2', 'dequeue => 2', 'dequeue => 2', 'dequeue => null'),
  drain: sequence('enqueue 1', 'enqueue 2', 'enqueue 3', 'dequeue => 2', 'drain => [1,4]'),
  stack: sequence('push 1', 'push 2', 'pop => 1', 'pop => 2'),
  watch: sequence(
    'write {"changes":[["a",1]]} => {"changes":[["a",1]],"revision":2}',
    'write {"changes":[["a",2]]} => {"changes":[["a",2]],"revision":3}',
    'read => 3',
    'watch {"from":2} => {"from":2,"notices":[[3,[["a",2]]],[4]]}',
  ),
  lists: sequence(
    'txn [["append",1,1],["r",2,null]] => [["append",1,1],["r",2,[]]]',
    'txn [["append",2,1],["r",1,null]] => [["append",2,1],["r",1,[]]]',
    'txn [["r",1,null],["r",2,null]] => [["r",1,[1]],["r",2,[1]]]',
  ),
  rows: sequence(
    'txn [["w",1,1],["r",2,null]]',
    'txn [["w",2,1],["r",1,null]]',
    'txn [["r",1,null],["r",2,null]] => [["r",1,1],["r",2,null]]',
    'txn [["r",1,null],["r",2,null]] => [["r",1,null],["r",2,1]]',
  ),
}

const observations: readonly Observation[] = [
  { kind: 'phase', phase: 'recovery' },
  { kind: 'leader', term: 1, leader: 'n1' },
  { kind: 'clock', offsets: { n1: 3 } },
  { kind: 'storm', events: 1, withinMs: 1 },
  { kind: 'messages', refusals: { a: 1 }, all: 1, betweenServers: 1 },
  { kind: 'exit', node: 'n1', exitCode: 1, upMs: 1, logLine: 'panic' },
  { kind: 'malformed-answer', operation: 0, f: 'read', node: 'n1', message: 'a text' },
  { kind: 'setup', definitions: { t: 'CREATE TABLE t' } },
  { kind: 'sent', operation: 0, statements: ['SELECT FROM t'] },
  { kind: 'choices', operation: 0, choices: { id: 1 } },
  { kind: 'checked', invariant: 'it holds', right: [0], wrong: [], unmasked: [[0, null]] },
  {
    kind: 'action-probe',
    actions: [{ action: 'read', replica: 'n1', attempts: 9, successes: 0, failure: 'no' }],
  },
  { kind: 'control', working: ['read'] },
  { kind: 'reference', request: { calls: [], pausesS: [0], seedOffset: 0 }, result: 'it was not run' },
  { kind: 'unknown-host', node: 'n1', host: 'mail.test' },
  { kind: 'omitted', parts: ['post_start of web'] },
  { kind: 'left-out', excuse: 'left-out-service', parts: ['mail'] },
  { kind: 'outside-files', files: ['data/log'], inherited: [] },
  { kind: 'scheduled-job', node: 'send', ended: { hasSucceeded: true, upMs: 1 } },
  { kind: 'protocol-error', node: 'n1', message: 'printed a text' },
  { kind: 'assertion', node: 'n1', message: 'one leader', details: '{}', isFromSdk: true },
  { kind: 'log-report', node: 'n1', type: 'pattern', text: 'bad', match: 'bad', message: 'bad', count: 1, times: [1] },
  { kind: 'log-scan', lines: 1 },
  { kind: 'unread-log', reason: 'no node has /log' },
  { kind: 'log-lines', pattern: '/bad/', lines: [{ node: 'n1', text: 'bad' }] },
  { kind: 'logged-error', node: 'n1', logLine: 'error' },
  { kind: 'host', lateShare: 0, loadPerCore: 1 },
  { kind: 'outage', forMs: 1, isFinal: true },
  { kind: 'warning', message: 'late' },
  {
    kind: 'probe',
    nodes: { n1: { attempts: 99, answers: 0 } },
    lacksWrite: false,
    silentMs: 2,
    timeoutMs: 1,
  },
]

const evidence = { held: true, summary: 'shown' }
const records: readonly FaultRecord[] = [
  { phase: 'inject', episode: 0, planned: { targets: 'one' }, harm: 'damages-data' },
  {
    phase: 'injected',
    episode: 0,
    targets: ['n1'],
    done: {},
    installMs: 1,
    observeMs: 1,
    evidence,
  },
  { phase: 'healed', episode: 0, healMs: 1, observeMs: 1, evidence },
  { phase: 'skipped', episode: 1, planned: {}, reason: 'no trigger' },
]

/** A run in which the nemesis records everything that can go wrong. */
export const historyWithAllNemesisEvents: readonly unknown[] = [
  ...sequence('write 1', 'read => 1'),
  ...records.map((value) => ({ type: 'ok', process: 'nemesis', f: 'damage:bitflip', value })),
  ...observations.map((value) => ({ type: 'info', process: 'nemesis', f: 'observe', value })),
]

const findings = readdirSync(join(corpus, 'findings'), { recursive: true, encoding: 'utf8' })
  .filter((path) => path.endsWith('history.jsonl'))
  .toSorted()
  .map((path) => [path, readEvents(join('findings', path))] as const)

/** The events of each sample history, by name. */
export const sampleHistories: ReadonlyMap<string, readonly unknown[]> = new Map([
  ...Object.entries(written),
  ...findings,
])

/** Every checker with its defaults, every isolation level, and every consistency level with every model, by name. */
export const loadAllCheckers = async (): Promise<ReadonlyMap<string, Checker>> => {
  const models = await loadPlugIns('models')
  const all = new Map<string, Checker>()
  for (const [name, { check, against, isolation }] of await loadPlugIns('checkers')) {
    all.set(name, check)
    for (const level of isolation?.levels ?? [])
      all.set(`${name} at ${level}`, isolation!.at(level, isolation!.sources)!)
    for (const model of models.values()) {
      const checker = against?.(model)
      if (typeof checker === 'function') all.set(`${name} of ${model.name}`, checker)
    }
  }
  return all
}
