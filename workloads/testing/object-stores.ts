/** For tests: registers, sets and counters backed by one log of writes. Each read sees a subset of the log. */
import { type Call, type Random, Refused } from '../../harness/index.ts'
import { LAG_MS, LATENCY_MS, type StoresByPromise, toStore } from './store.ts'

interface Write {
  readonly key: unknown
  readonly value: unknown
  readonly process: number
  readonly atMs: number
  /** The causal dependencies of this write: the writes that its process had seen before. */
  readonly after: readonly Write[]
}

interface Behaviour {
  /**
   * Which writes a read sees: all, the acknowledged ones, a prefix of the log, a set that is closed under causality, or
   * any set.
   */
  readonly sees: 'all' | 'acknowledged' | 'prefix' | 'causal' | 'any'
  /** Session guarantees: `reads` gives monotonic reads, and `writes` adds read-your-writes. */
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
  'read-after-write': { sees: 'acknowledged' },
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
    private readonly random: Random,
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
   * @param isCurrent whether this read is part of a compare-and-set, which avoids replica lag where the store allows
   */
  read(process: number, nowMs: number, isCurrent = false): readonly Write[] {
    const { sees, remembers, buffers } = this.behaviour
    const showsOwn = remembers === 'writes' || (isCurrent && buffers === 'in-order')
    this.flush(nowMs, showsOwn ? process : undefined)
    const isVisible = (write: Write): boolean =>
      sees === 'all' ||
      (sees === 'acknowledged' && write.atMs + LATENCY_MS <= nowMs) ||
      (isCurrent && sees === 'prefix') ||
      write.atMs < nowMs - LAG_MS ||
      this.seen.get(process)?.has(write) === true ||
      this.random.int(0, 7) === 0
    const due = this.entries.filter(isVisible)
    const closed = new Set(sees === 'causal' ? due.flatMap((one) => [one, ...one.after]) : due)
    const view =
      sees === 'prefix'
        ? this.entries.slice(0, this.entries.indexOf(due.at(-1)!) + 1)
        : this.entries.filter((one) => closed.has(one))
    if (remembers !== undefined) this.seen.set(process, new Set(view))
    return view
  }

  /**
   * Flushes the process's buffered writes. Called after a compare-and-set, whose write must be atomic with its read.
   */
  commit(process: number): void {
    this.entries.push(...this.buffered.filter((one) => one.process === process))
    this.buffered = this.buffered.filter((one) => one.process !== process)
  }

  /**
   * Moves buffered writes into the log if they are old, or if they belong to `process` or to one randomly chosen
   * process.
   */
  private flush(nowMs: number, process: number | undefined): void {
    const randomProcess = this.random.int(0, 7)
    const due = this.buffered.filter(
      (one) => one.process === process || one.process === randomProcess || one.atMs < nowMs - LAG_MS / 2,
    )
    this.buffered = this.buffered.filter((one) => !due.includes(one))
    const isOrdered = this.behaviour.buffers === 'in-order'
    // Only shuffle writes without a key. Reordering one process's writes to a register would lose the later one.
    const mayOvertake = !isOrdered && due.every(({ key }) => key === undefined)
    this.entries.push(...(mayOvertake ? this.random.shuffle(due) : due))
  }
}

const defineStores = (perform: (log: Log, call: Call, process: number, nowMs: number) => unknown): StoresByPromise =>
  Object.fromEntries(
    Object.entries(behaviours).map(([promise, behaviour]) => [
      promise,
      (random: Random) => {
        const log = new Log(behaviour, random)
        return toStore((call, process, nowMs) => perform(log, call, process, nowMs))
      },
    ]),
  )

export const registerStores = defineStores((log, { f, key, value }, process, nowMs) => {
  if (f === 'write' || f === 'delete') {
    log.write(key, value, process, nowMs)
    return value
  }
  const found = log.read(process, nowMs, f === 'cas').findLast((one) => one.key === key)?.value ?? null
  if (f === 'read') return found
  const [from, to] = value as readonly [number, number]
  if (found !== from) throw new Refused([from, to, found])
  log.write(key, to, process, nowMs)
  log.commit(process)
  return value
})

const listAdds = (log: Log, { f, value }: Call, process: number, nowMs: number) => {
  if (f === 'read') return log.read(process, nowMs).map((one) => one.value as number)
  log.write(undefined, value, process, nowMs)
  return undefined
}

export const setStores = defineStores(listAdds)

export const counterStores = defineStores((...args) => listAdds(...args)?.reduce((sum, delta) => sum + delta, 0))
