/**
 * `--hosts`: servers that already run. schism only connects clients to them, and runs the user's commands as faults.
 */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { cleanTempFolders } from '../../base/temp-folder.ts'
import { type Backend, MINUTE_MS } from '../backend.ts'
import { realEnvironment } from '../cluster.ts'
import { describeUnsupportedTarget, whyFaultsUnsupported } from '../needs.ts'
import { connectToHosts } from './cluster.ts'

export const hostsBackend: Backend = {
  ...backendTraits.hosts,
  name: 'hosts',
  cost: { overheadMs: 5000, speed: 1 },
  deadline: { overheadMs: 30 * MINUTE_MS, speed: 1 / 2 },
  hunt: { budgetMs: 10 * MINUTE_MS, shrinkMs: 5 * MINUTE_MS, timeLimitS: 20 },
  seeds: { finding: 1, shrink: 5 },
  listAbilities: () => [],
  refuse: (demand) =>
    demand.target.hosts ? whyFaultsUnsupported(demand, [], 'nothing') : describeUnsupportedTarget(demand.target),
  probe: async () => [],
  open: async (_run, { hosts }) => realEnvironment({ up: async (request) => connectToHosts(request, hosts!) }),
  clean: async ({ all }) => ({ folders: await cleanTempFolders(all) }),
}
