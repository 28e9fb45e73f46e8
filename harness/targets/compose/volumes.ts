/**
 * Decides where the services store their data. Containers that the file gives one volume, or one writable folder or
 * file, share it. Any other is a container's own, so that a disk fault can affect it. Writable bind mounts are copies,
 * because a test must not change the user's files.
 */

import { createHash } from 'node:crypto'
import { type Stats, statSync } from 'node:fs'
import { posix } from 'node:path'
import { codeOf } from '../../../checkers/core/js-values.ts'
import { isInside, relativePath } from '../../../results/platform.ts'
import { messageOf } from '../../base/errors.ts'
import type { BindMount, Copy, VolumeMount } from '../../plugin/container.ts'
import { whyNameInvalid } from '../container-rules.ts'
import { namesDatabase } from './databases.ts'
import type { ComposeProject } from './read.ts'
import { countReplicas } from './select.ts'

interface Mount {
  readonly kind: 'volume' | 'bind' | 'tmpfs'
  /** The name of a volume or a local path; undefined for an unnamed volume. */
  readonly from: string | undefined
  readonly to: string
  readonly readOnly: boolean
  /** Mount options of a tmpfs. */
  readonly options?: string
  /** Set if the file declares only a mount of a folder above it. */
  readonly isImplied?: true
}

/** Identifies one container of a service. It also lists all services that take part in the test. */
export interface ServiceContainer {
  readonly service: string
  readonly node: string
  readonly participants: readonly string[]
}

