/** Starts the containers of a snapshot inside the machine. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { defined } from '../../../../results/defined.ts'
import type { NodeSpec } from '../../../plugin/container.ts'
import type { System } from '../../../plugin/system.ts'
import type { RunningCluster } from '../../cluster.ts'
import { startContainers } from '../../docker/docker.ts'
import { packFiles } from '../../lockstep/servers/archive.ts'
import type { PreparedImage } from '../../shared/engine/build.ts'
import { describeEngine, type Engine, openEngine } from '../../shared/engine/engine.ts'
import { awaitProgressStream } from '../../shared/engine/pull.ts'
import { GUEST_RUN_ID, type GuestSetup } from '../protocol.ts'

/** The readiness timeout in virtual ms. It is long, because all nodes start on one slow CPU. */
const READY_MS = 300_000
/** The index of the first image's disk. Disks 0 to 2 are the mailbox, the data disk and the root file system. */
const FIRST_IMAGE_DISK = 3

/** Fills in the parts of a system that depend on host files, which the guest cannot read, from the host's `setup`. */
export const completeSystem = (system: Partial<System>, setup: GuestSetup): System =>
  ({
    members: () => setup.members,
    helpers: setup.helpers,
    ...(setup.network && { network: () => setup.network }),
    version: setup.version,
    ...system,
    spec: (node, peers, options) => {
      const carried = setup.specs[node.name]!
      return withCarriedFiles(system.spec?.(node, peers, options) ?? carried, carried)
    },
  }) as System

const withCarriedFiles = (own: NodeSpec, carried: NodeSpec): NodeSpec => {
  const files = Object.entries(own.files ?? {}).map(([path, text]) => [
    path,
    typeof text === 'string' ? text : carried.files![path]!,
  ])
  const { binds, copies } = carried.settings ?? {}
  return {
    ...own,
    ...(own.files && { files: Object.fromEntries(files) }),
    settings: { ...own.settings, ...defined({ binds, copies }) },
  }
}

export const startGuestCluster = async (
  system: System,
  setup: GuestSetup,
  progress: (line: string) => void,
): Promise<RunningCluster> => {
  const { systemName, nodes, options, version, abilities } = setup
  const engine = openEngine()
  const images: PreparedImage[] = []
  for (const [nth, config] of setup.images.entries())
    images.push(await mountImage(engine, nth, config))
  progress(`starting ${systemName}`)
  const { signal } = new AbortController()
  const cluster = await startContainers(
    engine,
    await describeEngine(engine),
    {
      agent: images[0]!,
      of: ({ name }) => images[setup.imageOfMember[name]!]!,
      ofVersion: (one) => images[setup.imageOfVersion[one]!]!,
    },
    {
      runId: GUEST_RUN_ID,
      systemName,
      system,
      nodes,
      options,
      version,
      progress,
      signal,
      needs: { 'of this plan': abilities },
    },
  )
  progress(`waiting until ${systemName} is ready`)
  await cluster.awaitReady(READY_MS, signal)
  // Warm up before the snapshot: these calls load the programs and kernel modules that most runs need.
  await cluster.network!.probe()
  await cluster.primaries()
  // Only the first clear is slow, so do it before the snapshot instead of in every run.
  await cluster.traffic!.clear('hold')
  return cluster
}

/**
 * Loading an image would take minutes here. So the engine loads an empty image, and the disk is mounted over its only layer.
 */
const mountImage = async (engine: Engine, nth: number, config: object): Promise<PreparedImage> => {
  const name = `schism/image:${nth}`
  const layer = await packFiles([{ name: String(nth), content: '' }])
  const digest = `sha256:${createHash('sha256').update(layer).digest('hex')}`
  const rootfs = { type: 'layers', diff_ids: [digest] }
  const archive = await packFiles([
    { name: 'layer', content: layer },
    {
      name: 'config',
      content: JSON.stringify({ architecture: 'amd64', os: 'linux', config, rootfs }),
    },
    {
      name: 'manifest.json',
      content: JSON.stringify([{ Config: 'config', RepoTags: [name], Layers: ['layer'] }]),
    },
  ])
  await awaitProgressStream(engine, await engine.loadImage(Readable.from([archive])))
  const { Id, GraphDriver } = await engine.getImage(name).inspect()
  const { UpperDir } = GraphDriver.Data as unknown as { readonly UpperDir: string }
  execFileSync('mount', ['-t', 'erofs', '-o', 'ro', `/dev/disk${FIRST_IMAGE_DISK + nth}`, UpperDir])
  return { name, id: Id }
}
