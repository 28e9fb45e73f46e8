/** Translates the process IDs of a supervisor's namespace to those of this host. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { catchMessages } from '../../base/errors.ts'

/** Maps the ID that each process has in the sandbox to its ID on this host. @param supervisor the ID on this host */
export const mapHostPids = (supervisor: number): ReadonlyMap<number, number> => {
  const namespace = readlinkSync(`/proc/${supervisor}/ns/pid_for_children`)
  const pids = new Map<number, number>()
  // Errors are ignored: the process has ended, or belongs to another user.
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name)))
    catchMessages(() => {
      if (readlinkSync(`/proc/${pid}/ns/pid`) !== namespace) return
      const inner = /^NSpid:.*\t(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]
      pids.set(Number(inner), Number(pid))
    })
  return pids
}
