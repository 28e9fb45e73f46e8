/** Decides where the supervisor runs: on this host if it can, and otherwise in the container engine. */
import { UsageError } from '../../base/errors.ts'
import type { ProbeRequest, RemoteHost } from '../backend.ts'
import type { SupportCheck } from '../cluster.ts'
import { whyNoSupervisedServers, whyNoVirtualTime } from './environment.ts'

export interface Placement {
  /** Why virtual time works nowhere, as a sentence without its subject. */
  readonly obstacle?: string
  /** Present if virtual time runs in the engine. */
  readonly remote?: RemoteHost
  /** The capabilities of its container. */
  readonly capabilities?: readonly string[]
  /** Why this host is not used. */
  readonly whyNotHere?: string
}

const VARIABLE = 'SCHISM_VIRTUAL_TIME'

const readChoice = (): string => {
  const choice = process.env[VARIABLE] || 'auto'
  if (['auto', 'host', 'engine'].includes(choice)) return choice
  throw new UsageError(`${VARIABLE}=${choice}: expected auto, host or engine`)
}

/** @throws UsageError */
export const findPlacement = async (request: ProbeRequest): Promise<Placement> => {
  const { hasServers, target, building } = request
  const choice = readChoice()
  const whyNotHere =
    choice === 'engine'
      ? `may not use this host (${VARIABLE})`
      : await (hasServers ? whyNoSupervisedServers : whyNoVirtualTime)()
  if (whyNotHere === undefined) return {}
  if (choice === 'host') return { obstacle: whyNotHere }
  const { whyNoEngine } = await import('../shared/engine/engine.ts')
  if ((await whyNoEngine()) !== undefined) return { obstacle: `${whyNotHere}, and no container engine answers` }
  const { tryEngine, whyNotInEngine } = await import('./in-engine/host.ts')
  const refusal = target && (await whyNotInEngine(target))
  if (refusal !== undefined) return { obstacle: refusal }
  const { host, rights, whyNoPrograms, whyNoServers } = await tryEngine(building)
  building?.signal.throwIfAborted()
  const why = hasServers ? whyNoServers : whyNoPrograms
  if (why !== undefined) return { obstacle: `${whyNotHere}; in the container engine, it ${why}` }
  return { remote: host!, capabilities: rights!.capabilities, whyNotHere }
}

const describePlace = ({ remote, capabilities = [], whyNotHere }: Placement): string => {
  if (remote === undefined) return ''
  const rights = capabilities.length === 0 ? 'no capabilities' : capabilities.join(', ')
  return ` in the container engine, with ${rights}, because it ${whyNotHere}`
}

/** The line of `schism doctor`. */
export const checkVirtualTime = async (building: ProbeRequest['building']): Promise<SupportCheck> => {
  const find = (hasServers: boolean) => findPlacement({ hasServers, building })
  const check = (state: SupportCheck['state'], says: string) => ({
    name: 'virtual-time',
    state,
    says,
  })
  const programs = await find(false)
  if (programs.obstacle !== undefined) return check('limited', `${programs.obstacle}; programs run in real time`)
  const servers = await find(true)
  if (servers.obstacle !== undefined)
    return check(
      'limited',
      `runs programs on virtual time${describePlace(programs)}, but ${servers.obstacle}; those run only in containers`,
    )
  return check('ok', `programs and real systems run on virtual time${describePlace(servers)}`)
}
