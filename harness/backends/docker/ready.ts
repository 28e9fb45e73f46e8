/** Waits until a system in containers is ready. */
import { realClock } from '../../base/clock.ts'
import { awaitReady as awaitNodes, type ReadyRequest, type StartingNode } from '../shared/ready.ts'
import { inspectNode } from './containers.ts'
import { readLastLines } from './logs.ts'
import type { DockerNode } from './node.ts'

interface ContainerRequest extends Omit<ReadyRequest, 'clock' | 'nodes' | 'helpers'> {
  readonly nodes: readonly DockerNode[]
  readonly helpers?: readonly DockerNode[]
}

export const toStartingNode = (node: DockerNode): StartingNode => ({
  name: node.name,
  address: node.addresses.ipv4,
  readExitCode: async () => {
    const { Running, ExitCode } = (await inspectNode(node)).State
    return Running ? undefined : ExitCode
  },
  readLastLines: (count) => readLastLines(node, count),
})

export const awaitReady = ({ nodes, helpers = [], ...request }: ContainerRequest): Promise<void> =>
  awaitNodes({
    ...request,
    clock: realClock(),
    backsOff: true,
    nodes: nodes.map(toStartingNode),
    helpers: helpers.map(toStartingNode),
  })
