/** Translates the process IDs of a supervisor's namespace to those of this host. */
import { readdirSync, readFileSync } from 'node:fs'
import { collectErrorMessages } from '../../base/errors.ts'

/**
 * Maps the ID that the supervisor knows each process by to its ID on this host.
 * @param supervisor the ID on this host
 */
export const mapHostPids = (supervisor: number): ReadonlyMap<number, number> => {
  const processes = new Map<number, { parent: number; ids: readonly number[] }>()
  // Errors are ignored: the process has ended.
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name)))
    collectErrorMessages(() => {
      const status = readFileSync(`/proc/${pid}/status`, 'utf8')
      const ids = /^NSpid:\t(.*)$/m.exec(status)![1]!.split('\t').map(Number)
      processes.set(Number(pid), { parent: Number(/^PPid:\t(\d+)/m.exec(status)![1]), ids })
    })
  const isBelow = (pid: number): boolean => {
    const parent = processes.get(pid)?.parent
    return parent !== undefined && (parent === supervisor || isBelow(parent))
  }
  // A process has one ID for each level of namespaces, and a jail is one level further down.
  const level = processes.get(supervisor)!.ids.length
  return new Map([...processes].flatMap(([pid, { ids }]) => (isBelow(pid) ? [[ids[level]!, pid]] : [])))
}
