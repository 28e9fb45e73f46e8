import { once } from 'node:events'
import { chmodSync, cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { dirname, join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ensureSupervisor } from './build.ts'
import { mapHostPids } from './host-pids.ts'
import { encodeMessage } from './protocol.ts'
import type { Supervisor } from './supervisor.ts'
import { ensureCases, runCases } from './testing/cases.ts'
import { runSupervised, SANITIZERS } from './testing/supervised.ts'

const findOuterPid = (supervisor: Supervisor): number => Number(supervisor.toHostPath('/').split('/')[2])

const readStatus = (pid: number): string => {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8')
  } catch {
    return ''
  }
}

const isAlive = (pid: number): boolean => /^State:\s+[^ZX\s]/m.test(readStatus(pid))

const startSecondTree = (supervisor: Supervisor, argv: readonly string[]) => {
  const seen = { output: '', exit: undefined as unknown }
  supervisor.startTree(
    { node: 1, argv, env: {}, folder: '/' },
    {
      onOutput: (_, bytes) => (seen.output += bytes),
      onStuck: () => {},
      onExit: (code, signal) => (seen.exit = code ?? signal),
    },
  )
  return seen
}

describe('a seed', () => {
  test('repeats a race of threads, and other seeds give other orders', async () => {
    const runs = []
    for (const seed of [1, 1, 1, 2, 3]) runs.push(await runCases(['solo', 'race'], { seed, flags: [] }))
    expect(runs.slice(1, 3)).toEqual([runs[0], runs[0]])
    expect(new Set(runs.map(({ output }) => output)).size).toBe(3)
    expect(new Set(runs.map(({ digest }) => digest)).size).toBe(3)
  })

  const args = ['solo', 'print_sources_of_chance']

  test('fixes random numbers, addresses, file times and /proc', async () => {
    const [first, again, other] = [await runCases(args), await runCases(args), await runCases(args, { seed: 2 })]
    expect(first).toMatchObject({ exit: 0, errors: '' })
    expect(again).toEqual(first)
    const randomLines = ({ output }: typeof first) => output.split('\n').slice(0, 5)
    expect(new Set([...randomLines(first), ...randomLines(other)]).size).toBe(10)
  })

  test('gives the same bytes to another user', async () => {
    // The folder of the tests is closed to other users.
    const folder = mkdtempSync('/tmp/schism-user-')
    onTestFinished(() => rmSync(folder, { recursive: true }))
    cpSync(dirname(await ensureSupervisor()), folder, { recursive: true })
    cpSync(await ensureCases(), join(folder, 'cases'))
    // Only root can become another user. Anybody else becomes root in a user namespace, which is the other way to
    // start.
    const become =
      process.getuid!() === 0 ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : 'unshare --map-root-user'
    const executable = join(folder, 'start')
    writeFileSync(executable, `#!/bin/sh\nexec ${become} ${folder}/supervisor "$@"\n`)
    for (const path of [folder, executable]) chmodSync(path, 0o755)

    const mounts = [[join(folder, 'cases'), '/cases']] as const
    expect(await runCases(args, { executable, mounts })).toEqual(await runCases(args))
  })
})

