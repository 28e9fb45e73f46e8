/** What `npm run acceptance` consists of. */

export interface Outcome {
  readonly passed: boolean
  /** One line for the record. */
  readonly note: string
}

export interface Finished {
  readonly exitCode?: number | undefined
  readonly stdout: string
  readonly stderr: string
}

export interface Context {
  /** An empty folder for the runs of the check. It is kept if the check fails. */
  readonly folder: string
  /** Runs a command in the project's folder, and logs its output. @throws if the user interrupts it */
  exec(argv: readonly string[], env?: Readonly<Record<string, string>>): Promise<Finished>
}

/** The unit that is recorded, and at which an interrupted run resumes. */
export interface Check {
  readonly name: string
  /** Changes when the recorded result no longer says anything about the files of the part. */
  readonly digest: string
  /** Why this check may fail, and which issue covers that. */
  readonly knownFailure?: string | undefined
  run(context: Context): Promise<Outcome>
}

/** A real system, or another group of checks that share one record. */
export interface Part {
  readonly name: string
  readonly checks: readonly Check[]
  /** The number of checks that may fail. */
  readonly mayFail?: number
  /**
   * Most parts wait for containers, and a few of them run at once. A part that waits for no clock runs `in the background`, at
   * a low priority. A part that would disturb others runs `alone`, after them.
   */
  readonly runs?: 'in the background' | 'alone'
}
