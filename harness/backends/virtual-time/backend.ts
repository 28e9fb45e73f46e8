/** `--backend virtual-time`: unmodified programs and servers under the supervisor, on virtual time. */
import { backendTraits } from '../../../results/contracts/backends.ts'
import { EnvironmentError } from '../../base/errors.ts'
import { cleanTempFolders } from '../../base/temp-folder.ts'
import { type Backend, MINUTE_MS, type ProbeRequest } from '../backend.ts'
import type { Environment } from '../cluster.ts'
import { listSupervisedAbilities, whyUnsupported } from './support.ts'

const findPlacement = async (request: ProbeRequest) => (await import('./placement.ts')).findPlacement(request)

const probe: Backend['probe'] = async (request) => {
  const { obstacle } = await findPlacement(request)
  return obstacle === undefined ? [] : [{ name: 'virtual-time', state: 'missing', says: `virtual time ${obstacle}` }]
}

/** Names another backend if a cluster turns out to need something that the supervisor lacks. */
const withAdvice = (environment: Environment, advise: () => string): Environment => ({
  ...environment,
  up: (request) =>
    environment.up(request).catch((error: unknown) => {
      if (!(error instanceof EnvironmentError) || error.kind !== 'unsupported') throw error
      throw Object.assign(error, { message: `${error.message}${advise()}` })
    }),
})

export const virtualTimeBackend: Backend = {
  ...backendTraits['virtual-time'],
  name: 'virtual-time',
  cost: { overheadMs: 1000, speed: 5 },
  deadline: { overheadMs: 10 * MINUTE_MS, speed: 1 / 30 },
  hunt: { budgetMs: 5 * MINUTE_MS, shrinkMs: 2 * MINUTE_MS, timeLimitS: 20 },
  seeds: { finding: 24, shrink: 5 },
  // Each operation stops a server about a hundred times, so a busy cluster is slower than real time.
  defaults: ({ program }) => (program ? {} : { rate: 50 }),
  listAbilities: listSupervisedAbilities,
  refuse: whyUnsupported,
  probe,
  examine: async (building) => [await (await import('./placement.ts')).checkVirtualTime(building)],
  findRemoteHost: async (request) => (await findPlacement(request)).remote,
  open: async (run, { source, program }, { controls, memory, advise }) => {
    const [missing] = await probe({ hasServers: program === undefined })
    if (missing !== undefined) throw new EnvironmentError(`${missing.says}${advise()}`)
    const { seed, diskRules = 'ext4' } = run
    const { idle, halfOpen } = run.schedule
    const timeLimitS = run.timeLimitS + (idle?.for ?? 0) + (typeof halfOpen === 'number' ? halfOpen : 0)
    const journal = memory?.keep((await import('./journal.ts')).Journal)
    const startDate = run.startDate === undefined ? undefined : new Date(run.startDate)
    const settings = { seed, timeLimitS, startDate, diskRules, controls, journal, advise }
    if (program !== undefined)
      return (await import('./programs.ts')).supervisedProgramEnvironment(program(run), settings)
    const { serverEnvironment } = await import('./servers/environment.ts')
    return withAdvice(await serverEnvironment(source!, run.userSystem !== undefined, settings), advise)
  },
  openShell: async (stopped, { folder, command, signal }) => {
    const { createStopFolder, runShell } = await import('./stop-folder.ts')
    await createStopFolder(folder, stopped)
    return runShell(command, folder, signal)
  },
  clean: async ({ all, kept }) => ({
    folders: await cleanTempFolders(all),
    ...(kept && {
      cacheEntries: [
        ...(await import('./servers/cache.ts')).cleanCache(),
        ...(await (await import('./in-engine/host.ts')).removeCacheVolumes()),
      ],
    }),
  }),
}
