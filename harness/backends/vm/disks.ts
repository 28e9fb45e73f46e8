/** Turns container images into read-only disks of the machine. A container does the work, so it needs no privileges. */
import { randomUUID } from 'node:crypto'
import { chmodSync, createWriteStream, readFileSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { Container } from 'dockerode'
import { extract } from 'tar-stream'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import { joinFrames } from '../docker/logs.ts'
import { removeLabelled } from '../docker/remove.ts'
import { computeDigest, ensureCacheEntry, type WaitOptions } from '../lockstep/servers/cache.ts'
import type { PreparedImage } from '../shared/engine/build.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import { createRunLabels, labelKeys } from '../shared/engine/labels.ts'
import { HOLD_ADDRESS } from './qemu.ts'

/** The guest operating system. Debian 13 has Node 20, so the guest needs no binaries from the host. */
export const machineImage = {
  release: 'trixie',
  packages: [
    'linux-image-cloud-amd64',
    'tiny-initramfs',
    'seabios',
    'busybox-static',
    'kmod',
    'docker.io',
    'crun',
    'nodejs',
    'e2fsprogs',
    'iproute2',
    // For make-disk.sh.
    'erofs-utils',
    'binutils',
    'cpio',
    'xz-utils',
    // For the shell of "schism replay --stop-at".
    'docker-cli',
    'gdb-minimal',
    'less',
    'nftables',
    'procps',
  ],
} as const

export interface Disk {
  /** Contains `disk`, and for the machine's own image also `kernel`, `initrd` and `bios`. */
  readonly folder: string
  /** A hash of the disk's files. Two builds from the same packages usually have the same hash. */
  readonly digest: string
}

const readSource = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8')

/** Disks of equal size can be swapped in a booted machine, so each is a sparse file padded to a multiple of this size. */
const DISK_UNIT_BYTES = 4 * 2 ** 30

/** Downloads a file from the container that made the disk. A bind mount would not work with a remote engine. */
const fetchResult = async (maker: Container, file: string, folder: string, signal: AbortSignal) => {
  const archive = extract()
  const save = async () => {
    for await (const entry of archive) await pipeline(entry, createWriteStream(join(folder, file)))
  }
  const sent = await maker.getArchive({ path: `/out/${file}`, abortSignal: signal })
  await Promise.all([pipeline(sent, archive as unknown as NodeJS.WritableStream), save()])
}

/**
 * Returns the cached disk for an image, and creates it if necessary.
 * @param machine the guest's operating system image, which has the tools for that
 * @throws EnvironmentError
 */
export const ensureDisk = async (
  engine: Engine,
  image: PreparedImage,
  machine: PreparedImage,
  waiting: WaitOptions,
): Promise<Disk> => {
  const kind = image.id === machine.id ? 'machine' : 'image'
  const script = readSource('make-disk.sh')
  const variables = [
    `KIND=${kind}`,
    `BOOT_SCRIPT=${readSource('guest/boot.sh')}`,
    `HOLD_SOURCE=${readSource('guest/hold.s')}`,
    `HOLD_ADDRESS=${HOLD_ADDRESS.toString(16)}`,
  ]
  const results = ['disk', 'digest', ...(kind === 'machine' ? ['kernel', 'initrd', 'bios'] : [])]
  const name = `disk-${computeDigest(image.id, machine.id, script, ...variables)}`
  const folder = await ensureCacheEntry(name, waiting, async (into, abortSignal) => {
    waiting.progress(`image ${image.name}: making a disk of it`)
    chmodSync(into, 0o700)
    const runId = `${name}-${randomUUID()}`
    const common = { Labels: { ...createRunLabels(runId) }, NetworkDisabled: true }
    await callEngine(`make a disk of ${image.name}`, async () => {
      const maker = await engine.createContainer({
        ...common,
        Image: machine.id,
        Cmd: ['sh', '-c', script],
        Env: variables,
        HostConfig: {
          // Turn off the engine's init program, which would otherwise end up on the guest's disk.
          Init: false,
          LogConfig: { Type: 'json-file', Config: {} },
          SecurityOpt: ['label=disable'],
        },
      })
      if (kind === 'image') {
        const source = await engine.createContainer({ ...common, Image: image.id, Cmd: ['true'] })
        await maker.putArchive(await source.export(), { path: '/mnt', abortSignal })
      }
      await maker.start()
      if ((await maker.wait({ abortSignal })).StatusCode !== 0) {
        const output = joinFrames(await maker.logs({ stdout: true, stderr: true, tail: 3 }))
        throw new EnvironmentError(`cannot make a disk of ${image.name}: ${messageOf(output)}`)
      }
      for (const file of results) await fetchResult(maker, file, into, abortSignal)
    }).finally(() => removeLabelled(engine, (labels) => labels[labelKeys.run] === runId))
    const disk = join(into, 'disk')
    truncateSync(disk, Math.ceil(statSync(disk).size / DISK_UNIT_BYTES) * DISK_UNIT_BYTES)
  })
  return { folder, digest: readFileSync(join(folder, 'digest'), 'utf8').trim() }
}
