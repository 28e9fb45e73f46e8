/** Builds and boots machines in QEMU. Each has Debian's kernel, one processor and no network. */
import { hash } from 'node:crypto'
import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { quote } from 'shlex'
import {
  parseDebianSources,
  printListUrisArguments,
  renderSources,
  translateSources,
} from '../../../harness/backends/shared/engine/apt-sources.ts'
import { cacheFolder } from '../../../harness/base/cache-folder.ts'
import type { DebianRelease } from '../../../harness/plugin/container.ts'
import { root } from '../../setup.mjs'

const PROCESSORS = {
  amd64: { npm: 'x64', qemu: 'qemu-system-x86_64', qemuPackage: 'qemu-system-x86', console: 'ttyS0' },
  arm64: { npm: 'arm64', qemu: 'qemu-system-aarch64', qemuPackage: 'qemu-system-arm', console: 'ttyAMA0' },
} as const

export interface Machine {
  readonly processor: keyof typeof PROCESSORS
  readonly release: DebianRelease
  /** Debian packages, besides the basic tools. */
  readonly packages: readonly string[]
  /** Debian packages that `prepare` needs on the host. */
  readonly hostTools: readonly string[]
  /** QEMU's options for the board and the processor. */
  readonly hardware: string
  /**
   * Does on the host what would take the emulator many minutes.
   * @param job a folder that the machine sees as /job. A file `disk` in it becomes /dev/vdb.
   * @param home a folder that stays as long as the machine's disk
   */
  prepare(job: string, home: string): Promise<void>
  /** Shell commands to run before the tests. What they print becomes a part of the summary. */
  readonly setUp: string
}

const findVersion = (name: string): string => createRequire(import.meta.url)(`${name}/package.json`).version

/** Builds the machine's kernel and disk, unless the cache has them. @returns their folder */
const build = async ({ processor, release, packages, hostTools }: Machine): Promise<string> => {
  const { npm, qemuPackage } = PROCESSORS[processor]
  const npmPackages = [
    `node-linux-${npm}@26.3.1`,
    `@rolldown/binding-linux-${npm}-gnu@${findVersion('rolldown')}`,
    `@esbuild/linux-${npm}@${findVersion('esbuild')}`,
  ]
  const scripts = ['build-machine.sh', 'init.sh'].map((name) => join(import.meta.dirname, name))
  const recipe = [scripts.map((file) => readFileSync(file, 'utf8')), release, packages, npmPackages]
  const home = join(cacheFolder('machines'), hash('sha256', JSON.stringify(recipe)).slice(0, 16))
  const { stdout } = await execa('apt-get', printListUrisArguments)
  const env = {
    PROCESSOR: processor,
    SOURCES: renderSources(translateSources(release, parseDebianSources(stdout))),
    PACKAGES: packages.join(' '),
    NPM_PACKAGES: npmPackages.join(' '),
    HOST_TOOLS: [qemuPackage, ...hostTools].join(' '),
  }
  await execa('bash', [scripts[0]!, home], { env, stdout: 2, stderr: 2 })
  return home
}

const shareFolder = (tag: string, path: string, more = ''): readonly string[] => [
  '-virtfs',
  `local,mount_tag=${tag},path=${path},security_model=none,multidevs=remap${more}`,
]

const boot = ({ processor, hardware }: Machine, home: string, job: string): Promise<unknown> =>
  execa(
    PROCESSORS[processor].qemu,
    [
      ...`${hardware} -accel tcg -smp 1 -m 4096 -nic none -no-reboot`.split(' '),
      ...'-display none -monitor none -serial stdio'.split(' '),
      ...['-kernel', join(home, 'kernel'), '-initrd', join(home, 'initrd')],
      ...['-append', `console=${PROCESSORS[processor].console} quiet panic=-1 mitigations=off init_on_alloc=0`],
      ...[join(home, 'disk'), join(job, 'disk')]
        .filter(existsSync)
        .flatMap((file) => ['-drive', `file=${file},format=raw,if=virtio,snapshot=on`]),
      ...shareFolder('project', root, ',readonly=on'),
      ...shareFolder('job', job),
    ],
    { stdin: 'ignore', stdout: 2, stderr: 2 },
  )

const renderJob = ({ setUp }: Machine, vitestArgs: readonly string[]): string => {
  const config = '--config scripts/acceptance/emulator/vitest.config.ts --configLoader runner'
  const reporters = '--reporter verbose --reporter json --outputFile /job/result.json'
  const vitest = `node node_modules/vitest/vitest.mjs run ${config} ${reporters} ${vitestArgs.map(quote).join(' ')}`
  return `set -e\n{\necho "Linux $(uname -mr)"\n${setUp}\n} >/job/platform\n${vitest} 2>&1 | cat\n`
}

/**
 * Runs Vitest with these arguments in a machine, and prints a summary as the last line. It needs root on Debian 12,
 * and `npm run build`.
 * @returns whether tests ran, and all passed
 */
export const runTests = async (machine: Machine, vitestArgs: readonly string[]): Promise<boolean> => {
  const home = await build(machine)
  using job = mkdtempDisposableSync(join(tmpdir(), 'schism-machine-'))
  await machine.prepare(job.path, home)
  writeFileSync(join(job.path, 'run.sh'), renderJob(machine, vitestArgs))
  await boot(machine, home, job.path)
  if (!existsSync(join(job.path, 'result.json'))) throw new Error('the machine has run no tests')
  const read = (name: string): string => readFileSync(join(job.path, name), 'utf8').trim()
  const { success, numPassedTests, numFailedTests } = JSON.parse(read('result.json'))
  const platform = read('platform').replaceAll('\n', ', ')
  console.log(`${numPassedTests} of ${numPassedTests + numFailedTests} tests pass on ${platform} in QEMU`)
  return success && numPassedTests > 0
}
