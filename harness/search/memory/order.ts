/** Which cases of a systematic search a hunt takes, and which first. */
import type { HuntOrder } from '../../../results/contracts/hunt-memory.ts'
import { computeDigest } from '../../base/digest.ts'
import type { ChooserOptions } from '../hunt/strategies.ts'
import { type Priorities, type Task, toGoalKey } from '../sweep/agenda.ts'

/** More than all other parts of a rank together. */
const RANK_PER_GENERATION = 1000
const SEEDS_PER_SHARD = 10_000_000

const nameCase = ({ goal }: Task): string => computeDigest(toGoalKey(goal))
const namePlace = ({ goal }: Task): string => computeDigest(goal.place)
const nameCode = ({ code }: Task): readonly string[] => (code === undefined ? [] : [computeDigest(code)])

/**
 * Within a level, new places come first, then the untried faults of known places, and then those tried longest ago.
 * A step that causes the same requests as before has known places, so its probe waits too.
 * @param order gets the cases that are done
 */
export const orderByAge = (order: HuntOrder): Priorities => {
  const before = { ...order.tried }
  const findAge = (task: Task): number => (namePlace(task) in before ? 1 + (before[nameCase(task)] ?? 0) : 0)
  return {
    weigh: (task) =>
      RANK_PER_GENERATION *
      (task.kind === 'probe' ? nameCode(task).filter((name) => name in before).length : findAge(task)),
    onDone(task) {
      for (const name of task.kind === 'probe' ? nameCode(task) : [namePlace(task), nameCase(task)])
        order.tried[name] = order.generation
    },
  }
}

/** The first shard has the index 1. */
export interface Shard {
  readonly index: number
  readonly of: number
}

/** All shards look for places. Each single fault belongs to one of them, and so do the second faults that follow it. */
export const restrictToShard = (
  { index, of }: Shard = { index: 1, of: 1 },
  priorities: Priorities = { weigh: () => 0 },
): Pick<ChooserOptions, 'priorities' | 'seedOffset' | 'sampleSeed' | 'isShard'> => {
  const isOwn = (task: Task): boolean =>
    task.kind === 'probe' || task.level === 3 || Number.parseInt(nameCase(task).slice(0, 8), 16) % of === index - 1
  return {
    priorities: { ...priorities, weigh: (task) => (isOwn(task) ? priorities.weigh(task) : undefined) },
    seedOffset: (index - 1) * SEEDS_PER_SHARD,
    ...(of > 1 && { sampleSeed: 1, isShard: true }),
  }
}
