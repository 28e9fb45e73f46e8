/** Gives jails other addresses, and keeps the names in step. */
import type { Supervisor } from '../supervisor.ts'
import { addressOf, formatHosts, type JailPlan } from './jail.ts'

const LAST_INDEX = 253

/** Returns `Processes.changeAddress`. @param first all jails but that of the clients, with their first addresses */
export const createAddressChanger = (supervisor: Supervisor, first: readonly JailPlan[]) => {
  const jails = [...first]
  let lastIndex = jails.length
  return async (name: string): Promise<string> => {
    const node = jails.findIndex(({ peer }) => peer.name === name)
    const plan = jails[node]!
    // An init container has ended before the first fault.
    const hasSidecar = jails.some(({ spec }) => spec.settings?.joins === name && !spec.settings.isOneShot)
    if (plan.spec.settings?.joins || hasSidecar) throw new Error(`${name} shares its address with another container`)
    if (lastIndex === LAST_INDEX) throw new Error('no unused address is left')
    jails[node] = { ...plan, peer: { ...plan.peer, address: addressOf(++lastIndex) } }
    for (const [node, jail] of jails.entries())
      supervisor.send('write_file', {
        node,
        path: '/etc/hosts',
        mode: 0o644,
        content: Buffer.from(formatHosts(jail, jails)),
      })
    const { host } = await supervisor.ask('change_address', { node, host: lastIndex + 1 })
    return addressOf(host - 1)
  }
}
