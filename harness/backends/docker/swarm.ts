/**
 * Runs one cluster across several hosts. `SCHISM_ENGINES` names the Docker engines of the other hosts, which must be in
 * a Swarm that this machine's engine manages. The nodes are spread over all engines and joined by an overlay network.
 * Each host has its own agent, which injects faults into its nodes. No host has an address in the overlay network, so
 * clients use the tunnel.
 */

import { EnvironmentError, messageOf, UsageError } from '../../base/errors.ts'
import type { PrintProgress } from '../../plugin/packages.ts'
import { findImageId } from '../shared/engine/base-image.ts'
import type { PreparedImage } from '../shared/engine/build.ts'
import { describeControllerHost, parseEndpoint } from '../shared/engine/connection/choose.ts'
import { callEngine, type Engine, openEngine } from '../shared/engine/engine.ts'

export interface OtherEngine {
  readonly address: string
  readonly engine: Engine
}

/**
 * Clients of the engines in `SCHISM_ENGINES`. They connect at the first call.
 * @throws UsageError for a wrong address
 */
export const openOtherEngines = (): readonly OtherEngine[] =>
  (process.env.SCHISM_ENGINES ?? '')
    .split(',')
    .filter(Boolean)
    .map((address) => {
      try {
        return {
          address,
          engine: openEngine(parseEndpoint(address, 'SCHISM_ENGINES', describeControllerHost())),
        }
      } catch (error) {
        throw new UsageError(messageOf(error))
      }
    })

interface SwarmInfo {
  readonly Swarm: { readonly NodeID: string; readonly ControlAvailable: boolean }
}

/** @throws EnvironmentError unless this machine's engine manages a Swarm with all the others */
export const requireSwarm = async (own: Engine, others: readonly OtherEngine[]): Promise<void> => {
  const { Swarm } = await callEngine('ask for the Swarm', () => own.info() as Promise<SwarmInfo>)
  if (!Swarm.ControlAvailable)
    throw new EnvironmentError(
      'SCHISM_ENGINES: the engine of this machine does not manage a Swarm: run "docker swarm init" here',
    )
  const members = await callEngine('list the nodes of the Swarm', () => own.listNodes())
  const seen = new Set([Swarm.NodeID])
  for (const { address, engine } of others) {
    const info = await callEngine(`ask ${address} for its Swarm`, () => engine.info() as Promise<SwarmInfo>)
    const id = info.Swarm.NodeID
    if (seen.has(id)) throw new UsageError(`SCHISM_ENGINES: ${address} is named twice, or is this machine's own engine`)
    seen.add(id)
    if (members.every(({ ID }) => ID !== id))
      throw new EnvironmentError(
        `SCHISM_ENGINES: ${address} is not in this machine's Swarm: "docker swarm join-token worker" prints the command for it`,
      )
  }
}

/** Copies the images that another engine lacks, so that all nodes run the same bytes. */
export const copyImages = async (
  own: Engine,
  { address, engine }: OtherEngine,
  images: readonly PreparedImage[],
  progress: PrintProgress,
): Promise<void> => {
  for (const { name, id } of new Set(images)) {
    if ((await findImageId(engine, name)) === id) continue
    progress(`image ${name}: copying it to ${address}`, 'build')
    await callEngine(`copy ${name} to ${address}`, async () => {
      const answer = await engine.loadImage(await own.getImage(name).get())
      await new Promise((resolve, reject) =>
        engine.modem.followProgress(answer, (error, lines) => {
          const failure = error ?? lines.find((line) => line.error)?.error
          return failure ? reject(failure) : resolve(lines)
        }),
      )
    })
  }
}
