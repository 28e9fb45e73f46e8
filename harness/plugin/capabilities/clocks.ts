/** Clock faults: skews the clocks of nodes and reads them back. */

/** A wall-clock error. A node may have one of each kind; their offsets add up. */
export type Skew =
  /** The clock is `ms` ahead; behind if negative. */
  | { readonly kind: 'jump'; readonly ms: number }
  /** The clock gains `ppm` parts per million from now on; it loses time if negative. */
  | { readonly kind: 'drift'; readonly ppm: number }
  /** The clock alternates between `ms` ahead and correct, `periodMs` each. */
  | { readonly kind: 'strobe'; readonly ms: number; readonly periodMs: number }

/** The clocks of a node that a skew affects. */
export interface ClockScope {
  /** Also skews the monotonic clocks, which a wrong wall clock normally leaves alone. They never fall below zero. */
  readonly monotonic?: true
  /**
   * Restricts the skew to processes with this name. The kernel stores only the first 15 characters of a process name.
   */
  readonly process?: string
}

/** The wall clock as one process of a node reads it. */
export interface ClockReading {
  readonly pid: number
  readonly process: string
  /** ms ahead of the host; negative if behind. */
  readonly offsetMs: number
  /** The offset that the active skews should produce at this moment. */
  readonly wantedMs: number
  /** Whether any active skew applies to this process. */
  readonly isSkewed: boolean
}

/** A node's wall clock as the tested system reports it. */
export interface ReportedClock {
  /** ms ahead of the host, accurate to `withinMs`. */
  readonly offsetMs: number
  readonly withinMs: number
}

export interface Clocks {
  /**
   * Skews the clocks of exactly these nodes and replaces any earlier skew of the same kind. Applies to all their
   * processes; new processes get it within 100 ms. @throws EnvironmentError naming the process that cannot be
   * reached, and why
   */
  set(nodes: readonly string[], skew: Skew, scope?: ClockScope): Promise<void>
  /** Removes one kind of skew from all nodes. Idempotent. */
  clear(kind: Skew['kind']): Promise<void>
  /**
   * Measures how far the clock of each process on these nodes is from the host's clock. It inspects the code that the
   * process calls to get the time. A stopped node has no readings.
   */
  read(nodes: readonly string[]): Promise<Readonly<Record<string, readonly ClockReading[]>>>
  /** The clock as the tested system reports it; undefined if it cannot report one or does not answer. */
  ask(node: string): Promise<ReportedClock | undefined>
}
