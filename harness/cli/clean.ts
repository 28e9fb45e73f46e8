/** `schism clean`: removes what killed runs left behind. */
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { pluralize } from '../../results/report/text.ts'
import type { Machine } from '../backends/backend.ts'
import type { CleanReport } from '../backends/cluster.ts'
import { backends } from '../backends/index.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'
import { machineOptions, readMachines } from './machine-options.ts'

const options = {
  all: {
    type: 'flag',
    summary: 'also remove those of tests that run on this machine, outside containers',
  },
  ...machineOptions,
} as const

export const cleanCommand = defineCommand({
  options,
  examples: [
    ['clean', 'after a run was killed'],
    ['clean --hosts a,b,c', 'the same on your own machines'],
  ],
  run: clean,
})

const repair = async (machines: readonly Machine[], isJson: boolean | undefined): Promise<readonly Conclusion[]> => {
  const repaired: string[] = []
  for (const backend of Object.values(backends)) repaired.push(...((await backend.repairMachines?.(machines)) ?? []))
  if (isJson) printJson({ repaired })
  else
    for (const { destination } of machines)
      console.log(
        `${destination}: ${repaired.includes(destination) ? 'undid what a run had left' : 'nothing was left'}`,
      )
  return [VALID]
}

async function clean(args: Arguments<typeof options>): Promise<readonly Conclusion[]> {
  const machines = await readMachines(args)
  if (machines !== undefined) return repair(machines, args.json)
  const reports: Partial<CleanReport>[] = []
  // Containers come last, because their clean-up fails if no engine answers.
  for (const backend of Object.values(backends).toReversed())
    reports.push(await backend.clean({ all: args.all ?? false, kept: true }))
  const list = (kind: keyof CleanReport) => reports.flatMap((report) => report[kind] ?? [])
  const removed: CleanReport = {
    containers: list('containers'),
    networks: list('networks'),
    volumes: list('volumes'),
    folders: list('folders'),
    images: list('images'),
    cacheEntries: list('cacheEntries'),
  }
  if (args.json) printJson(removed)
  else {
    const counts = [
      pluralize(removed.containers.length, 'container'),
      pluralize(removed.networks.length, 'network'),
      pluralize(removed.volumes.length, 'volume'),
      pluralize(removed.images.length, 'image'),
      pluralize(removed.cacheEntries.length, 'cache entry', 'cache entries'),
    ]
    console.log(`removed ${counts.join(', ')}`)
  }
  return [VALID]
}
