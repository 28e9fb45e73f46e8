/**
 * The replicated state: the master's data structures (section 3.2), and the global file system that holds the output.
 * The paper has a single master and aborts the job if the master fails; here Raft replicates the master.
 */
import type { StateMachine } from '../shared/logged-machine.ts'
import type { Bug } from './bugs.ts'

/** The number of reduce tasks: R in the paper. */
export const PARTITIONS = 2

export type WordCount = readonly [word: string, count: number]

/** The intermediate files of a completed map task, on the local disk of a worker. */
export interface MapOutput {
  readonly split: number
  readonly worker: string
  readonly attempt: string
}

export interface Job {
  readonly splits: readonly string[]
  mapped: MapOutput[]
  /** The partitions whose output is committed. */
  readonly reduced: number[]
  readonly files: Record<string, WordCount[]>
}

export type Command = { readonly job: string } & (
  | { readonly f: 'submit'; readonly splits: readonly string[] }
  | { readonly f: 'mapped' | 'lost'; readonly output: MapOutput }
  /** Overwrites a file, or appends to it if `appends` is set. */
  | {
      readonly f: 'write'
      readonly file: string
      readonly lines: readonly WordCount[]
      readonly appends: boolean
    }
  /** Renames a temporary file to the output of a partition. */
  | { readonly f: 'reduced'; readonly file: string; readonly partition: number }
)

export const outputFile = (partition: number): string => `out-${partition}`
export const isDone = ({ reduced }: Job): boolean => reduced.length === PARTITIONS

export class Jobs implements StateMachine<Command, object> {
  byName = new Map<string, Job>()

  constructor(private readonly bug: Bug | 'none') {}

  apply(command: Command): object {
    const job = this.byName.get(command.job)
    if (job !== undefined) this.update(job, command)
    else if (command.f === 'submit')
      this.byName.set(command.job, { splits: command.splits, mapped: [], reduced: [], files: {} })
    return {}
  }

  /** Applies a command to a job. If several attempts of a task complete, only the first counts (section 3.3). */
  private update(job: Job, command: Command): void {
    const { files, mapped, reduced } = job
    if (command.f === 'lost') job.mapped = mapped.filter(({ attempt }) => attempt !== command.output.attempt)
    if (command.f === 'mapped' && (this.bug === 'MR3' || mapped.every(({ split }) => split !== command.output.split)))
      job.mapped = [...mapped, command.output]
    if (command.f === 'write')
      files[command.file] = [...((command.appends && files[command.file]) || []), ...command.lines]
    if (command.f === 'reduced' && !reduced.includes(command.partition)) {
      const lines = files[command.file]!
      delete files[command.file]
      files[outputFile(command.partition)] = lines
      reduced.push(command.partition)
    }
  }

  snapshot(): string {
    return JSON.stringify([...this.byName])
  }

  restore(snapshot: unknown): void {
    this.byName = new Map(JSON.parse(snapshot as string))
  }
}
