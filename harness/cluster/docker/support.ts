/**
 * Reports what this machine's engine and kernel can do, for `schism doctor` and `schism list`. What only a container
 * can show is tried in one, if the agent's image is already built.
 */
import { randomUUID } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { EnvironmentError } from '../../errors.ts'
import { type Ability, abilities } from '../../plugin/capabilities/abilities.ts'
import type { Support } from '../cluster.ts'
import { basicAbilities, triedAbilities, tryAbility } from './abilities.ts'
import { type Agent, startAgent } from './agent.ts'
import { imageId } from './base-image.ts'
import { agentStorage, type Storage } from './disks/storage.ts'
import { baseImage } from './dockerfile.ts'
import { attempt, describeEngine, type Engine, type EngineInfo, engineAddress } from './engine.ts'
import { findAgentImage } from './images.ts'
import { labelsOfRun } from './labels.ts'

export const support = async (engine: Engine): Promise<readonly Support[]> => {
  let info: EngineInfo
  try {
    info = await describeEngine(engine)
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    return [{ name: 'engine', state: 'missing', says: error.message }]
  }
  const kernel = `kernel ${info.kernel}, cgroup ${info.cgroup}`
  const baseId = await imageId(engine, baseImage)
  const agentImage = baseId === undefined ? undefined : await findAgentImage(engine, baseId)
  const hasIpv6 = (await readFile('/proc/net/if_inet6', 'utf8').catch(() => '')) !== ''
  return [
    {
      name: 'engine',
      state: 'ok',
      says: `Docker ${info.version} at ${engineAddress()}, ${kernel}`,
    },
    {
      name: 'images',
      state: 'ok',
      says:
        agentImage === undefined
          ? 'not built yet; the first run builds them, which takes about a minute'
          : 'the base image and the agent image are built',
    },
    hasIpv6
      ? { name: 'ipv6', state: 'ok', says: 'nodes get IPv4 and IPv6 addresses' }
      : {
          name: 'ipv6',
          state: 'limited',
          says: 'nodes only get IPv4 addresses, because the kernel has no IPv6',
        },
    ...(agentImage === undefined ? [] : await tryAbilities(engine, agentImage)),
  ]
}

/** Starts an agent as a run would, and tries every ability. */
const tryAbilities = async (engine: Engine, image: string): Promise<readonly Support[]> => {
  // Not the process id, which is the same for schisms in different containers.
  const name = `schism-doctor-${randomUUID()}-agent`
  const labels = labelsOfRun('doctor')
  const start = (kind: Storage) =>
    startAgent(engine, { name, image, labels, storage: agentStorage(kind, new Map(), labels) })
  const remove = () =>
    attempt(
      `remove ${name}`,
      () => engine.getContainer(name).remove({ force: true, v: true }),
      [404],
    )
  let agent: Agent | undefined
  try {
    // The engine may refuse only what disk faults need.
    agent = await start('own').catch(async () => {
      await remove()
      return start('plain')
    })
    const context = { agent }
    return await Promise.all(
      triedAbilities.map(async (ability) =>
        describeSupport(ability, await tryAbility(ability, context)),
      ),
    )
  } catch (error) {
    if (agent !== undefined || !(error instanceof EnvironmentError)) throw error
    // The engine refuses the container itself, most often because of a capability.
    return [{ name: 'capabilities', state: 'missing', says: error.message }]
  } finally {
    agent?.close()
    await remove()
  }
}

const describeSupport = (ability: Ability, answer: true | string): Support => {
  if (answer === true) return { name: ability, state: 'ok', says: abilities[ability] }
  const state = basicAbilities.includes(ability) ? 'missing' : 'limited'
  return { name: ability, state, says: `not possible here: ${abilities[ability]}: ${answer}` }
}
