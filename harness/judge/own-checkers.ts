/**
 * User-defined checkers run along with the workload's. The run records their names, so that a later check cannot skip
 * one and report the run as valid.
 */
import { resolve } from 'node:path'
import type { RunSpec, SystemSpec } from '../../results/contracts/run.ts'
import { findSystemFile } from '../../results/contracts/system-kinds.ts'
import { type Catalog, type CatalogEntry, requirePlugIn } from '../base/catalog.ts'
import { UsageError } from '../base/errors.ts'
import { formatDidYouMean } from '../base/suggestion.ts'
import type { Workload } from '../plugin/workload.ts'
import { type Unmask, unmaskAll } from './true-values.ts'

/** The TypeScript or JavaScript files from which a run takes plug-ins. */
export const listRunFiles = ({
  userSystem,
  workloadFile,
  plugIns = [],
}: Omit<SystemSpec, 'system'>): readonly string[] =>
  [findSystemFile(userSystem), workloadFile, ...plugIns].filter((file) => typeof file === 'string')

/**
 * The names of the checkers in a run's files that can judge its workload.
 * @throws UsageError on a replay, if one of the original run's checkers is missing
 */
export const chooseUserCheckers = (
  run: Omit<SystemSpec, 'system'> & Pick<RunSpec, 'checkers'>,
  workload: Workload,
  { checkers, workloads }: Catalog,
): string[] => {
  const gone = run.checkers?.find((name) => checkers.get(name)?.origin === undefined)
  if (gone !== undefined)
    throw new UsageError(`the run was judged by your own checker ${gone}, which none of its files exports now`)
  const files = listRunFiles(run).map((file) => resolve(file))
  const own = [...checkers].filter(([, { origin }]) => origin && files.includes(resolve(origin.file)))
  // Reject unknown data types, because a checker with a misspelled data type would silently never run.
  const known: string[] = [workload, ...workloads.values()].map(({ client }) => client)
  for (const [name, { dataType }] of own)
    if (dataType !== undefined && !known.includes(dataType))
      throw new UsageError(
        `checker ${name}: unknown dataType ${JSON.stringify(dataType)}${formatDidYouMean(dataType, [...new Set(known)])}`,
      )
  return listApplicableCheckers(workload, new Map(own))
}

/** The names of the checkers that can judge a workload. */
export const listApplicableCheckers = ({ client }: Workload, checkers: Catalog['checkers']): string[] =>
  [...checkers].flatMap(([name, { dataType = client }]) => (dataType === client ? [name] : []))

/** Wraps a workload so that its plans include the user-defined checkers that the run names. */
export const withUserCheckers = (
  workload: CatalogEntry<Workload>,
  { checkers: names = [] }: Pick<RunSpec, 'checkers'>,
  catalog: Pick<Catalog, 'checkers'>,
  unmask: Unmask,
): Workload => ({
  ...workload,
  plan: (context) => {
    const plan = workload.plan(context)
    const own = names.map((name) => {
      // A user's checker gets the prefix `own-` if a built-in checker has its name. All names that begin with `run-`
      // are reserved.
      const isTaken = name in plan.checkers || /^(run-|performance$)/.test(name)
      return [isTaken ? `own-${name}` : name, requirePlugIn('checker', catalog.checkers, name).check] as const
    })
    // A test file's invariants have seen the true values during the run, and `conclude` has recorded what they said.
    const planned = workload.origin && !plan.conclude ? unmaskAll(plan.checkers, unmask) : plan.checkers
    return { ...plan, checkers: { ...unmaskAll(Object.fromEntries(own), unmask), ...planned } }
  },
})
