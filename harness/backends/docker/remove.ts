/**
 * Removes the containers, networks and volumes of runs. It finds them by label alone, so it also works when their
 * controller is dead. A resource that is already gone, or that another process removes, counts as removed.
 */

import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { milliseconds, realClock, sleep, withDeadline } from '../../base/clock.ts'
import { findLiveness, identifyOwnController } from '../../base/controller.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { createSerialQueue, succeeds } from '../../base/promises.ts'
import { cleanTempFolders } from '../../base/temp-folder.ts'
import { debianReleases } from '../../plugin/container.ts'
import type { CleanOptions } from '../backend.ts'
import type { CleanReport } from '../cluster.ts'
import { findImageId } from '../shared/engine/base-image.ts'
import { NoEngineError } from '../shared/engine/connection/endpoint.ts'
import { baseImageName } from '../shared/engine/dockerfile.ts'
import { callEngine, type Engine, engineAddress } from '../shared/engine/engine.ts'
import { type Labels, labelKeys, readControllerLabel } from '../shared/engine/labels.ts'
import { runCommand } from './channel.ts'
import { locateDataMount, locateJail } from './disks/jail.ts'
import { thawArgv } from './disks/storage.ts'
import { findAbandonedRuns, type RunResource, toRunKey } from './leftovers.ts'
import { isPodman } from './podman.ts'
import { openOtherEngines } from './swarm.ts'

interface LeftoverOptions extends CleanOptions {
  /** The grace period for clusters that are still starting. Defaults to `STARTUP_GRACE_MS`. */
  readonly startMs?: number
}

/** Removes what dead controllers left behind. Never touches the runs of this process. */
export const cleanLeftovers = async (
  engine: Engine,
  { all, kept = false, startMs }: LeftoverOptions,
): Promise<Omit<CleanReport, 'images' | 'cacheEntries'>> => {
  const engines = [engine, ...openOtherEngines().map((other) => other.engine)]
  // If an engine is unreachable, treat no run as abandoned: its live agent may be there. The removal below reports the
  // error.
  const dead = await Promise.all(engines.map(listOwned))
    .then((lists) => findAbandonedRuns(lists.flat(), startMs))
    .catch(() => new Set<string>())
  const spared = kept ? [] : await listKeptRuns(engine)
  const isLeftover = (labels: Labels): boolean => {
    if (spared.includes(labels[labelKeys.run]!)) return false
    const controller = readControllerLabel(labels)
    if (controller === identifyOwnController()) return false
    const liveness = findLiveness(controller)
    return liveness === 'unknown' ? dead.has(toRunKey(labels)) : all || liveness === 'dead'
  }
  const [folders, removed] = await Promise.all([cleanTempFolders(all), removeOnAllHosts(engine, isLeftover)])
  return { ...removed, folders }
}

/** The IDs of the runs whose clusters were left running on purpose. */
export const listKeptRuns = async (engine: Engine): Promise<readonly string[]> =>
  (await listVolumes(engine)).flatMap(({ labels }) => (labels[labelKeys.kept] ? [labels[labelKeys.run]!] : []))

const listOwned = async (engine: Engine): Promise<readonly RunResource[]> => {
  const lists = await Promise.all([listContainers, listNetworks, listVolumes].map((list) => list(engine)))
  return lists.flat().map((resource) => ({ ...resource, engine }))
}

/** Cleans the other hosts first, because only this host can remove an overlay network, and only once it is empty. */
export const removeOnAllHosts = async (own: Engine, select: (labels: Labels) => boolean): Promise<RemovedResources> => {
  const others = await Promise.allSettled(
    openOtherEngines().map(({ address, engine }) =>
      removeUntilNone(engine, select, 'not networks').catch((error: unknown) => {
        if (error instanceof NoEngineError) throw error
        const reason = messageOf(error).replace(engineAddress(), address)
        throw new EnvironmentError(`SCHISM_ENGINES: ${reason}`)
      }),
    ),
  )
  const all = [await removeUntilNone(own, select)]
  for (const result of others)
    if (result.status === 'rejected') throw result.reason
    else all.push(result.value)
  const list = (kind: keyof RemovedResources) => all.flatMap((removed) => removed[kind])
  return { containers: list('containers'), networks: list('networks'), volumes: list('volumes') }
}

const MAX_PASSES = 5
const betweenPassesMs = 200

/**
 * Repeats until nothing is left, because the engine may still be creating containers for a controller that was just
 * killed.
 */
const removeUntilNone = async (
  engine: Engine,
  select: (labels: Labels) => boolean,
  except?: 'not networks',
): Promise<RemovedResources> => {
  const total = { containers: [] as string[], networks: [] as string[], volumes: [] as string[] }
  for (let pass = 1; ; pass++) {
    const removed = await removeLabelled(engine, select, except).catch((error: unknown) => {
      // A network cannot be removed while a container is joining it, so only a failure in the last pass counts.
      if (pass === MAX_PASSES) throw error
      return undefined
    })
    for (const kind of ['containers', 'networks', 'volumes'] as const) total[kind].push(...(removed?.[kind] ?? []))
    const isDone = removed !== undefined && Object.values(removed).flat().length === 0
    if (isDone || pass === MAX_PASSES) return total
    await sleep(realClock(), milliseconds(betweenPassesMs))
  }
}

