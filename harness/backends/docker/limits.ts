/** Sets a node's CPU and memory limits through the engine, so that they survive restarts. */

import { callEngine } from '../shared/engine/engine.ts'
import { inspectNode } from './containers.ts'
import type { DockerNode } from './node.ts'
import { isPodman, type Limits, updateOnPodman } from './podman.ts'

/** Podman forgets limits on a restart, so they are stored here. */
const remembered = new WeakMap<DockerNode, Limits>()

export const setLimits = async (node: DockerNode, change: Limits): Promise<void> => {
  const { name, engine, container } = node
  if (await isPodman(engine)) {
    remembered.set(node, { ...remembered.get(node), ...change })
    await applyOnPodman(node, change)
  } else await callEngine(`limit ${name}`, () => engine.getContainer(container).update(change))
}

export const readLimits = async (node: DockerNode): Promise<Limits> =>
  remembered.get(node) ?? ((await inspectNode(node)).HostConfig as Limits)

/** Reapplies a node's limits on Podman, which forgets them on a restart. Call it after each start. */
export const restoreLimits = async (node: DockerNode): Promise<void> => {
  const limits = remembered.get(node)
  if (limits !== undefined) await applyOnPodman(node, limits)
}

const applyOnPodman = async (node: DockerNode, limits: Limits): Promise<void> => {
  try {
    await callEngine(`limit ${node.name}`, () => updateOnPodman(node.engine, node.container, limits))
  } catch (error) {
    // Ignore the error if the node is down: `restoreLimits` applies the limits at its next start.
    if ((await inspectNode(node)).State.Running) throw error
  }
}
