/** `--backend sim`: the programs of a reference system inside this process, on virtual time. */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { type Ability, CARRIER_ABILITIES } from '../../plugin/capabilities/abilities.ts'
import { type Backend, MINUTE_MS } from '../backend.ts'
import { describeUnsupportedTarget, whyFaultsUnsupported } from '../needs.ts'

/** Faults on files, resource limits and TCP connections need real processes. */
const ABILITIES: readonly Ability[] = [
  ...CARRIER_ABILITIES,
  'corrupt',
  'rate',
  'processes',
  'freezer',
  'clock',
  'volume',
  'disk-rate',
  'membership',
]

export const simBackend: Backend = {
  ...backendTraits.sim,
  name: 'sim',
  cost: { overheadMs: 500, speed: 20 },
  deadline: { overheadMs: 2 * MINUTE_MS, speed: 1 / 2 },
  stopMs: 3000,
  hunt: { budgetMs: MINUTE_MS, shrinkMs: MINUTE_MS, timeLimitS: 10 },
  seeds: { finding: 48, shrink: 48 },
  listAbilities: () => ABILITIES,
  refuse: (demand) => {
    const { source, system, spec } = demand.target
    if (source === undefined) return describeUnsupportedTarget(demand.target)
    if (system.program === undefined)
      return `cannot simulate ${spec.system}, only the reference systems in "schism list" and those from defineSimulation`
    return whyFaultsUnsupported(demand, ABILITIES, 'unsynced writes')
  },
  probe: async () => [],
  open: async (run, _, { controls }) => (await import('./sim.ts')).simulatedEnvironment(run, controls?.situations),
  clean: async () => ({}),
}
