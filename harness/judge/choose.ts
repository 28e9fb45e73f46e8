/**
 * Turns the choice of a model, a checker or consistency levels into checkers. The command line and the library share
 * it, so it uses no Node APIs.
 */
import type { Checker, CheckerPlugin } from '../../checkers/core/checker.ts'
import { getOwnValue } from '../../checkers/core/maps.ts'
import { configureModel, type Model, UnsupportedOperationError } from '../../checkers/core/model.ts'
import type { DeclaredValues, OptionDeclarations } from '../../checkers/core/options.ts'
import casRegister from '../../checkers/models/cas-register.ts'
import {
  type ConsistencyModel,
  consistencyModels,
  findIsolationLevel,
  listEquivalentPromises,
} from '../../checkers/shared/promises.ts'
import { unknownIfVacuous } from '../../checkers/weak-consistency/unknown-if-vacuous.ts'
import { omitUndefined } from '../../results/defined.ts'
import { UsageError } from '../base/errors.ts'
import { parseOptions } from '../base/options.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import type { OptionTexts } from '../plugin/options.ts'
import { builtInCheckers, builtInModels } from './built-in.ts'
import type { CheckerChoice } from './input.ts'
import { omitRealTimeLevelsFromStats, STRONGEST_ISOLATION } from './no-real-time.ts'
import type { PromiseSubject } from './promise-checkers.ts'
import { readPromise, suggestNearestPromise } from './read-promise.ts'

/** An error in the command-line options themselves, as opposed to an error in one input file. */
export class OptionError extends UsageError {}

/**
 * The checkers for a choice, by name.
 * @param own a user's model, which is used instead of the one that the choice names
 * @throws OptionError
 */
export const chooseCheckers = async (
  choice: CheckerChoice & { readonly model: string },
  own?: Model,
): Promise<Readonly<Record<string, Checker>>> => {
  const name = choice.model
  const isolated = await selectIsolationCheckers(name, choice)
  if (isolated !== undefined) return isolated
  const plugIn = await loadChecker(name)
  // Some names, such as `set`, are both a model and a checker. The checker is used unless a consistency level was
  // chosen.
  const chosen =
    plugIn === undefined || choice.consistency !== undefined ? undefined : configureChecker(name, plugIn, choice)
  if (chosen !== undefined) {
    if (plugIn?.against === undefined) return { [name]: chosen }
    const isPlain = chosen === plugIn.check
    return {
      [name]: isPlain ? await withFallbackLevels(name, chosen) : unknownIfVacuous(chosen, defaultModel),
    }
  }
  const model = own ?? (await loadModel(name))
  if (model === undefined && (plugIn === undefined || choice.consistency === undefined))
    throw await notAModelError(name, modelOption(choice))
  return choosePromised(choice, model)
}

/** Whether `--model` names a file. No built-in name has a dot. */
export const isModelFile = (name: string): boolean => /[./\\]/.test(name)

/** Applies the chosen options to a checker. */
const configureChecker = (name: string, { check, configurable }: CheckerPlugin, choice: CheckerChoice): Checker => {
  const { options = {}, failedCas } = choice
  const start = initialStates(choice)
  const begins = Object.keys(start).length > 0
  if (failedCas !== undefined) throw checkerWithoutOption(name, 'failed-cas')
  if (begins && !configurable?.acceptsInitialValues) throw checkerWithoutOption(name, 'initial')
  const [option] = Object.keys(options)
  if (option === undefined && !begins) return check
  if (configurable === undefined) throw new OptionError(`--option ${option}: ${name} has no options`)
  const values = parseCheckerOptions(configurable.options, options)
  return applyOption('initial', () => configurable.configure(values, start))
}

const parseCheckerOptions = (declared: OptionDeclarations, given: OptionTexts): DeclaredValues => {
  try {
    return parseOptions(declared, given)
  } catch (error) {
    throw error instanceof UsageError ? new OptionError(error.message) : error
  }
}

/**
 * Selects transaction checkers at isolation levels. `all` reports the strongest level that the history satisfies.
 * Undefined if the name is not a transaction checker, or no isolation option was chosen.
 */
