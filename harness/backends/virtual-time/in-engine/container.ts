/**
 * Starts a job container, and connects to its relay. The engine removes the container as soon as that connection
 * closes.
 */
import { randomUUID } from 'node:crypto'
import { type Duplex, PassThrough } from 'node:stream'
import { createGzip } from 'node:zlib'
import type Docker from 'dockerode'
import { EnvironmentError } from '../../../base/errors.ts'
import { succeeds } from '../../../base/promises.ts'
import { type ArchiveEntry, packEntries } from '../../shared/engine/archive.ts'
import { callEngine, describeEngine, type Engine } from '../../shared/engine/engine.ts'
import { createRunLabels, labelKeys } from '../../shared/engine/labels.ts'
import type { Methods, Rpc } from '../servers/rpc.ts'
import { JOB_CONTAINER_VARIABLE } from './controller.ts'
import type { JobImage } from './image.ts'
import { connectRpc, containerPaths, type RelayMethods } from './protocol.ts'

export interface Rights {
  readonly user: number
  readonly capabilities: readonly string[]
}

/**
 * The rights to try, the least first. An ordinary user needs no capability, because the supervisor makes a user
 * namespace. Some kernels, such as that of Ubuntu 24.04, allow that only with SYS_ADMIN. The others are those that the
 * supervisor then uses itself.
 */
export const RIGHTS: readonly Rights[] = [
  { user: 1000, capabilities: [] },
  {
    user: 0,
    capabilities: [
      'SYS_ADMIN',
      'SYS_CHROOT',
      'SYS_PTRACE',
      'NET_ADMIN',
      'NET_RAW',
      'NET_BIND_SERVICE',
      'SETFCAP',
      'DAC_OVERRIDE',
    ],
  },
]

/** The volume that keeps the files of images between commands. */
export const nameCacheVolume = ({ user }: Rights): string => `schism-cache-${user}`

export interface ContainerRequest {
  readonly image: JobImage
  readonly rights: Rights
  /** The files to add. They will belong to its user. */
  readonly files?: AsyncIterable<ArchiveEntry>
  /** Ends the upload. */
  readonly signal?: AbortSignal
  /** What the relay may call. */
  readonly methods: Methods
}

export interface JobContainer {
  readonly container: Docker.Container
  readonly relay: Rpc<RelayMethods>
  /** Whether the container has ended, or the connection has broken. */
  hasEnded(): boolean
  remove(): Promise<void>
}

const describeContainer = ({ image, rights }: ContainerRequest, isPodman: boolean): Docker.ContainerCreateOptions => {
  const Labels = { ...createRunLabels(`job-${randomUUID()}`), [labelKeys.attached]: 'true' }
  const { cache, supervisor, transfer } = containerPaths
  const mounts = [
    { Type: 'volume', Source: nameCacheVolume(rights), Target: `${cache}/schism/servers` },
    { Type: 'volume', Target: transfer, VolumeOptions: { Labels } },
  ]
  return {
    Image: image.id,
    // As process 1, the shell reaps the supervisors of runners that were killed.
    Cmd: ['sh', '-c', 'setsid node "$0"; exit', image.relay],
    Env: [
      `${JOB_CONTAINER_VARIABLE}=1`,
      'SCHISM_VIRTUAL_TIME=host',
      `SCHISM_SUPERVISOR=${supervisor}`,
      `XDG_CACHE_HOME=${cache}`,
    ],
    User: `${rights.user}:${rights.user}`,
    Labels,
    AttachStdin: true,
    OpenStdin: true,
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      NetworkMode: 'none',
      // The log would keep all messages, with the user's variables.
      LogConfig: { Type: 'none', Config: {} },
      CapDrop: ['ALL'],
      CapAdd: [...rights.capabilities],
      // The default profiles forbid namespaces and mounts. Any other filter would answer a node's calls before the
      // supervisor.
      SecurityOpt: [
        'no-new-privileges',
        'seccomp=unconfined',
        'apparmor=unconfined',
        'label=disable',
        ...(isPodman ? ['unmask=ALL'] : []),
      ],
      // Linux mounts a new /proc in a user namespace only if no part of the old one is hidden.
      MaskedPaths: [],
      ReadonlyPaths: [],
      Mounts: mounts as Docker.MountConfig,
    },
  }
}

const withOwner = async function* (files: AsyncIterable<ArchiveEntry>, { rights: { user }, signal }: ContainerRequest) {
  for await (const entry of files) {
    signal?.throwIfAborted()
    yield { ...entry, header: { ...entry.header, uid: user, gid: user } }
  }
}

const ATTACH = { hijack: true, stream: true, stdin: true, stdout: true, stderr: true }

/** @throws EnvironmentError */
export const startJobContainer = async (engine: Engine, request: ContainerRequest): Promise<JobContainer> => {
  const what = 'start the container for virtual time'
  const options = describeContainer(request, (await describeEngine(engine)).product === 'Podman')
  const container = await callEngine(what, () => engine.createContainer(options))
  let stream: Duplex | undefined
  const remove = async (): Promise<void> => {
    // If the engine does not answer, it removes the container when it notices the closed connection.
    await succeeds(container.remove({ force: true, v: true }))
    stream?.destroy()
  }
  try {
    return await callEngine(what, async () => {
      stream = (await container.attach(ATTACH)) as Duplex
      const connection = connect(engine, stream, request.methods)
      // Only a container that has started ends by itself, so the slow upload comes afterwards.
      await container.start()
      if (request.files !== undefined) await upload(container, withOwner(request.files, request))
      return { container, ...connection, remove }
    })
  } catch (error) {
    await remove()
    request.signal?.throwIfAborted()
    throw error
  }
}

const upload = (container: Docker.Container, files: AsyncIterable<ArchiveEntry>) => {
  const packed = createGzip({ level: 1 })
  const archive = packEntries(files)
  archive.on('error', (error) => packed.destroy(error)).pipe(packed)
  return container.putArchive(packed, { path: '/' })
}

const connect = (engine: Engine, stream: Duplex, methods: Methods) => {
  const [output, errors] = [new PassThrough(), new PassThrough()]
  engine.modem.demuxStream(stream, output, errors)
  errors.setEncoding('utf8').on('data', (text: string) => process.stderr.write(text))
  const relay = connectRpc<RelayMethods>(methods, output, stream)
  let hasEnded = false
  const end = (): void => {
    hasEnded = true
    relay.fail(new EnvironmentError('the connection to the container for virtual time has closed'))
  }
  stream.on('error', end).on('end', end).on('close', end)
  return { relay, hasEnded: () => hasEnded }
}
