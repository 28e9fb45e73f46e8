/** A hostile node in a jail. Each attack aims only at markers that the test has made. */
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ensureSupervisor } from '../build.ts'
import type { Supervisor } from '../supervisor.ts'
import { ensureCases, runCases } from '../testing/cases.ts'
import { mountHostPrograms, runSupervised, type SupervisedOptions } from '../testing/supervised.ts'
import { withTwoNodes } from '../testing/two-nodes.ts'

/** Makes an empty image, markers beside it, and a supervisor. An ordinary user could reach all of them. */
const prepare = async (user: string) => {
  const folder = mkdtempSync('/tmp/schism-hostile-')
  const [image, markers] = [join(folder, 'image'), join(folder, 'markers')]
  for (const path of [image, markers]) mkdirSync(path)
  cpSync(dirname(await ensureSupervisor()), folder, { recursive: true })
  cpSync(await ensureCases(), join(image, 'cases'))
  writeFileSync(join(markers, 'secret'), 'untouched')
  const server = createServer().listen(join(markers, 'socket'))
  await once(server, 'listening')
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  for (const path of [folder, image, markers, join(markers, 'secret'), join(markers, 'socket')]) chmodSync(path, 0o777)
  // Only root can become another user. Anybody else is an ordinary user already.
  const becomesNobody = user !== 'root' && process.getuid!() === 0
  const become = becomesNobody ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : ''
  const executable = join(folder, 'start')
  writeFileSync(executable, `#!/bin/sh\nexec ${become} ${folder}/supervisor "$@"\n`, {
    mode: 0o755,
  })

  const run = (argv: readonly string[], before: (supervisor: Supervisor) => void = () => {}) => {
    const onJail: SupervisedOptions['onJail'] = (supervisor) => {
      mountHostPrograms(supervisor)
      before(supervisor)
    }
    const jail = { image, user: 0, hasInit: false }
    return runSupervised(argv, { executable, jail, onJail, folder: '/', env: { MARKERS: markers } })
  }
  return { folder, image, markers, run }
}

describe.each(['root', 'an ordinary user'])('if schism runs as %s', (user) => {
  test('no attempt to get out succeeds', async () => {
    const { run } = await prepare(user)
    expect(await run(['/cases', 'solo', 'try_to_escape'])).toMatchObject({
      output: 'control\n',
      exit: 0,
    })
  })

  test.each(['', '/..', '/proc/self/cwd', '/proc/1/root'])(
    'a link to "%s/MARKERS" leads neither a file nor a mount to the host',
    async (prefix) => {
      const { image, markers, run } = await prepare(user)
      symlinkSync(`${prefix}${markers}`, join(image, 'folder'))
      symlinkSync(`${prefix}${markers}/secret`, join(image, 'file'))
      const content = Buffer.from('overwritten')
      for (const attack of [
        (to: Supervisor) => to.send('write_file', { node: 0, path: '/file', mode: 0o600, content }),
        (to: Supervisor) => to.send('write_file', { node: 0, path: '/folder/new', mode: 0o600, content }),
        (to: Supervisor) => to.send('mount', { node: 0, source: 'usr', target: '/folder/place' }),
      ])
        await run(['/bin/true'], attack).catch(() => {})
      expect(readFileSync(join(markers, 'secret'), 'utf8')).toBe('untouched')
      expect(readdirSync(markers).toSorted()).toEqual(['secret', 'socket'])
    },
  )

  test.each(['MARKERS', '../../..MARKERS', 'usr/../../../..MARKERS', '..', '.', ''])(
    'the supervisor refuses to mount the source "%s"',
    async (pattern) => {
      const { markers, run } = await prepare(user)
      const source = pattern.replace('MARKERS', markers)
      await expect(run(['/bin/ls', '/m'], (to) => to.send('mount', { node: 0, source, target: '/m' }))).rejects.toThrow(
        'is not in the sandbox',
      )
    },
  )

  test('the supervisor writes a file of settings into no device', async () => {
    const { run } = await prepare(user)
    const file = { node: 0, path: '/dev/full', mode: 0o666, content: Buffer.from('text') }
    // A write to this device would fail with "No space left on device".
    await expect(run(['/bin/true'], (to) => to.send('write_file', file))).rejects.toThrow(
      /cannot write \/dev\/full(?!: No space)/,
    )
  })

  test('a link at /proc does not uncover the settings of the kernel', async () => {
    const { image, run } = await prepare(user)
    mkdirSync(join(image, 'real'))
    symlinkSync('/real', join(image, 'real/again'))
    symlinkSync('/real/again', join(image, 'proc'))
    const script = 'test -e /real/sys/kernel/core_pattern && echo there; true >>/real/sys/kernel/core_pattern'
    const { output, errors } = await run(['/bin/sh', '-c', script])
    expect(output).toBe('there\n')
    expect(errors).toMatch(/Read-only file system|Permission denied/)
  })

  test("a node that starts the supervisor's own file gets it read-only", async () => {
    const { folder, run } = await prepare(user)
    const { errors } = await run(['/proc/self/exe'])
    expect(errors).toContain('usage: supervisor')
    let mounts = ''
    await run(['/bin/true'], (supervisor) => {
      mounts = readFileSync(join(supervisor.toHostPath('/').split('/root')[0]!, 'mountinfo'), 'utf8')
    })
    expect(mounts).toContain(` ${folder}/supervisor ro,`)
  })

  test('as in a container, process 1 ignores SIGTERM but dies of its own crash', async () => {
    const { run } = await prepare(user)
    const { output } = await run(['/bin/sh', '-c', 'kill $$; kill -9 $$; echo $$'])
    expect(output).toBe('1\n')
    expect(await run(['/cases', 'solo', 'overwrite_vdso'])).toMatchObject({ exit: 'SIGSEGV' })
  })
})

test('nodes neither see nor signal each other, and a command joins its node', () =>
  withTwoNodes(async ({ supervisor, names, run }) => {
    for (const [index, name] of names.entries()) supervisor.createJail(index, name)
    const victim = run('a', 'sleep 5; echo alive')
    const list = 'sleep 1; cat /proc/[0-9]*/comm'
    const inside = run('a', `${list}; echo note >/proc/1/fd/1`)
    const outside = await run('b', `${list}; kill -9 -1; for pid in $(seq 2 50); do kill -9 $pid; done`)
    expect(outside).not.toContain('sleep')
    expect(await inside).toContain('sleep')
    expect(await victim).toBe('note\nalive')
  }))

test('the end of process 1 ends the other processes of its node', () =>
  withTwoNodes(async ({ supervisor, run }) => {
    supervisor.createJail(0, 'a')
    const ends = await Promise.all([run('a', 'sleep 9 & sleep 1'), run('a', 'sleep 9')])
    expect(ends).toEqual(['', 'SIGKILL'])
  }))

test('a node that uses too much memory is given up', async () => {
  const { stuck } = await runCases(['solo', 'use_much_memory'], { jail: { memory: 100 << 20 } })
  expect(stuck).toBe('uses more than 100 MB of memory')
})

test('a node that leaves too many zombies is given up', async () => {
  const { stuck } = await runCases(['solo', 'leave_zombies'], { hasJail: true, flags: [] })
  expect(stuck).toBe('has more than 5000 zombies')
})

test('the supervisor does not wait for ever for a process 1 that sends itself SIGKILL', async () => {
  const { exit } = await runCases(['solo', 'kill_process_1_by_timer'], { jail: { hasInit: false } })
  expect(exit).toBe('SIGKILL')
})
