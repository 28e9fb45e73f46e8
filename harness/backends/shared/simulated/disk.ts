/**
 * The disk of a simulated node. A write is visible at once, but a sync takes time. A power failure keeps a random
 * prefix of the unsynced writes and loses the rest. Torn writes are not modelled, because checksums would reject them.
 */

import type { Storage } from '../../../plugin/program.ts'
import type { Random } from '../../../plugin/random.ts'
import { DiskContent, type DiskWrite } from '../node/content.ts'

/** Calls back when a sync has completed, if the node is still alive. */
type Delay = (then: () => void) => void

export class SimDisk {
  /** How often the disk has been wiped. */
  wipes = 0
  /** The content that programs read, including unsynced writes. */
  private visible = new DiskContent()
  /** The content that survives a power failure. */
  private durable = new DiskContent()
  /** The writes that are in `visible` but not yet in `durable`, oldest first. */
  private unsynced: DiskWrite[] = []
  /** Counts power failures and wipes. A sync that began before one has no effect. */
  private epoch = 0

  /** @param report called with a description of each disk event */
  constructor(private readonly report?: (text: string) => void) {}

  storage(delay: Delay): Storage {
    const write = (one: DiskWrite): void => {
      this.report?.(describeWrite(one))
      this.visible.apply(one)
      this.unsynced.push(one)
    }
    return {
      get: (name) => this.visible.values.get(name),
      put: (name, value) => write({ kind: 'put', name, value }),
      entries: (name) => this.visible.log(name),
      append: (name, value) => write({ kind: 'append', name, value }),
      truncate: (name, length) => write({ kind: 'truncate', name, length }),
      sync: (then) => {
        const { epoch } = this
        const covered = this.unsynced.at(-1)
        delay(() => {
          if (epoch === this.epoch && covered !== undefined) this.makeDurable(covered)
          then()
        })
      },
    }
  }

  get isEmpty(): boolean {
    return this.visible.isEmpty
  }

  /** How many writes a power failure could lose. */
  get atRisk(): number {
    return this.unsynced.length
  }

  /**
   * Simulates a power failure, which keeps a random prefix of the unsynced writes.
   * @returns how many writes were lost
   */
  loseUnsynced(random: Random): number {
    const survive = random.int(0, this.unsynced.length)
    const lost = this.unsynced.length - survive
    for (const [nth, one] of this.unsynced.entries())
      this.report?.(`${nth < survive ? 'keeps' : 'loses'} unsynced ${describeWrite(one)}`)
    for (const one of this.unsynced.slice(0, survive)) this.durable.apply(one)
    this.unsynced = []
    this.visible = this.durable.copy()
    this.epoch++
    return lost
  }

  wipe(): void {
    this.report?.('is wiped')
    this.wipes++
    this.visible = new DiskContent()
    this.durable = new DiskContent()
    this.unsynced = []
    this.epoch++
  }

  /** Makes all writes up to and including this one durable. */
  private makeDurable(covered: DiskWrite): void {
    const end = this.unsynced.indexOf(covered)
    for (const one of this.unsynced.slice(0, end + 1)) this.durable.apply(one)
    this.unsynced = this.unsynced.slice(end + 1)
    if (end >= 0) this.report?.(this.atRisk === 0 ? 'synced' : `synced, except for the last ${this.atRisk}`)
  }
}

const describeWrite = (write: DiskWrite): string =>
  `${write.kind} ${write.name} ${write.kind === 'truncate' ? `to ${write.length}` : JSON.stringify(write.value)}`
