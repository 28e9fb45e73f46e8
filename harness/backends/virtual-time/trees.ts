/** A process tree is a command that runs under the supervisor, with all its descendants. */
import type { CrashSite } from '../../../checkers/shared/crash-site.ts'

export interface TreeSpec {
  /** The index of the node whose clock the process tree sees. */
  readonly node: number
  readonly argv: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The working folder, as a path in the sandbox. */
  readonly folder: string
  /**
   * The node that `replay --stop-at` lists the process tree under, and the folder in the sandbox with that node's
   * files.
   */
  readonly owner?: { readonly name: string; readonly folder: string }
  /** It waits for `use_spare` before it touches the node's data (`supervisor/faults/spares.c`). */
  readonly isSpare?: boolean
}

/** Each method is called at the virtual time of its event. */
export interface TreeListener {
  onOutput(fd: 1 | 2, bytes: Buffer): void
  /** The supervisor cannot run the process tree, and kills it. @param reason a sentence without its subject */
  onStuck(reason: string): void
  /** A breakpoint kills the process tree, as planned. `onExit` follows. */
  onCrash?(): void
  /** @param site where the signal has hit that ended the first process, or a child whose status it passes on */
  onExit(code: number | null, signal: NodeJS.Signals | null, site?: CrashSite): void
}

/** A running command with all its descendants. */
export interface ProcessTree {
  readonly id: number
  /** The input that does not fit into the process tree's pipe yet. */
  readonly backlogBytes: number
  write(bytes: Buffer): void
  /** Ends the input. What does not fit into the pipe yet is dropped. */
  closeInput(): void
  signal(name: NodeJS.Signals): void
  setPaused(isPaused: boolean): void
}
