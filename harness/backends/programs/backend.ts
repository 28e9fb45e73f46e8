/** `--backend programs`: the nodes of a Maelstrom program as plain processes of this host, in real time. */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { hasSignals } from '../../base/platform.ts'
import { cleanTempFolders } from '../../base/temp-folder.ts'
import { type Backend, MINUTE_MS } from '../backend.ts'
import { describeUnsupportedTarget, findImpossibleFault, whyFaultsUnsupported } from '../needs.ts'
import { processAbilities } from '../shared/maelstrom/abilities.ts'

/** Without signals, as on Windows, nothing can pause a process. */
const ABILITIES = processAbilities.filter((one) => hasSignals || one !== 'freezer')

export const programsBackend: Backend = {
  ...backendTraits.programs,
  name: 'programs',
  cost: { overheadMs: 5000, speed: 1 },
  deadline: { overheadMs: 5 * MINUTE_MS, speed: 1 / 2 },
  hunt: { budgetMs: 5 * MINUTE_MS, shrinkMs: 2 * MINUTE_MS, timeLimitS: 20 },
  seeds: { finding: 3, shrink: 5 },
  listAbilities: () => ABILITIES,
  refuse: (demand) => {
    if (demand.target.program === undefined) return describeUnsupportedTarget(demand.target)
    const pausing = findImpossibleFault(demand, ABILITIES)
    return (
      whyFaultsUnsupported(demand, processAbilities, 'messages') ??
      (pausing &&
        `cannot inject the fault ${pausing}, because Windows cannot pause a program; leave it out, or run schism in WSL`)
    )
  },
  probe: async () => [],
  open: async (run, { program }) => (await import('./real-time.ts')).realTimeProgramEnvironment(program!(run)),
  clean: async ({ all }) => ({ folders: await cleanTempFolders(all) }),
}
