/**
 * Shifts the clocks of nodes from outside, without adding anything to their images. A process reads the time by calling
 * the vDSO, code that the kernel maps into it. A tracer may write to that code, and copy-on-write then gives the
 * process a private copy. Forked children inherit the patch, but exec maps a fresh vDSO. So while a clock is shifted,
 * all processes of the node are scanned every 30 ms, and new ones are patched.
 *
 * The patch does not affect system calls that bypass the vDSO, waits for an absolute time, or file timestamps. We
 * accept one risk: a signal handler may interrupt a thread within the first bytes of a function, and return there after
 * they are patched.
 */

import { EnvironmentError, messageOf } from '../../../../base/errors.ts'
import { createSerialQueue } from '../../../../base/promises.ts'
import type { ClockReading, Clocks, ReportedClock, Skew } from '../../../../plugin/capabilities/clocks.ts'
import type { WallTime } from '../../../../plugin/system.ts'
import { findNode } from '../../../cluster.ts'
import type { Agent } from '../agent.ts'
import type { VdsoAccess } from '../memory.ts'
import { type ClockShifts, decodeHeader, shiftTime } from './header.ts'
import { computeVdsoPatch, type VdsoPatch } from './image.ts'
import { type ClockTarget, PatchInstaller } from './installer.ts'
import { type ActiveSkew, buildHeader, isSkewed, type NodeSkews, noSkews, replaceSkew } from './skews.ts'

const WATCH_MS = 30

const unshiftable = {
  emulated: 'it runs a program for another processor',
  'old-go':
    "its version of Go does not find this kernel's vDSO on arm64 (golang/go#62309); use a build with a newer Go",
}

const ASK_MS = 1000

export interface ClockParts {
  readonly agent: Agent
  /** `container` tells the agent which processes belong to the node. */
  readonly nodes: readonly { readonly name: string; readonly container: string }[]
  /** Asks the tested system for a node's wall clock; undefined if it cannot tell. */
  ask(node: string, signal: AbortSignal): Promise<WallTime | undefined>
  /** Reports a failure to shift the clock of a process that started during the fault. */
  warn(message: string): void
}

export interface RunningClocks extends Clocks {
  /** Stops scanning for new processes. No other method may be called afterwards. */
  close(): void
}

export const createClocks = (parts: ClockParts): RunningClocks => new NodeClocks(parts)

class NodeClocks implements RunningClocks {
  readonly #parts: ClockParts
  readonly #memory: VdsoAccess
  readonly #names: readonly string[]
  readonly #skews = new Map<string, NodeSkews>()
  #patch: Promise<VdsoPatch> | undefined
  /** Serializes reads and changes, so that none sees a half-written patch. */
  readonly #inTurn = createSerialQueue()
  #watching: NodeJS.Timeout | undefined
  #warned: string | undefined

  constructor(parts: ClockParts) {
    this.#parts = parts
    this.#memory = parts.agent.memory
    this.#names = parts.nodes.map(({ name }) => name)
  }

