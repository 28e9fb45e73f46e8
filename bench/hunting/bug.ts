/** What the benchmark of hunts knows about a bug. `corpus/benchmark/README.md` explains the benchmark. */
import type { RunRecord } from '../../results/contracts/run.ts'

/** Files that are installed into a temporary folder, in which commands then run. */
export interface Project {
  readonly name: string
  /** The folder to copy, from the root of the repository. */
  readonly source: string
  install(folder: string): Promise<void>
  /** Compiles it again after a change. */
  rebuild?(folder: string): Promise<void>
}

/** The arguments of a command of schism, and where it runs. */
export interface Command {
  readonly argv: readonly string[]
  readonly project?: Project
  readonly env?: Readonly<Record<string, string>>
}

/** A system, as the arguments that `test` and `hunt` need for it. Bugs of one subject share its hunts. */
export interface Subject extends Command {
  readonly name: string
}

/** What the benchmark reads of a run that has a violation. */
export interface Finding extends Pick<RunRecord, 'nodes' | 'options' | 'faults'> {
  readonly anomalies: readonly { readonly type: string; readonly summary: string }[]
}

export interface Bug {
  readonly name: string
  /** Whether somebody has released it. The others are planted. */
  readonly isReal: boolean
  readonly area: 'replicated' | 'storage' | 'application'
  readonly subject: Subject
  /** The same system without the bug. */
  readonly control: Subject
  /** The command that shows the harm, or with `isControl` the same one for the control. It gets `--seed`. */
  prove(isControl: boolean): Command
  /** The fault that schism lacks. `prove` then names a script, which prints the harm that it sees without schism. */
  readonly missingFault?: string
  /** For a bug that needs two faults: the command of `prove` with each of them alone, which must be valid. */
  readonly halves?: readonly Command[]
  /** The seeds for `prove`, of which one must show the harm. */
  readonly seeds: readonly number[]
  /** Whether this bug has caused the finding. */
  explains(finding: Finding): boolean
}

/** Specifies the proof of a bug as `schism test` on virtual time, with these further arguments. */
export const proveByTest =
  ({ subject, control }: Pick<Bug, 'subject' | 'control'>, words: string): Bug['prove'] =>
  (isControl) => {
    const system = isControl ? control : subject
    return { ...system, argv: ['test', ...system.argv, '--backend', 'virtual-time', ...words.split(' ')] }
  }

/** For a subject that differs from its control in nothing but the bug. The hunt of the control tests this claim. */
export const explainAny: Bug['explains'] = () => true

export const countSeeds = (count: number): readonly number[] => Array.from({ length: count }, (_, nth) => nth + 1)
