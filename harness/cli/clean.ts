/** `schism clean`: removes what killed runs left behind. */
import { type Conclusion, VALID } from '../../results/contracts/outcome.ts'
import { pluralize } from '../../results/report/text.ts'
import type { CleanReport } from '../backends/cluster.ts'
import { backends } from '../backends/index.ts'
import { type Arguments, defineCommand, printJson } from './command.ts'

const options = {
  all: {
    type: 'flag',
    summary: 'also remove those of tests that run on this machine, outside containers',
  },
} as const

export const cleanCommand = defineCommand({
  options,
  examples: [['clean', 'after a run was killed']],
  run: clean,
})

async function clean(args: Arguments<typeof options>): Promise<readonly Conclusion[]> {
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
