/**
 * The full engine check behind `schism doctor`: starts a cluster as a run does, connects to it as a client does, and
 * tries each kind of fault (effects.ts).
 */
import { randomBytes } from 'node:crypto'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import type { Ability } from '../../plugin/capabilities/abilities.ts'
import type { ClusterRequest, RunningCluster, SupportCheck } from '../cluster.ts'
import { findClient } from '../shared/engine/client.ts'
import { openEngine } from '../shared/engine/engine.ts'
import { testableAbilities } from './abilities.ts'
import { dockerCluster } from './docker.ts'
import { abilityCheckGroups, measureRoundTripMs, type ProbeCluster, probeSystem } from './effects.ts'
import { describeMissingAbility } from './support.ts'

const READY_MS = 30_000

export const examineEngine = async (
  request: Pick<ClusterRequest, 'progress' | 'signal'>,
): Promise<readonly SupportCheck[]> => {
  const quick = await dockerCluster.support(request)
  const isTried = ({ name }: SupportCheck) => testableAbilities.includes(name as Ability)
  if (!quick.some(isTried)) return quick
  const possible = testableAbilities.filter((ability) =>
    quick.some(({ name, state }) => name === ability && state === 'ok'),
  )
  const [general, ofAbilities] = [
    [...quick.filter((one) => !isTried(one)), await examineClient()],
    quick.filter(isTried),
  ]
  try {
    const { connection, failures } = await tryCluster(possible, request)
    const corrected = ofAbilities.map((one) => failures.find(({ name }) => name === one.name) ?? one)
    return [...general, ...connection, ...corrected]
  } catch (error) {
    request.signal.throwIfAborted()
    if (!(error instanceof EnvironmentError)) throw error
    // No fault was tried on a node, so none is reported as working.
    return [...general, { name: 'containers', state: 'missing', says: error.message }]
  }
}

/** Images that are already built would hide a missing client until the next build. */
const examineClient = async (): Promise<SupportCheck> => {
  const name = 'builds'
  try {
    const { program, builder } = await findClient(openEngine())
    if (builder !== 'classic') return { name, state: 'ok', says: `${program} builds and pulls images` }
    return { name, state: 'limited', says: `${program} builds without BuildKit: for RUN --mount, install buildx` }
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    return { name, state: 'missing', says: error.message }
  }
}

const tryCluster = async (
  possible: readonly Ability[],
  { progress, signal }: Pick<ClusterRequest, 'progress' | 'signal'>,
) => {
  const checked = possible.filter((ability) => abilityCheckGroups.some((group) => ability in group))
  const cluster = await dockerCluster.up({
    runId: `doctor-${randomBytes(4).toString('hex')}`,
    // Images are named after the system, so this reuses the agent's image.
    systemName: 'agent',
    system: probeSystem,
    nodes: probeSystem.sizes.default,
    options: {},
    needs: { 'of the doctor': checked },
    progress,
    signal,
  })
  try {
    await cluster.awaitReady(READY_MS, signal)
    const connection = [await describeClients(cluster), describeIpv6(cluster)]
    return { connection, failures: await findFailures(cluster, checked) }
  } finally {
    await cluster.down()
  }
}

const describeClients = async (cluster: RunningCluster): Promise<SupportCheck> => {
  const ms = await measureRoundTripMs(cluster).catch((error: unknown) => {
    throw new EnvironmentError(`a client loses its connection to a node: ${messageOf(error)}`)
  })
  const way = cluster.facts.clients === undefined ? 'directly' : 'through a tunnel in the engine’s API'
  const says = `reach containers ${way}; a round trip takes ${ms.toFixed(2)} ms`
  return { name: 'clients', state: 'ok', says }
}

const describeIpv6 = ({ facts }: RunningCluster): SupportCheck =>
  facts['subnet ipv6'] === undefined
    ? {
        name: 'ipv6',
        state: 'limited',
        says: 'nodes only get IPv4 addresses, because the engine’s networks have no IPv6',
      }
    : { name: 'ipv6', state: 'ok', says: 'nodes get IPv4 and IPv6 addresses' }

const findFailures = async (
  cluster: RunningCluster,
  abilities: readonly Ability[],
): Promise<readonly SupportCheck[]> => {
  const failures: SupportCheck[] = []
  await Promise.all(
    abilityCheckGroups.map(async (group) => {
      for (const ability of Object.keys(group) as Ability[])
        if (abilities.includes(ability))
          await group[ability]!(cluster as ProbeCluster).catch((error: unknown) => {
            failures.push(describeMissingAbility(ability, messageOf(error)))
          })
    }),
  )
  return failures
}
