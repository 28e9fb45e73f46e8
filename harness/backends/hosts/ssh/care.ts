/** `schism doctor --hosts` and `schism clean --hosts`. Logging in is what repairs a host, so both do that. */
import { hostname } from 'node:os'
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import type { Machine } from '../../backend.ts'
import type { SupportCheck } from '../../cluster.ts'
import { LEASE_S } from './agent.ts'
import { abilityProbes, closeHost, type Host, openHost, requireBasics } from './host.ts'

const nameCommand = (command: string): string => `"schism ${command}" (process ${process.pid} on ${hostname()})`

export const examineHosts = async (
  machines: readonly Machine[],
  signal: AbortSignal,
): Promise<readonly SupportCheck[]> =>
  (await Promise.all(machines.map((machine) => examineHost(machine, signal)))).flat()

const examineHost = async (machine: Machine, signal: AbortSignal): Promise<readonly SupportCheck[]> => {
  const { destination: name } = machine
  let host: Host | undefined
  try {
    host = await openHost(machine, nameCommand('doctor'), 2, signal)
    await requireBasics(host, false)
    const repair = host.hasRepaired ? '; undid what an earlier run left' : ''
    const checks: SupportCheck[] = [
      {
        name,
        state: 'ok',
        says: `root over ssh; nodes reach it at ${host.address}, clients at ${host.clientHost}${repair}`,
      },
    ]
    const add = (what: string, reason: string | undefined): void =>
      void checks.push({ name: `${name} ${what}`, state: reason ? 'limited' : 'ok', says: reason ?? 'available' })
    add('start', await requireBasics(host, true).then(() => undefined, messageOf))
    for (const [ability, probe] of Object.entries(abilityProbes)) add(ability, await probe(host.agent))
    return checks
  } catch (error) {
    signal.throwIfAborted()
    return [{ name, state: 'missing', says: messageOf(error) }]
  } finally {
    if (host) await closeHost(host)
  }
}

/**
 * Waits out the lease of a run that has lost contact, but leaves a live run alone.
 * @returns the hosts on which something was left
 * @throws EnvironmentError naming each host that could not be repaired
 */
export const repairHosts = async (machines: readonly Machine[]): Promise<readonly string[]> => {
  const results = await Promise.allSettled(
    machines.map(async (machine) => {
      const host = await openHost(machine, nameCommand('clean'), LEASE_S + 10)
      await closeHost(host)
      return host.hasRepaired ? [host.label] : []
    }),
  )
  const failures = results.flatMap((result) => (result.status === 'rejected' ? [messageOf(result.reason)] : []))
  if (failures.length > 0) throw new EnvironmentError(failures.join('; '))
  return results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
}
