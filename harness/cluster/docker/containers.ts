/** Works on the containers of nodes, and asks the engine about them. */
import { findNode } from '../cluster.ts'
import { attempt } from './engine.ts'
import type { DockerNode } from './node.ts'

/** Returns a function that works on the nodes of some names at the same time. */
export const onNodes =
  (nodes: readonly DockerNode[]) =>
  async (names: readonly string[], work: (node: DockerNode) => Promise<unknown>): Promise<void> => {
    await Promise.all(names.map((name) => work(findNode(nodes, name))))
  }

export const inspectNode = ({ name, engine, container }: DockerNode) =>
  attempt(`inspect ${name}`, () => engine.getContainer(container).inspect())

/** The host pid of a node's first process; 0 when it does not run. */
export const pidOf = async (node: DockerNode): Promise<number> =>
  (await inspectNode(node)).State.Pid
