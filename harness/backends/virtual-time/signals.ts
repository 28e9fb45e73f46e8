/** Converts between the names and the numbers of signals. */
import { constants } from 'node:os'
import { EnvironmentError } from '../../base/errors.ts'

/** The real-time signals, as the C library numbers them. */
const REAL_TIME = { MIN: 34, MAX: 64 }

export const findSignalNumber = (name: string): number => {
  // A compose file may also say `QUIT` or `3`.
  const full = name.toUpperCase().replace(/^(SIG)?/, 'SIG') as NodeJS.Signals
  const [, end, offset = '0'] = /^SIGRT(MIN|MAX)([+-]\d+)?$/.exec(full) ?? []
  if (end !== undefined) return REAL_TIME[end as keyof typeof REAL_TIME] + Number(offset)
  const number = /^\d+$/.test(name) ? Number(name) : constants.signals[full]
  if (number === undefined) throw new EnvironmentError(`there is no signal ${name}`)
  return number
}

export const nameSignal = (number: number): NodeJS.Signals | null =>
  (Object.entries(constants.signals).find(([, value]) => value === number)?.[0] as NodeJS.Signals) ?? null

/** If a signal kills a process, a shell or a container reports this number plus the signal's as the exit code. */
export const SIGNAL_EXIT_BASE = 128
