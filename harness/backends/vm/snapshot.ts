/** Finds or makes the snapshot from which a run starts: the machine at the moment when its cluster is ready. */

import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import bytes from 'bytes'
import { execa } from 'execa'
import type { Catalog } from '../../base/catalog.ts'
import { EnvironmentError, NotReady } from '../../base/errors.ts'
import { settleAll } from '../../base/promises.ts'
import type { System } from '../../plugin/system.ts'
import type { ClusterRequest } from '../cluster.ts'
import { listMembersWithSpare } from '../docker/docker.ts'
import { packFiles } from '../lockstep/servers/archive.ts'
import { computeDigest, ensureCacheEntry, type WaitOptions } from '../lockstep/servers/cache.ts'
import { listGuestFiles, type SystemSource } from '../lockstep/servers/guest-bundle.ts'
import type { PreparedImage } from '../shared/engine/build.ts'
import { callEngine, type Engine, openEngine } from '../shared/engine/engine.ts'
import { ensureDebianImage, prepareImages, type RunImages } from '../shared/engine/images.ts'
import { ensureDisk, machineImage } from './disks.ts'
import { Mailbox } from './mailbox.ts'
import { type GuestMessage, type GuestSetup, mailboxLayout } from './protocol.ts'
import {
  CPU_MODEL,
  DATA_BYTES,
  hardwareArguments,
  type MachineFiles,
  MEMORY_BYTES,
  Qemu,
  type StartMode,
} from './qemu.ts'
import { keepServerOptions, serializeSpecs } from './setup.ts'

export interface Snapshot extends MachineFiles {
  /** All inputs of the snapshot, as versions and digests. */
  readonly inputs: Readonly<Record<string, string>>
  /** The names of the tested images on the host. */
  readonly imageNames: readonly string[]
}

export interface SnapshotRequest extends ClusterRequest {
  readonly version: string
  readonly source: SystemSource
  readonly catalog: Catalog
  readonly qemuVersion: string
}

/** Returns the snapshot for a cluster. Creating a missing one takes a minute or more. @throws EnvironmentError */
export const ensureSnapshot = async (request: SnapshotRequest): Promise<Snapshot> => {
  const engine = openEngine()
  const [{ setup, files, images }, machine, program] = await settleAll([
    describeCluster(engine, request),
    ensureDebianImage(engine, 'machine', machineImage, request),
    listGuestFiles(request.source, request.catalog, request),
  ] as const)
  const made = await settleAll(
    [machine, ...images].map((image) => ensureDisk(engine, image, machine, request)),
  )
  const cluster = [{ name: 'schism/setup.json', content: JSON.stringify(setup) }, ...files]
  const inputs = {
    qemu: request.qemuVersion,
    cpu: CPU_MODEL,
    machine: computeDigest(made[0]!.digest, ...hardwareArguments),
    schism: computeDigest(await packFiles(program)),
    images: made
      .slice(1)
      .map(({ digest }) => digest)
      .join(' '),
    configuration: computeDigest(await packFiles(cluster)),
  }
  const disks = made.map(({ folder }) => join(folder, 'disk'))
  const name = `snapshot-${computeDigest(JSON.stringify(inputs))}`
  const folder = await ensureCacheEntry(name, request, async (into) =>
    makeSnapshot(
      { folder: into, disks },
      inputs,
      await packFiles([...program, ...cluster]),
      request,
    ),
  )
  return { folder, disks, inputs, imageNames: images.slice(1).map((image) => image.name) }
}

const preparedImages = new WeakMap<System, Map<string, RunImages>>()

/** Caches `prepareImages`, so that all runs of one command test the same images, even if their sources change meanwhile. */
export const prepareImagesOnce: typeof prepareImages = async (engine, request, members) => {
  const { system, version, image, needs } = request
  const known = preparedImages.get(system) ?? new Map<string, RunImages>()
  preparedImages.set(system, known)
  const key = JSON.stringify([members, version, image, needs])
  if (!known.has(key)) known.set(key, await prepareImages(engine, request, members))
  return known.get(key)!
}

const describeCluster = async (engine: Engine, request: SnapshotRequest) => {
  const { system, systemName, nodes, version, needs = {} } = request
  const { helpers = [] } = system
  const all = [...listMembersWithSpare(request), ...helpers]
  const prepared = await prepareImagesOnce(engine, request, all)
  const images = [prepared.agent]
  const numberOf = (image: PreparedImage): number => {
    if (!images.some(({ id }) => id === image.id)) images.push(image)
    return images.findIndex(({ id }) => id === image.id)
  }
  const abilities = Object.values(needs).flat()
  const steps = abilities.includes('versions') ? (system.upgrades?.steps ?? []) : []
  const options = keepServerOptions(request, all)
  const { specs, files } = await serializeSpecs({ ...request, options }, all)
  const setup: GuestSetup = {
    systemName,
    nodes,
    options,
    version,
    abilities,
    specs,
    helpers,
    members: system.members(nodes),
    network: system.network?.(all),
    imageOfMember: Object.fromEntries(all.map((one) => [one.name, numberOf(prepared.of(one))])),
    imageOfVersion: Object.fromEntries(
      steps.map((one) => [one, numberOf(prepared.ofVersion(one))]),
    ),
    images: await Promise.all(images.map((image) => readImageSettings(engine, image))),
  }
  return { setup, files, images }
}

