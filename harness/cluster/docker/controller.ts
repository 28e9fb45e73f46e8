/**
 * Names a schism process, so that another one can tell whether it still runs: `<pid>:<start time>:<scope>`. A later
 * process may have the same id, but not the same start time. Both mean something only within their scope: one boot of
 * one machine, and one PID namespace.
 */
import { createHash } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'

/** `unknown`: it belongs to another scope, such as another container or machine. */
export type Liveness = 'alive' | 'dead' | 'unknown'

let own: string | undefined

export const ownController = (): string => {
  own ??= `${process.pid}:${readStartTime('self') ?? '0'}:${findScope()}`
  return own
}

/** @example findLiveness(ownController()) // 'alive' */
export const findLiveness = (controller: string): Liveness => {
  const [, pid, start, scope] = /^([1-9]\d*):(\d+):(\w+)$/.exec(controller) ?? []
  if (pid === undefined || scope !== ownController().split(':')[2]) return 'unknown'
  const current = readStartTime(pid)
  if (current !== undefined) return current === start ? 'alive' : 'dead'
  try {
    // There is no /proc, or it hides the processes of other users.
    process.kill(Number(pid), 0)
    return 'alive'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM' ? 'alive' : 'dead'
  }
}

const findScope = (): string => {
  const ownPid = readOrEmpty(() => readlinkSync('/proc/self'))
  const parts = [
    readOrEmpty(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')) || hostname(),
    readOrEmpty(() => readlinkSync('/proc/self/ns/pid')),
    // Start times are relative to it.
    readOrEmpty(() => readlinkSync('/proc/self/ns/time')),
    // A /proc of another namespace says nothing about our neighbours, so then each process is a scope of its own.
    ownPid === String(process.pid) ? '' : ownPid,
  ]
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 12)
}

/** Field 22 of /proc/PID/stat, in clock ticks since boot; undefined if it cannot be read. */
const readStartTime = (pid: string): string | undefined => {
  const stat = readOrEmpty(() => readFileSync(`/proc/${pid}/stat`, 'utf8'))
  // The command's name stands in parentheses and may itself contain spaces and parentheses.
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
}

const readOrEmpty = (read: () => string): string => {
  try {
    return read()
  } catch {
    return ''
  }
}
