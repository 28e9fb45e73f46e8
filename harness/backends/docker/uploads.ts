/**
 * Sends local files to a run's containers through the engine's API. We never pass a local path, because the engine may
 * be on another machine, where that path is missing or has other content. Mounted files are uploaded once, into a
 * volume of the run, and containers mount them from there. This supports single files, read-only mounts and read-only
 * root file systems.
 */
import { posix } from 'node:path'
import bytes from 'bytes'
import type { Container, MountSettings } from 'dockerode'
import { UsageError } from '../../base/errors.ts'
import { settleAll } from '../../base/promises.ts'
import type { BindMount, ContainerSettings, NodeSpec, OwnedText } from '../../plugin/container.ts'
import { type ArchiveEntry, packEntries } from '../shared/engine/archive.ts'
import { callEngine, describeEngine, type Engine } from '../shared/engine/engine.ts'
import type { Labels } from '../shared/engine/labels.ts'
import { type LocalFiles, listLocalFiles } from './local-files.ts'

export interface UploadsRequest {
  /** The name of the upload volume, and of the helper container that receives the uploads. */
  readonly name: string
  readonly image: string
  readonly labels: Labels
  readonly progress: (line: string) => void
}

/** The local files of one container. */
export interface ProvidedFiles {
  readonly mounts: readonly MountSettings[]
  /** Copies in the files that are not mounted. Call it before the container's first start. */
  copyInto(container: Container): Promise<void>
}

interface Store {
  readonly container: Container
  mountOf(name: string): Pick<MountSettings, 'Type' | 'Source' | 'VolumeOptions'>
}

const STORE_FOLDER = '/uploads'
/** Larger uploads are slow enough to deserve a progress message. */
const LARGE_BYTES = 100 * 2 ** 20

/** The uploads of one run to one engine. Creates nothing until a container needs a file. */
export class Uploads {
  private store: Promise<Store> | undefined
  private readonly listed = new Map<string, Promise<LocalFiles>>()
  private readonly shared = new Map<string, Promise<MountSettings>>()
  private count = 0

  constructor(
    private readonly engine: Engine,
    private readonly request: UploadsRequest,
  ) {}

  /** Prepares the mounts and copies of local files for one node. @throws UsageError for a file that cannot be copied */
  async provide({ settings = {}, dataFolder }: NodeSpec): Promise<ProvidedFiles> {
    const { binds = [], copies = [], texts = [], volumes = [], readOnly } = settings
    const own = await settleAll([
      ...texts.map(async (text) => ({ to: text.to, entries: [toEntry(text)], isWritable: false })),
      ...copies.map(async ({ from, to }) => ({
        to,
        ...(await this.list(from, true)),
        isWritable: true,
      })),
    ])
    // In a read-only container, the engine can write only to volumes. So single files are mounted; folders go into a
    // volume.
    const mounted = own.filter(({ entries }) => readOnly && !isFolder(entries))
    const mounts = await settleAll([
      ...binds.map((bind) => this.share(bind)),
      ...mounted.map(({ entries, to, isWritable }) => this.mount(entries, to, isWritable)),
    ])
    const volumeFolders = [...volumes.map(({ to }) => to), ...(dataFolder === undefined ? [] : [dataFolder])]
    const mountPoints = [...mounts.map(({ Target }) => Target), ...volumeFolders]
    const copyInto = async (container: Container) => {
      if (settings.emptyVolumes !== undefined)
        for (const to of volumeFolders) await openFolder(container, to, settings.emptyVolumes)
      for (const { entries, to } of own.filter((one) => !mounted.includes(one)))
        await copy(container, dropHiddenByMounts(entries, to, mountPoints), to, settings)
    }
    return { mounts, copyInto }
  }

  private async share({ from, to, isShared, isWritable }: BindMount): Promise<MountSettings> {
    const key = JSON.stringify([from, isShared])
    const mount =
      this.shared.get(key) ?? this.list(from, isShared === true).then(({ entries }) => this.mount(entries, to, false))
    this.shared.set(key, mount)
    return { ...(await mount), Target: to, ReadOnly: !isWritable }
  }

  private list(from: string, isWritable: boolean): Promise<LocalFiles> {
    const list = async () => {
      const { progress } = this.request
      const { isRootless } = await describeEngine(this.engine)
      const files = await listLocalFiles(from, { isWritable, isRootless })
      for (const path of files.leftOut)
        progress(`warning: containers do not get ${path}: a socket, pipe or device cannot be copied`)
      if (files.size > LARGE_BYTES) progress(`copying ${bytes(files.size)} of ${from} to the engine`)
      return files
    }
    const key = JSON.stringify([from, isWritable])
    return this.listed.getOrInsertComputed(key, () => list())
  }

