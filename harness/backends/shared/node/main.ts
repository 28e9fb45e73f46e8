/** Runs one node of a reference system in its container. The bundle calls this with the system's program. */

import type { Peer } from '../../../plugin/members.ts'
import type { OptionValues } from '../../../plugin/options.ts'
import type { System } from '../../../plugin/system.ts'
import { NodeProcess } from './world.ts'

/** The container's only command-line argument, passed as JSON. */
export interface NodeArguments {
  readonly node: Peer
  readonly peers: readonly Peer[]
  readonly options: OptionValues
  readonly folder: string
  readonly port: number
}

export const runNode = (programOf: NonNullable<System['program']>): void => {
  const { node, peers, options, folder, port } = JSON.parse(process.argv[2]!) as NodeArguments
  const running = new NodeProcess({
    self: node.name,
    nodes: peers.map(({ name, address }) => ({ name, host: address, port })),
    folder,
    start: programOf(node, peers, options),
    print: (line) => console.log(line),
  })
  // PID 1 in a container ignores SIGTERM unless it installs a handler.
  process.on('SIGTERM', () => running.stop())
}
