/** For tests: registers, sets and counters backed by one log of writes. Each read sees a subset of the log. */
import { type Call, type Random, Refused } from '../../harness/index.ts'
import { LAG_MS, type Stores, toStore } from './store.ts'

interface Write {
  readonly key: unknown
  readonly value: unknown
  readonly process: number
  readonly atMs: number
  /** The writes that its process had seen. */
  readonly after: readonly Write[]
}

interface Behaviour {
  /** Which writes a read sees: all, a prefix of the log, a set that is closed under causality, or any set. */
  readonly sees: 'all' | 'prefix' | 'causal' | 'any'
  /** Whether a process keeps seeing the writes that it has read (`reads`), or its own writes as well (`writes`). */
  readonly remembers?: 'reads' | 'writes'
  /** Writes enter the log some time after they are acknowledged, either in process order or in any order. */
  readonly buffers?: 'in-order' | 'unordered'
  /** Drops all writes after `LOSS_MS`. */
  readonly loses?: true
}

const behaviours: Readonly<Record<string, Behaviour>> = {
  linearizable: { sees: 'all' },
  'ordered-sequential': { sees: 'prefix', remembers: 'writes' },
  sequential: { sees: 'prefix', remembers: 'writes', buffers: 'in-order' },
  causal: { sees: 'causal', remembers: 'writes', buffers: 'in-order' },
  'linearizable-writes': { sees: 'prefix' },
  'consistent-prefix': { sees: 'prefix', remembers: 'reads', buffers: 'in-order' },
  serializable: { sees: 'prefix', buffers: 'unordered' },
  eventual: { sees: 'any', buffers: 'unordered' },
  nothing: { sees: 'all', loses: true },
}

/** The time at which the `nothing` store starts to drop writes. */
const LOSS_MS = 300

class Log {
  private readonly entries: Write[] = []
  private buffered: Write[] = []
  private readonly seen = new Map<number, ReadonlySet<Write>>()

  constructor(
    private readonly behaviour: Behaviour,
    private readonly chance: Random,
  ) {}

  write(key: unknown, value: unknown, process: number, atMs: number): void {
    const { buffers, remembers, loses } = this.behaviour
    if (loses && atMs > LOSS_MS) return
    const write = { key, value, process, atMs, after: [...(this.seen.get(process) ?? [])] }
    const target = buffers === undefined ? this.entries : this.buffered
    target.push(write)
    if (remembers === 'writes') this.seen.set(process, new Set([...write.after, write]))
  }

  /**
   * The writes that a read sees, in the order of the log.
   * @param isCurrent it sees the whole log, as a compare-and-set does
   */
  read(process: number, nowMs: number, isCurrent = false): readonly Write[] {
    const { sees, remembers, buffers } = this.behaviour
    const showsOwn = remembers === 'writes' || (isCurrent && buffers === 'in-order')
    this.flush(nowMs, showsOwn ? process : undefined)
    const isDue = (write: Write): boolean =>
      sees === 'all' ||
      (isCurrent && sees === 'prefix') ||
      write.atMs < nowMs - LAG_MS ||
      this.seen.get(process)?.has(write) === true ||
      this.chance.int(0, 7) === 0
    const due = this.entries.filter(isDue)
    const closed = new Set(sees === 'causal' ? due.flatMap((one) => [one, ...one.after]) : due)
    const view =
      sees === 'prefix'
        ? this.entries.slice(0, this.entries.indexOf(due.at(-1)!) + 1)
        : this.entries.filter((one) => closed.has(one))
    if (remembers !== undefined) this.seen.set(process, new Set(view))
    return view
  }

  /** A compare-and-set is atomic with its read, so it is never buffered. */
  commit(process: number, nowMs: number): void {
    this.flush(nowMs, process)
  }

  /** Moves buffered writes into the log: the old ones, those of `process`, and those of one random process. */
  private flush(nowMs: number, process: number | undefined): void {
    const lucky = this.chance.int(0, 7)
    const due = this.buffered.filter(
      (one) => one.process === process || one.process === lucky || one.atMs < nowMs - LAG_MS / 2,
    )
    this.buffered = this.buffered.filter((one) => !due.includes(one))
    const isOrdered = this.behaviour.buffers === 'in-order'
    // Only shuffle writes without a key. Reordering one process's writes to a register would lose the later one.
    const mayOvertake = !isOrdered && due.every(({ key }) => key === undefined)
    this.entries.push(...(mayOvertake ? this.chance.shuffle(due) : due))
  }
}

const defineStores = (
  perform: (log: Log, call: Call, process: number, nowMs: number) => unknown,
): Stores =>
  Object.fromEntries(
    Object.entries(behaviours).map(([promise, behaviour]) => [
      promise,
      (chance: Random) => {
        const log = new Log(behaviour, chance)
        return toStore((call, process, nowMs) => perform(log, call, process, nowMs))
      },
    ]),
  )

export const registerStores = defineStores((log, { f, key, value }, process, nowMs) => {
  if (f === 'write') {
    log.write(key, value, process, nowMs)
    return value
  }
  const found =
    log.read(process, nowMs, f === 'cas').findLast((one) => one.key === key)?.value ?? null
  if (f === 'read') return found
  const [from, to] = value as readonly [number, number]
  if (found !== from) throw new Refused([from, to, found])
  log.write(key, to, process, nowMs)
  log.commit(process, nowMs)
  return value
})

const listAdds = (log: Log, { f, value }: Call, process: number, nowMs: number) => {
  if (f === 'read') return log.read(process, nowMs).map((one) => one.value as number)
  log.write(undefined, value, process, nowMs)
  return undefined
}

export const setStores = defineStores(listAdds)

export const counterStores = defineStores((...args) =>
  listAdds(...args)?.reduce((sum, delta) => sum + delta, 0),
)
