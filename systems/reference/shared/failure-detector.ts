/**
 * A heartbeat failure detector: a node that has sent no heartbeat for `timeoutTicks` ticks counts as failed. Ticks
 * follow the monotonic clock, so clock faults do not affect it. After a start, all nodes count as alive.
 */
export class FailureDetector {
  /** Ticks since each node's last heartbeat. */
  private readonly silence: Map<string, number>

  constructor(
    nodes: readonly string[],
    private readonly timeoutTicks: number,
  ) {
    this.silence = new Map(nodes.map((name) => [name, 0]))
  }

  heartbeat(name: string): void {
    if (this.silence.has(name)) this.silence.set(name, 0)
  }

  tick(): void {
    for (const [name, ticks] of this.silence) this.silence.set(name, ticks + 1)
  }

  isAlive(name: string): boolean {
    return (this.silence.get(name) ?? this.timeoutTicks) < this.timeoutTicks
  }

  alive(): readonly string[] {
    return [...this.silence.keys()].filter((name) => this.isAlive(name))
  }
}
