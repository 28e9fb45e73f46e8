import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { milliseconds } from '../../base/clock.ts'
import { ensureSupervisor } from './build.ts'
import { SnapshottingSupervisor } from './saving-supervisor.ts'
import { Step } from './steps.ts'
import { MOUNTS, type Supervisor } from './supervisor.ts'
import { type BranchOptions, openJournal, runBranch, runBranches, SHARED } from './testing/branches.ts'
import { caseSources, ensureCases } from './testing/cases.ts'
import { mountHostPrograms, runSupervised } from './testing/supervised.ts'

const solo = (name: string) => ['/cases', 'solo', name]
const saved = [...caseSources.values()].join('').match(/(?<=^SOLO_CASE\()saved_\w+/gm)!

describe.each([
  ['a program', false],
  ['a server in a jail', true],
])('a run of %s goes on from a snapshot as it does from the start', (_, hasJail) => {
  test.each(saved.filter((name) => hasJail || name !== 'saved_segment'))('%s', async (name) => {
    expect(await runBranches(solo(name), { hasJail })).toEqual(SHARED)
  })
})

test('snapshots need no root', async () => {
  // The folder of the tests is closed to other users.
  const folder = mkdtempSync('/tmp/schism-user-')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  cpSync(dirname(await ensureSupervisor()), folder, { recursive: true })
  cpSync(await ensureCases(), join(folder, 'cases'))
  const become = process.getuid!() === 0 ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : ''
  const executable = join(folder, 'start')
  writeFileSync(executable, `#!/bin/sh\nexec ${become} ${folder}/supervisor "$@"\n`)
  for (const path of [folder, executable]) chmodSync(path, 0o755)
  const options = {
    executable,
    mounts: [[join(folder, 'cases'), '/cases']],
    hasJail: true,
  } as const
  for (const name of saved) expect(await runBranches(solo(name), options), name).toEqual(SHARED)
})

test('a restore brings back the files of an image that a branch has changed or removed', async () => {
  const image = mkdtempSync('/tmp/schism-image-')
  onTestFinished(() => rmSync(image, { recursive: true }))
  mkdirSync(join(image, 'tmp/folder'), { recursive: true })
  for (const name of ['changed', 'removed', 'folder/inner', 'early'])
    writeFileSync(join(image, 'tmp', name), `${name}\n`)
  const script = `rm early; echo own > own; sleep 1; ls -R; cat changed removed folder/inner own
    echo more >> changed; rm -r removed folder own; echo back > early`
  const counts = await runBranches(['sh', '-c', script], {
    jail: { image },
    onJail: mountHostPrograms,
  })
  expect(counts).toEqual(SHARED)
})

test.each(['.', 'new'])(
  'a restore brings back the order of the large folder %s in the root of a jail',
  async (path) => {
    const image = mkdtempSync('/tmp/schism-image-')
    onTestFinished(() => rmSync(image, { recursive: true }))
    mkdirSync(join(image, 'tmp/folder'), { recursive: true })
    for (let name = 0; name < 40; name++) writeFileSync(join(image, 'tmp', `old${name}`), '')
    const script = `mkdir new; cd ${path}; touch $(seq 40); sleep 1; ls -f; rm -f 7 21 old3; touch 7 old3 old5`
    expect(await runBranches(['sh', '-c', script], { jail: { image }, onJail: mountHostPrograms })).toEqual(SHARED)
  },
)

test('a restore keeps the terminal of a node, with its settings', async () => {
  const image = mkdtempSync('/tmp/schism-image-')
  onTestFinished(() => rmSync(image, { recursive: true }))
  mkdirSync(join(image, 'tmp'))
  const script = 'stty -echo; timeout --foreground 1 cat; stty > /dev/tty && stty echo && test -t 1'
  const jail = { image, hasTerminal: true }
  expect(await runBranches(['sh', '-c', script], { jail, onJail: mountHostPrograms })).toEqual(SHARED)
})

/** Returns what a hunt would print about the last of four runs, none of which may have had a restore. */
const explainRefusal = async (argv: readonly string[], options: BranchOptions): Promise<string | undefined> => {
  let last: Supervisor | undefined
  const onCheckpoint = (supervisor: Supervisor): void => {
    last = supervisor
  }
  const counts = await runBranches(argv, { ...options, owner: { name: 'db', folder: '/tmp' }, onCheckpoint })
  expect(counts.restores).toBe(0)
  return last!.cost.snapshotProblem
}

test.each([
  ['unsaved_inotify', 'cases on db: it watches files with inotify; turn off live reloading'],
  ['unsaved_waiting_connection', "cases on db: a connection waits for its server; let the node's health check"],
  ['unsaved_hard_link', '/tmp/first has several names; let the program copy'],
  ['unsaved_filter_of_thread', 'cases on db: a thread has its own seccomp filter or rights; turn off'],
  ['unsaved_full_pipe', 'cases on db: a pipe is congested; let the receiver read it'],
  ['unsaved_replaced_socket', 'cases on db: several sockets have the same path; give each'],
  ['unsaved_parent_in_new_session', 'cases on db: the parent of a process has left their session; let the parent'],
])('%s is refused with a remedy, and each run starts from the beginning', async (name, problem) => {
  expect(await explainRefusal(solo(name), { hasJail: true })).toContain(problem)
})

test.each(['/tmp', '/data'])('a refused file in %s has the path that its node sees', async (folder) => {
  const image = mkdtempSync('/tmp/schism-image-')
  onTestFinished(() => rmSync(image, { recursive: true }))
  mkdirSync(join(image, 'tmp'))
  const onJail = (supervisor: Supervisor): void => {
    mountHostPrograms(supervisor)
    supervisor.changeFiles('volume', () => mkdirSync(supervisor.toHostPath(`${MOUNTS}/volume`), { recursive: true }))
    supervisor.send('mount', { node: 0, source: 'volume', target: '/data' })
  }
  const argv = ['sh', '-c', `cd ${folder}; mkdir inner; touch inner/a; ln inner/a inner/b; sleep 1`]
  expect(await explainRefusal(argv, { jail: { image }, onJail })).toMatch(`db: ${folder}/inner/a has several names; `)
})

test.each(['leftover_segment', 'leftover_attribute'])(
  'a run does not see the %s of an earlier branch',
  async (name) => void (await runBranches(solo(name), {})),
)

test('a run goes on if a snapshot that it has asked for ends the supervisor', async () => {
  const journal = openJournal()
  const onCheckpoint = (supervisor: Supervisor) => supervisor.save()
  const result = await runBranch(solo('unsaved_scratch_page'), 'a', { journal, onCheckpoint })
  expect(result).toMatchObject({ errors: '', exit: 0 })
  expect(journal.counts).toMatchObject({ requested: 0, failures: 1 })
})

test('a state that takes too much memory is refused', async () => {
  const supervisor = new SnapshottingSupervisor(await ensureSupervisor(), ['1', '1000'], '')
  onTestFinished(() => supervisor.close())
  expect(await supervisor.save(new Step(), 0)).toMatchObject({ cause: 'the run takes more than 0 MB' })
  expect(await supervisor.save(new Step())).toBeUndefined()
})

test('a run whose earlier branch has mounted something starts from the beginning', async () => {
  const journal = openJournal()
  const run = (line: string, more: BranchOptions = {}) =>
    runBranch(['sh', '-c', 'read line; ls /'], line, { journal, ...more })
  const first = await run('a')
  await run('b', { onCheckpoint: (supervisor) => supervisor.bind('/etc', '/mounted') })
  expect(await run('c')).toEqual(first)
  expect(journal.counts.problems).toEqual(['the mounts have changed'])
})

test('a restore spares the files of the host in a mount that a branch has moved', async () => {
  const folder = mkdtempSync('/tmp/schism-project-')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'precious'), '')
  const journal = openJournal()
  const options = { journal, mounts: [[folder, '/above/project']] } as const
  const argv = ['sh', '-c', 'read line; mv /above /moved; ls /moved/project']
  for (const line of 'abc') expect((await runBranch(argv, line, options)).output).toBe('precious\n')
  expect(journal.counts.problems).toEqual([expect.stringContaining('cannot remove moved')])
})

