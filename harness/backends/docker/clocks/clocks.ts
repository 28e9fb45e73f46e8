/** Shifts the clocks of nodes in containers. */
import { type ClockParts, createClocks } from '../../shared/agent/clocks/clocks.ts'
import type { DockerNode } from '../node.ts'

export const createNodeClocks = (parts: Omit<ClockParts, 'nodes'> & { readonly nodes: readonly DockerNode[] }) =>
  createClocks({
    ...parts,
    nodes: parts.nodes.map((node) => ({ name: node.name, container: describeContainer(node) })),
  })

/** Identifies a container in the format that `containers.pl` expects. */
const describeContainer = ({ containerId, isAttached, networkPid }: DockerNode): string =>
  `${containerId}/${isAttached ? 'first' : 'holder'}/${networkPid}`