/** Reads the settings of an image that affect its containers. Empty ones are dropped, because engines write them differently. */
export const readImageSettings = async (
  engine: Engine,
  { id, name }: PreparedImage,
): Promise<object> => {
  const { Config } = await callEngine(`inspect ${name}`, () => engine.getImage(id).inspect())
  const names = ['Env', 'Entrypoint', 'Cmd', 'User', 'WorkingDir', 'Volumes', 'Healthcheck']
  return Object.fromEntries(names.map((one) => [one, Object(Config)[one] || undefined]))
}

const makeSparse = (path: string, size: number): string => {
  writeFileSync(path, '')
  truncateSync(path, size)
  return path
}

/** The base snapshot, taken once the guest's container engine answers. It is shared by all systems with these disk sizes. */
const ensureBooted = async (
  [own, ...others]: MachineFiles['disks'],
  { qemu, machine }: Snapshot['inputs'],
  waiting: WaitOptions,
): Promise<string> => {
  const init = await packFiles([
    { name: 'init.sh', content: readFileSync(join(import.meta.dirname, 'guest/init.sh')) },
  ])
  const sizes = others.map((path) => statSync(path).size)
  return ensureCacheEntry(
    `booted-${computeDigest(qemu!, machine!, sizes.join(), init)}`,
    waiting,
    (folder) => {
      waiting.progress('snapshot: booting the machine, once for all systems')
      makeSparse(join(folder, 'memory'), MEMORY_BYTES)
      makeSparse(join(folder, 'data'), DATA_BYTES)
      const blanks = sizes.map((size, nth) => makeSparse(join(folder, `blank-${nth}`), size))
      return runUntilHeld({ folder, disks: [own!, ...blanks] }, 'boot', init, waiting)
    },
  )
}

const makeSnapshot = async (
  files: MachineFiles,
  inputs: Snapshot['inputs'],
  archive: Buffer,
  waiting: WaitOptions,
) => {
  if (archive.length > mailboxLayout.requests / 2)
    throw new EnvironmentError(
      `the system mounts ${bytes(archive.length)} of local files, and the machine takes at most ` +
        `${bytes(mailboxLayout.requests / 2)}: put them into the image`,
    )
  const booted = await ensureBooted(files.disks, inputs, waiting)
  waiting.progress('snapshot: starting the cluster; this takes minutes, and later runs reuse it')
  // Copy with `cp`, because Node's copy would fill the holes of these sparse files.
  await execa('cp', ['--sparse=always', 'memory', 'data', 'state', files.folder], { cwd: booted })
  await runUntilHeld(files, 'continue', archive, waiting)
}

const runUntilHeld = async (
  files: MachineFiles,
  start: StartMode,
  archive: Buffer,
  { progress, signal }: WaitOptions,
) => {
  const mailbox = new Mailbox(mailboxLayout.bootMessages)
  mailbox.write('files', archive)
  const qemu = new Qemu(files, start, mailbox)
  try {
    for await (const message of runMachine(qemu, mailbox, signal)) {
      if ('line' in message) progress(`snapshot: ${message.line}`)
      if ('problem' in message) {
        const { message: problem, log } = message.problem
        const summary = `in the machine: ${problem}`
        throw log ? new NotReady(summary, problem, log) : new EnvironmentError(summary)
      }
    }
    if (qemu.state !== 'held') throw qemu.explainEnd()
    await qemu.saveSnapshot()
  } finally {
    await qemu.kill()
    mailbox.close()
  }
}

const POLL_MS = 50
/** A guest that sends nothing for this many seconds of host CPU time is considered stuck. */
const SILENT_S = 1800

/** Starts a machine and yields its messages until it halts or ends. @throws the signal's reason */
export const runMachine = async function* (
  qemu: Qemu,
  mailbox: Mailbox,
  signal: AbortSignal,
  silentS = SILENT_S,
): AsyncGenerator<GuestMessage> {
  const started = qemu.run()
  // Poll the signal while QEMU starts, so that Ctrl-C works even if QEMU never answers.
  while (!(await Promise.race([started.then(() => true), setTimeout(POLL_MS)])))
    signal.throwIfAborted()
  let heardAtS = 0
  for (let isOver = false; !isOver; ) {
    await setTimeout(POLL_MS)
    isOver = qemu.state !== 'running'
    const [usedS, messages] = [qemu.measureProcessorS(), mailbox.readMessages()]
    if (messages.length > 0) heardAtS = usedS
    if (usedS - heardAtS > silentS)
      throw new EnvironmentError(`the machine has been silent for ${silentS} s of processor time`)
    yield* messages
    signal.throwIfAborted()
  }
}
