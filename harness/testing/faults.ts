/** For tests only: fake faults with configurable durations, and a recorder that keeps every event. */
import { z } from 'zod'
import type { EventInput, HistoryEvent } from '../../checkers/core/history/history.ts'
import type { FaultRecord, Observation } from '../../checkers/shared/fault-events.ts'
import { type Clock, seconds, sleep } from '../base/clock.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Fault } from '../plugin/fault.ts'
import type { Topology } from '../plugin/topology.ts'
import { resolveTargets, targets } from '../run/schedule/targets.ts'
import { makeStubCluster } from './loopback.ts'

const schema = z.strictObject({ targets })

/** How a test fault behaves. */
export interface FakeFaultBehaviour {
  readonly acts?: NonNullable<Fault['acts']>
  readonly replaces?: true
  /** How many seconds injecting and healing take. With `hang`, they never finish. */
  readonly injectS?: number | 'hang'
  readonly healS?: number | 'hang'
  /** Is called when an injection reaches its targets. */
  readonly onHit?: () => void
  /** If set, every injection fails with this message. */
  readonly refuses?: string
  /** Whether the nth injection takes effect. By default, all do. */
  readonly holds?: (nth: number) => boolean
  /** Whether the fault is gone after a heal, given the current time in seconds. By default, it always is. */
  readonly heals?: (nowS: number) => boolean
  /** Whether `heal` works, given the current time in seconds. Otherwise it throws. By default, it always works. */
  readonly canHeal?: (nowS: number) => boolean
  /** The fault refuses plans whose first target is this node. */
  readonly spares?: string
}

export const testFault = (clock: Clock, behaviour: FakeFaultBehaviour = {}): Fault => {
  const { acts, replaces, holds = () => true, heals = () => true, spares } = behaviour
  let injections = 0
  let held = true
  const take = (s: number | 'hang' = 0): Promise<void> =>
    s === 'hang' ? new Promise(() => {}) : sleep(clock, seconds(s))
  const fault: Fault<z.infer<typeof schema>, { readonly targets: readonly string[] }> = {
    summary: 'a fault of a test',
    schema,
    unknownNodes: () => [],
    needs: [],
    evidence: 'none',
    ...(acts === undefined ? {} : { acts }),
    ...(replaces === undefined ? {} : { replaces }),
    plan: (_, random) => ({ targets: [random.pick(['n1', 'n2', 'n3'])] }),
    refuses: (plan) => ([plan.targets].flat()[0] === spares ? `${spares} must stay` : undefined),
    inject: async (cluster, plan) => {
      held = holds(injections++)
      await take(behaviour.injectS)
      if (behaviour.refuses !== undefined) throw new Error(behaviour.refuses)
      const hit = await resolveTargets(cluster, plan.targets)
      behaviour.onHit?.()
      return { targets: hit, done: { targets: hit } }
    },
    observe: async () => ({ held, summary: held ? 'shown' : 'not shown' }),
    heal: async () => {
      await take(behaviour.healS)
      if (behaviour.canHeal?.(clock.now() / 1e9) === false) throw new Error('the node is down')
    },
    healed: async (_, { done }) => {
      const isGone = done.targets.length > 0 && heals(clock.now() / 1e9)
      return { held: isGone, summary: isGone ? 'gone' : 'still there' }
    },
  }
  return fault as unknown as Fault
}

export const testTopology = (size = 3, hasPrimaries = true): Topology => ({
  members: Array.from({ length: size }, (_, place) => ({
    name: `n${place + 1}`,
    role: 'server',
    serves: true,
  })),
  hasPrimaries,
})

/** A cluster of nodes that do nothing; `n1` is the primary. */
export const testCluster = (size = 3): Cluster => ({
  ...makeStubCluster(
    testTopology(size).members.map((member) => ({
      ...member,
      address: '',
      endpoint: (port) => ({ host: '', port }),
    })),
  ),
  primaries: async () => ['n1'],
})

/** Stores every event with its timestamp, and passes it to a listener. */
export class TestRecorder {
  readonly events: HistoryEvent[] = []

  constructor(
    private readonly clock: Clock,
    private readonly listen: (event: HistoryEvent) => void,
  ) {}

  recordFault(f: string, type: HistoryEvent['type'], value: FaultRecord, error?: string): HistoryEvent {
    return this.add({
      process: 'nemesis',
      type,
      f,
      value,
      ...(error === undefined ? {} : { error }),
    })
  }

  recordObservation(value: Observation): HistoryEvent {
    return this.add({ process: 'nemesis', type: 'info', f: 'observe', value })
  }

  /** Records an acknowledged client write. */
  ok(): HistoryEvent {
    return this.add({ process: 0, type: 'ok', f: 'write', value: 1 })
  }

  /** Returns one line per fault event, such as `3 inject kill#0`: time in seconds, phase, fault and episode. */
  testRun(): readonly string[] {
    return this.events.flatMap(({ f, value, time, type }) => {
      const record = value as FaultRecord
      if (f === 'observe' || typeof record !== 'object' || record === null) return []
      if (!('phase' in record)) return []
      const failed = type === 'fail' ? ' failed' : ''
      return [`${Math.round(time / 1e7) / 100} ${record.phase} ${f}#${record.episode}${failed}`]
    })
  }

  private add(event: EventInput): HistoryEvent {
    const placed = { ...event, index: this.events.length, time: this.clock.now() } as HistoryEvent
    this.events.push(placed)
    this.listen(placed)
    return placed
  }
}
