/** What `npm run acceptance` consists of. */

export interface Outcome {
  readonly passed: boolean
  /** One line for the console and the JUnit file. */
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

/** The unit that has a result, and at which an interrupted run resumes. */
export interface Check {
  readonly name: string
  run(context: Context): Promise<Outcome>
}

/** A real system, or another group of checks. */
export interface Part {
  readonly name: string
  readonly checks: readonly Check[]
  /** Checks of several parts run at once. Those of this part would disturb the others. */
  readonly runsAlone?: true
}
