/** `schism doctor`: check what this machine can run, and how to fix the rest. */

import chalk from 'chalk'
import { type Conclusion, conclusionFromReason, VALID } from '../../results/contracts/outcome.ts'
import type { SupportCheck } from '../backends/cluster.ts'
import { backends } from '../backends/index.ts'
import { loadCatalog } from '../base/catalog.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'
import { machineOptions, readMachines } from './machine-options.ts'

export const doctorCommand = defineCommand({
  options: machineOptions,
  examples: [
    ['doctor', 'before the first run'],
    ['doctor --hosts a,b,c', 'before the first run on your own machines'],
  ],
  run: doctor,
})

async function doctor(args: Arguments<typeof machineOptions>, signal: AbortSignal): Promise<readonly Conclusion[]> {
  const catalog = await loadCatalog()
  const support: SupportCheck[] = []
  const machines = await readMachines(args)
  for (const backend of Object.values(backends)) {
    const checks = machines
      ? backend.examineMachines?.(machines, signal)
      : backend.examine?.({ progress: console.error, signal })
    support.push(...((await checks) ?? []))
  }
  if (args.json) printJson({ support })
  else {
    const width = Math.max(...support.map(({ name }) => name.length))
    for (const { name, state, says } of support) console.log(`${marks[state]}  ${name.padEnd(width)}  ${says}`)
    const { systems, workloads, faults, checkers } = catalog
    console.log(
      `\n${systems.size} systems, ${workloads.size} workloads, ${faults.size} faults, ${checkers.size} checkers: "schism list"`,
    )
  }
  const missing = support.find(({ state }) => state === 'missing')
  return [missing ? conclusionFromReason('infrastructure', missing.says) : VALID]
}

const marks = {
  ok: chalk.green('ok     '),
  limited: chalk.yellow('limited'),
  missing: chalk.red('missing'),
}
