import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { describe, expect, test } from 'vitest'
import { caseSources, ensureCases, runCases } from './testing/cases.ts'

const subjects = [...caseSources]
  .filter(([, text]) => /^(VIRTUAL_)?CASE\(/m.test(text))
  .map(([name]) => name)

test('each call in the table of the supervisor has a case', () => {
  const table = readFileSync(join(import.meta.dirname, 'supervisor/calls.c'), 'utf8')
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
    ['spin', /^computed for 0.2 s without a system call/],
    ['poll_for_file', /^computed or used files for 0.6 s while less than 0.1 s of virtual time/],
    [
      'open_fifo_without_writer',
      /^sleeps in system call 257, which the supervisor does not emulate/,
    ],
    ['use_priority_inheritance', /^uses futex operation 6,/],
    ['fork_for_ever', /^has more than 500 processes/],
    ['wait_for_a_stop', /^uses job control/],
    ['stop_with_sigtstp', /^uses job control/],
    ['turn_clock_back', /^has overwritten the memory that holds the virtual clock/],
    ['change_wall_clock', /^has overwritten the memory that holds the virtual clock/],
  ])('%s', async (name, reason) => {
    // On a busy host, a short limit could also catch the other process trees.
    const spinLimitMs = ['spin', 'poll_for_file', 'open_fifo_without_writer'].includes(name)
      ? 200
      : 10_000
    const { stuck, exit, ns } = await runCases(['solo', name], { spinLimitMs })
    expect(stuck).toMatch(reason)
    expect(exit).toBe('SIGKILL')
    expect(ns).toBeGreaterThan(0)
  })
})

test.each(['send_multicast', 'send_broadcast', 'connect_to_broadcast', 'join_group', 'send_batch'])(
  'the supervisor gives up on a server that would %s',
  async (name) => {
    const { stuck, errors } = await runCases(['solo', name], { hasJail: true })
    expect(stuck).toMatch(/^uses UDP multicast or broadcast/)
    expect(errors).toBe('')
  },
)

test('the cases in files.c also hold on the disk of the host, which may reuse inodes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cases-'))
  const mounts = [
    [await ensureCases(), '/cases'],
    [folder, '/tmp'],
  ] as const
  expect(await runCases(['virtual', 'files.c'], { mounts })).toMatchObject({ errors: '', exit: 0 })
})

test('a server in a jail can become any user', async () => {
  const result = await runCases(['solo', 'change_user'], { hasJail: true })
  expect(result).toMatchObject({ errors: '', exit: 0 })
})

test('a process tree cannot change the code with which all process trees read the clock', async () => {
  expect(await runCases(['solo', 'overwrite_vdso'])).toMatchObject({ exit: 'SIGSEGV' })
})