export const planStorage = (file: ComposeProject, place: ServiceContainer) => {
  const mounts = listMounts(file, place.service, place)
  const kept = mounts.map((mount) => planMount(file, mount, place))
  // A copied folder more often holds the code than the data, unless its path says otherwise.
  const rank = ({ copy }: MountPlan) => Number(copy !== undefined && !/data|^\/var\/lib\//.test(copy.to))
  const own = kept.toSorted((a, b) => rank(a) - rank(b)).flatMap((one) => one.own ?? [])
  // A disk fault would also undo what other containers have written there.
  const common = mounts.filter(({ isImplied }, at) => isImplied || kept[at]!.bind?.isShared)
  const dataFolder = own.find((folder) => !common.some(({ to }) => isBelow(folder, to)))
  const further = own.filter((folder) => folder !== dataFolder)
  const memory = (file.service(place.service).tmpfs ?? []).map((entry) => {
    const [to, options = ''] = entry.split(/:(.*)/)
    return { to: to!, options }
  })
  return {
    /** The path of the container's first unshared volume. Disk faults act on this folder. */
    dataFolder,
    volumes: [
      ...kept.flatMap(({ shared }) => shared ?? []),
      ...further.map((to, at) => ({ name: `${place.node}-${at + 2}`, to })),
    ],
    binds: kept.flatMap(({ bind }) => bind ?? []),
    copies: kept.flatMap(({ copy }) => copy ?? []),
    /** Maps each tmpfs path to its mount options. */
    memoryFolders: Object.fromEntries(
      [...kept.flatMap((one) => one.memory ?? []), ...memory].map(({ to, options }) => [to, options]),
    ),
  }
}

/** How schism implements one mount of the compose file. */
interface MountPlan {
  /** A folder on the container's own volume. */
  readonly own?: string
  readonly shared?: VolumeMount
  readonly bind?: BindMount
  readonly copy?: Copy
  readonly memory?: { readonly to: string; readonly options: string }
  /** The reason why the mount is skipped. */
  readonly leftOut?: string
  /** True if the mount's local source does not exist. Like Docker, schism then mounts an empty folder. */
  readonly isMissing?: boolean
}

/**
 * Matches kernel files, devices and sockets of the Docker host. These are never mounted, even if they exist locally.
 */
const HOST_SYSTEM_PATH = /^\/(proc|sys|dev(?!\/shm\/.))(\/|$)|^\/(var\/)?run\/.*\.sock$/
/** Matches the time zone files. If this machine has them, containers get its time zone. */
const TIME_ZONE = /^\/etc\/(localtime|timezone)$/

const planMount = (file: ComposeProject, mount: Mount, place: ServiceContainer): MountPlan => {
  const { kind, from, to, readOnly, options = '' } = mount
  if (kind === 'tmpfs') return { memory: { to, options } }
  if (kind === 'volume')
    return isShared(file, listSharers(file, mount, place)) ? { shared: { name: from!, to } } : { own: to }
  // Recover the path as it was written: on Windows, path resolution has turned `/proc` into `C:\proc`.
  const written = from!.replace(/^[a-z]:/i, '').replaceAll('\\', '/')
  if (HOST_SYSTEM_PATH.test(written))
    return { leftOut: 'containers get no sockets, devices or kernel files of the host' }
  const found = findSource(file, from!, place)
  if (found === undefined && TIME_ZONE.test(written)) return { leftOut: 'this machine has no such file' }
  const shared = found?.isDirectory() === false ? undefined : shareFolder(file, mount, place)
  if (shared !== undefined) return found ? shared : { shared: shared.shared, isMissing: true }
  if (found === undefined) return { own: to, isMissing: true }
  if (!found.isDirectory() && !found.isFile()) return { leftOut: 'it is neither a file nor a folder' }
  // The containers of `pre_start` get only mounts, and may edit the file.
  const isPrepared = !readOnly && file.service(place.service).pre_start?.length
  if (found.isFile() && (isPrepared || isWrittenAndShared(file, listSharers(file, mount, place))))
    return { bind: { from: from!, to, isShared: true, ...(!readOnly && { isWritable: true }) } }
  if (readOnly) return { bind: { from: from!, to } }
  return { ...(found.isDirectory() ? { own: to } : {}), copy: { from: from!, to } }
}

/**
 * Makes one volume of a local folder that several containers mount, if one may write to it. The first of them fills it.
 */
const shareFolder = (file: ComposeProject, mount: Mount, place: ServiceContainer) => {
  const sharers = listSharers(file, mount, place)
  if (!isWrittenAndShared(file, sharers)) return undefined
  // A copy of another local file inside the folder would show in all containers.
  const hasInnerCopy = sharers.some(({ service, to }) =>
    mountsOf(file, service).some(
      (inner) =>
        inner.kind === 'bind' &&
        !inner.readOnly &&
        isBelow(to, inner.to) &&
        findSource(file, inner.from!, place)?.isFile(),
    ),
  )
  if (hasInnerCopy) return undefined
  const { from, to } = mount
  const { service } = sharers[0]!
  const name = `local-${createHash('sha256').update(`${service} ${sharers[0]!.to}`).digest('hex').slice(0, 16)}`
  const isFirst = place.service === service && [service, `${service}-1`].includes(place.node)
  const shared: VolumeMount = { name, to, hidesImage: true }
  return { shared, ...(isFirst && { copy: { from: from!, to } }) }
}

/** The local file or folder of a bind mount; undefined if it does not exist. */
const findSource = (file: ComposeProject, path: string, { service }: ServiceContainer): Stats | undefined => {
  try {
    return statSync(path)
  } catch (error) {
    // `throwIfNoEntry` would also hide that the path leads through a file.
    if (codeOf(error) === 'ENOENT') return undefined
    throw file.errorAt(['services', service, 'volumes'], `expected a file or folder to mount: ${messageOf(error)}`)
  }
}

/** A service gets none of these. It may use one to start other containers, as a scheduler does. */
export const listMountedSockets = (file: ComposeProject, service: string): readonly string[] =>
  mountsOf(file, service).flatMap(({ kind, from, to }) => (kind === 'bind' && from!.endsWith('.sock') ? [to] : []))

/** A service gets the whole volume instead. */
export const listSubpaths = (file: ComposeProject, service: string): readonly string[] =>
  (file.service(service).volumes ?? []).flatMap((one) =>
    one.volume?.subpath ? [`the subpath ${one.volume.subpath}`] : [],
  )

/** Tells the user how the run's volumes differ from the file. */
export const reportVolumeDifferences = (file: ComposeProject, place: ServiceContainer): void => {
  const { service } = place
  const { dataFolder, volumes, copies } = planStorage(file, place)
  for (const { from, to } of copies)
    file.remark(`containers use a copy of ${from}, so changes to ${to} are lost after the run`, service)
  for (const { to } of volumes)
    file.remark(`disk faults do not affect ${to}${dataFolder === undefined ? '' : `, only ${dataFolder}`}`, service)
  for (const { kind, to, readOnly } of mountsOf(file, service))
    if (kind === 'volume' && readOnly)
      file.remarkIgnored(
        `the read-only mode of ${to}`,
        `containers can write to ${to}, although the file makes it read-only`,
        service,
      )
  for (const mount of mountsOf(file, service)) {
    const { leftOut, isMissing } = planMount(file, mount, place)
    if (isMissing) file.remark(`${mount.from} does not exist, so ${mount.to} is an empty folder`, service)
    if (leftOut !== undefined)
      file.remarkIgnored(`the mount ${mount.to}`, `${mount.from} is not mounted, because ${leftOut}`, service)
  }
}

/** Lists the mounts of the same volume or local path, by all services. */
const listSharers = (file: ComposeProject, { kind, from }: Mount, place: ServiceContainer) =>
  place.participants.flatMap((service) =>
    listMounts(file, service, place)
      .filter((other) => from !== undefined && other.kind === kind && other.from === from)
      .map((other) => ({ ...other, service })),
  )

const isShared = (file: ComposeProject, sharers: readonly { readonly service: string }[]): boolean =>
  sharers.some(({ service }) => service !== sharers[0]!.service || countReplicas(file, service) > 1)

const isWrittenAndShared = (file: ComposeProject, sharers: ReturnType<typeof listSharers>): boolean =>
  isShared(file, sharers) && sharers.some(({ readOnly }) => !readOnly)

const isBelow = (folder: string, path: string): boolean => path.startsWith(posix.join(folder, '/'))

/**
 * Lists the mounts of a service, and the parts of its local folders that other services mount. With `.:/app` here and
 * `./data:/data` there, it also has `./data:/app/data`. A database keeps its folder to itself, because it would
 * otherwise lose its disk faults.
 */
const listMounts = (file: ComposeProject, service: string, place: ServiceContainer): readonly Mount[] => {
  const declared = mountsOf(file, service)
  const others = place.participants
    .filter((other) => other !== service && !namesDatabase(file, other))
    .flatMap((other) => listLocalMounts(file, other))
  const implied = listLocalMounts(file, service).flatMap((outer) =>
    others.flatMap(({ from, readOnly }): readonly Mount[] => {
      if (!isInside(outer.from!, from!)) return []
      // A read-only folder has no place for a mount that it lacks.
      if (outer.readOnly && (readOnly || !findSource(file, from!, place))) return []
      const to = posix.join(outer.to, relativePath(outer.from!, from!))
      const isHidden = declared.some((one) => isBelow(outer.to, one.to) && isBelow(one.to, `${to}/`))
      return isHidden ? [] : [{ ...outer, from, to, isImplied: true }]
    }),
  )
  return [...declared, ...new Map(implied.map((mount) => [mount.to, mount])).values()]
}

const listLocalMounts = (file: ComposeProject, service: string): readonly Mount[] =>
  mountsOf(file, service).filter(({ kind, from }) => kind === 'bind' && !HOST_SYSTEM_PATH.test(from!))

export const mountsOf = (file: ComposeProject, service: string): readonly Mount[] =>
  (file.service(service).volumes ?? []).map((volume, at) => {
    const refuse = (message: string): never => {
      throw file.errorAt(['services', service, 'volumes', at], message)
    }
    const named = (mount: Mount): Mount => {
      const problem = mount.kind === 'volume' && mount.from && whyNameInvalid(mount.from)
      if (problem) throw file.errorAt(['services', service, 'volumes'], problem)
      return mount
    }
    const { type, source, target, read_only: readOnly = false, tmpfs = {} } = volume
    switch (type) {
      case 'tmpfs':
        return { kind: 'tmpfs', from: undefined, to: target, readOnly, options: formatTmpfsOptions(tmpfs, readOnly) }
      case 'volume':
        return named({ kind: 'volume', from: source && file.identifyVolume(source), to: target, readOnly })
      case 'bind':
        if (source === undefined) return refuse('expected a source for the bind mount')
        return { kind: 'bind', from: source, to: target, readOnly }
      default:
        return refuse(`type ${JSON.stringify(type)}: expected volume, bind or tmpfs`)
    }
  })

/** The kernel reads the mode as octal. As in Docker, a size or mode of 0 means the default. */
const formatTmpfsOptions = (
  { size, mode }: { readonly size?: number | undefined; readonly mode?: number | undefined },
  readOnly: boolean,
): string => [readOnly && 'ro', size && `size=${size}`, mode && `mode=${mode.toString(8)}`].filter(Boolean).join(',')
