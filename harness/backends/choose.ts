/**
 * Chooses the backend of a run. The advice after a refusal comes from asking the other backends, so it never leads to a
 * second refusal. Whether this host can run the advised backend is a separate question, for its `probe`.
 */
import type { BackendName } from '../../results/contracts/backends.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import { UsageError } from '../base/errors.ts'
import type { Backend, OpenOptions, ProbeRequest, RunRequirements, Target } from './backend.ts'
import type { Environment } from './cluster.ts'
import { backends, findObstacle } from './index.ts'

export interface BackendPreferences {
  /** The value of `--backend`, if given. */
  readonly asked?: BackendName | undefined
  /** Whether the simulation should come before containers. Called only if the system can be simulated. */
  readonly prefersSimulation?: () => boolean | Promise<boolean>
  /** Whether virtual time should come before containers, if this host has it. */
  readonly prefersVirtualTime?: boolean
  /** Receives the reason if the usual backend is passed over. */
  readonly remark?: (line: string) => void
  /** Shows and interrupts the build of an image that the choice needs. */
  readonly building?: ProbeRequest['building']
}

/** The backends that accept a demand, in order of preference. */
export const listCompatibleBackends = (demand: RunRequirements): readonly Backend[] =>
  Object.values(backends).filter((backend) => backend.refuse(demand) === undefined)

/** The best other backend that accepts a demand. */
export const findAlternative = (demand: RunRequirements, backend: BackendName): BackendName | undefined =>
  listCompatibleBackends(demand).find(({ name }) => name !== backend)?.name

/** Returns the end of an error message that names another backend for a run; empty if there is none. */
export const adviseOtherBackend = (demand: RunRequirements, backend: BackendName): string => {
  const other = findAlternative(demand, backend)
  if (other === undefined) return ''
  // `--hosts` implies its backend, so the option has no such value.
  return demand.target.hosts ? '; leave --backend out' : `; use --backend ${other}`
}

/** @throws UsageError with the reason and an alternative, if the backend refuses */
export const requireCompatibleBackend = (demand: RunRequirements, backend: BackendName): void => {
  const refusal = backends[backend].refuse(demand)
  if (refusal !== undefined)
    throw new UsageError(`--backend ${backend}: ${refusal}${adviseOtherBackend(demand, backend)}`)
}

const canRunServersOnVirtualTime = async (
  target: Target,
  { remark, building }: BackendPreferences,
): Promise<boolean> => {
  if (target.source === undefined) return false
  // The engine builds the images. If it is missing, the backend of containers explains that.
  if ((await findObstacle(backends.docker, { hasServers: true })) !== undefined) return false
  const refusal = backends['virtual-time'].refuse({ target })
  const obstacle = refusal
    ? `virtual time ${refusal}`
    : await findObstacle(backends['virtual-time'], { hasServers: true, target, building })
  if (obstacle !== undefined) remark?.(`running in containers: ${obstacle}`)
  return obstacle === undefined
}

/**
 * Returns the backend that the user has asked for, or else the first one that accepts.
 * @throws UsageError if that backend refuses, or if all do
 */
export const chooseBackend = async (
  demand: RunRequirements,
  preferences: BackendPreferences = {},
): Promise<BackendName> => {
  const { asked, prefersSimulation, prefersVirtualTime, remark, building } = preferences
  if (asked !== undefined) {
    requireCompatibleBackend(demand, asked)
    return asked
  }
  const { target } = demand
  const isSimulated = backends.sim.refuse({ target }) === undefined && (await prefersSimulation?.())
  const isVirtual = prefersVirtualTime && !isSimulated && (await canRunServersOnVirtualTime(target, preferences))
  const preferred = [...(isSimulated ? [backends.sim] : []), ...(isVirtual ? [backends['virtual-time']] : [])]
  const order = new Set([...preferred, ...Object.values(backends)])
  const findFirst = (wanted: RunRequirements) => [...order].find((one) => one.refuse(wanted) === undefined)
  const usual = findFirst({ target })!
  const first = findFirst(demand)
  if (first === undefined) throw new UsageError(`no backend accepts this run: ${usual.name} ${usual.refuse(demand)}`)
  if (first !== usual) remark?.(`using --backend ${first.name}: ${usual.name} ${usual.refuse(demand)}`)
  // Servers need the container engine on every backend, so only a program can move to one that needs less from the
  // host.
  const second = target.program && findAlternative(demand, first.name)
  const obstacle = second && (await findObstacle(first, { hasServers: false, target, building }))
  if (second === undefined || obstacle === undefined) return first.name
  remark?.(`running in real time: ${obstacle}`)
  return second
}

/** The demand of a planned run. */
export const toRunRequirements = ({ nodes, schedule }: RunRecord, target: Target): RunRequirements => ({
  target,
  nodes,
  schedule,
})

/**
 * Chooses a backend, and plans a run for it. Only the plan shows what a schedule file or a template needs, so the
 * choice is made again if the first backend refuses the planned run.
 * @throws UsageError as `chooseBackend` and `plan` do
 */
export const planOnBackend = async <Planned extends { readonly run: RunRecord }>(
  demand: RunRequirements,
  preferences: BackendPreferences,
  plan: (backend: BackendName) => Planned,
): Promise<Planned> => {
  const remarks: string[] = []
  const remark = (line: string): void => void remarks.push(line)
  const planned = plan(await chooseBackend(demand, { ...preferences, remark }))
  const whole = toRunRequirements(planned.run, demand.target)
  if (backends[planned.run.backend].refuse(whole) !== undefined) return plan(await chooseBackend(whole, preferences))
  for (const line of remarks) preferences.remark?.(line)
  return planned
}

/**
 * Prepares a run on its backend.
 * @throws UsageError if the backend refuses; EnvironmentError if this host cannot run it
 */
export const openBackend = async (
  run: RunRecord,
  target: Target,
  options: Omit<OpenOptions, 'advise'>,
): Promise<Environment> => {
  const demand = toRunRequirements(run, target)
  requireCompatibleBackend(demand, run.backend)
  return backends[run.backend].open(run, target, {
    ...options,
    advise: () => adviseOtherBackend(demand, run.backend),
  })
}