describe('a process tree', () => {
  test('that calls kill(-1) reaches neither other process trees nor the host', async () => {
    const bystander = execa('sleep', ['100'], { reject: false })
    onTestFinished(() => void bystander.kill())
    let other: { exit: unknown } | undefined
    const result = await runCases(['solo', 'kill_all'], {
      onStart: (_, supervisor) => (other = startSecondTree(supervisor, ['/bin/sleep', '100'])),
    })
    expect(result).toMatchObject({ exit: 0, errors: '' })
    expect(other!.exit).toBeUndefined()
    expect(isAlive(bystander.pid!)).toBe(true)
  })

  test('cannot signal a process of the host by its ID', async () => {
    const { errors } = await runSupervised(['sh', '-c', `kill -0 ${process.pid}`])
    expect(errors).toContain('No such process')
  })

  test('cannot change the kernel settings or devices of the host, or the cache', async () => {
    // If an attempt succeeds, it changes nothing that matters.
    const script = `
      echo $(cat /proc/sys/vm/overcommit_memory) >/proc/sys/vm/overcommit_memory
      chmod +r /dev/null /dev/.preload.so
      echo ignored >/dev/null && echo done`
    const { output, errors } = await runSupervised(['sh', '-c', script], { hasJail: true })
    expect(errors.match(/Read-only file system|Permission denied/g)).toHaveLength(3)
    expect(output).toBe('done\n')
  })

  test('inherits no descriptor for which another process tree waits', async () => {
    let other: { output: string } | undefined
    await runSupervised(['sh', '-c', 'sleep 2 | cat'], {
      mounts: [[await ensureCases(), '/cases']],
      onStart: (_, supervisor, clock) =>
        clock.after(1e9, () => (other = startSecondTree(supervisor, ['/cases', 'solo', 'list_descriptors']))),
    })
    expect(other!.output).toBe('0 1 2 ')
  })

  test('that floods its log does not fill the memory of the supervisor', async () => {
    let peakKb = 0
    const { errors } = await runCases(['solo', 'flood'], {
      flags: [],
      onOutput: (_, supervisor) => {
        const status = readStatus(mapHostPids(findOuterPid(supervisor)).get(1)!)
        peakKb = Number(/^VmHWM:\s+(\d+)/m.exec(status)![1])
      },
    })
    expect(errors.length).toBe(80 << 20)
    expect(peakKb).toBeLessThan(20_000)
  })

  test('whose child is killed from outside is given up, and does not look like a crash', async () => {
    const { stuck } = await runSupervised(['sh', '-c', 'sleep 100 & sleep 1; echo $!; wait'], {
      flags: SANITIZERS,
      onOutput: (pid, supervisor) => process.kill(mapHostPids(findOuterPid(supervisor)).get(Number(pid))!, 'SIGKILL'),
    })
    expect(stuck).toMatch(/^was killed from outside the run/)
  })

  test.each(['die_of_sigterm', 'catch_sigterm', 'wait_for_sigterm', 'read_sigterm'])(
    'that gets SIGTERM from outside is given up (%s)',
    async (tree) => {
      const { stuck } = await runCases(['solo', tree], {
        onOutput: (pid, supervisor) => process.kill(mapHostPids(findOuterPid(supervisor)).get(Number(pid))!, 'SIGTERM'),
      })
      expect(stuck).toBe('got signal 15 from outside the run')
    },
  )
})

describe('no process survives SIGKILL', () => {
  /**
   * Plays schism: starts a process tree whose child has left its session and which then spins, so the supervisor reads
   * no input.
   */
  const argv = ['/bin/sh', '-c', 'setsid sleep 999 & sleep 1; echo ready; sleep 1; while :; do :; done']
  const commands = [
    ...['/bin', '/lib', '/lib64', '/usr']
      .filter(existsSync)
      .map((path) => encodeMessage('bind', { source: path, target: path })),
    encodeMessage('start', { id: 1, isSpare: false, node: 0, folder: '/', argv, env: [] }),
    encodeMessage('run', { limit: 9e9 }),
    encodeMessage('run', { limit: 9e9 }),
  ]
  const SCHISM = `
    const { stdin, stdout, pid } = require('child_process').spawn(process.argv[1], ['1', '600000'], { detached: true })
    stdin.write(${JSON.stringify(commands.flat().join(''))})
    stdout.once('data', () => console.log(pid))`

  test.each(['schism', 'the outer supervisor', 'the inner supervisor'])('of %s', async (victim) => {
    const schism = execa('node', ['-e', SCHISM, await ensureSupervisor()], { reject: false })
    onTestFinished(() => void schism.kill('SIGKILL'))
    const outer = Number(await once(schism.stdout, 'data'))
    const inside = mapHostPids(outer)
    const all = [outer, ...inside.values()]
    // On a busy host, the last short sleep may still be there.
    expect(all.filter(isAlive).length).toBeGreaterThanOrEqual(4)

    const pid = victim === 'schism' ? schism.pid! : victim.includes('outer') ? outer : inside.get(1)!
    process.kill(pid, 'SIGKILL')
    await expect.poll(() => all.filter(isAlive)).toEqual([])
  })
})

test.each([
  ['different jobs take one processor each', '"$0" 1 1000 <&3 & echo $!; wait', false],
  ['one job share a processor', 'echo $$; exec "$0" 1 1000', true],
])('the supervisors of %s', async (_, command, isShared) => {
  const count = Math.min(availableParallelism(), 4)
  // In a network namespace of their own, they do not see the seats of the supervisors of other tests.
  const script = `
    const start = () => new Promise((resolve) => {
      const { stdin, stdout } = require('child_process').spawn('sh', ['-c', 'exec 3<&0; ${command}', process.argv[1]])
      stdout.once('data', (pid) => {
        stdin.write('run 0 0 0 0\\n')
        stdout.once('data', () => resolve(require('fs').readFileSync('/proc/' + Number(pid) + '/status', 'utf8')))
      })
    })
    const processors = new Set()
    const run = async () => {
      for (let i = 0; i < ${count}; i++) processors.add(/Cpus_allowed_list:(.*)/.exec(await start())[1])
      console.log(String(processors.size))
      process.exit()
    }
    run()`
  const argv = ['--map-root-user', '--net', 'node', '-e', script, await ensureSupervisor()]
  expect((await execa('unshare', argv)).stdout).toBe(`${isShared ? 1 : count}`)
})
