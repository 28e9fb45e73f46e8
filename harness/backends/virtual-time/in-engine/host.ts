/**
 * Finds out whether virtual time works in the container engine, and with which rights. `protocol.ts` explains the
 * design.
 */
import { messageOf } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import type { RemoteHost, Target } from '../../backend.ts'
import { describeEngine, type Engine, openEngine, whyNoEngine } from '../../shared/engine/engine.ts'
import type { BuildRequest } from '../../shared/engine/images.ts'
import { listCommandWords, usesHostPackages, whyCommandCannotRun } from './commands.ts'
import { nameCacheVolume, RIGHTS, type Rights, startJobContainer } from './container.ts'
import { ensureJobImage, type JobImage } from './image.ts'
import type { ProbeResult } from './protocol.ts'
import { openWorkspace } from './workspace.ts'

export interface EngineProbe extends ProbeResult {
  /** Absent if no container has started. */
  readonly host?: RemoteHost
  readonly rights?: Rights
}

/** For callers without a reporter, because the first build takes minutes. */
const BUILDING: BuildRequest = {
  progress: (line) => void process.stderr.write(`${line}\n`),
  signal: new AbortController().signal,
}

let probe: Promise<EngineProbe> | undefined

/** Builds the image and tries the supervisor in it, once per process. Never rejects. */
export const tryEngine = (building = BUILDING): Promise<EngineProbe> => {
  probe ??= findLeastRights(building).catch((error: unknown) => {
    const why = `does not work (${messageOf(error)})`
    return { whyNoPrograms: why, whyNoServers: why }
  })
  return probe
}

const findLeastRights = async (building: BuildRequest): Promise<EngineProbe> => {
  const engine = openEngine()
  const { processors } = await describeEngine(engine)
  const image = await ensureJobImage(engine, [], building)
  const probes: EngineProbe[] = []
  for (const rights of RIGHTS) {
    const result = await tryRights(engine, image, rights)
    const host: RemoteHost = {
      processors,
      replacesRuntime: (target) => usesHostPackages(listCommandWords(target)),
      open: (request) => openWorkspace(engine, rights, request),
    }
    if (result.whyNoServers === undefined) return { ...result, rights, host }
    probes.push({ ...result, rights, host })
  }
  return probes.find(({ whyNoPrograms }) => whyNoPrograms === undefined) ?? probes.at(-1)!
}

export const tryRights = async (engine: Engine, image: JobImage, rights: Rights): Promise<ProbeResult> => {
  const job = await startJobContainer(engine, { image, rights, methods: {} })
  return job.relay.call('tryVirtualTime', undefined).finally(job.remove)
}

/** Says why the user's own command cannot run in the engine, without starting anything. An engine must answer. */
export const whyNotInEngine = async (target: Target): Promise<string | undefined> =>
  whyCommandCannotRun(listCommandWords(target), (await describeEngine(openEngine())).processor)

/** Removes the volumes with the files of images, unless a container uses them. @returns their names */
export const removeCacheVolumes = async (): Promise<readonly string[]> => {
  if ((await whyNoEngine()) !== undefined) return []
  const removed: string[] = []
  for (const name of RIGHTS.map(nameCacheVolume))
    if (await succeeds(openEngine().getVolume(name).remove())) removed.push(name)
  return removed
}
