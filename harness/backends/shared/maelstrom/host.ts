/** Where the nodes of a user's program run: as plain processes in real time (`real-time.ts`), or on virtual time. */
import type { CrashSite } from '../../../../checkers/shared/crash-site.ts'
import type { Clock } from '../../../base/clock.ts'
import type { ConnectionMonitor } from '../../cluster.ts'
import type { ChangedFile } from './changes.ts'

export interface ProgramExit {
  readonly code: number | null
  readonly signal: string | null
  readonly site?: CrashSite | undefined
  readonly isOutOfMemory: boolean
  /** Whether a fault has killed the program. */
  readonly isPlanned?: boolean
  /** Whether a fault has made its disk return errors, after which a correct program may exit. */
  readonly hadDiskErrors?: boolean
}

export interface ProgramListener {
  onOutput(text: string): void
  onErrorOutput(text: string): void
  onStartFailure(reason: string): void
  /** Called after the last output. */
  onExit(exit: ProgramExit): void
}

/** A started program. Its methods act on all its descendants, too. */
export interface ProgramProcess {
  /** Undefined if the program could not be started. */
  readonly pid: number | undefined
  /** The input that waits for the program to read it. */
  countUnreadBytes(): number
  write(text: string): void
  /** Ends the program's input, which many programs take as a request to exit. */
  closeInput(): void
  /** Asks the program to exit. */
  terminate(): void
  kill(): void
  pause(): void
  resume(): void
  isPaused(): Promise<boolean>
}

export interface ProgramHost {
  /** The run's clock. */
  readonly clock: Clock
  /** Describes the host in reports. */
  readonly facts: Readonly<Record<string, string>>
  /** Absent if the host can run every program. */
  readonly contact?: ConnectionMonitor
  /** Names what a program lacks on this host. It follows the message about a node that has failed to start. */
  readonly sandboxHint?: string
  /** The listener gets a new seed if the run branches. */
  onBranch?(listener: (seed: number) => void): void
  /** The load per core. Absent if the load cannot affect a run. */
  readLoad?(): number
  /** Like `clock.after`, but it may be up to a millisecond late, and never polls. */
  setAlarm(ns: number, callback: () => void): () => void
  /** The folder in which a node may keep data across restarts, as a path for this process. */
  locateData(node: string): string
  /**
   * Runs a change of the data folders, for a host that may repeat it, and knows it by its name. It must call
   * `locateData` itself.
   */
  changeFiles?(name: string, change: () => void): void
  /**
   * Passes what `read` returns to `use`, for a host that may remember that by its name. `read` must locate the files
   * itself.
   */
  readFiles?<T>(name: string, read: () => T, use: (value: T) => void): Promise<void>
  /** Lists what a node has changed in its layer over the user's files. Call it within `readFiles`. */
  listChanges(node: string): readonly ChangedFile[]
  /** The file in which a node's Antithesis SDK writes its records, as a path for this process. */
  locateAssertions(node: string): string
  start(node: string, listener: ProgramListener): ProgramProcess
  /** Kills the programs, and removes their data. */
  close(): Promise<void>
}
