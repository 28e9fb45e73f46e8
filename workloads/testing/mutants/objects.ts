/** For tests: registers, sets, queues, counters and other single objects, each with a mutant for each rule. */
import type { FileMutation } from '../../../checkers/data-types/file-contents.ts'
import {
  type Call,
  DefiniteError,
  type DirectoryCall,
  type ElectionCall,
  type FileCall,
  type LockCall,
  type ObjectCall,
  type QueueCall,
  Refused,
  type RemovableSetCall,
  type SetCall,
  type WatchedRegisterCall,
} from '../../../harness/index.ts'
import { type Caller, every, lazyMap, NEVER_WRITTEN_VALUE, type Store, type World } from './store.ts'

type Value = number | null

/** The rules that a replica breaks if it sometimes answers from the past. */
const BROKEN_BY_LAG = [
  'stale-read',
  'too-stale',
  'monotonic-reads',
  'sequential',
  'causal',
  'consistent-prefix',
  'monotonic-writes',
  'writes-follow-reads',
  'pram',
]

/**
 * A register that keeps its first two writes open. Meanwhile, reads return the first, the second and the first again.
 */
const createFlickeringRegister = (world: World) => {
  const written: Value[] = []
  let phase = 0
  let isEnding = false
  // Reads of different phases must not overlap. Several short sleeps outlast a read even on a busy host.
  const endPhase = async (): Promise<void> => {
    isEnding = true
    for (let left = 5; left > 0; left--) await world.sleep(2)
    phase++
    isEnding = false
  }
  return async ({ f, value }: ObjectCall): Promise<unknown> => {
    if (f === 'read' && written.length === 2) {
      if (phase < 3 && !isEnding) void endPhase()
      return written[phase === 1 ? 1 : 0]
    }
    if (f !== 'write' || written.length === 2) throw new DefiniteError('busy')
    written.push(value)
    for (let left = 200; left > 0 && phase < 3; left--) await world.sleep(10)
    return value
  }
}

export const registers: Store<ObjectCall> = (world, bug) => {
  const flicker = createFlickeringRegister(world)
  const versionsOf = lazyMap<{ value: Value; by?: number }[]>(() => [{ value: null }])
  const isTurn = every(5)
  const read = (key: unknown, { id, node }: Caller): Value | string => {
    const versions = versionsOf(key)
    if (bug === 'phantom' && isTurn()) return NEVER_WRITTEN_VALUE
    if (bug === 'malformed-answer' && isTurn()) return 'rubbish'
    if (bug === 'read-your-writes') return versions.findLast(({ by }) => by !== id)!.value
    const isBehind =
      bug === 'lost' || (bug === 'divergence' && node === 'n3') || (BROKEN_BY_LAG.includes(bug!) && isTurn())
    return versions.at(isBehind ? 0 : -1)!.value
  }
  return async ({ f, key, value }, caller) => {
    if (bug === 'no-progress' && world.now() > 1000) throw new Error('unavailable')
    if (bug === 'linearizable' && key === 1) return flicker({ f, value } as ObjectCall)
    if (f === 'read') return read(key, caller)
    const [from, to] = f === 'cas' ? value : [undefined, value]
    const saw = versionsOf(key).at(-1)!.value
    const isBlind = bug === (to === null ? 'conditional-delete' : 'false-condition')
    if (f === 'cas' && saw !== from && !isBlind) throw new Refused([from, to, saw])
    if (f === 'cas' && bug === 'true-condition' && isTurn()) throw new Refused([from, to])
    versionsOf(key).push({ value: to, by: caller.id })
    return value
  }
}

export const watchedRegisters: Store<WatchedRegisterCall> = (_, bug) => {
  const registerOf = lazyMap(() => ({ value: null as Value, notifications: 0 }))
  return ({ f, key, value }, { id }) => {
    const register = registerOf(key)
    if (f === 'read') return { ...register, session: id }
    register.value = value
    if (bug !== 'late-notification') register.notifications++
    return value
  }
}

