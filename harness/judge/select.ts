/**
 * Selects the checkers for an input: for a run those of its workload, plus availability; otherwise a model at one or
 * more consistency levels, or a checker without a model. Loads no other plug-ins.
 */

import type { Checker } from '../../checkers/core/checker.ts'
import type { History } from '../../checkers/core/history/history.ts'
import type { Model } from '../../checkers/core/model.ts'
import { availabilityChecker } from '../../checkers/run/availability.ts'
import { createStatsChecker } from '../../checkers/run/stats.ts'
import { testsProgram } from '../../results/contracts/backends.ts'
import { loadPlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { ALL_LEVELS, applyModelSettings, chooseCheckers, isModelFile, notAModelError, OptionError } from './choose.ts'
import { inferModel } from './infer-model.ts'
import { type CheckerChoice, findRun, type JudgeInput } from './input.ts'
import { chooseWithoutRealTime } from './no-real-time.ts'
import { hasUniqueRegisterWrites } from './values.ts'

/**
 * Infers the model from the history and adds it to the input, so that `selectCheckers` does not need the history.
 * Nothing is inferred for a run, for a history without operations, or if the user chose a model.
 * @throws UsageError if the model cannot be inferred
 */
export const withModel = async (input: JudgeInput, history: History): Promise<JudgeInput> => {
  const { choice: asked } = input
  if (!history.hasRealTime) {
    const inferred = asked?.model ?? inferModel(input.path, history)?.model
    const isModel = async (name: string) => isModelFile(name) || (await loadPlugIn('models', name)) !== undefined
    return { ...input, choice: await chooseWithoutRealTime(input, inferred, isModel) }
  }
  if (asked?.model !== undefined || (asked === undefined && (await findRun(input.path)) !== undefined)) return input
  const guessed = inferModel(input.path, history)
  if (guessed === undefined) return input
  const choice = { ...guessed, ...asked }
  // Strict serializability is the same promise, and needs no search through the orders of concurrent transactions.
  const isOpen = asked === undefined && input.show === undefined && !input.isGrowing
  if (isOpen && choice.model === 'multi-register' && hasUniqueRegisterWrites(history))
    return { ...input, choice: { model: 'rw-register' } }
  return {
    ...input,
    choice: (await needsIsolationChecker('rw-register', choice)) ? { ...choice, model: 'rw-register' } : choice,
  }
}

/**
 * Returns the checkers for an input, by name. The input must come from `withModel`. A history without operations gets
 * no checkers.
 */
export const selectCheckers = async (input: JudgeInput): Promise<Readonly<Record<string, Checker>>> => {
  const { choice } = input
  const found = choice === undefined ? await findRun(input.path) : undefined
  if (found !== undefined) {
    const { run } = found
    const { planCheckersWithNotes } = await import('./plan-workload.ts')
    const kind = testsProgram(run) ? 'programWorkloads' : 'workloads'
    const builtIn = await loadPlugIn(kind, run.workload)
    const workload =
      builtIn !== undefined && (run.checkers ?? input.ownFiles) === undefined
        ? builtIn
        : await (await import('./own-plug-ins.ts')).findUserWorkload(run, input, builtIn)
    return { ...planCheckersWithNotes(run, workload), availability: availabilityChecker }
  }
  if (choice?.model === undefined) return {}
  const given = await chooseWithFile({ ...choice, model: choice.model })
  const unmasked = async (own: typeof given): Promise<typeof given> => {
    const { chooseUnmask, unmaskAll } = await import('./true-values.ts')
    return unmaskAll(own, await chooseUnmask(input))
  }
  const chosen = isModelFile(choice.model) ? await unmasked(given) : given
  if (input.ownFiles === undefined) return chosen
  const { checkers } = await (await import('./own-plug-ins.ts')).loadNamedFiles(input)
  const own = [...checkers].map(([name, { check }]) => [name in chosen ? `own-${name}` : name, check])
  return { ...chosen, ...(await unmasked(Object.fromEntries(own))) }
}

/** As `chooseCheckers`, but `--model` may be a user's file that exports a model or checkers. @throws OptionError */
const chooseWithFile = async (
  choice: CheckerChoice & { readonly model: string },
): Promise<Readonly<Record<string, Checker>>> => {
  const { model: name, hasRealTime: _, ...settings } = choice
  if (!isModelFile(name)) return chooseCheckers(choice)
  const { model, checkers } = await loadModelFile(name)
  // We cannot tell which operations of a user's model are reads, so `stats` requires a success of each kind.
  if (model !== undefined) return { ...(await chooseCheckers(choice, model)), stats: createStatsChecker() }
  if (Object.keys(settings).length > 0)
    throw new OptionError(`--model ${name}: your own checkers take no levels or other settings`)
  return Object.fromEntries([...checkers].map(([own, { check }]) => [own, check]))
}

/** The checkers that a user's file exports, or else its model. @throws OptionError */
const loadModelFile = async (file: string) => {
  const { importFile } = await import('./user-file.ts')
  const { listCheckers } = await import('./own-plug-ins.ts')
  const { adaptModel } = await import('./own-model.ts')
  try {
    const exports = await importFile(file)
    const checkers = listCheckers(file, exports)
    if (checkers.size > 0) return { checkers }
    return { checkers, model: adaptModel(exports.default, { place: file, isForFiles: true }) }
  } catch (error) {
    throw error instanceof UsageError ? new OptionError(error.message) : error
  }
}

/**
 * Whether the user's settings call for the Elle-style isolation checker instead of the sequential model of the same
 * registers.
 */
const needsIsolationChecker = async (
  name: string,
  { model, consistency = [], versionOrder, tolerate }: CheckerChoice,
): Promise<boolean> => {
  if (model !== 'multi-register') return false
  const isolation = (await loadPlugIn('checkers', name))?.isolation
  const isLevel = (level: string): boolean => level === ALL_LEVELS || isolation?.at(level, []) !== undefined
  return (versionOrder ?? tolerate) !== undefined || consistency.some(isLevel)
}

/** The model for finding a linearization. @throws UsageError if there is none */
export const selectModel = async (input: JudgeInput, history: History): Promise<Model> => {
  const { choice: asked } = input
  const choice = asked?.model === undefined ? { ...inferModel(input.path, history), ...asked } : asked
  const { model: name = 'register' } = choice
  const model = isModelFile(name) ? (await loadModelFile(name)).model : await loadPlugIn('models', name)
  if (model === undefined) throw await notAModelError(name, 'witness')
  return applyModelSettings(model, choice)
}
