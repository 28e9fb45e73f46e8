/** `tsx scripts/acceptance/arm64/main.ts plain|recent ARGUMENT…`: runs Vitest in an emulated arm64 machine. */
import { join } from 'node:path'
import { execa } from 'execa'
import { ensureSupervisor } from '../../../harness/backends/virtual-time/build.ts'
import { buildCases } from '../../../harness/backends/virtual-time/testing/cases.ts'
import { listSanitizers } from '../../../harness/backends/virtual-time/testing/supervised.ts'
import { type Machine, runTests } from '../emulator/machine.ts'

const COMPILER = 'aarch64-linux-gnu-gcc'
/**
 * Both have atomic instructions, and no SVE. Like Apple's, the second also has pointer authentication and BTI, and it
 * has RNDR. QEMU needs up to three times as long for it.
 */
const PROCESSORS: Readonly<Record<string, string>> = {
  plain: 'neoverse-n1',
  recent: 'max,pauth-impdef=on,sve=off,sme=off',
}
const [processor = '', ...vitestArgs] = process.argv.slice(2)
if (!(processor in PROCESSORS)) throw new Error('the first argument must be plain or recent')

const machine: Machine = {
  processor: 'arm64',
  release: 'bookworm',
  packages: ['gcc', 'libc6-dev', 'golang-go', 'python3', 'redis-server', 'etcd-server', 'etcd-client'],
  hostTools: ['gcc-aarch64-linux-gnu', 'g++-aarch64-linux-gnu'],
  hardware: `-machine virt -cpu ${PROCESSORS[processor]}`,
  prepare: async (job, home) => {
    Object.assign(process.env, { CC: COMPILER, XDG_CACHE_HOME: join(home, 'cache') })
    await ensureSupervisor([], 'arm64')
    await ensureSupervisor(listSanitizers('arm64'), 'arm64')
    await buildCases('arm64', COMPILER)
    await execa('cp', ['-a', join(home, 'cache'), job])
  },
  setUp: 'cp -r /job/cache ~/.cache',
}

process.exitCode = (await runTests(machine, vitestArgs)) ? 0 : 1
