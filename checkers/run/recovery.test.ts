import { describe, expect, test } from 'vitest'
import { unlimited } from '../core/checker.ts'
import type { LivenessProbe } from '../shared/fault-events.ts'
import { buildRunHistory, type Events, episode, observationEvents, phase, read } from '../testing/run-histories.ts'
import { createRecoveryChecker } from './recovery.ts'

const recoveryChecker = createRecoveryChecker({ isVirtualTime: false })

const judge = (...parts: readonly Events[]) =>
  recoveryChecker(buildRunHistory(phase(0, 'main'), phase(10, 'recovery'), ...parts), unlimited)

const [silent, serving] = [
  { attempts: 9, answers: 0 },
  { attempts: 9, answers: 1 },
]
const probe = (fields: Partial<LivenessProbe> = {}) =>
  observationEvents(70, {
    kind: 'probe',
    nodes: { n1: silent },
    lacksWrite: true,
    silentMs: 60_000,
    timeoutMs: 60_000,
    ...fields,
  })
const host = (lateShare: number, loadPerCore: number) => observationEvents(71, { kind: 'host', lateShare, loadPerCore })
const noProgress = { valid: false, anomalies: [{ type: 'no-progress' }] }

test('a system has recovered if it answers the probing operations at the end of the run', () => {
  expect(judge(probe({ nodes: { n1: silent, n2: serving }, lacksWrite: false })).valid).toBe(true)
})

test('without a probe, only an answer after the last heal shows a recovery', () => {
  expect(judge(read(11)).valid).toBe(true)
  expect(judge(read(1))).toMatchObject({ code: 'not-recovered' })
})

describe('a system that does not answer at the end', () => {
  test('is reported as no-progress if it answered earlier; the proof is its last answer and two failures', () => {
    const failures = [2, 3, 4].map((at) => read(at, { error: 'refused' }))
    expect(judge(read(1), ...failures, episode(5, 6), probe(), host(0.1, 4))).toMatchObject({
      anomalies: [{ type: 'no-progress', ops: [1, 3, 7], node: 'n1' }],
    })
  })

  test.each([
    ['too-few-operations', 'it never answered', [probe()]],
    ['not-recovered', 'the run did not wait long enough', [read(1), probe({ silentMs: 5000 })]],
    ['not-recovered', 'it answers reads but no writes', [read(1), probe({ nodes: { n1: serving } })]],
    ['not-recovered', 'a fault was not healed', [read(1), episode(2, 3, { isHealed: false }), probe()]],
    ['starved-host', 'the timers of the host were late', [read(1), probe(), host(0.5, 1)]],
    ['starved-host', 'the load on the host was high', [read(1), probe(), host(0, 20)]],
    ['faults-beyond-tolerance', 'data was damaged', [read(1), episode(2, 3, { harm: 'damages-data' }), probe()]],
    [
      'faults-beyond-tolerance',
      'a fault was forced',
      [read(1), episode(2, 3, { effects: { isForced: true } }), probe()],
    ],
  ])('is unknown (%s) if %s', (code, _, parts) => {
    expect(judge(...parts)).toMatchObject({ valid: 'unknown', code })
  })
})

describe('a system that is not ready at the end', () => {
  const unready = (afterMs: number) => observationEvents(69, { kind: 'unrecovered', afterMs, reason: '503' })
  const oneSilent = probe({ nodes: { n1: serving, n2: silent } })

  test('is reported as no-progress if one node also answers no client, and the summary quotes the log of that node', () => {
    const errors = ['n1', 'n2'].map((node) =>
      observationEvents(71, { kind: 'logged-error', node, logLine: `OSError on ${node}` }),
    )
    const verdict = judge(read(1), unready(60_000), oneSilent, ...errors)
    expect(verdict).toMatchObject(noProgress)
    expect(JSON.stringify(verdict)).toMatch(/n2 answered no client; the log of n2 says: OSError on n2/)
  })

  test('is unknown if a replica has not answered since its disk was full, while the others serve', () => {
    const parts = [read(1), episode(2, 3, { fault: 'disk-full', effects: { diskError: 'full' } }), unready(60_000)]
    const othersServe = probe({ nodes: { n1: silent, n2: serving } })
    expect(judge(...parts, othersServe)).toMatchObject({ valid: 'unknown', code: 'not-recovered' })
    expect(judge(...parts, read(4), othersServe)).toMatchObject(noProgress)
    expect(judge(...parts, oneSilent)).toMatchObject(noProgress)
    expect(judge(...parts, probe())).toMatchObject(noProgress)
  })

  test('is unknown (faults-beyond-tolerance) if a node exits after a fault that tears files', () => {
    const exit = observationEvents(11, { kind: 'exit', node: 'n1', exitCode: 1 })
    const verdict = judge(read(1), episode(2, 3, { harm: 'tears-data' }), exit, unready(500))
    expect(verdict).toMatchObject({ valid: 'unknown', code: 'faults-beyond-tolerance' })
  })

  test.each([
    ['every node serves', [unready(60_000), probe({ nodes: { n1: serving } })]],
    ['the run did not wait for the whole timeout', [unready(500), oneSilent]],
  ])('is unknown if %s', (_, parts) => {
    expect(judge(read(1), ...parts)).toMatchObject({ valid: 'unknown', code: 'not-recovered' })
  })
})

test('a node that stays silent after the last heal is a violation only on virtual time', () => {
  const fields = { nodes: { n1: silent, n2: serving }, silentNodes: ['n1'], lacksWrite: false }
  const parts = [read(1), observationEvents(10, { kind: 'recovered', afterMs: 0 }), probe(fields)]
  const history = buildRunHistory(phase(0, 'main'), phase(10, 'recovery'), ...parts)
  expect(createRecoveryChecker({ isVirtualTime: true })(history, unlimited)).toMatchObject(noProgress)
  expect(judge(...parts)).toMatchObject({ valid: 'unknown', code: 'not-recovered' })
})
