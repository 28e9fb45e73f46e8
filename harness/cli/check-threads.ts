/**
 * Decides when `schism check` needs threads. A thread loads and compiles schism again, which costs more than checking
 * small files. So these are first tried on the main thread, and go to threads only if they turn out to be hard.
 */
import { statSync } from 'node:fs'
import { getHeapStatistics } from 'node:v8'
import { createContext, Script } from 'node:vm'
import { codeOf } from '../../checkers/core/js-values.ts'
import { tryOr } from '../../checkers/core/try-or.ts'
import { UsageError } from '../base/errors.ts'
import { isIsolated } from '../base/isolation.ts'
import { isModelFile } from '../judge/choose.ts'
import { findRun, type JudgeInput, type ReportMode } from '../judge/input.ts'
import { type CheckLimits, type Confine, DEFAULT_CHECK_LIMITS } from '../judge/limits.ts'
import type { JudgeResult, JudgeStep } from '../judge/worker.ts'

/** The total size of the inputs that the main thread may try. */
const SMALL_BYTES = 2 ** 21
/** How long checkers may block the main thread. They cannot fill the default limit of memory in this time. */
const ATTEMPT_MS = 1000
const MAX_SLOWDOWN = 10

/** A busy host gives the process only a share of a core. The attempt then gets more time for the same work. */
const findAttemptMs = (): number => {
  const { user, system } = process.cpuUsage()
  const slowdown = (process.uptime() * 1e6) / (user + system)
  return Math.round(ATTEMPT_MS * Math.min(MAX_SLOWDOWN, Math.max(1, slowdown)))
}

/** Returns undefined if the input needs a thread. @throws UsageError for invalid options */
type MainThreadJudge = (
  input: JudgeInput,
  timeoutMs: number,
  onHeadline?: (text: string) => void,
) => Promise<JudgeResult | undefined>

export const createMainThreadJudge = async (
  inputs: readonly JudgeInput[],
  limits: CheckLimits,
  reportMode: ReportMode,
): Promise<MainThreadJudge> => {
  if (!isIsolated() || !(await areHarmless(inputs, limits))) return async () => undefined
  const { default: judge } = await import('../judge/worker.ts')
  const context = createContext()
  const call = new Script('work()')
  let isHard = false
  // V8 ends a script at its timeout, even in a checker that does not poll its limits.
  const confine: Confine = (work) => {
    if (isHard) throw new Error('left to a thread')
    try {
      return call.runInContext(Object.assign(context, { work }), { timeout: findAttemptMs(), displayErrors: false })
    } catch (error) {
      // A thread also has a larger stack.
      isHard = codeOf(error) === 'ERR_SCRIPT_EXECUTION_TIMEOUT' || error instanceof RangeError
      throw error
    }
  }
  const attempt: MainThreadJudge = async (input, timeoutMs, onHeadline) => {
    if (isHard || timeoutMs < 5 * findAttemptMs()) return undefined
    const steps = { postMessage: (step: JudgeStep) => step.kind === 'headline' && onHeadline?.(step.text) }
    const task = { input, limits: { ...limits, timeoutMs }, reportMode, steps, withHeadline: onHeadline !== undefined }
    const answer = await judge(task, confine).catch((error: unknown) => {
      if (!isHard) throw error
    })
    if (isHard || answer === undefined) return undefined
    if ('wrongOption' in answer) throw new UsageError(answer.wrongOption)
    return answer
  }
  // One attempt at a time, so that none pays for the time of another.
  let previous: Promise<unknown> = Promise.resolve()
  return (...args) => {
    const result = previous.then(() => attempt(...args))
    previous = result.catch(() => {})
    return result
  }
}

/** Whether an attempt stays within the memory, runs none of the user's code, and can be repeated on a thread. */
const areHarmless = async (inputs: readonly JudgeInput[], { memoryBytes }: CheckLimits): Promise<boolean> => {
  if (Math.min(memoryBytes, getHeapStatistics().heap_size_limit) < DEFAULT_CHECK_LIMITS.memoryBytes) return false
  let bytes = 0
  for (const { path, choice, ownFiles } of inputs) {
    const stats = path === '-' ? undefined : tryOr(undefined, () => statSync(path))
    if (!stats?.isFile() || ownFiles !== undefined || isModelFile(choice?.model ?? '')) return false
    bytes += stats.size
    // A run may name plug-ins, and its check writes files. The thread reports a damaged one.
    if (bytes > SMALL_BYTES || (await findRun(path).then(Boolean, () => true))) return false
  }
  return true
}
