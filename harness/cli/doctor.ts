/** `schism doctor`: check what this machine can run, and how to fix the rest. */

import chalk from 'chalk'
import { type Conclusion, conclusionFromReason, VALID } from '../../results/contracts/outcome.ts'
import type { SupportCheck } from '../backends/cluster.ts'
import { backends } from '../backends/index.ts'
import { loadCatalog } from '../base/catalog.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'

export const doctorCommand = defineCommand({
  examples: [['doctor', 'before the first run']],
  run: doctor,
})

async function doctor(args: Arguments, signal: AbortSignal): Promise<readonly Conclusion[]> {
  const catalog = await loadCatalog()
  const support: SupportCheck[] = []
  for (const backend of Object.values(backends))
    support.push(...((await backend.examine?.({ progress: console.error, signal })) ?? []))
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
