/** Helpers for benchmarks: CPU timers, medians, tables, and child processes for measuring memory. */
import { execFileSync } from 'node:child_process'
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!

/**
 * Returns a function that reports the CPU seconds used since this call. Other load affects CPU time less than
 * wall-clock time.
 */
export const startCpuClock = (): (() => number) => {
  const before = process.cpuUsage()
  return () => {
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1e6
  }
}

export const measureCpu = <T>(work: () => T): readonly [cpuSeconds: number, result: T] => {
  const cpuSeconds = startCpuClock()
  const result = work()
  return [cpuSeconds(), result]
}

/** Runs `work` several times and returns the CPU seconds of each round. */
export const measureCpuRounds = (rounds: number, work: () => unknown): readonly number[] =>
  Array.from({ length: rounds }, () => measureCpu(work)[0])

/**
 * Runs a benchmark file in a new process, so that peak memory reflects one measurement. Returns the JSON that it
 * prints.
 */
export const runInChildProcess = <T>(file: string, ...args: readonly string[]): T =>
  JSON.parse(execFileSync(process.execPath, [...process.execArgv, file, ...args], { encoding: 'utf8' })) as T

/** Writes a file of any length, line by line. */
export const writeLines = (path: string, fill: (write: (line: string) => void) => void): void => {
  const file = openSync(path, 'w')
  let text = ''
  fill((line) => {
    text += `${line}\n`
    if (text.length < 1 << 20) return
    writeSync(file, text)
    text = ''
  })
  writeSync(file, text)
  closeSync(file)
}

/**
 * Formats a right-aligned table. Fractions below 100 get three significant digits; other numbers are printed as
 * integers.
 */
export const formatTable = (headings: readonly string[], rows: readonly (readonly (number | string)[])[]): string => {
  const cells = [headings, ...rows.map((row) => row.map(formatCell))]
  const widths = headings.map((_, column) => Math.max(...cells.map((row) => row[column]!.length)))
  return cells.map((row) => row.map((text, column) => text.padStart(widths[column]!)).join('   ')).join('\n')
}

const formatCell = (value: number | string): string =>
  typeof value === 'string'
    ? value
    : Math.abs(value) >= 100 || Number.isInteger(value)
      ? value.toFixed(0)
      : value.toPrecision(3)

const TICKS_PER_SECOND = 100

/** Adds two neighbouring fields of proc_pid_stat(5), which are numbered from 1. */
const readStatS = (pid: number, field: number): number => {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[field - 3]) + Number(fields[field - 2])) / TICKS_PER_SECOND
}

/** The processor time of a running process (`utime` and `stime`). */
export const readCpuS = (pid: number): number => readStatS(pid, 14)

/** The processor time of all descendants that have ended (`cutime` and `cstime`). */
export const readChildrenCpuS = (): number => readStatS(process.pid, 16)