const selectIsolationCheckers = async (
  name: string,
  choice: CheckerChoice,
): Promise<Readonly<Record<string, Checker>> | undefined> => {
  const isolation = (await loadChecker(name))?.isolation
  const { consistency, versionOrder = [], tolerate, hasRealTime = true } = choice
  if (isolation === undefined) {
    if (tolerate !== undefined)
      throw new OptionError(`--tolerate: only for list-append and rw-register, not for ${name}`)
    if (versionOrder.length === 0) return undefined
    throw new OptionError(`--version-order: ${name} does not infer a version order`)
  }
  const wrong = versionOrder.find((source) => !isolation.sources.includes(source))
  if (wrong !== undefined)
    throw new OptionError(
      isolation.sources.length === 0
        ? `--version-order: not needed, because the reads of ${name} contain the version order`
        : `unknown version order ${JSON.stringify(wrong)}${formatDidYouMean(wrong, isolation.sources)}`,
    )
  const unknown = tolerate?.find((type) => !isolation.anomalies.includes(type.replace(/-(process|realtime)$/, '')))
  if (unknown !== undefined)
    throw new OptionError(
      `--tolerate: unknown anomaly ${JSON.stringify(unknown)}${formatDidYouMean(unknown, isolation.anomalies)}`,
    )
  if (choice.failedCas !== undefined) return undefined
  const levels = (consistency ?? [ALL_LEVELS]).map((level) => {
    const at = level !== ALL_LEVELS ? toIsolationLevel(level, name) : hasRealTime ? STRONGEST : STRONGEST_ISOLATION
    const checker = applyOption(
      'initial',
      () => isolation.at(at, versionOrder, { ...initialStates(choice), ...(tolerate && { tolerate }) })!,
    )
    const title = consistency === undefined ? name : level === ALL_LEVELS ? SPECTRUM : level
    return [title, hasRealTime ? checker : omitRealTimeLevelsFromStats(checker)] as const
  })
  return Object.fromEntries(levels)
}

/** @throws OptionError if no isolation level is equivalent to the promise */
const toIsolationLevel = (text: string, checker: string): string => {
  const promise = requirePromise(text)
  const find = (one: ConsistencyModel) => listEquivalentPromises(one).find((name) => findIsolationLevel(name) === name)
  const level = find(promise)
  if (level !== undefined) return level
  const hint = suggestNearestPromise(promise, (other) => find(other) !== undefined)
  throw new OptionError(`--promise ${promise}: no isolation level, and ${checker} judges transactions${hint}`)
}

/** The error for a name that is not a model. */
export const notAModelError = async (name: string, option: string | undefined): Promise<OptionError> => {
  const checkers = await loadAllCheckers()
  if (checkers.has(name)) return checkerWithoutOption(name, option)
  if (/serializable|linearizable|snapshot-isolation|read-committed|repeatable-read/.test(name))
    return new OptionError(
      `--model ${name}: expected a data type, such as register or list-append; did you mean --promise ${name}?`,
    )
  const known = [...Object.keys(builtInModels), ...checkers.keys()]
  return new OptionError(`unknown model ${JSON.stringify(name)}${formatDidYouMean(name, known)}`)
}

const checkerWithoutOption = (name: string, option: string | undefined): OptionError =>
  new OptionError(
    `--${option}: only works with models, and ${name} is a checker; leave it out to check the rules of ${name}`,
  )

/** Returns the first option in the user's choice that applies only to models, such as `--promise`. */
const modelOption = ({ consistency, failedCas, initial, initials }: CheckerChoice): string | undefined => {
  if (consistency !== undefined) return 'promise'
  if (failedCas !== undefined) return 'failed-cas'
  return (initial ?? initials) === undefined ? undefined : 'initial'
}

/** Applies the chosen settings to a model. */
export const applyModelSettings = (model: Model, choice: CheckerChoice): Model => {
  const { failedCas } = choice
  const settings = { ...omitUndefined({ failedCas }), ...initialStates(choice) }
  if (Object.keys(settings).length === 0) return model
  return applyOption(failedCas === undefined ? 'initial' : 'failed-cas', () => configureModel(model, settings))
}

/** Converts the user's initial values to the format that models and checkers expect. */
const initialStates = ({ initial, initials }: CheckerChoice) => ({
  ...(initial === undefined ? {} : { initial: initial.value }),
  ...(initials === undefined ? {} : { initials }),
})

/** Applies an option to a model or checker. @throws OptionError for an invalid value */
const applyOption = <T>(option: string, make: () => T): T => {
  try {
    return make()
  } catch (error) {
    if (!(error instanceof UnsupportedOperationError)) throw error
    throw new OptionError(`--${option}: ${error.message}`)
  }
}

/** Creates the checkers of each promise. The name `all` selects every level. @throws OptionError */
const choosePromised = async (
  choice: CheckerChoice & { readonly model: string },
  plain: Model | undefined,
): Promise<Readonly<Record<string, Checker>>> => {
  const { model: name, consistency = [DEFAULT], options = {} } = choice
  const model = plain && applyModelSettings(plain, choice)
  const [option] = Object.keys(options).filter((one) => one !== 'settle' || choice.consistency === undefined)
  if (option !== undefined)
    throw new OptionError(`--option ${option}: ${name} is a model, and only checkers have options`)
  if (consistency.includes(ALL_LEVELS)) {
    if (model === undefined) throw await notAModelError(name, 'promise')
    return everyLevel(model)
  }
  const settleMs = parseCheckerOptions({ settle: settleOption }, options).settle as number
  const subject = { name, model, beginning: initialStates(choice), settleMs }
  const checkers: Record<string, Checker> = {}
  for (const text of consistency) {
    const promise = requirePromise(text)
    const found = await findPromised(promise, subject)
    if (found === undefined) throw await refusePromise(promise, subject)
    // Two promises may need the same checker with other settings.
    for (const [title, check] of Object.entries(found))
      checkers[title in checkers ? `${title} ${promise}` : title] = check
  }
  return checkers
}

