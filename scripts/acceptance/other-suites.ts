/**
 * `tsx scripts/acceptance/other-suites.ts SUITE…`: runs other people's tests of the operating system, first natively
 * and then in a jail on virtual time, and lists those that pass only natively. Both sides have no IPv6 and no route,
 * like a container of schism. It needs root and `PACKAGES`.
 */
import { mkdtempDisposableSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { execa } from 'execa'
import { runSupervised } from '../../harness/backends/virtual-time/testing/supervised.ts'
import { messageOf } from '../../harness/base/errors.ts'
import type { Part } from './part.ts'

const PYTHON_MODULES =
  'time select poll epoll selectors os posix mmap fcntl signal threading queue shutil resource socket subprocess asyncio'
const GO_PACKAGES = 'os net time sync os/signal'
const GO = '/usr/lib/go-1.19'
const PACKAGES = "Debian's libpython3.11-testsuite, golang-1.19-go and golang-1.19-src"

const SUITES: readonly string[] = [
  ...PYTHON_MODULES.split(' ').map((name) => `python:${name}`),
  ...GO_PACKAGES.split(' ').map((name) => `go:${name}`),
]

/** The tests that cannot pass on virtual time, each with its row in `supervisor/tracee/differences.def`. */
export const VIRTUAL_TIME_EXCLUSIONS: Readonly<Record<string, string>> = {
  TestIPConnLocalName: 'protocols',
  TestIPConnRemoteName: 'protocols',
  TestIPConnSpecificMethods: 'protocols',
  TestTerminalSignal: 'job_control',
  // A loop that counts is interrupted only after 10 s of a processor. A fast host ends this one before.
  'test.test_threading.InterruptMainTests.test_can_interrupt_tight_loops': 'threads',
}

const PYTHON_RUNNER = `
import os, sys, unittest
out = os.fdopen(os.dup(1), 'w', 1)
class Result(unittest.TextTestResult):
    def addSuccess(self, test): print('\\n--- PASS:', test.id(), file=out)
unittest.main('test.test_' + sys.argv[1], argv=[''], testRunner=unittest.TextTestRunner(resultclass=Result))`

const ENV = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/tmp', LANG: 'C.UTF-8', GOROOT: GO }

const prepare = async (suite: string, folder: string) => {
  const [language, name] = suite.split(':') as [string, string]
  if (language === 'python')
    return {
      argv: ['/usr/bin/python3', '-B', '-c', PYTHON_RUNNER, name],
      cwd: folder,
      selection: [],
    }
  const program = join(folder, `${name.replace('/', '-')}.test`)
  await execa(`${GO}/bin/go`, ['test', '-c', '-vet=off', '-tags=timetzdata', '-o', program, name], {
    cwd: folder,
  })
  // Job control would end the whole program on virtual time.
  const cwd = `${GO}/src/${name}`
  const { stdout } = await execa(program, ['-test.list', '.'], { cwd, env: ENV })
  const names = stdout.split('\n').filter((test) => VIRTUAL_TIME_EXCLUSIONS[test] !== 'job_control')
  const selection = ['-test.run', `^(${names.join('|')})$`]
  return { argv: [program, '-test.v', '-test.short'], cwd, selection }
}

const listPassed = (output: string): readonly string[] =>
  [...output.matchAll(/^ *--- PASS: (\S+)/gm)].map(([, name]) => name!)

/** As in a container, the tests may neither set the clock of the host nor reach a hypervisor. Some of them try. */
const NATIVE = `ip link set lo up && sysctl -qw net.ipv6.conf.all.disable_ipv6=1 && hostname localhost &&
  { test ! -e /dev/vsock || mount --bind /dev/null /dev/vsock; } &&
  setpriv --bounding-set -sys_time,-sys_admin,-net_admin,-sys_module,-sys_nice,-sys_resource "$@"`

/** Returns the tests that pass natively, and those of them that do not pass on virtual time. */
const compareSuite = async (suite: string) => {
  using folder = mkdtempDisposableSync('/var/tmp/schism-suite-')
  const { argv, cwd, selection } = await prepare(suite, folder.path)
  // A shell is process 1 on both sides, because the kernel treats that process differently.
  const isolated = ['--net', '--uts', '--pid', '--fork', '--mount-proc', 'sh', '-c', NATIVE, 'sh']
  const options = { cwd, env: ENV, extendEnv: false, reject: false, stdin: 'ignore' } as const
  const [native, virtual] = await Promise.all([
    execa('unshare', [...isolated, ...argv], options),
    runSupervised(['sh', '-c', '"$@" </dev/null; exit', 'sh', ...argv, ...selection], {
      jail: { user: 0, group: 0 },
      env: ENV,
      folder: cwd === folder.path ? '/tmp' : cwd,
      mounts: [[folder.path, folder.path]],
    }),
  ])
  const passed = new Set(listPassed(virtual.output))
  const expected = listPassed(native.stdout)
  if (expected.length === 0)
    throw new Error(`no test passes natively: ${native.stderr.split('\n').at(-1)}; the suites need ${PACKAGES}`)
  const log = `${virtual.output}\n${virtual.errors}\n${virtual.stuck ?? ''}`
  return { expected, failed: expected.filter((name) => !passed.has(name)), log }
}

export const otherSuites: Part = {
  name: 'other-suites',
  checks: SUITES.map((suite) => ({
    name: suite,
    run: async ({ exec }) => {
      const { exitCode, stdout } = await exec([process.execPath, '--import', 'tsx', import.meta.filename, suite])
      return { passed: exitCode === 0, note: stdout.trim().split('\n').toReversed().join('; ') }
    },
  })),
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const suite of process.argv.slice(2)) {
    const { expected, failed, log } = await compareSuite(suite).catch((error: unknown) => {
      console.log(messageOf(error))
      return process.exit(1)
    })
    console.error(log)
    for (const name of failed) console.log(`${name}: ${VIRTUAL_TIME_EXCLUSIONS[name] ?? 'UNEXPLAINED'}`)
    console.log(`${expected.length - failed.length} of ${expected.length} tests pass`)
    if (failed.some((name) => !(name in VIRTUAL_TIME_EXCLUSIONS))) process.exitCode = 1
  }
