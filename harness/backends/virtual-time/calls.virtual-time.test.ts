import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import { caseSources, ensureCases, runCases } from './testing/cases.ts'
import { runSupervised } from './testing/supervised.ts'

const subjects = [...caseSources].filter(([, text]) => /^(VIRTUAL_)?CASE\(/m.test(text)).map(([name]) => name)

test('each call in the table of the supervisor has a case', () => {
  const table = readFileSync(join(import.meta.dirname, 'supervisor/calls/calls.c'), 'utf8')
  const calls = [...table.matchAll(/^ +CALL\((\w+)/gm)].map(([, name]) => name)
  const cases = [...caseSources.values()].join('')
  expect(calls.length).toBeGreaterThan(70)
  expect(calls.filter((name) => !new RegExp(`\\bSYS\\(${name}[,)]`).test(cases))).toEqual([])
})

describe.each(subjects)('the cases in %s', (subject) => {
  test.each([
    ['a program', false],
    ['a server in a jail', true],
  ])('hold for %s under the supervisor', async (_, hasJail) => {
    const result = await runCases(['virtual', subject], { hasJail })
    expect(result).toMatchObject({ errors: '', stuck: undefined, exit: 0 })
  })

  if (/^CASE\(/m.test(caseSources.get(subject)!))
    test('hold on the real kernel', async () => {
      const options = { cwd: mkdtempSync(join(tmpdir(), 'cases-')), reject: false }
      const { stderr, exitCode } = await execa(await ensureCases(), ['native', subject], options)
      expect({ stderr, exitCode }).toEqual({ stderr: '', exitCode: 0 })
    })
})

describe('the supervisor gives up, and says why, on a process tree that would', () => {
  test.each([
    ['spin', /^looped without a system call for 60 s of virtual time/],
    ['poll_for_file', /^computed or used files for 0.6 s while less than 0.1 s of virtual time/],
    ['wait_for_lease', /^sleeps in system call (257|56), which the supervisor does not emulate/],
    ['fork_for_ever', /^has more than 500 processes/],
    ['wait_for_a_stop', /^uses job control/],
    ['stop_with_sigtstp', /^uses job control/],
    ['turn_clock_back', /^has overwritten the memory that holds the virtual clock/],
    ['change_wall_clock', /^has overwritten the memory that holds the virtual clock/],
  ])('%s', async (name, reason) => {
    // On a busy host, a short limit could also catch the other process trees.
    const spinLimitMs = ['spin', 'poll_for_file', 'wait_for_lease'].includes(name) ? 200 : 10_000
    const { stuck, exit, ns } = await runCases(['solo', name], { spinLimitMs })
    expect(stuck).toMatch(reason)
    expect(exit).toBe('SIGKILL')
    expect(ns).toBeGreaterThan(0)
  })
})

test('a refused call is reported with its name and arguments', async () => {
  const { differences } = await runCases(['solo', 'ask_for_io_uring'])
  expect(differences).toMatchObject([{ kind: 'REFUSED', cause: 'io_uring_setup(256, 0)' }])
})

test('a file that is sent to the standard output arrives there', async () => {
  expect(await runCases(['solo', 'send_file_to_output'])).toMatchObject({ output: 'abcd' })
})

test('names, ports and the choice among listeners are the same in each run', async () => {
  const print = async () => (await runCases(['solo', 'print_choices_of_sockets'])).output
  const first = await print()
  expect(await print()).toBe(first)
  expect(new Set(first.split(' ')[2]).size).toBe(4)
})

describe('a thread that loops without a system call goes on, and does so exactly', () => {
  const spinning = [...caseSources.values()].join('').match(/(?<=^SOLO_CASE\()spin_\w+/gm)!

  test.each([...spinning, 'calibrate_for_long'])('%s', async (name) => {
    const run = () => runCases(['solo', name], { spinLimitMs: 500, flags: [] })
    const first = await run()
    expect(first).toMatchObject({
      exit: 0,
      stuck: undefined,
      output: expect.stringMatching(/^\d+\n/),
    })
    expect(await run()).toEqual(first)
  })

  // Only on x86-64 can a program see that somebody steps through it.
  if (process.arch === 'x64')
    test('unless it can never be sampled, which must not repeat the run for ever', async () => {
      const { stuck } = await runCases(['solo', 'evade_samples'], { spinLimitMs: 500, flags: [] })
      expect(stuck).toMatch(/computed for 0.5 s without a system call/)
    })

  test.each([
    ['waits', 'read n < /host/file; echo 1 > /host/file; while [ $n = 0 ]; do :; done; sleep 1'],
    ['seems to time itself', '/cases solo count_for_ever_once'],
  ])('unless a loop that %s is gone when the run is repeated', async (_, script) => {
    const folder = mkdtempSync(join(tmpdir(), 'host-'))
    // Both attempts make the same system calls, and read other bytes.
    writeFileSync(join(folder, 'file'), '0\n')
    const mounts = [
      [folder, '/host'],
      [await ensureCases(), '/cases'],
    ] as const
    const { stuck } = await runSupervised(['sh', '-c', script], { spinLimitMs: 500, mounts })
    expect(stuck).toMatch(/did not repeat a run in which a thread had looped/)
  })

  test('with the input, the files and the output from before the dead end', async () => {
    const script = 'read word; cat /tmp/note; /cases solo spin_and_count >/dev/null; echo $word; cat /tmp/note'
    const { output } = await runSupervised(['sh', '-c', script], {
      spinLimitMs: 500,
      mounts: [[await ensureCases(), '/cases']],
      onStart: (tree, supervisor) => {
        supervisor.changeFiles('note', () => writeFileSync(supervisor.toHostPath('/tmp/note'), 'file\n'))
        tree.write(Buffer.from('input\n'))
      },
    })
    expect(output).toBe('file\ninput\nfile\n')
  })
})

test('the cases in files.c also hold on the disk of the host, which may reuse inodes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cases-'))
  const mounts = [
    [await ensureCases(), '/cases'],
    [folder, '/tmp'],
  ] as const
  expect(await runCases(['virtual', 'files.c'], { mounts })).toMatchObject({ errors: '', exit: 0 })
})

test('a server in a jail changes its user by the rules of Linux', async () => {
  const result = await runCases(['solo', 'change_user'], { jail: { user: 0, group: 0 } })
  expect(result).toMatchObject({ errors: '', exit: 0 })
})

test('a process tree cannot change the code with which all process trees read the clock', async () => {
  expect(await runCases(['solo', 'overwrite_vdso'])).toMatchObject({ exit: 'SIGSEGV' })
})