  private async mount(entries: readonly ArchiveEntry[], to: string, isWritable: boolean): Promise<MountSettings> {
    const name = String(this.count++)
    this.store ??= createStore(this.engine, this.request)
    const { container, mountOf } = await this.store
    await callEngine(`upload the files for ${to}`, () => put(container, STORE_FOLDER, name, entries))
    return { ...mountOf(name), Target: to, ReadOnly: !isWritable }
  }
}

const toEntry = ({ to: _, text, ...rights }: OwnedText): ArchiveEntry => ({
  header: { name: '.', ...rights },
  text,
})

const isFolder = ([first]: readonly ArchiveEntry[]): boolean => first?.header.type === 'directory'

/** Drops the entries that a mount would hide, such as those of `/app/node_modules` when copying `/app`. */
const dropHiddenByMounts = (entries: readonly ArchiveEntry[], to: string, mountPoints: readonly string[]) => {
  const inside = mountPoints.map((point) => `./${posix.relative(to, point)}/`)
  return entries.filter(({ header }) => !inside.some((name) => `${header.name}/`.startsWith(name)))
}

/** The first version of the API that mounts a part of a volume (Docker 26). */
const SUBPATH_API = 45

/**
 * Creates the upload volume, and a container that mounts it. That container never starts; it receives the uploads, and
 * protects the volume from `docker volume prune`.
 */
const createStore = (engine: Engine, { name, image, labels }: UploadsRequest): Promise<Store> =>
  callEngine('create a volume for mounted files', async () => {
    await engine.createVolume({ Name: name, Driver: 'local', Labels: { ...labels } })
    const [container, { Mountpoint }, { api, product }] = await settleAll([
      engine.createContainer({
        name,
        Image: image,
        Cmd: ['true'],
        Labels: { ...labels },
        HostConfig: {
          NetworkMode: 'none',
          Mounts: [{ Type: 'volume', Source: name, Target: STORE_FOLDER }],
        },
      }),
      engine.getVolume(name).inspect(),
      describeEngine(engine),
    ] as const)
    // Only Docker can mount a subpath of a volume. Podman accepts the option but ignores it.
    const hasSubpath = product === 'Docker' && Number(api.split('.')[1]) >= SUBPATH_API
    // Docker Desktop may rewrite the source of a bind mount, so use one only if the engine has no volume subpaths.
    const mountOf: Store['mountOf'] = (part) =>
      hasSubpath
        ? { Type: 'volume', Source: name, VolumeOptions: subpathOptions(part) }
        : { Type: 'bind', Source: `${Mountpoint}/${part}` }
    return { container, mountOf }
  })

const subpathOptions = (Subpath: string) => ({ NoCopy: true, Subpath }) as NonNullable<MountSettings['VolumeOptions']>

/** Unpacks a file or a folder as `name` in a folder that exists. */
const put = (container: Container, folder: string, name: string, entries: readonly ArchiveEntry[]) => {
  const renamed = entries.map(({ header, ...content }) => ({
    header: { ...header, name: `${name}${header.name.slice(1)}` },
    ...content,
  }))
  // With `copyUIDGID`, its default, Podman would make the container's user the owner of the files.
  return container.putArchive(packEntries(renamed), { path: folder, copyUIDGID: false })
}

/**
 * Lets all users write to the root of a volume. With a group, the set-group-ID bit passes that group on to new files.
 */
const openFolder = (container: Container, to: string, { gid }: { readonly gid?: number }) => {
  const rights = gid === undefined ? { mode: 0o777 } : { mode: 0o2777, gid }
  return copy(container, [{ header: { name: '.', type: 'directory', ...rights } }], to, {})
}

/**
 * Unpacks in the deepest existing folder, because Podman writes to a volume only if the request names a path inside it.
 */
const copy = async (
  container: Container,
  entries: readonly ArchiveEntry[],
  to: string,
  { readOnly }: ContainerSettings,
): Promise<void> => {
  if (!posix.isAbsolute(to)) throw new UsageError(`cannot copy files to ${to}: expected an absolute path`)
  const putBelow = async (folder: string, some: readonly ArchiveEntry[]): Promise<void> => {
    const name = posix.relative(folder, to) || '.'
    const isPut = await callEngine(
      `copy files to ${to}`,
      () => put(container, folder, name, some).then(() => true),
      folder === '/' ? [] : [404],
    )
    if (!isPut) await putBelow(posix.dirname(folder), some)
  }
  // Create the folder from its parent first, because Docker ignores the mode and owner of the folder that it unpacks
  // into.
  if (isFolder(entries) && !readOnly) await putBelow(posix.dirname(to), entries.slice(0, 1))
  await putBelow(isFolder(entries) ? to : posix.dirname(to), entries)
}
