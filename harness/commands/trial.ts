/**
 * Tries the user's own system on virtual time if only a run can show whether it works there, and finds another backend
 * if not.
 */
import type { BackendName } from '../../results/contracts/backends.ts'
import { isLimitOfBackend } from '../../results/contracts/outcome.ts'
import type { RunSpec, VerdictRecord } from '../../results/contracts/run.ts'
import type { RunRequirements, Target } from '../backends/backend.ts'
import { findAlternative } from '../backends/choose.ts'
import { backends } from '../backends/index.ts'
import type { Executor, RunResult } from '../executor/executor.ts'
import type { Job } from '../executor/job.ts'
import { LocalExecutor } from '../executor/local.ts'
import type { CommandContext } from './execution.ts'

/** The length of the trial, s, and its calls per second. */
const TRIAL_S = 1
const TRIAL_RATE = 20

/** A script in the container engine gets Debian's runtime, which may lack the packages that it imports. */
export const isScriptInEngine = async (target: Target, backend: BackendName): Promise<boolean> => {
  if (target.program === undefined) return false
  const host = await backends[backend].findRemoteHost?.({ hasServers: false })
  return host?.replacesRuntime(target) ?? false
}

/** What Python, Ruby, Perl, Java and the shells print if a package or a program is missing. */
const MISSING_DEPENDENCY =
  /ModuleNotFoundError|ImportError|LoadError|Can't locate|NoClassDefFoundError|UnsupportedClassVersionError|(command|:) not found/

/** Any other failure may be a race of the program, which real time would hide. */
const findMissingDependency = ({
  reasons,
  anomalies,
}: Pick<VerdictRecord, 'reasons' | 'anomalies'>): string | undefined =>
  reasons.find(({ code }) => code === 'not-ready')?.message ??
  anomalies.find(({ type, summary }) => type === 'crash' && MISSING_DEPENDENCY.test(summary))?.summary

/** A short version of a run, without faults. */
export const shortenToTrial = ({ template: _, quietTimeS: __, ...run }: RunSpec): Job => ({
  kind: 'test',
  spec: { ...run, timeLimitS: TRIAL_S, rate: Math.min(run.rate, TRIAL_RATE), schedule: { episodes: [] } },
  keep: 'never',
})

/** Executes a job. Its result has a `fallback` if another backend must take over. */
export const executeTrial = async (
  job: Job,
  demand: RunRequirements,
  executor: Executor,
  { printLine, signal }: CommandContext,
): Promise<RunResult & { readonly fallback?: BackendName }> => {
  const isProgram = demand.target.program !== undefined
  printLine(`trying the ${isProgram ? 'program' : 'system'} on virtual time`)
  const result = await executor.run(job, signal)
  const { verdict } = result
  const obstacle = isProgram ? findMissingDependency(verdict) : verdict.reasons.find(isLimitOfBackend)?.message
  const fallback = findAlternative(demand, job.spec.backend)
  if (obstacle === undefined || fallback === undefined) return result
  printLine(`running in ${isProgram ? 'real time' : 'containers'}: ${obstacle.split('\n')[0]}`)
  return { ...result, fallback }
}

/** @returns the backend to use instead; undefined if that of the run works */
export const findFallback = async (run: RunSpec, demand: RunRequirements, context: CommandContext) => {
  const { store, limits, printLine } = context
  await using local = new LocalExecutor({ store, limits, printLine })
  return (await executeTrial(shortenToTrial(run), demand, local, context)).fallback
}
