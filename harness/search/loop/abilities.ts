/** Determines which faults a hunt can inject into real processes. */
import type { Backend, ProbeRequest, Target } from '../../backends/backend.ts'
import type { SupportCheck } from '../../backends/cluster.ts'
import { listPlaceholderSpecs } from '../../backends/shared/placeholder-specs.ts'
import type { Catalog } from '../../base/catalog.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { System } from '../../plugin/system.ts'

/** What a hunt does to a program by default. Most keep nothing on disk, and Maelstrom never duplicates messages. */
const USUAL_FOR_PROGRAMS = ['partition', 'hold', 'loss', 'delay', 'reorder', 'rate', 'freezer', 'preemption']

/**
 * The abilities that faults can use with this system on this backend.
 * @param faults the faults that the user has named; if given, rarely used abilities count too
 * @param ofWorkers the abilities of a queue's workers, which replace those of this host
 * @throws EnvironmentError if this host cannot inject a named fault
 */
export const findAbilities = async (
  target: Target,
  backend: Backend,
  faults: readonly string[] | undefined,
  building: NonNullable<ProbeRequest['building']>,
  ofWorkers?: readonly string[],
): Promise<readonly string[]> => {
  const offered = backend.listAbilities(target)
  if (target.hosts !== undefined) return offered
  if (target.source === undefined)
    return offered.filter((one) => faults !== undefined || USUAL_FOR_PROGRAMS.includes(one))
  const support = ofWorkers ? [] : ((await backend.probeAbilities?.({ hasServers: true, building })) ?? [])
  for (const line of describeSkippedFaults(support, target.catalog, faults)) building.progress(line)
  const lacking = support.flatMap(({ name, state }) => (state === 'ok' ? [] : [name]))
  if (!hasData(target.system, faults !== undefined)) lacking.push('files', 'volume', 'disk-rate')
  return offered.filter((one) => !lacking.includes(one) && (ofWorkers?.includes(one) ?? true))
}

/**
 * Lists the faults that a hunt skips, with one line for each ability that the container engine lacks.
 * @throws EnvironmentError if the user has named a skipped fault, or if no run can start
 */
export const describeSkippedFaults = (
  support: readonly SupportCheck[],
  { faults }: Pick<Catalog, 'faults'>,
  named: readonly string[] | undefined,
): readonly string[] =>
  support.flatMap(({ name, state, says }) => {
    if (state === 'missing') throw new EnvironmentError(says)
    if (state === 'ok') return []
    const needing = [...faults].flatMap(([fault, { needs }]) => (needs.some((need) => need === name) ? [fault] : []))
    const refused = needing.find((fault) => named?.includes(fault))
    if (refused !== undefined) throw new EnvironmentError(`fault ${refused} is ${says}`)
    return named === undefined && needing.length > 0 ? [`leaving out ${needing.join(', ')}; ${says}`] : []
  })

/**
 * Whether the nodes have the data folders that disk faults need. For a named fault, one is enough. Otherwise the
 * systematic search reaches the disks of an application that also has stateless services.
 */
const hasData = (system: System, isNamed: boolean): boolean => {
  const specs = listPlaceholderSpecs(system)
  const nodes = system.members(system.sizes.default)
  return nodes[isNamed ? 'some' : 'every'](({ name }) => specs.get(name)!.dataFolder !== undefined)
}
