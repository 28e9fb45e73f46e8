/** Whole simulated runs of a store that misbehaves in chosen ways, judged by the checkers of their plans. */
import { describe, expect, test } from 'vitest'
import { unlimited, type Verdict } from '../../checkers/core/checker.ts'
import { findObservations } from '../../checkers/shared/fault-events.ts'
import { listErrorReasons } from '../../results/contracts/outcome.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { loadCatalog, requirePlugIn } from '../base/catalog.ts'
import type { Call } from '../index.ts'
import { planWorkload } from '../judge/plan-workload.ts'
import type { OpenClient } from '../plugin/client.ts'
import type { StartProgram } from '../plugin/program.ts'
import type { System } from '../plugin/system.ts'
import { planRun } from './plan.ts'
import type { RunRequest } from './request.ts'
import { runInMemory } from './simulate.ts'

const builtIn = await loadCatalog()
const raft = requirePlugIn('system', builtIn.systems, 'raft')

/**
 * Called with each call and the simulated time in s. May return a wrong answer or throw; undefined lets the call
 * through.
 */
type Mistake = (call: Call, atS: number) => unknown

const withMistake =
  (open: OpenClient, mistake: Mistake): OpenClient =>
  async (context) => {
    const client = await open(context)
    return {
      close: () => client.close(),
      invoke: async (call, signal) => {
        await context.cluster.sleep(5)
        return mistake(call, context.cluster.uptimeMs() / 1000) ?? client.invoke(call, signal)
      },
    }
  }

/** For a workload without final reads and without writes: asks the client's own node who leads. */
const openStatus: OpenClient = async ({ cluster, node }) => {
  const conversation = await cluster.messages!.open(node.name)
  return {
    close: () => conversation.close(),
    invoke: async (_, signal) => {
      const { term, leader = null } = await conversation.request({ type: 'status' }, signal, 250)
      return { term, leader }
    },
  }
}

const claims: System['claims'] = (options) => {
  const known = raft.claims(options)
  return { ...known, leader: known.register! }
}

interface Setup extends Partial<RunRequest> {
  readonly mistake?: Mistake
  readonly changes?: Partial<System>
}

const judge = async ({ mistake = () => undefined, changes, ...asked }: Setup) => {
  const clients = Object.entries({ ...raft.clients, leader: openStatus }).map(([type, open]) => [
    type,
    withMistake(open as OpenClient, mistake),
  ])
  const system = { ...raft, claims, clients: Object.fromEntries(clients), ...changes }
  const catalog = { ...builtIn, systems: new Map([['raft', system]]) }
  const request = { system: 'raft', faults: [], options: {}, seed: 1, nodes: 3, timeLimitS: 4 }
  const run = planRun({ ...request, backend: 'sim', rate: 50, ...asked }, catalog)
  const { history, verdict } = await runInMemory(run, catalog)
  const problems = listErrorReasons(verdict)
  const { checkers } = planWorkload(run, requirePlugIn('workload', catalog.workloads, run.workload))
  const verdicts = Object.values(checkers).map((check) => check(history, unlimited))
  return { objections: [...new Set(verdicts.flatMap(objectionsOf))], verdicts, history, problems }
}

/** The types of anomalies, or the code of an unknown verdict. */
const objectionsOf = (verdict: Verdict): readonly string[] => {
  if (verdict.valid === true) return []
  return verdict.valid === false ? verdict.anomalies.map(({ type }) => type) : [verdict.code ?? 'undecided']
}

const refuse = (): never => {
  throw new Error('out of order')
}
const refuseAfter =
  (seconds: number): Mistake =>
  (_, atS) =>
    atS > seconds ? refuse() : undefined

test('a program that throws is reported as a crash, not as an infrastructure failure', async () => {
  const program: System['program'] = (...context) => {
    const start: StartProgram = raft.program!(...context)
    return (world) => {
      if (world.self === 'n2') world.after(2500, () => [].reduce(() => 0 as never))
      return start(world)
    }
  }
  const { verdicts, problems } = await judge({ changes: { program } })
  expect(problems).toEqual([])
  expect(verdicts[0]).toMatchObject({
    anomalies: [{ type: 'crash', node: 'n2', summary: expect.stringContaining('TypeError') }],
  })
})

test('a program that throws before the cluster is ready is an infrastructure problem', async () => {
  const { objections, problems } = await judge({ changes: { program: () => refuse } })
  expect(problems).toMatchObject([{ message: expect.stringContaining('out of order') }])
  expect(objections).not.toContain('crash')
})

test.each(['register', 'set'])('%s: a malformed answer is a violation', async (workload) => {
  const mistake: Mistake = ({ f }, atS) => (f === 'read' && atS > 2 ? 'rubbish' : undefined)
  expect((await judge({ workload, mistake })).objections[0]).toBe('malformed-answer')
})