export type RemovedResources = Pick<CleanReport, 'containers' | 'networks' | 'volumes'>

interface RemovableResource extends Omit<RunResource, 'engine'> {
  readonly name: string
  /** Thaws frozen file systems. It is called on all containers before any of them is removed. */
  prepare?(): Promise<unknown>
  remove(): Promise<unknown>
}

/** The timeout for thawing file systems. After it, removal is tried anyway. */
const THAW_TIMEOUT_MS = 30_000

const OTHER_REMOVAL_TIMEOUT_MS = 60_000

/** The HTTP statuses of a resource that is gone or going: 404 (not found) and 409 (removal already in progress). */
const goneAlready = [404, 409]

/**
 * Removes the resources whose labels match `select`. Containers go first, because they use the networks and volumes.
 * @throws EnvironmentError naming what could not be removed, after trying everything
 */
export const removeLabelled = async (
  engine: Engine,
  select: (labels: Labels) => boolean,
  except?: 'not networks',
): Promise<RemovedResources> => {
  const problems: string[] = []
  const removeAll = async (resources: readonly RemovableResource[]): Promise<readonly string[]> => {
    const chosen = resources.filter(({ labels }) => select(labels))
    const prepare = () => Promise.all(chosen.map((resource) => resource.prepare?.()))
    await succeeds(withDeadline(realClock(), THAW_TIMEOUT_MS, prepare, () => new Error('too slow')))
    const first = await Promise.all(chosen.map((resource) => succeeds(resource.remove())))
    // Retry once: Podman cannot remove a holder until the container that shares its network is gone.
    const results = await Promise.allSettled(chosen.map((resource, n) => first[n] || resource.remove()))
    for (const result of results) if (result.status === 'rejected') problems.push(messageOf(result.reason))
    return chosen.filter((_, n) => results[n]!.status === 'fulfilled').map(({ name }) => name)
  }
  const containers = await removeAll(await listContainers(engine))
  const [networks, volumes] = await Promise.all([
    except ? [] : listNetworks(engine).then(removeAll),
    listVolumes(engine).then(removeAll),
  ])
  if (problems.length > 0) throw new EnvironmentError(`clean-up failed: ${problems.join('; ')}`)
  return { containers, networks, volumes }
}

/** A build that is under way has a nameless image for each step, and fails if that is removed. */
const LONGEST_BUILD_MS = 6 * 3_600_000

/**
 * Removes images that schism built and no longer needs, because a later build has their name, their base image was
 * replaced, or their folder is gone. Images in use stay.
 */
export const removeOldImages = async (engine: Engine): Promise<readonly string[]> => {
  const baseIds = await Promise.all(debianReleases.map((release) => findImageId(engine, baseImageName(release))))
  const found = await callEngine('list images', () =>
    engine.listImages({ filters: JSON.stringify({ label: [labelKeys.image] }) }),
  )
  const { SystemTime } = await callEngine('read the time', () => engine.info())
  const isOld = ({ RepoTags, Labels, Created }: (typeof found)[number]): boolean => {
    const { [labelKeys.image]: name, [labelKeys.base]: builtOn, [labelKeys.folder]: folder } = Labels ?? {}
    const tags = (RepoTags ?? []).filter((tag) => tag !== '<none>:<none>')
    if (tags.length === 0) return Date.parse(SystemTime) - Created * 1000 > LONGEST_BUILD_MS
    // A user's image inherits the labels of its base. Podman puts a registry before a name.
    if (!tags.some((tag) => tag.endsWith(name!))) return false
    // Check the folder only if this machine built the image, because other machines may share the engine.
    const isOwn = (Labels?.[labelKeys.host] ?? hostname()) === hostname()
    return (
      (builtOn !== undefined && baseIds.some(Boolean) && !baseIds.includes(builtOn)) ||
      (folder !== undefined && isOwn && !existsSync(folder))
    )
  }
  const removed = await Promise.all(
    found.filter(isOld).map(async ({ Id, RepoTags, Labels }) => {
      const name = RepoTags?.[0]?.replace('<none>:<none>', '') || Labels[labelKeys.image]!
      const gone = await callEngine(`remove image ${name}`, () => engine.getImage(Id).remove(), goneAlready)
      return gone === undefined ? [] : [name]
    }),
  )
  return removed.flat()
}

const filters = JSON.stringify({ label: [labelKeys.run] })

/**
 * Returns a function that lets containers leave a network one at a time. If two leave together, Docker 20.10 can
 * deadlock until it is restarted (moby/moby#46661).
 */
