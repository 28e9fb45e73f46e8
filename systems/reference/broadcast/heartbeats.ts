/**
 * A heartbeat failure detector that suspects silent nodes. A suspicion may be wrong, and the next heartbeat clears it.
 * The detector is eventually perfect as long as messages arrive in time (Chandra and Toueg, "Unreliable Failure
 * Detectors for Reliable Distributed Systems", 1996).
 */
import type { World } from '../../../harness/index.ts'
import { FailureDetector } from '../shared/failure-detector.ts'
import { peersOf } from '../shared/world.ts'

const HEARTBEAT_MS = 50
const FAILED_TICKS = 5

export class HeartbeatDetector {
  private readonly detector: FailureDetector
  private readonly suspected = new Set<string>()
  private readonly listeners: ((node: string) => void)[] = []

  constructor(private readonly world: World) {
    this.detector = new FailureDetector(peersOf(world), FAILED_TICKS)
  }

  isSuspected(node: string): boolean {
    return this.suspected.has(node)
  }

  /** Registers a listener for newly suspected nodes. The first listener starts the heartbeats. */
  onSuspicion(listener: (node: string) => void): void {
    if (this.listeners.push(listener) === 1) this.tick()
  }

  receive(node: string): void {
    this.detector.heartbeat(node)
    this.suspected.delete(node)
  }

  private tick(): void {
    this.detector.tick()
    for (const node of peersOf(this.world)) {
      this.world.send(node, { type: 'heartbeat' })
      if (this.detector.isAlive(node) || this.suspected.has(node)) continue
      this.suspected.add(node)
      for (const listener of this.listeners) listener(node)
    }
    this.world.after(HEARTBEAT_MS, () => this.tick())
  }
}
