/** Describes the cluster of a run for the machine. Runs that can start from the same cluster get the same description. */
import { realpathSync } from 'node:fs'
import { defined } from '../../../results/defined.ts'
import type { RunRecord } from '../../../results/run.ts'
import type { Catalog } from '../../base/catalog.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { Copy, NodeSpec } from '../../plugin/container.ts'
import type { Member } from '../../plugin/members.ts'
import type { OptionValues } from '../../plugin/options.ts'
import { listRequiredAbilities } from '../../run/schedule/generate.ts'
import type { ClusterRequest } from '../cluster.ts'
import { type ArchivedFile, readTree } from '../lockstep/servers/archive.ts'
import { readVersions } from '../shared/versions.ts'

/** The abilities that must be prepared when the cluster starts, and so need their own snapshot. All others are always available. */
const STARTUP_ABILITIES: readonly Ability[] = ['volume', 'membership', 'spare', 'versions']

export const listAbilities = (
  { schedule, machine }: RunRecord,
  { faults }: Catalog,
): readonly Ability[] => {
  const needs = [
    ...Object.values(listRequiredAbilities(schedule, faults)).flat(),
    ...(machine?.abilities ?? []),
  ]
  // Give all disk faults the same ability, `volume`, so that they share one snapshot.
  if (needs.includes('files') || needs.includes('disk-rate')) needs.push('volume')
  return STARTUP_ABILITIES.filter((ability) => needs.includes(ability))
}

const listSpecs = (
  { system, nodes, version }: ClusterRequest,
  members: readonly Member[],
  options: OptionValues,
): readonly NodeSpec[] => {
  const versionOf = readVersions(system, members, version)
  // Use placeholder addresses (RFC 5737). The guest chooses the real ones.
  const peers = members.map((member, nth) => ({
    ...member,
    address: `192.0.2.${nth + 2}`,
    version: versionOf(member.name),
  }))
  const own = peers.slice(0, system.members(nodes).length)
  const helpers = peers.filter(({ name }) => system.helpers?.some((one) => one.name === name))
  return peers.map((peer) => system.spec(peer, [...own, ...helpers], options))
}

/** Resets the options that do not affect any node to their defaults, so that more runs can share a snapshot. */
export const keepServerOptions = (
  request: ClusterRequest,
  members: readonly Member[],
): OptionValues => {
  const describe = (options: OptionValues) =>
    // A file that a function generates may depend on any option, so it is represented by all options.
    JSON.stringify(listSpecs(request, members, options), (_, value) =>
      typeof value === 'function' ? options : value,
    )
  const wanted = describe(request.options)
  const options = { ...request.options }
  for (const [name, { default: defaultValue }] of Object.entries(request.system.options))
    if (describe({ ...options, [name]: defaultValue }) === wanted) options[name] = defaultValue
  return options
}

/** Returns the members' node specs as plain data, and the host files that they mount or copy. */
export const serializeSpecs = async (request: ClusterRequest, members: readonly Member[]) => {
  const paths: string[] = []
  const toGuestPath = ({ from, to }: Copy): Copy => {
    if (!paths.includes(from)) paths.push(from)
    return { from: `/host/${paths.indexOf(from)}`, to }
  }
  const specs: Record<string, NodeSpec> = {}
  for (const [nth, spec] of listSpecs(request, members, request.options).entries()) {
    const { binds, copies } = spec.settings ?? {}
    const texts = Object.entries(spec.files ?? {}).map(async ([path, text]) => [
      path,
      typeof text === 'string' ? text : await text(),
    ])
    specs[members[nth]!.name] = {
      ...spec,
      ...(spec.files && { files: Object.fromEntries(await Promise.all(texts)) }),
      settings: {
        ...spec.settings,
        ...defined({ binds: binds?.map(toGuestPath), copies: copies?.map(toGuestPath) }),
      },
    }
  }
  const files: readonly ArchivedFile[] = paths.flatMap((path, nth) =>
    readTree(realpathSync(path), `host/${nth}`),
  )
  return { specs, files }
}
