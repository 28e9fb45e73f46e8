/** Finds out by a probe whether clients can connect to containers directly, or need the tunnel. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { UsageError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import { buildProgramCommand } from '../../shared/agent/programs.ts'
import type { NetworkMember } from '../../shared/agent/traffic/places.ts'
import type { Agent } from '../agent.ts'

/** How long to wait for each successive probe to arrive, in ms. */
const WAITS_MS = [20, 80, 400]

/**
 * Whether this process can reach a container directly. We listen on the bridge's address, and the container sends a
 * packet to it. Being able to bind that address is not enough, because a local and a remote engine often use the same
 * one. Probing in the other direction could send packets to a stranger.
 */
export const isRoutable = async (
  agent: Agent,
  { pid, addresses }: Pick<NetworkMember, 'pid' | 'addresses'>,
  bridge: string,
): Promise<boolean> => {
  if (isTunnelForced()) return false
  const socket = createSocket('udp4').bind(0, bridge)
  try {
    if (!(await succeeds(once(socket, 'listening')))) return false
    const arrival = new Promise<true>((resolve) => {
      socket.on('message', (_, { address }) => address === addresses.ipv4 && resolve(true))
    })
    const send = buildProgramCommand('shared/agent/traffic/send-probes.pl', [socket.address().port, bridge])
    for (const ms of WAITS_MS) {
      await agent.runIn(pid, send)
      if (await Promise.race([arrival, wait(ms, false)])) return true
    }
    return false
  } finally {
    socket.close()
  }
}

const isTunnelForced = (): boolean => {
  const setting = process.env.SCHISM_TUNNEL || 'auto'
  if (setting === 'auto' || setting === 'always') return setting === 'always'
  throw new UsageError(`SCHISM_TUNNEL: found ${JSON.stringify(setting)}; expected auto or always`)
}
