/** Reads the exit codes of Linux processes, as an engine or the agent reports them. */
import type { Exit } from '../../../../checkers/shared/fault-events.ts'

/** If a signal kills a process, its exit code is this number plus the signal's number. */
const SIGNAL_EXIT_BASE = 128
/** Linux signal names, starting at 1. `node:os` has the controller's numbers, which differ on macOS and Windows. */
const SIGNALS = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT
  CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`
  .split(/\s+/)
  .map((name) => `SIG${name}`)
export const KILLED = SIGNAL_EXIT_BASE + 1 + SIGNALS.indexOf('SIGKILL')

export const describeExitCode = (
  exitCode: number,
  killer: NonNullable<Exit['killedBy']>,
): Pick<Exit, 'exitCode' | 'signal' | 'killedBy'> => {
  const signal = SIGNALS[exitCode - SIGNAL_EXIT_BASE - 1]
  // Assume that SIGKILL and SIGTERM came from outside, because a server does not send them to itself.
  const isKilled = signal === 'SIGKILL' || signal === 'SIGTERM'
  return { exitCode, ...(signal && { signal }), ...(isKilled && { killedBy: killer }) }
}
