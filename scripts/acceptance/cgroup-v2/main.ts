/**
 * `tsx scripts/acceptance/cgroup-v2/main.ts SYSTEM ARGUMENT…`: runs Vitest in an emulated x86-64 machine, with the
 * Docker and systemd of Debian unstable, and cgroup v2 alone. It gets the images of SYSTEM, which may be `toy`.
 */
import { mkdirSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { toyRequest, toySystem } from '../../../harness/backends/docker/testing/toy-cluster.ts'
import { baseImage } from '../../../harness/backends/shared/engine/dockerfile.ts'
import { openEngine } from '../../../harness/backends/shared/engine/engine.ts'
import { prepareImages } from '../../../harness/backends/shared/engine/images.ts'
import { loadPlugIns, requirePlugIn } from '../../../harness/base/catalog.ts'
import { root } from '../../setup.mjs'
import { type Machine, runTests } from '../emulator/machine.ts'

const [systemName = '', ...vitestArgs] = process.argv.slice(2)
const system = systemName === 'toy' ? toySystem() : requirePlugIn('system', await loadPlugIns('systems'), systemName)

/** The emulator would need minutes to load the images. An engine on the host does it, and its store becomes a disk. */
const writeImageDisk = async (job: string, images: readonly string[]): Promise<void> => {
  const [folder, store] = [join(job, 'engine'), join(job, 'store')]
  const script = join(root, 'scripts/suite/isolated-engine.sh')
  await execa('bash', [script, 'up', folder, ...images], { env: { OWNER_PID: String(process.pid) } })
  try {
    mkdirSync(store)
    for (const part of ['image', 'overlay2']) renameSync(join(folder, 'engine/data', part), join(store, part))
  } finally {
    await execa('bash', [script, 'down', folder])
  }
  await execa('mke2fs', ['-q', '-F', '-t', 'ext4', '-d', store, join(job, 'disk'), '4G'])
}

const START_ENGINE = `
export SCHISM_VIRTUAL_TIME=host
mkdir -p /var/lib/docker
mount -t ext4 /dev/vdb /var/lib/docker
dockerd --storage-driver overlay2 >/job/dockerd.log 2>&1 &
until grep -q 'API listen' /job/dockerd.log; do kill -0 $! || { cat /job/dockerd.log >&2; exit 1; }; sleep 1; done
[ "$(stat -f -c %T /sys/fs/cgroup)" = cgroup2fs ]
docker info -f 'Docker {{.ServerVersion}}, cgroup v{{.CgroupVersion}} by {{.CgroupDriver}}'`

const machine: Machine = {
  processor: 'amd64',
  release: 'sid',
  packages: ['docker.io', 'docker-cli', 'systemd', 'iproute2', 'kmod', 'libatomic1', 'libstdc++6'],
  hostTools: [],
  // The machine's clock counts instructions, 2 ns each. So a busy host cannot make a timeout expire.
  hardware: '-machine q35 -cpu Nehalem -icount shift=1',
  prepare: async (job) => {
    const needs = system.upgrades === undefined ? {} : { version: ['versions' as const] }
    const request = toyRequest({ systemName, system, needs, progress: console.error })
    const { all = [] } = await prepareImages(openEngine(), request, system.members(system.sizes.default))
    // The name of a built image follows from its base, and other versions have other bases.
    const bases = await openEngine().listImages({ filters: { reference: [baseImage.replace(/:.*/, '')] } })
    const names = bases.flatMap(({ RepoTags = [] }) => RepoTags)
    await writeImageDisk(job, [...names, ...new Set(all.map(({ name }) => name))])
  },
  setUp: START_ENGINE,
}

process.exitCode = (await runTests(machine, vitestArgs)) ? 0 : 1
