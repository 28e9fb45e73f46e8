/** Creates the cases of a configuration entry: one run for each combination of its values. */

import { pluralize } from '../../../results/report/text.ts'
import type { RunRecord } from '../../../results/run.ts'
import { parameterNames, type RunParameters, toConfigName } from '../../../results/run-parameters.ts'
import { planOnBackend, requireCompatibleBackend, toRunRequirements } from '../../backends/choose.ts'
import { hasReference } from '../../base/secret-references.ts'
import { planRun } from '../../run/plan.ts'
import { deriveRunRequirements, makeRequest, type RunRequest } from '../../run/request.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'
import { type Case, type CaseContext, describeFaults, findBackendPreferences } from './case.ts'
import type { MatrixEntry } from './config.ts'

/** Creates one case for each combination of an entry's values. @throws UsageError for an impossible case */
export const makeEntryCases = async (
  entry: MatrixEntry,
  place: string,
  system: ResolvedSystem,
  context: CaseContext,
): Promise<readonly Case[]> => {
  const { config, resolvePath, warn } = context
  const { options = {} } = entry
  const cases: Case[] = []
  for (const planFile of entry.plan?.map(resolvePath) ?? [undefined])
    for (const parameters of listCombinations(entry)) {
      const first = await planOnBackend(
        deriveRunRequirements(system, parameters),
        findBackendPreferences(system, parameters.backend, false, context),
        (backend) => {
          const input = { system, backend, parameters, options, planFile, seed: config.seed, warn }
          const request = makeRequest(input)
          return { request, run: planRun(request, system.catalog) }
        },
      )
      for (const seed of listSeeds(entry, first.request.seed)) {
        const request = { ...first.request, seed }
        const run = seed === first.run.seed ? first.run : planRun(request, system.catalog)
        requireCompatibleBackend(toRunRequirements(run, system), run.backend)
        cases.push({
          name: nameCase(request, entry, run),
          place,
          run,
          faults: describeFaults(request),
        })
      }
    }
  return cases
}

/** All combinations of the values that the entry lists. */
const listCombinations = (entry: MatrixEntry): readonly Partial<RunParameters>[] =>
  parameterNames.reduce<readonly Partial<RunParameters>[]>(
    (all, name) => {
      const values = name === 'seed' ? undefined : entry[toConfigName(name)]
      if (values === undefined) return all
      return all.flatMap((one) => values.map((value) => ({ ...one, [name]: value })))
    },
    [{}],
  )

const listSeeds = ({ seeds = 1 }: MatrixEntry, first: number): readonly number[] =>
  typeof seeds === 'number' ? Array.from({ length: seeds }, (_, nth) => first + nth) : seeds

/** Names a case by the parameters in which the cases of its entry differ. */
const nameCase = (request: RunRequest, entry: MatrixEntry, run: RunRecord): string => {
  const { system, workload, nodes, template, planFile, faults = [], seed } = request
  const named = ['workload', 'template', 'faults', 'backend', 'nodes', 'expect', 'seed']
  const listed = parameterNames.flatMap((name) => {
    const values = name === 'seed' ? [] : (entry[toConfigName(name)] ?? [])
    return named.includes(name) || values.length < 2 ? [] : [`${toConfigName(name)} ${request[name]}`]
  })
  const parts = [
    system,
    entry.workload === undefined ? '' : workload,
    planFile ?? template ?? (faults.join(',') || 'no faults'),
    entry.nodes === undefined ? '' : pluralize(Number(nodes), 'node'),
    ...listed,
    // For a secret, show the run's `{env:NAME}` reference and not the value.
    ...Object.entries(entry.options ?? {}).map(
      ([name, value]) => `${name}=${hasReference(run.options[name] ?? '') ? run.options[name] : value}`,
    ),
    entry.backend === undefined ? '' : request.backend,
    `seed ${seed}`,
  ]
  return parts.filter((part) => part !== '').join(' ')
}
