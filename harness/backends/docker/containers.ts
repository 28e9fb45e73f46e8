/** Helpers that inspect the containers of nodes, or apply an action to several of them. */
import { findNode } from '../cluster.ts'
import { callEngine } from '../shared/engine/engine.ts'
import type { DockerNode } from './node.ts'

/** Returns a function that runs `work` on the named nodes concurrently. */
export const createNodeRunner =
  (nodes: readonly DockerNode[]) =>
  async (names: readonly string[], work: (node: DockerNode) => Promise<unknown>): Promise<void> => {
    await Promise.all(names.map((name) => work(findNode(nodes, name))))
  }

export const inspectNode = ({ name, engine, container }: DockerNode) =>
  callEngine(`inspect ${name}`, () => engine.getContainer(container).inspect())

/** The host pid of a node's first process; 0 when it does not run. */
export const readNodePid = async (node: DockerNode): Promise<number> => (await inspectNode(node)).State.Pid