test.each(['register', 'election'])('%s: a system that dies at the very end makes no progress', async (workload) => {
  const { history } = await judge({ workload })
  const [, recovery] = findObservations(history, 'phase')
  const { objections } = await judge({
    workload,
    mistake: refuseAfter(recovery!.time / 1e9 - 0.1),
  })
  expect(objections).toContain('no-progress')
})

test('final reads that all fail are repeated, so a system that recovers late is valid', async () => {
  const mistake: Mistake = (_, atS) => (atS > 4 && atS < 7 ? refuse() : undefined)
  expect((await judge({ workload: 'register', mistake })).objections).toEqual([])
})

describe('a scripted run', () => {
  const calls = [{ at: 0.1, thread: 0, f: 'write', key: 0, value: 1 }]
  const script = { workload: 'register', schedule: { episodes: [], calls } }

  test.each([
    ['is valid if a fault explains it', [{ at: 0.05, for: 0.5, fault: 'pause', plan: { targets: ['n1'] } }], []],
    ['is unknown without a fault', [], ['too-few-operations']],
  ])('whose only call failed %s', async (_, episodes, objections) => {
    let count = 0
    const mistake: Mistake = () => (count++ === 0 ? refuse() : undefined)
    const judged = await judge({ ...script, schedule: { episodes, calls }, mistake })
    expect(judged.objections).toEqual(objections)
  })

  test.each<[string, Mistake]>([
    ['everything', refuse],
    ['all writes', ({ f }) => (f === 'read' ? undefined : refuse())],
  ])('is not valid on a system that refuses %s', async (_, mistake) => {
    expect((await judge({ ...script, mistake })).objections).not.toEqual([])
  })
})

describe('planned faults', () => {
  const kill = { for: 0.5, fault: 'kill', plan: { targets: ['n1'] } }
  const judgePlan = (episodes: Schedule['episodes'], more: Setup = {}) => judge({ schedule: { episodes }, ...more })

  test('must all be injected, unless the run has lenientFaults set', async () => {
    const episodes = [{ ...kill, at: 1 }, { ...kill, when: { on: 'log', pattern: 'never printed' } } as const]
    expect((await judgePlan(episodes)).objections).toEqual(['fault-without-effect'])
    expect((await judgePlan(episodes, { lenientFaults: true })).objections).toEqual([])
  })

  test('keep the clients running past the time limit if they start late', async () => {
    const { objections, history } = await judge({
      template: 'flapping-leader:after=3,times=3',
      timeLimitS: 6,
    })
    expect(objections).toEqual([])
    const recovery = findObservations(history, 'phase')[1]!.time
    const calls = [...history.operations()].filter(({ invoke }) => invoke.time < recovery)
    expect(calls.at(-1)!.invoke.time).toBeGreaterThan(12e9)
  })

  test('a partition that cuts no link is a fault without effect', async () => {
    const plan = { shape: 'isolate', targets: 'all' }
    const { objections } = await judgePlan([{ at: 1, for: 1, fault: 'partition', plan }])
    expect(objections).toEqual(['fault-without-effect'])
  })

  test.each([
    ['together', ['fault partition #1: the cut links carried no traffic']],
    ['spread', []],
  ] as const)('a partition gets a warning only if its links were idle (placement: %s)', async (placement, expected) => {
    const plan = { shape: 'clients', targets: ['n3'] }
    const { history } = await judge({
      workload: 'election',
      placement,
      changes: { primaries: async () => [] },
      schedule: { episodes: [{ at: 1, for: 1, fault: 'partition', plan }] },
    })
    const warnings = findObservations(history, 'warning').map(({ message }) => message)
    expect(warnings.map((text) => text.split(',')[0])).toEqual(expected)
  })
})

test('idle clients make no call at the target until their time is over, while the others go on', async () => {
  const plan = { links: { of: ['n2'] }, ms: 5, jitterMs: 0, distribution: 'uniform' }
  const episodes = [{ at: 0.5, for: 0.5, fault: 'slow', plan, idleClients: 2 }]
  const { history } = await judge({ workload: 'set', schedule: { episodes } })
  const begun = findObservations(history, 'phase')[0]!.time
  const listNodes = (fromS: number, toS: number) => {
    const calls = [...history.operations()].map(({ invoke }) => invoke)
    const during = calls.filter(({ time }) => time > begun + fromS * 1e9 && time < begun + toS * 1e9)
    return [...new Set(during.map(({ node }) => node))].toSorted()
  }
  expect(listNodes(1.2, 2.49)).toEqual(['n1', 'n3'])
  expect(listNodes(2.49, 2.6)).toContain('n2')
})