  async set(nodes: readonly string[], skew: Skew, scope = {}): Promise<void> {
    await Promise.all(nodes.map((node) => this.#refuseUnshiftable(node)))
    const since = await this.#parts.agent.readTime()
    await this.#change(skew.kind, nodes, { skew, scope, since })
  }

  clear(kind: Skew['kind']): Promise<void> {
    return this.#change(kind, [], undefined)
  }

  read(nodes: readonly string[]): Promise<Readonly<Record<string, readonly ClockReading[]>>> {
    return this.#inTurn(async () => {
      const patch = await this.#loadPatch()
      const targets = this.#targets(nodes)
      const processes = await new PatchInstaller(this.#memory, patch).scan(targets)
      const { wall } = await this.#parts.agent.readTime()
      const ahead = ({ wall: shift }: ClockShifts): number => Number(shiftTime(wall, shift) - wall) / 1e6
      const readings = targets.map(({ node, container, skews }) => {
        const own = processes.filter((process) => process.container === container)
        const read = own.map(({ pid, name, bytes }): ClockReading => {
          const header = patch.headerIn(bytes)
          return {
            pid,
            process: name,
            offsetMs: header === undefined ? 0 : ahead(decodeHeader(header)),
            wantedMs: ahead(decodeHeader(buildHeader(skews, name))),
            isSkewed: isSkewed(skews, name),
          }
        })
        return [node, read] as const
      })
      return Object.fromEntries(readings)
    })
  }

  async ask(node: string): Promise<ReportedClock | undefined> {
    findNode(this.#parts.nodes, node)
    try {
      const before = await this.#readWallMs()
      const reported = await this.#parts.ask(node, AbortSignal.timeout(ASK_MS))
      if (reported === undefined) return undefined
      const after = await this.#readWallMs()
      return {
        offsetMs: reported.ms - (before + after) / 2,
        withinMs: reported.withinMs + (after - before) / 2,
      }
    } catch {
      // The node is stopped, partitioned or busy. The fault can still be verified by reading its processes' memory.
      return undefined
    }
  }

  close(): void {
    this.#skews.clear()
    clearTimeout(this.#watching)
  }

  /** Reads the true time from the agent's kernel, which the nodes share. This machine's clock may differ. */
  async #readWallMs(): Promise<number> {
    return Number((await this.#parts.agent.readTime()).wall / 1000n) / 1000
  }

  /**
   * Throws if a node has a process that bypasses the vDSO. Its clock would look shifted to schism, but would not be.
   */
  async #refuseUnshiftable(node: string): Promise<void> {
    const container = findNode(this.#parts.nodes, node).container
    const found = await this.#memory.findUnshiftable(container)
    if (found !== undefined)
      throw new EnvironmentError(
        `${node}: the clock of process ${found.pid} (${found.name}) cannot be shifted: ${unshiftable[found.why]}`,
      )
  }

  #change(kind: Skew['kind'], nodes: readonly string[], next: ActiveSkew | undefined): Promise<void> {
    return this.#inTurn(async () => {
      const previous = new Map(this.#skews)
      for (const node of this.#names) {
        const known = this.#skews.get(node) ?? noSkews
        const had = known.now.some(({ skew }) => skew.kind === kind)
        const set = nodes.includes(node) ? next : undefined
        if (had || set !== undefined) this.#skews.set(node, replaceSkew(known, kind, set))
      }
      // Reconcile all nodes, not just the targets, because an earlier schism process may have left a clock shifted.
      const targets = this.#targets(this.#names, previous)
      await new PatchInstaller(this.#memory, await this.#loadPatch()).converge(targets)
      this.#watch()
    })
  }

  /** Rescans the processes periodically while any clock is shifted. */
  #watch(): void {
    clearTimeout(this.#watching)
    const shifted = [...this.#skews].flatMap(([node, { now }]) => (now.length > 0 ? [node] : []))
    if (shifted.length === 0) return
    const rescan = async (): Promise<void> => {
      await this.#inTurn(() => this.#rescan(shifted)).catch((error: unknown) => {
        // Stay silent if no clock is shifted any more, as after `close`.
        if (this.#skews.size > 0) this.#warn(error)
      })
      this.#watch()
    }
    this.#watching = setTimeout(() => void rescan(), WATCH_MS)
  }

  async #rescan(nodes: readonly string[]): Promise<void> {
    const installer = new PatchInstaller(this.#memory, await this.#loadPatch())
    await installer.step(this.#targets(nodes))
  }

  #warn(error: unknown): void {
    const message = messageOf(error)
    if (message !== this.#warned) this.#parts.warn(message)
    this.#warned = message
  }

  #targets(names: readonly string[], previous: ReadonlyMap<string, NodeSkews> = new Map()): readonly ClockTarget[] {
    return names.map((node) => ({
      node,
      container: findNode(this.#parts.nodes, node).container,
      skews: this.#skews.get(node) ?? noSkews,
      previous: previous.get(node),
    }))
  }

  #loadPatch(): Promise<VdsoPatch> {
    this.#patch ??= this.#memory.vdso().then(computeVdsoPatch)
    return this.#patch
  }
}
