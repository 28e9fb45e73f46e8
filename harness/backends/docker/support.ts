/**
 * A quick check of what this machine's engine and kernel can do, for `schism list`, hunts and the start of each run.
 * Abilities are tested in a container, if the agent's image is built. `schism doctor` checks more thoroughly
 * (examine.ts).
 */
import { randomUUID } from 'node:crypto'
import { EnvironmentError } from '../../base/errors.ts'
import { type Ability, abilities } from '../../plugin/capabilities/abilities.ts'
import type { ClusterRequest, SupportCheck } from '../cluster.ts'
import { findImageId } from '../shared/engine/base-image.ts'
import { agentPackages, baseImage } from '../shared/engine/dockerfile.ts'
import { callEngine, describeEngine, type Engine, type EngineInfo, engineAddress } from '../shared/engine/engine.ts'
import { ensureDebianImage, findAgentImage } from '../shared/engine/images.ts'
import { createRunLabels } from '../shared/engine/labels.ts'
import { essentialAbilities, probeAbility, testableAbilities } from './abilities.ts'
import { explainMissingAbility } from './advice.ts'
import { type Agent, startAgent } from './agent.ts'
import { describeAgentStorage, type Storage } from './disks/storage.ts'

type Building = Pick<ClusterRequest, 'progress' | 'signal'>

export const checkEngineSupport = async (engine: Engine, building?: Building): Promise<readonly SupportCheck[]> => {
  let info: EngineInfo
  try {
    info = await describeEngine(engine)
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    return [{ name: 'engine', state: 'missing', says: error.message }]
  }
  const product = `${info.isRootless ? 'rootless ' : ''}${info.product} ${info.version}`
  const says = `${product} at ${engineAddress()}, kernel ${info.kernel}, cgroup ${info.cgroup}`
  const found: SupportCheck = { name: 'engine', state: 'ok', says }
  const images = (state: SupportCheck['state'], says: string): SupportCheck => ({
    name: 'images',
    state,
    says,
  })
  let image: string | undefined
  try {
    image = await provideAgentImage(engine, building)
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    return [found, images('missing', error.message)]
  }
  if (image === undefined)
    return [found, images('ok', 'not built yet; the first run builds them, which takes about a minute')]
  return [
    found,
    images('ok', 'the base image and the agent image are built'),
    ...(await tryAbilities(engine, image, info)),
  ]
}

const provideAgentImage = async (engine: Engine, building: Building | undefined): Promise<string | undefined> => {
  if (building !== undefined)
    return (await ensureDebianImage(engine, 'agent', { packages: agentPackages }, building)).id
  const baseId = await findImageId(engine, baseImage)
  return baseId === undefined ? undefined : findAgentImage(engine, baseId)
}

/** Starts an agent as a run would, and tries every ability. */
const tryAbilities = async (engine: Engine, image: string, info: EngineInfo): Promise<readonly SupportCheck[]> => {
  // Use a UUID, because schism processes in different containers can have the same PID.
  const name = `schism-doctor-${randomUUID()}-agent`
  const labels = createRunLabels('doctor')
  const start = (kind: Storage) =>
    startAgent(engine, {
      name,
      image,
      labels,
      storage: describeAgentStorage(kind, new Map(), labels),
    })
  const remove = () =>
    callEngine(`remove ${name}`, () => engine.getContainer(name).remove({ force: true, v: true }), [404])
  let agent: Agent | undefined
  try {
    // The engine may reject just the privileges for disk faults, so retry without them.
    agent = await start('own').catch(async () => {
      await remove()
      return start('visible')
    })
    const context = { agent }
    return await Promise.all(
      testableAbilities.map(async (ability): Promise<SupportCheck> => {
        const answer = await probeAbility(ability, context)
        if (answer === true) return { name: ability, state: 'ok', says: abilities[ability] }
        return describeMissingAbility(ability, explainMissingAbility(ability, answer, info))
      }),
    )
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    // The agent started but timed out. That suggests an overloaded engine, not a missing kernel feature.
    if (agent !== undefined) return [{ name: 'agent', state: 'missing', says: error.message }]
    // The engine refuses the container itself, most often because of a capability.
    return [{ name: 'capabilities', state: 'missing', says: error.message }]
  } finally {
    agent?.close()
    await remove()
  }
}

export const describeMissingAbility = (ability: Ability, reason: string): SupportCheck => ({
  name: ability,
  state: essentialAbilities.includes(ability) ? 'missing' : 'limited',
  says: `not possible here: ${abilities[ability]}: ${reason}`,
})
