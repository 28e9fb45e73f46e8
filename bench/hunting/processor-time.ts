/**
 * Measures the processor time of a command with a control group of Linux. The times of `/proc` would miss most of it:
 * the kernel adds nothing to a parent for the processes that end with their PID namespace.
 */
import { existsSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { EnvironmentError } from '../../harness/base/errors.ts'

const ROOT = '/sys/fs/cgroup'
const isVersion1 = existsSync(join(ROOT, 'cpuacct'))
let groups = 0

export class ProcessorTime {
  private readonly group = join(ROOT, isVersion1 ? 'cpuacct' : '', `schism-bench-${process.pid}-${groups++}`)

  /** @throws EnvironmentError if this user may not create a control group */
  constructor() {
    try {
      mkdirSync(this.group)
    } catch {
      throw new EnvironmentError(`cannot create ${this.group}; the benchmark needs Linux and root`)
    }
  }

  /** Returns a command that executes `argv` in the group. */
  wrap(argv: readonly string[]): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.group, 'cgroup.procs'), ...argv]
  }

  /** The time of all processes that are or were in the group. */
  get seconds(): number {
    const read = (name: string) => readFileSync(join(this.group, name), 'utf8')
    return isVersion1
      ? Number(read('cpuacct.usage')) / 1e9
      : Number(read('cpu.stat').match(/usage_usec (\d+)/)![1]) / 1e6
  }

  /** Kills the processes that are left in the group, and removes it. */
  async remove(): Promise<void> {
    const listProcesses = () => readFileSync(join(this.group, 'cgroup.procs'), 'utf8').match(/\d+/g)
    // Unlike `process.kill`, the program goes on if a process has just ended.
    for (let left = listProcesses(); left !== null; left = listProcesses())
      await execa('sh', ['-c', `kill -KILL ${left.join(' ')}; sleep 0.1`])
    rmdirSync(this.group)
  }
}
