/** The options of the functions in `index.ts`. `parse-options.ts` checks them. */
import type { EntryName, ParameterName } from '../../../results/contracts/run-parameters.ts'
import type { Written, WrittenSystem } from '../../commands/ci/config.ts'
import type { RunEvent } from './events.ts'

/** A path relative to the working directory, or a file URL such as `new URL('./store.ts', import.meta.url)`. */
export type Path = string | URL

/** A string with a unit, such as `'500ms'`, `'30s'` or `'5m'`. A number is in seconds, as in `schism.config.ts`. */
export type Duration = string | number

type WithUrls<System> = {
  readonly [Key in keyof System]: Key extends 'compose' | 'program' ? System[Key] | URL : System[Key]
}

/** The parameters of a run, as in `schism.config.ts`, except that each takes a single value instead of a list. */
type Parameters = {
  readonly [Name in Exclude<ParameterName, 'workload' | 'faults' | 'expect'> as EntryName<Name>]?:
    | Written<Name>
    | undefined
}

export interface CommonOptions {
  /** Ends the call early. It heals all faults, removes the cluster, checks the history so far and keeps its files. */
  readonly signal?: AbortSignal | undefined
  /** Called with each progress event. If it throws, the call is aborted and then rejects with that error. */
  readonly onEvent?: ((event: RunEvent) => void) | undefined
  /** If false, the promise resolves even if the call did not pass, so check `passed` or `outcome`. Default: true. */
  readonly reject?: boolean | undefined
  /** The folder in which runs are stored. Default: `results/runs`, as on the command line. */
  readonly store?: Path | undefined
  /** Further environment variables, for compose files, secrets and your own files. */
  readonly env?: Readonly<Record<string, string>> | undefined
  /** Options of the system and the workload, such as `{ bug: 'RA3' }`. `schism list` shows them. */
  readonly options?: Readonly<Record<string, string | number | boolean>> | undefined
  /** Files that export your own faults, checkers, workloads or templates. The system's own file need not be listed. */
  readonly plugIns?: readonly Path[] | undefined
  /**
   * No run starts after this much time. Tests and replays have no default limit; a search's default depends on the
   * backend.
   */
  readonly budget?: Duration | undefined
  /** The number of concurrent runs. Default: one per core in a simulation, one with containers. */
  readonly jobs?: number | undefined
  /** Time limit for checking one history, after which its verdict is unknown. Default: 60 s. */
  readonly checkTimeout?: Duration | undefined
  /** Memory limit for checking one history, such as `'512MB'`. Default: 2 GiB. */
  readonly memory?: string | undefined
}

interface Expecting {
  /** Pass only if a run has a violation. `violation:lost,stale` also forbids all other anomalies. */
  readonly expect?: 'violation' | `violation:${string}` | undefined
}

interface Seeding {
  /** One run for each seed of a range, such as `'1..100'`. */
  readonly seeds?: `${number}..${number}` | undefined
}

interface Minimizing {
  /** Time limit for minimizing. Default: 60 s in a simulation, 5 minutes with containers. */
  readonly shrink?: Duration | undefined
  /** Minimizes for this many runs in place of `shrink`. With `jobs: 1`, the speed of the host then does not matter. */
  readonly shrinkRuns?: number | undefined
  /** A folder of findings. The minimized run is also saved there, as `SYSTEM/NAME/`. */
  readonly keep?: Path | undefined
}

interface SystemOptions extends CommonOptions, Parameters, Expecting {
  /** A name from `schism list`, a file that exports a system, services of a compose file, a program, or hosts. */
  readonly system: Path | WithUrls<Exclude<WrittenSystem, string>>
  /** A name from `schism list`, or a file that exports a workload. */
  readonly workload?: Written<'workload'> | URL | undefined
  /** The faults of a run, such as `['partition', 'kill']`. Default: none in a test, all that work in a hunt. */
  readonly faults?: string | readonly string[] | undefined
  /** A file with the schedule of faults, instead of `faults` or `template`. */
  readonly plan?: Path | undefined
}

export interface TestOptions extends SystemOptions {
  /** The number of runs, with consecutive seeds. Default: 1. */
  readonly runs?: number | undefined
  /** Check the run as it goes, and end it at the first violation. */
  readonly stopOnViolation?: boolean | undefined
  /** After a violation, leave the containers running until `schism clean`. */
  readonly keepCluster?: boolean | undefined
}

export interface HuntOptions extends SystemOptions, Seeding, Minimizing {
  /** The number of runs. Default: as many as fit into the budget. */
  readonly runs?: number | undefined
  /** End with this level of the search, as `--level` does. With 0, an application needs only the usual faults. */
  readonly level?: 0 | 1 | 2 | 3 | undefined
  /** Continue after the first violation. */
  readonly all?: boolean | undefined
}

interface RecordedOptions extends CommonOptions, Pick<Parameters, 'backend' | 'image'> {
  /**
   * Your own system, if the run used one. A stored run is untrusted, so schism does not load the code that it names.
   */
  readonly system?: SystemOptions['system'] | undefined
  /** The file of your own workload, if the run used one; or `commands`. */
  readonly workload?: Path | undefined
}

export interface ShrinkOptions extends RecordedOptions, Minimizing {}

export interface ReplayOptions extends RecordedOptions, Expecting, Seeding, Pick<Parameters, 'version' | 'promise'> {
  /** How often to repeat the run. Default: once, and a search for its violation if that is gone. */
  readonly runs?: number | undefined
  /** When replaying a known bug, run the control version, which does not have the bug. */
  readonly control?: boolean | undefined
}
