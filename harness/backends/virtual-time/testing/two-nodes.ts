/** Two nodes under a supervisor, on which tests of faults run commands. */
import { existsSync } from 'node:fs'
import { seconds } from '../../../base/clock.ts'
import { Scheduler } from '../../shared/simulated/scheduler.ts'
import { ensureSupervisor } from '../build.ts'
import type { DiskRules, SupervisedNodes } from '../nodes.ts'
import { Supervisor } from '../supervisor.ts'
import { SANITIZERS } from './supervised.ts'

const SYSTEM_FOLDERS = ['/bin', '/etc', '/lib', '/lib64', '/opt', '/usr'].filter(existsSync)
const ENV = { PATH: '/usr/local/bin:/usr/bin:/bin' }

export interface TestNodes extends SupervisedNodes {
  /** Runs a shell script. Returns all that it has printed, and the signal that killed it, if any. */
  run(node: 'a' | 'b', script: string): Promise<string>
}

export const withTwoNodes = async <T>(
  work: (nodes: TestNodes) => Promise<T>,
  diskRules: DiskRules = 'ext4',
): Promise<T> => {
  const clock = new Scheduler(seconds(10_000))
  const executable = await ensureSupervisor(SANITIZERS)
  const supervisor = await Supervisor.start(clock, { executable, seed: 1 })
  for (const folder of SYSTEM_FOLDERS) supervisor.bind(folder, folder)
  const names = ['a', 'b']
  const run = (node: string, script: string) =>
    new Promise<string>((resolve) => {
      let output = ''
      supervisor.startTree(
        { node: names.indexOf(node), argv: ['sh', '-c', script], env: ENV, folder: '/tmp' },
        {
          onOutput: (_, bytes) => (output += bytes),
          onStuck: (reason) => (output += reason),
          onExit: (_, signal) => resolve(`${output}${signal ?? ''}`.trim()),
        },
      )
    })
  const processes = { state: async () => ({ state: 'running', pid: 1, cpuNs: undefined }) as const }
  return clock.run(work({ supervisor, clock, names, processes, run, diskRules })).finally(async () => {
    const complaints = await supervisor.close()
    if (complaints !== '') throw new Error(`the supervisor printed: ${complaints}`)
  })
}
