/** Measures the processor time and the memory of a whole process, on Linux. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { tryOr } from '../../checkers/core/try-or.ts'
import { readChildrenCpuS, readCpuS } from '../measure.ts'

/** A process is stopped after this much processor time. */
export const MAX_S = 10
/** A shorter command is repeated until it has taken this long, because the kernel counts in steps of 10 ms. */
const MIN_S = 0.1
const POLL_MS = 50

export interface Timing {
  /** Null if the process was stopped. */
  readonly exitCode: number | null
  /** The processor time until its first output, if it has any. */
  readonly outputS: number
  readonly totalS: number
  /** The peak of resident memory, as last seen. */
  readonly megabytes: number
}

export const timeCommand = async (program: string, args: readonly string[]): Promise<Timing> => {
  const before = readChildrenCpuS()
  for (let rounds = 1; ; rounds++) {
    const timing = await watchProcess(program, args)
    const spent = readChildrenCpuS() - before
    const totalS = spent / rounds
    if (spent >= MIN_S) return { ...timing, totalS, outputS: Math.min(timing.outputS, totalS) }
  }
}

const watchProcess = async (program: string, args: readonly string[]): Promise<Omit<Timing, 'totalS'>> => {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  let outputS = Number.POSITIVE_INFINITY
  let megabytes = 0
  const look = (): number =>
    tryOr(Number.POSITIVE_INFINITY, () => {
      const [, kilobytes = 0] = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8')) ?? []
      megabytes = Math.max(megabytes, Math.round(Number(kilobytes) / 1024))
      return readCpuS(child.pid!)
    })
  child.stdout.on('data', () => {
    outputS = Math.min(outputS, look())
  })
  const polling = setInterval(() => look() > MAX_S && child.kill('SIGKILL'), POLL_MS)
  const [exitCode] = await once(child, 'close').finally(() => clearInterval(polling))
  return { exitCode, outputS, megabytes }
}
