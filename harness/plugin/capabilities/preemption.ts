/**
 * Pauses between two instructions of native code. Only `--backend virtual-time` has them, because its supervisor can
 * set breakpoints.
 */

/**
 * An instruction, a line or a function of a program. A new build moves code, so a place degrades: without its
 * instruction it stands for its line, and without that for its function.
 */
export interface CodePlace {
  /** Such as `store.(*Cache).Get`. In a stripped program, it is the address of the function. */
  readonly function?: string
  /** The name of the file and the line, such as `cache.go:31`. */
  readonly source?: string
  /** The position of the instruction in the function, bytes. */
  readonly offset?: number
  /** If the instruction is a call: how many instructions the thread runs from there before it pauses. */
  readonly steps?: number
}

export interface PauseSettings {
  /** The length of the longest pause, ms. */
  readonly ms: number
  /** Absent: any call, and any instruction that touches memory outside the stack. */
  readonly places?: readonly CodePlace[]
}

export interface ThreadPause {
  /** When it began, ms after `start`. */
  readonly atMs: number
  readonly ms: number
  readonly thread: number
  readonly place: CodePlace
}

/** The state of a node's latest pauses. */
export interface PauseState {
  /**
   * How many breakpoints the node's processes have got. 0 after `stop`, and if it runs no native code with several
   * threads.
   */
  readonly breakpoints: number
  readonly count: number
  /** The first 5,000. */
  readonly pauses: readonly ThreadPause[]
}

export interface Preemption {
  /** From now on, the threads of these nodes pause again and again at places that the seed chooses. */
  start(nodes: readonly string[], settings: PauseSettings): Promise<void>
  /** Removes the breakpoints from all nodes, and lets their threads go on. Idempotent. */
  stop(): Promise<void>
  read(node: string): Promise<PauseState>
}
