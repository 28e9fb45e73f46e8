/** For tests: runs a workload against a store in this process, with the real engine from the plan to the verdict. */

import { History, type HistoryEvent } from '../../checkers/core/history/history.ts'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { type Environment, type RunningCluster, realEnvironment } from '../../harness/backends/cluster.ts'
import { Scheduler } from '../../harness/backends/shared/simulated/scheduler.ts'
import type { Catalog } from '../../harness/base/catalog.ts'
import { type Clock, milliseconds, realClock, sleep } from '../../harness/base/clock.ts'
import {
  type ConsistencyModel,
  type OpenClient,
  type Random,
  random,
  type System,
  type Workload,
} from '../../harness/index.ts'
import { DEFAULT_CHECK_LIMITS, startLimits } from '../../harness/judge/limits.ts'
import { planWorkload } from '../../harness/judge/plan-workload.ts'
import { judgeHistory, withReasons } from '../../harness/judge/record.ts'
import { planRun } from '../../harness/run/plan.ts'
import type { RunRequest } from '../../harness/run/request.ts'
import { TestRun } from '../../harness/run/test-run.ts'
import { containerlessSystemFields } from '../../harness/targets/containerless.ts'
import type { Reason } from '../../results/contracts/outcome.ts'
import type { VerdictRecord } from '../../results/contracts/run.ts'
import type { CallHandler, World } from './mutants/store.ts'

/** `jittered` is virtual time on which each step takes as long as on a busy host, by a seeded chance. */
export type TimeMode = 'virtual' | 'jittered' | 'real'

export interface StoreRun {
  readonly catalog: Catalog
  readonly workload: Workload
  readonly promise: ConsistencyModel
  readonly time: TimeMode
  readonly open: (world: World) => CallHandler<never>
  /** Whatever is not here has its default. */
  readonly request?: Partial<RunRequest>
  /** Called when the main phase is over. */
  readonly onQuiet?: () => void
  /** Gets each event of the history. */
  readonly onEvent?: (event: HistoryEvent) => void
}

/**
 * How long a request, an answer or a step of a store takes: a call takes 0.1 ms, as on the supervisor's virtual time.
 */
const STEP_MS = 0.05

const members = ['n1', 'n2', 'n3'].map((name) => ({ name, role: 'server', serves: true }))

/** Most timers of a real host are a little late, and a few by the time slice of another process. */
const drawDelayMs = (chance: Random): number => chance.float() * (chance.int(1, 20) === 1 ? 20 : 1)

const createSystem = ({ workload, promise, open, time }: StoreRun, clock: Clock): System => {
  const chance = random(1).fork('jitter')
  const world: World = {
    now: () => clock.now() / 1e6,
    sleep: (ms = STEP_MS) => sleep(clock, milliseconds(ms + (time === 'jittered' ? drawDelayMs(chance) : 0))),
  }
  const serve = open(world)
  let processes = 0
  const openClient: OpenClient = async ({ node, session }) => {
    if (!session!.has('id')) session!.set('id', processes++)
    const caller = { id: session!.get('id') as number, node: node.name }
    return {
      async invoke(call) {
        await world.sleep()
        try {
          return await serve(call as never, caller)
        } finally {
          await world.sleep()
        }
      },
      close: async () => {},
    }
  }
  return {
    ...containerlessSystemFields,
    summary: 'a store in this process',
    version: '1',
    options: {},
    sizes: { default: members.length, allowed: [members.length] },
    members: () => members,
    ready: async () => {},
    clients: { [workload.client]: openClient },
    claims: () => ({ [workload.client]: { model: promise, says: 'this test' } }),
  }
}

const createEnvironment = (time: TimeMode): Environment => {
  const scheduler = new Scheduler()
  const clock = time === 'real' ? realClock() : scheduler
  const cluster: RunningCluster = {
    nodes: members.map((one) => ({
      ...one,
      address: one.name,
      endpoint: (port) => ({ host: one.name, port }),
    })),
    facts: {},
    uptimeMs: () => clock.now() / 1e6,
    sleep: (ms, signal) => sleep(clock, milliseconds(ms), signal),
    exec: () => Promise.reject(new Error('the store has no processes')),
    primaries: async () => [],
    awaitReady: async () => {},
    saveLogs: async () => {},
    down: async () => {},
  }
  const up = async () => cluster
  return time === 'real'
    ? realEnvironment({ up }, clock as ReturnType<typeof realClock>)
    : { clock, up, drive: (work) => scheduler.run(work) }
}

export const runStore = async (given: StoreRun): Promise<VerdictRecord> => {
  const environment = createEnvironment(given.time)
  const catalog = {
    ...given.catalog,
    systems: new Map([['store', createSystem(given, environment.clock)]]),
    workloads: new Map([['tested', given.workload]]),
  }
  const backend = given.time === 'real' ? 'hosts' : 'virtual-time'
  const request = {
    system: 'store',
    workload: 'tested',
    seed: 1,
    options: {},
    faults: [],
    backend,
  } as const
  const run = planRun({ ...request, ...given.request }, catalog)
  const events: HistoryEvent[] = []
  const problems: Reason[] = []
  const testRun = new TestRun({
    run,
    catalog,
    environment,
    log: { append: (event) => void events.push(event), flush: () => {}, close: () => {} },
    onReady: () => {},
    onEvent: (event) => {
      given.onEvent?.(event)
      if (fieldsOf(event.value).phase === 'recovery') given.onQuiet?.()
    },
    printLine: () => {},
    signal: new AbortController().signal,
  })
  await testRun.executeAndHeal((problem) => problems.push(problem))
  testRun.close()
  const { checkers } = planWorkload(run, given.workload)
  return withReasons(judgeHistory(run.id, History.from(events), checkers, startLimits(DEFAULT_CHECK_LIMITS)), problems)
}