/** The mutants that reorder a set stop at this size, so that its final reads are right. */
const MAX_REORDERED = 420

export const sets: Store<SetCall> = (_, bug) => {
  const adds: { readonly element: number; readonly by: number }[] = []
  /** The number of adds at the last read of each client. */
  const seen = new Map<number, number>()
  let reads = 0
  let hasRepeated = false
  const findHidden = ({ id, node }: Caller): ((by: number, nth: number) => boolean) => {
    const known = seen.get(id) ?? 0
    const [firstReader] = seen.keys()
    const firstNews = adds.findIndex(({ by }, nth) => by !== id && nth >= known)
    const third = adds.find(({ by }) => by !== id && by !== firstReader)?.by
    const isFirstRepeat = known > 10 && !hasRepeated
    const turn = reads++
    hasRepeated ||= isFirstRepeat
    const lasting: Record<string, (by: number, nth: number) => boolean> = {
      lost: (_, nth) => nth === 3,
      divergence: (_, nth) => nth === 3 && node === 'n3',
      'monotonic-reads': (by) => isFirstRepeat && by !== id,
    }
    const passing: typeof lasting = {
      'stale-read': () => true,
      'causal-reverse': (_, nth) => nth === 0,
      'long-fork': (_, nth) => nth === turn % 2,
      'read-your-writes': (by) => by === id,
      'monotonic-writes': (_, nth) => nth === firstNews,
      // The reader misses the adds of a third client, which other clients had seen before their later adds.
      'writes-follow-reads': (by, nth) => by === third && nth >= known,
    }
    seen.set(id, adds.length)
    return { ...lasting, ...(adds.length < MAX_REORDERED && passing) }[bug!] ?? (() => false)
  }
  return ({ f, value }, caller) => {
    if (f === 'add') return void adds.push({ element: value, by: caller.id })
    const isHidden = findHidden(caller)
    const elements = adds.filter(({ by }, nth) => !isHidden(by, nth)).map(({ element }) => element)
    if (bug === 'phantom') elements.push(NEVER_WRITTEN_VALUE)
    return bug === 'duplicated' ? [...elements, ...elements.slice(0, 1)] : elements
  }
}

export const removableSets: Store<RemovableSetCall> = (_, bug) => {
  const elements = new Set<number>()
  return ({ f, value }, { node }) => {
    if (f === 'add' && bug !== 'lost') elements.add(value)
    if (f === 'remove' && bug !== 'resurrected') elements.delete(value)
    if (f !== 'read') return value
    const all = [...elements]
    if (bug === 'divergence' && node === 'n3') return []
    return [...all, ...(bug === 'phantom' ? [NEVER_WRITTEN_VALUE] : []), ...(bug === 'duplicated' ? all : [])]
  }
}

export const queues: Store<QueueCall> = (world, bug) => {
  const queue: number[] = []
  const isTurn = every(50)
  return async ({ f, value }) => {
    if (f === 'dequeue' && bug === 'linearizable') {
      const [head = null] = queue
      await world.sleep()
      if (queue[0] === head) queue.shift()
      return head
    }
    if (f === 'dequeue') return bug === 'wrong-result' && isTurn() ? NEVER_WRITTEN_VALUE : (queue.shift() ?? null)
    const wrong: Record<string, number[]> = {
      lost: [],
      phantom: [value, NEVER_WRITTEN_VALUE],
      duplicated: [value, value],
    }
    queue.push(...((isTurn() && wrong[bug!]) || [value]))
    return value
  }
}

export const counters: Store<Call> = (_, bug) => {
  let sum = 0
  return ({ f, value }) => {
    if (f === 'add') sum += value as number
    return f === 'add' ? value : sum + ({ 'too-low': -NEVER_WRITTEN_VALUE, 'too-high': NEVER_WRITTEN_VALUE }[bug!] ?? 0)
  }
}

