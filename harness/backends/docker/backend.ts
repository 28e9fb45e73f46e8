/** `--backend docker`: unmodified images in containers, in real time. */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { type Ability, abilities, SUPERVISOR_ABILITIES } from '../../plugin/capabilities/abilities.ts'
import { type Backend, MINUTE_MS } from '../backend.ts'
import { realEnvironment } from '../cluster.ts'
import { describeUnsupportedTarget, whyFaultsUnsupported } from '../needs.ts'

/** Only a tracer can stop a node at a system call or at an instruction. */
const ABILITIES = (Object.keys(abilities) as Ability[]).filter((one) => !SUPERVISOR_ABILITIES.includes(one))

const load = async () => (await import('./docker.ts')).dockerCluster

/** A probe starts a container, so a process repeats it before a run only until it has passed once. */
let hasPassed = false

const probe: Backend['probe'] = async ({ building }) => {
  const checks = await (await load()).support(building)
  hasPassed = checks.every(({ state }) => state !== 'missing')
  return checks
}

/** @throws EnvironmentError with the fix, if no cluster can run here */
const requireEngine = async (): Promise<void> => {
  const checks = hasPassed ? [] : await probe({ hasServers: true })
  const missing = checks.find(({ state }) => state === 'missing')
  if (missing !== undefined) throw new EnvironmentError(missing.says)
}

export const dockerBackend: Backend = {
  ...backendTraits.docker,
  name: 'docker',
  cost: { overheadMs: 20_000, speed: 1 },
  deadline: { overheadMs: 30 * MINUTE_MS, speed: 1 / 2 },
  canKeepCluster: true,
  hunt: { budgetMs: 10 * MINUTE_MS, shrinkMs: 5 * MINUTE_MS, timeLimitS: 20 },
  seeds: { finding: 3, shrink: 5 },
  listAbilities: () => ABILITIES,
  refuse: (demand) => {
    const { source } = demand.target
    if (source?.repeats) return `cannot repeat ${source.repeats} from a snapshot`
    if (source?.outsideHosts?.length) return 'cannot answer for outside hosts'
    return source ? whyFaultsUnsupported(demand, ABILITIES, 'log lines') : describeUnsupportedTarget(demand.target)
  },
  probe,
  probeAbilities: probe,
  examine: async (context) => (await import('./examine.ts')).examineEngine(context),
  open: async (_run, _target, { reuse }) => {
    await requireEngine()
    const starter = await load()
    return realEnvironment(reuse?.(starter) ?? starter)
  },
  clean: async (options) => (await load()).clean(options),
}
