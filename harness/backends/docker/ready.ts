/** Waits until a system in containers is ready. */
import { realClock, wallTime } from '../../base/clock.ts'
import { callEngine } from '../shared/engine/engine.ts'
import { awaitReady as awaitNodes, type ReadyRequest, type StartingNode } from '../shared/ready.ts'
import { execInNode } from './access.ts'
import { inspectNode } from './containers.ts'
import { readLastLines } from './logs.ts'
import type { DockerNode } from './node.ts'

interface ContainerRequest extends Omit<ReadyRequest, 'clock' | 'nodes' | 'helpers'> {
  readonly nodes: readonly DockerNode[]
  readonly helpers?: readonly DockerNode[]
}

const ALREADY_RUNNING = 304

/** Starts a container that has ended. @returns false if it runs already */
export const restartContainer = async (node: DockerNode): Promise<boolean> => {
  const start = () =>
    node.engine
      .getContainer(node.container)
      .start()
      .then(() => true)
  return (await callEngine(`restart ${node.name}`, start, [ALREADY_RUNNING])) ?? false
}

export const toStartingNode = (node: DockerNode): StartingNode => ({
  name: node.name,
  address: node.addresses.ipv4,
  restartPolicy: node.restartPolicy,
  maxRestarts: node.lifetime?.maxRestarts,
  isOneShot: node.lifetime?.isOneShot,
  mayFinish: node.lifetime?.mayFinish,
  startCheck: node.startCheck,
  exec: (argv) => execInNode(node, argv),
  start: async () => {
    node.restartedAt = wallTime()
    await restartContainer(node)
  },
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