/** The mutant reads and increments its counter in two steps. */
export const ids: Store<Call> = (world, bug) => {
  let last = 0
  return async () => {
    const id = last + 1
    if (bug === 'duplicated') await world.sleep()
    last = id
    return id
  }
}

export const echoes: Store<Call> =
  (_, bug) =>
  ({ value }) =>
    bug === 'wrong-echo' ? 'something else' : value

export const elections: Store<ElectionCall> =
  (_, bug) =>
  (_call, { node }) => {
    if (bug === 'no-agreed-leader' && node === 'n3') return { term: null, leader: null }
    return { term: 1, leader: bug === 'two-leaders' ? node : 'n1' }
  }

export const locks: Store<LockCall> = (world, bug) => {
  const lockOf = lazyMap(() => ({ holder: -1, until: -1, token: 0 }))
  return ({ f, key, value }, { id }) => {
    const lock = lockOf(key)
    if (f === 'release' && lock.holder === id) lock.until = -1
    if (f === 'release') return null
    if (lock.until >= world.now() && bug !== 'two-holders') throw new Refused(value)
    lock.holder = id
    lock.until = bug === 'never-free' ? Infinity : world.now() + value.ttlMs
    lock.token += bug === 'fencing-order' ? -1 : 1
    return { ...value, token: lock.token }
  }
}

export const directories: Store<DirectoryCall> = (world, bug) => {
  const namesOf = lazyMap(() => new Map<string, number>())
  return async ({ f, key, value }) => {
    const names = namesOf(key)
    if (f === 'list')
      return {
        ...Object.fromEntries(names),
        ...(bug === 'wrong-result' && { stranger: NEVER_WRITTEN_VALUE }),
      }
    if (bug === 'wrong-result') throw new DefiniteError('read-only')
    const file = f === 'create' ? value[1] : names.get(value[0])
    if (file === undefined) throw new Refused(value)
    if (f === 'rename') names.delete(value[0])
    if (f === 'rename' && bug === 'linearizable') await world.sleep(5)
    names.set(f === 'create' ? value[0] : value[1], file)
    return value
  }
}

/** Writes are slow, so that some of them overlap in time and in their cells. */
const FILE_WRITE_MS = 60

export const files: Store<FileCall> = (world, bug) => {
  const mutationsOf = lazyMap<(Required<FileMutation> & { readonly batch: object })[]>(() => [])
  const writing = lazyMap(() => ({ batch: {}, count: 0 }))
  const read = (key: unknown, node?: string): readonly Value[] => {
    const mutations = mutationsOf(key)
    // The mutant's node n3 applies each batch of overlapping writes in reverse.
    const batches = [...new Set(mutations.map(({ batch }) => batch))].map((batch) =>
      mutations.filter((one) => one.batch === batch),
    )
    const cells: number[] = []
    for (const batch of batches)
      for (const { record, size, offset } of bug === 'inconsistent' && node === 'n3' ? batch.toReversed() : batch)
        for (let cell = offset; cell < offset + size; cell++) cells[cell] = record
    return Array.from(cells, (cell) => cell ?? null)
  }
  return async ({ f, key, value }, { node }) => {
    if (f === 'read') return [...read(key, node), ...(bug === 'phantom' ? [NEVER_WRITTEN_VALUE] : [])]
    const open = writing(key)
    if (open.count++ === 0) open.batch = {}
    const place = () => ({ ...value, offset: value.offset ?? read(key).length, batch: open.batch })
    const mutation = place()
    if (bug !== 'lost' || value.record % 5 !== 0) mutationsOf(key).push(mutation)
    if (bug === 'duplicated' && f === 'append') mutationsOf(key).push(place())
    if (f === 'write') await world.sleep(FILE_WRITE_MS)
    open.count--
    return { ...value, offset: mutation.offset }
  }
}

export const commands: Store<Call> =
  (_, bug) =>
  ({ value }) => ({ ...(value as object), answer: bug === 'unexpected-answer' ? 'no' : 'yes' })
