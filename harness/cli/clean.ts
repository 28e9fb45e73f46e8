/** `schism clean`: removes what killed runs left behind. */
import { type Conclusion, VALID } from '../../results/outcome.ts'
import { pluralize } from '../../results/report/text.ts'
import { dockerCluster } from '../backends/docker/docker.ts'
import { requireEngine } from '../backends/docker/require-engine.ts'
import { cleanMachineCache } from '../backends/lockstep/servers/cache.ts'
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
  await requireEngine()
  const removed = {
    ...(await dockerCluster.clean({ all: args.all ?? false, kept: true })),
    snapshots: cleanMachineCache(),
  }
  if (args.json) printJson(removed)
  else {
    const counts = [
      pluralize(removed.containers.length, 'container'),
      pluralize(removed.networks.length, 'network'),
      pluralize(removed.volumes.length, 'volume'),
      pluralize(removed.images.length, 'image'),
      pluralize(removed.snapshots.length, 'snapshot or disk', 'snapshots and disks'),
    ]
    console.log(`removed ${counts.join(', ')}`)
  }
  return [VALID]
}