const settleOption = { type: 'duration', summary: '', unit: 'ms', min: 0, max: 86_400_000, default: 10_000 } as const

const requirePromise = (text: string): ConsistencyModel => {
  const read = readPromise(text, [ALL_LEVELS])
  if ('promise' in read) return read.promise
  const isChecker = Object.hasOwn(builtInCheckers, text) && text !== 'bounded-staleness'
  throw new OptionError(
    `--promise ${text}: ${isChecker ? `${text} is a checker, not a promise; use --model ${text}` : read.problem}`,
  )
}

/** The checker that has the name of the promise or of an equivalent one, or else those of the data type. */
const findPromised = async (
  promise: ConsistencyModel,
  subject: PromiseSubject,
): Promise<Readonly<Record<string, Checker>> | undefined> => {
  const { model } = subject
  for (const name of listEquivalentPromises(promise)) {
    const level = model && (await loadChecker(name))?.against?.(model)
    if (typeof level === 'function') return { [name]: await withFallbackLevels(name, level, model) }
  }
  const { createPromiseCheckers } = await import('./promise-checkers.ts')
  return applyOption('initial', () => createPromiseCheckers(promise, subject))
}

const refusePromise = async (promise: ConsistencyModel, subject: PromiseSubject): Promise<OptionError> => {
  const { name, model } = subject
  const found = await Promise.all(consistencyModels.map((other) => findPromised(other, subject)))
  if (found.every((checkers) => checkers === undefined)) return notAModelError(name, 'promise')
  const what =
    findIsolationLevel(promise) === promise && promise !== 'causal'
      ? 'an isolation level, which only works with --model list-append or rw-register'
      : `the operations of ${model?.name ?? name} do not show that guarantee`
  const hint = suggestNearestPromise(promise, (other) => found[consistencyModels.indexOf(other as never)] !== undefined)
  return new OptionError(`--promise ${promise}: ${what}${hint}`)
}

/** The value of `--promise` that selects every level. The `spectrum` checker implements it. */
export const ALL_LEVELS = 'all'
const SPECTRUM = 'spectrum'
const DEFAULT = 'linearizable'
/** The model to use when `--model` names a consistency level. */
const defaultModel = casRegister as Model
/** The isolation level that implies all others. */
const STRONGEST = 'strict-serializable'

const everyLevel = async (model: Model): Promise<Readonly<Record<string, Checker>>> => {
  const spectrum = (await loadChecker(SPECTRUM))!.against!(model)
  if (typeof spectrum === 'function') return { [SPECTRUM]: unknownIfVacuous(spectrum, model) }
  const levels = [...(await loadAllCheckers())].flatMap(([name, plugIn]) => {
    const level = plugIn.against?.(model)
    return typeof level === 'function' ? [[name, unknownIfVacuous(level, model)] as const] : []
  })
  return Object.fromEntries(levels)
}

/**
 * Wraps the checker of a consistency level. If it cannot decide a history, the checkers of other levels are tried. A
 * history with too few operations to judge is reported as unknown.
 */
const withFallbackLevels = async (name: string, level: Checker, model = defaultModel): Promise<Checker> => {
  // `linearizable` and `spectrum` need no help from other levels. They are the common case, so they skip loading those
  // checkers.
  if (name === DEFAULT || name === SPECTRUM) return unknownIfVacuous(level, model)
  const { withLevelFallback: atLevel } = await import('../../checkers/weak-consistency/spectrum/at-level.ts')
  return unknownIfVacuous(atLevel(name, level, model), model)
}

const loadChecker = async (name: string): Promise<CheckerPlugin | undefined> =>
  (await getOwnValue<() => Promise<{ default: CheckerPlugin }>>(builtInCheckers, name)?.())?.default

const loadModel = async (name: string): Promise<Model | undefined> =>
  (await getOwnValue<() => Promise<{ default: Model }>>(builtInModels, name)?.())?.default

const loadAllCheckers = async (): Promise<ReadonlyMap<string, CheckerPlugin>> => {
  const load = async (name: string) => [name, (await loadChecker(name))!] as const
  return new Map(await Promise.all(Object.keys(builtInCheckers).map(load)))
}