test('a run sees its own changes of files, and not those of the runs before it', async () => {
  const journal = openJournal()
  for (const text of ['a', 'b', 'c', 'b']) {
    const onCheckpoint = (supervisor: Supervisor) =>
      supervisor.changeFiles(text, () => writeFileSync(supervisor.toHostPath(`/tmp/${text}`), ''))
    const { output } = await runBranch(['sh', '-c', 'read line; ls'], '', { journal, onCheckpoint })
    expect(output).toBe(`${text}\n`)
  }
  expect(journal.counts).toMatchObject({ snapshots: 1, restores: 1 })
})

test('a run that parts from the others by reading files reads those of its instant', async () => {
  const journal = openJournal()
  const argv = ['sh', '-c', 'touch early; read line; touch late']
  for (const line of 'ab') await runBranch(argv, line, { journal })
  const seen: unknown[] = []
  const onCheckpoint = (supervisor: Supervisor) =>
    supervisor.readFiles(
      'names',
      () => readdirSync(supervisor.toHostPath('/tmp')),
      (names) => seen.push(names),
    )
  for (const line of 'cd') await runBranch(argv, line, { journal, onCheckpoint })
  expect(seen).toEqual([['early'], ['early']])
})

test('runs share a beginning that has a dead end', async () => {
  const script = '/cases solo spin_and_count; read line; /cases solo race'
  const counts = await runBranches(['sh', '-c', script], { spinLimitMs: 500 })
  expect(counts).toEqual(SHARED)
})

test('a run that cannot repeat its remembered beginning fails, and says that it was misled', async () => {
  const folder = mkdtempSync('/tmp/schism-input-')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const journal = openJournal()
  let problem: string | undefined
  const onCheckpoint = (supervisor: Supervisor): void => {
    problem = supervisor.cost.snapshotProblem
  }
  const run = (text: string) => {
    writeFileSync(join(folder, 'file'), text)
    const mounts = [[folder, '/host']] as const
    return runBranch(['sh', '-c', 'cat /host/file; read line'], text, { journal, mounts, onCheckpoint })
  }
  await run('a')
  await expect(run('b')).rejects.toThrow('did not repeat exactly')
  expect(journal.hasMisled).toBe(true)
  expect(await run('c')).toMatchObject({ output: 'c' })
  expect(problem).toContain('have taken different courses; do not change the files')
})

test('a supervisor keeps a bounded number of snapshots, and frees the others', async () => {
  const journal = openJournal()
  const sizes: number[] = []
  const script = 'for n in $(seq 80); do head -c 1000000 /dev/urandom > file; sleep 1; done'
  await runSupervised(['sh', '-c', script], {
    journal,
    onStart: (_, supervisor, clock) => {
      const save = async () => {
        await supervisor.save()
        sizes.push(journal.counts.bytes)
      }
      for (let second = 0; second < 80; second++)
        clock.after(milliseconds(1000 * second + 900), () => void clock.standStill(save()))
    },
  })
  expect(journal.counts).toMatchObject({ snapshots: 80, requested: 80, problems: [] })
  expect(sizes[11]! / sizes[0]!).toBeGreaterThan(6)
  expect(sizes[79]! / sizes[47]!).toBeLessThan(1.2)
})
