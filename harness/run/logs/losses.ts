/** The steps of faults that delete the files of a node. Its log files must be read before them. */
import type { Cluster } from '../../plugin/cluster.ts'
import type { RunLogs } from './run-logs.ts'

type Steps = Pick<Cluster, 'processes' | 'membership' | 'versions'>

export const guardLogFiles = ({ processes, membership, versions }: Cluster, logs: RunLogs): Steps => ({
  ...(processes && {
    processes: { ...processes, wipe: (names) => logs.acrossLoss(names, () => processes.wipe(names)) },
  }),
  ...(membership && {
    membership: {
      ...membership,
      add: (name) => logs.acrossLoss([name], () => membership.add(name)),
      remove: (name, check) => logs.acrossLoss([name], () => membership.remove(name, check)),
      restore: () => logs.acrossLoss(logs.nodes, () => membership.restore()),
    },
  }),
  ...(versions && {
    versions: { ...versions, change: (name, version) => logs.acrossLoss([name], () => versions.change(name, version)) },
  }),
})
