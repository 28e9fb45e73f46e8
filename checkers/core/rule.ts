/**
 * A promise consists of named rules. A checker declares them, so that a verdict can say which rules held, which one
 * broke, and which ones the history never put to the test.
 */
import type { Anomaly, Checker, Rule, Situation } from './checker.ts'
import type { Call, History } from './history/history.ts'

export type { Rule, Situation }

type Common = Pick<Rule, 'source' | 'isOfModel'>
type Declared = Omit<Rule, 'name' | 'source'> & Partial<Common>

/** Declares rules by their names. @param common the fields that all of them share, unless they have their own */
export const defineRules = <Name extends string>(
  common: Common,
  declared: Readonly<Record<Name, Declared>>,
): Readonly<Record<Name, Rule>> =>
  Object.fromEntries(
    Object.entries<Declared>(declared).map(([name, rule]) => [name, { name, ...common, ...rule }]),
  ) as Record<Name, Rule>

/** Returns a copy of a checker with these rules. `false` stands for a rule that the checker's options turn off. */
export const withRules = <C extends Call = Call>(
  rules: readonly (Rule | false)[] | undefined,
  check: Checker<C>,
): Checker<C> =>
  Object.assign<Checker<C>, Checker<C>, Pick<Checker, 'rules'>>(
    (history, limits) => check(history, limits),
    check,
    rules === undefined ? {} : { rules: rules.filter((rule) => rule !== false) },
  )

export const asMainRule = (rule: Rule): Rule => ({ ...rule, isMain: true })

/** Makes one rule of a checker a main rule, because the promise is about that rule. */
export const withMainRule = (name: string, check: Checker): Checker =>
  withRules(
    check.rules?.map((rule) => (rule.name === name ? asMainRule(rule) : rule)),
    check,
  )

/** For the last rule of a checker: it gets every anomaly that no earlier rule describes. */
export const MATCH_ANY_ANOMALY = (): boolean => true

/** Finds the rule that an anomaly breaks. */
export const findBrokenRule = (rules: readonly Rule[], anomaly: Anomaly, history: History): Rule | undefined =>
  rules.find(({ name, anomalies = [name] }) =>
    typeof anomalies === 'function' ? anomalies(anomaly, history) : anomalies.includes(anomaly.type),
  )

/** A situation that the checker counts itself, under this name in its statistics. */
export const situationFromStat = (stat: string, text: string): Situation => ({
  text,
  count: (_, stats) => Number(stats[stat] ?? 0),
})

/** Like `situationFromStat`, but the rule applies only if the checker reports that number. */
export const situationFromOptionalStat = (stat: string, text: string): Situation => ({
  text,
  count: (_, stats) => (stats[stat] === undefined ? undefined : Number(stats[stat])),
})

/** Returns a copy of a rule that only names its anomalies. It is listed if it is broken, and otherwise left out. */
export const onlyIfBroken = (rule: Rule): Rule => ({
  ...rule,
  situation: { ...rule.situation, count: () => undefined },
})

/** Returns a copy of a situation that occurs only with this option of the workload. */
export const withOption = (name: string, value: string, situation: Situation): Situation => ({
  ...situation,
  text: `${situation.text} (--option ${name}=${value})`,
  options: { [name]: value },
})
