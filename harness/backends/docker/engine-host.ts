/** Checks the subnets of a compose file against the routes of the engine's host, which may be a remote machine. */

import { UsageError } from '../../base/errors.ts'
import type { Member } from '../../plugin/members.ts'
import type { ClusterRequest } from '../cluster.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import { joinFrames } from '../shared/engine/frames.ts'
import { createRunLabels } from '../shared/engine/labels.ts'
import { findSubnetConflict, readHostAddresses } from '../shared/host-addresses.ts'

/** Prints the routes and name servers, with the file name before each line. `-s` tolerates a host without IPv6. */
const printFiles = ['grep', '-sH', '', '/proc/net/route', '/proc/net/ipv6_route', '/etc/resolv.conf']

/**
 * Checks the system's subnets against the routes of the engine's host, which a short-lived container reads.
 * @throws UsageError if a subnet would capture traffic of that host
 */
export const requireFreeSubnets = async (
  engine: Engine,
  image: string,
  members: readonly Member[],
  { system, runId }: Pick<ClusterRequest, 'system' | 'runId'>,
): Promise<void> => {
  const subnets = system.network?.(members).unconfirmed ?? []
  if (subnets.length === 0) return
  const host = await callEngine("read the routes of the engine's host", async () => {
    const container = await engine.createContainer({
      Image: image,
      Cmd: printFiles,
      Labels: { ...createRunLabels(runId) },
      HostConfig: {
        NetworkMode: 'host',
        CapDrop: ['ALL'],
        LogConfig: { Type: 'json-file', Config: {} },
      },
    })
    await container.start()
    await container.wait()
    const lines = String(joinFrames(await container.logs({ stdout: true }))).split('\n')
    const read = (path: string) =>
      lines.flatMap((line) => (line.startsWith(`${path}:`) ? [line.slice(path.length + 1)] : [])).join('\n')
    if (read('/proc/net/route') === '') throw new Error('its container printed none')
    return readHostAddresses(read, {})
  })
  for (const subnet of subnets) {
    const reason = findSubnetConflict(subnet, host)
    if (reason !== undefined)
      throw new UsageError(
        `on the engine's host, subnet ${subnet} ${reason}, so the containers would get what that host sends to these addresses; ` +
          `if you trust these containers, add --allow-capability route:${subnet}`,
      )
  }
}
