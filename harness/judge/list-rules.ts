/** Lists the rules of all checkers, for `schism list rules` and for the test that each rule has a mutant. */

import type { Rule } from '../../checkers/core/rule.ts'
import { runRules } from '../../checkers/rules/run.ts'
import type { Catalog } from '../base/catalog.ts'
import { collectDefaults } from '../base/define.ts'
import { random } from '../base/random.ts'
import type { Workload } from '../plugin/workload.ts'

interface ListedRule {
  readonly rule: Rule
  /** The workloads that have the rule, or else the checkers. */
  readonly users: Set<string>
}

/** Options that add a checker to a workload. */
const MORE_CHECKERS = { 'stale-ms': 1 }

const listRulesOf = (workload: Workload): readonly Rule[] =>
  Object.keys(workload.promises ?? { linearizable: [] }).flatMap((level) => {
    const options = { ...collectDefaults(workload.options), ...MORE_CHECKERS }
    const { checkers } = workload.plan({
      random: random(1),
      threads: 10,
      options,
      claimed: level,
      level,
    })
    return Object.values(checkers).flatMap(({ rules = [] }) => rules)
  })

/** Lists each sentence once, or twice if it is a main rule of only some workloads. */
export const listRules = ({ workloads, programWorkloads, checkers }: Catalog): readonly ListedRule[] => {
  const listed = new Map<string, ListedRule>()
  const add = (rule: Rule, user: string): void => {
    const key = `${rule.says} ${rule.isMain === true}`
    listed.getOrInsert(key, { rule, users: new Set() }).users.add(user)
  }
  for (const rule of Object.values(runRules)) add(rule, 'every run')
  for (const [name, workload] of workloads) for (const rule of listRulesOf(workload)) add(rule, name)
  for (const [name, workload] of programWorkloads)
    for (const rule of listRulesOf(workload)) add(rule, `${workloads.has(name) ? "Maelstrom's " : ''}${name}`)
  const sentences = new Set([...listed.values()].map(({ rule }) => rule.says))
  for (const [name, { check }] of checkers)
    for (const rule of check.rules ?? []) if (!sentences.has(rule.says)) add(rule, `check --model ${name}`)
  return [...listed.values()]
}
