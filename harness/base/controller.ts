/**
 * Identifies a schism process as `<pid>:<start time>:<scope>`, so that another one can tell whether it is still
 * running. The start time guards against PID reuse. Both values are meaningful only within their scope: one boot of one
 * machine, and one PID namespace.
 */

import { createHash } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import { codeOf } from '../../checkers/core/js-values.ts'
import { tryOr } from '../../checkers/core/try-or.ts'

/** `unknown` means that the process belongs to another scope, such as another container or machine. */
export type Liveness = 'alive' | 'dead' | 'unknown'

let own: string | undefined

export const identifyOwnController = (): string => {
  own ??= `${process.pid}:${readStartTime('self') ?? '0'}:${findScope()}`
  return own
}

/** @example findLiveness(identifyOwnController()) // 'alive' */
export const findLiveness = (controller: string): Liveness => {
  const [, pid, start, scope] = /^([1-9]\d*):(\d+):(\w+)$/.exec(controller) ?? []
  if (pid === undefined || scope !== identifyOwnController().split(':')[2]) return 'unknown'
  const current = readStartTime(pid)
  if (current !== undefined) return current === start ? 'alive' : 'dead'
  try {
    // Fall back to signal 0, because /proc is missing or hides the processes of other users.
    process.kill(Number(pid), 0)
    return 'alive'
  } catch (error) {
    return codeOf(error) === 'EPERM' ? 'alive' : 'dead'
  }
}

const findScope = (): string => {
  const ownPid = tryOr('', () => readlinkSync('/proc/self'))
  const parts = [
    tryOr('', () => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8')) || hostname(),
    tryOr('', () => readlinkSync('/proc/self/ns/pid')),
    // Start times are relative to the time namespace.
    tryOr('', () => readlinkSync('/proc/self/ns/time')),
    // If /proc belongs to another PID namespace, we cannot look up other processes in it, so each process gets its own
    // scope.
    ownPid === String(process.pid) ? '' : ownPid,
  ]
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 12)
}

/** Field 22 of /proc/PID/stat, in clock ticks since boot; undefined if it cannot be read. */
const readStartTime = (pid: string): string | undefined => {
  const stat = tryOr('', () => readFileSync(`/proc/${pid}/stat`, 'utf8'))
  // The command name is in parentheses, and may itself contain spaces and parentheses.
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
}
