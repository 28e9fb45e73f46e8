/** Creates the cases of a configuration entry: one run or hunt for each combination of its values. */

import type { RunRecord } from '../../../results/contracts/run.ts'
import { parameterNames, type RunParameters, toConfigName } from '../../../results/contracts/run-parameters.ts'
import type { UserSystem } from '../../../results/contracts/user-system.ts'
import { omitUndefined } from '../../../results/defined.ts'
import { pluralize } from '../../../results/report/text.ts'
import { planOnBackend, requireCompatibleBackend, toRunRequirements } from '../../backends/choose.ts'
import { random } from '../../base/random.ts'
import { hasReference } from '../../base/secret-references.ts'
import { planRun } from '../../run/plan.ts'
import {
  deriveRunRequirements,
  formatFaults,
  makeRequest,
  parseParameters,
  type RunRequest,
} from '../../run/request.ts'
import { drawRun } from '../../search/hunt/draw.ts'
import type { Shard } from '../../search/memory/order.ts'
import type { ResolvedSystem } from '../../targets/resolve.ts'
import { formatHuntCommand } from '../hunt-request.ts'
import { specifyHunt } from '../open-hunt.ts'
import { requireImageChoice } from '../system.ts'
import { type Case, type CaseContext, describeFaults, findBackendPreferences } from './case.ts'
import type { MatrixEntry } from './config.ts'

/** An entry with one of its systems. */
type Entry = MatrixEntry & { readonly userSystem: UserSystem }

/** One combination of an entry's values, but for the seed. */
interface Combination {
  readonly entry: Entry
  readonly system: ResolvedSystem
  readonly parameters: Partial<RunParameters>
  readonly planFile: string | undefined
}

/** Creates one case for each combination of an entry's values. @throws UsageError for an impossible case */
export const makeEntryCases = async (
  entry: Entry,
  place: string,
  system: ResolvedSystem,
  context: CaseContext,
): Promise<readonly Case[]> => {
  const make = entry.hunt === undefined ? makeTests : makeHunts
  const cases: Case[] = []
  for (const planFile of entry.plan?.map(context.resolvePath) ?? [undefined])
    for (const parameters of listCombinations(entry))
      for (const one of await make({ entry, system, parameters, planFile }, context)) cases.push({ ...one, place })
  return cases
}

type MakeCases = (combination: Combination, context: CaseContext) => Promise<readonly Omit<Case, 'place'>[]>

const makeTests: MakeCases = async ({ entry, system, parameters: written, planFile }, context) => {
  const parameters = parseParameters(written, system.catalog)
  const { config, warn } = context
  const { options = {} } = entry
  const first = await planOnBackend(
    deriveRunRequirements(system, parameters),
    findBackendPreferences(system, parameters.backend, false, context),
    (backend) => {
      const request = makeRequest({ system, backend, parameters, options, planFile, seed: config.seed, warn })
      return { request, run: planRun(request, system.catalog) }
    },
  )
  return listSeeds(entry, first.request.seed).map((seed) => {
    const request = { ...first.request, seed }
    const run = seed === first.run.seed ? first.run : planRun(request, system.catalog)
    requireCompatibleBackend(toRunRequirements(run, system), run.backend)
    return { name: `${nameCase(request, entry, run)} seed ${seed}`, run, faults: describeFaults(request) }
  })
}

const makeHunts: MakeCases = async ({ entry, system, parameters, planFile }, context) => {
  const { config, warn, shards = 1, signal = new AbortController().signal } = context
  const { userSystem, options = {}, plugIns } = entry
  const { asked } = findBackendPreferences(system, parameters.backend, true, context)
  const given = { ...parameters, ...omitUndefined({ backend: asked }) }
  // Nobody reads the run of an expected violation, so minimizing it would only take the time of other cases.
  const limits = { ...entry.hunt, ...(given.expect === undefined ? { all: true } : { shrinkRuns: 0 }) }
  const common = { system: userSystem, parameters: given, options, planFile, plugIns, ...limits }
  requireImageChoice(common, system)
  const specified = await specifyHunt(common, system, { printLine: warn, signal })
  const example = drawRun(specified, 1, system.catalog)
  const named = { ...example, faults: ['any fault'], ...given, ...omitUndefined({ planFile }) }
  const findings = config.findings?.map(context.resolvePath) ?? []
  const toCase = (seed?: number, shard?: Shard) => {
    const hunt = { ...common, findings, shard, remembers: true, parameters: { ...given, ...omitUndefined({ seed }) } }
    const run = { ...example, seed: seed ?? 1, command: formatHuntCommand(specified, hunt) }
    const parts = [nameCase(named, entry, run), seed !== undefined && `seed ${seed}`, shard && `part ${shard.index}`]
    return { name: `hunt ${parts.filter(Boolean).join(' ')}`, run, faults: describeFaults(named), hunt }
  }
  if (entry.seeds !== undefined)
    return listSeeds(entry, config.seed).map((seed) => toCase(Array.isArray(entry.seeds) ? seed : spreadSeed(seed)))
  const seed = config.seed === 1 ? undefined : spreadSeed(config.seed)
  // A part of a hunt may miss the violation that the whole is expected to find.
  if (shards === 1 || given.expect !== undefined) return [toCase(seed)]
  return Array.from({ length: shards }, (_, nth) => toCase(seed, { index: nth + 1, of: shards }))
}

/** A hunt takes one seed after the other, so hunts that began at neighbouring seeds would share nearly all runs. */
const spreadSeed = (seed: number): number => (seed === 1 ? 1 : random(seed).fork('first seed').int(1, 2e9))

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
  const { system, workload, nodes, template, planFile } = request
  const named = ['workload', 'template', 'faults', 'backend', 'nodes', 'expect', 'seed']
  const listed = parameterNames.flatMap((name) => {
    const values = name === 'seed' ? [] : (entry[toConfigName(name)] ?? [])
    return named.includes(name) || values.length < 2 ? [] : [`${toConfigName(name)} ${request[name]}`]
  })
  const parts = [
    system,
    entry.workload === undefined ? '' : workload,
    planFile ?? template ?? (formatFaults(request).join(',') || 'no faults'),
    entry.nodes === undefined ? '' : pluralize(Number(nodes), 'node'),
    ...listed,
    // For a secret, show the run's `{env:NAME}` reference and not the value.
    ...Object.entries(entry.options ?? {}).map(
      ([name, value]) => `${name}=${hasReference(run.options[name] ?? '') ? run.options[name] : value}`,
    ),
    entry.backend === undefined ? '' : request.backend,
  ]
  return parts.filter((part) => part !== '').join(' ')
}