const createTurns = () => {
  const queues = new Map<string, ReturnType<typeof createSerialQueue>>()
  return (network: string | undefined, leave: () => Promise<unknown>): Promise<unknown> => {
    if (network === undefined) return leave()
    return queues.getOrInsertComputed(network, createSerialQueue)(leave)
  }
}

/** If another process is removing the container, this waits for it. Until then, its network and volumes are in use. */
const removeContainer = async (what: string, container: ReturnType<Engine['getContainer']>): Promise<void> => {
  const remove = () => container.remove({ force: true, v: true }).then(() => true)
  if (await callEngine(what, remove, goneAlready)) return
  const wait = () => callEngine(what, () => container.wait({ condition: 'removed' }), [404])
  const explain = () => new EnvironmentError(`cannot ${what}: another process is still removing it`)
  await withDeadline(realClock(), OTHER_REMOVAL_TIMEOUT_MS, wait, explain)
}

const listContainers = async (engine: Engine): Promise<readonly RemovableResource[]> => {
  const found = await callEngine('list containers', () => engine.listContainers({ all: true, filters }))
  const takeTurn = createTurns()
  return found.map(({ Id, Names, Labels, State, Created, NetworkSettings }) => {
    const [network] = Object.keys(NetworkSettings?.Networks ?? {})
    const name = (Names[0] ?? Id).replace(/^\//, '')
    const container = engine.getContainer(Id)
    const remove = async (): Promise<void> => {
      // Unpause the container first, because a frozen process cannot be killed.
      if (State === 'paused') await callEngine(`resume ${name}`, () => container.unpause(), goneAlready)
      const what = `remove container ${name}`
      // On Podman, stop the container without a grace period. Its forced removal would otherwise wait ten seconds.
      if (await isPodman(engine)) await succeeds(container.stop({ t: 0 }))
      await takeTurn(network, () => removeContainer(what, container))
    }
    const isRunning = State === 'running'
    const resource = { id: Id, name, labels: Labels, createdMs: Created * 1000, isRunning, remove }
    const image = Labels[labelKeys.disks]
    // A tested image may set the `disks` label itself. Trust it only among the labels of `createRunLabels`.
    if (!image || !(labelKeys.scope in Labels)) return resource
    // Thaw the file systems before the removal, because a process that writes to a frozen one cannot be killed.
    const isAgent = (other: { Labels: Labels; State: string }): boolean =>
      other.State === 'running' &&
      other.Labels[labelKeys.run] === Labels[labelKeys.run] &&
      Boolean(other.Labels[labelKeys.agent])
    const prepare = async (): Promise<void> => {
      if (isAgent({ Labels, State })) await runCommand(engine, Id, thawArgv).catch(() => {})
      else if (State === 'running' && !found.some(isAgent))
        await thawFromHelper(engine, Id, image, Labels).catch(() => {})
    }
    return { ...resource, prepare }
  })
}

/** Thaws the file system of a node whose agent is gone, from a helper container that mounts it too. */
const thawFromHelper = async (engine: Engine, id: string, image: string, labels: Labels): Promise<void> => {
  const { Mounts } = await engine.getContainer(id).inspect()
  // Do not mount at the node's own paths, where its files could shadow the helper's programs.
  const binds = Mounts.filter(({ Type }) => Type === 'volume').map(
    ({ Name }, nth) => `${Name}:${locateDataMount(locateJail(String(nth)))}:nocopy`,
  )
  const helper = await engine.createContainer({
    Image: image,
    Cmd: [...thawArgv],
    Labels: { ...labels },
    HostConfig: {
      NetworkMode: 'none',
      Binds: binds,
      CapDrop: ['ALL'],
      CapAdd: ['SYS_ADMIN'],
      SecurityOpt: ['apparmor=unconfined', 'label=disable'],
    },
  })
  await helper.start()
  await helper.wait()
  await helper.remove({ force: true })
}

const listNetworks = async (engine: Engine): Promise<readonly RemovableResource[]> => {
  const found = await callEngine('list networks', () => engine.listNetworks({ filters }))
  return found.map(({ Id, Name, Labels, Created, Driver }) => ({
    id: Id,
    name: Name,
    createdMs: Date.parse(Created),
    isNetwork: true,
    isOverlay: Driver === 'overlay',
    labels: Labels ?? {},
    remove: () => callEngine(`remove network ${Name}`, () => engine.getNetwork(Id).remove(), [404]),
  }))
}

const listVolumes = async (engine: Engine): Promise<readonly RemovableResource[]> => {
  const found = await callEngine('list volumes', () => engine.listVolumes({ filters }))
  return (found.Volumes ?? []).map(({ Name, Labels, ...rest }) => ({
    id: Name,
    name: Name,
    // dockerode's types lack this field.
    createdMs: Date.parse((rest as { CreatedAt?: string }).CreatedAt ?? ''),
    labels: Labels ?? {},
    remove: () => callEngine(`remove volume ${Name}`, () => engine.getVolume(Name).remove(), [404]),
  }))
}
