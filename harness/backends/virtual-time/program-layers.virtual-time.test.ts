import { chmodSync, chownSync, cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { commandIn } from '../../testing/command.ts'
import { ensureSupervisor } from './build.ts'
import { mountLayers } from './program-layers.ts'
import { planLayers } from './program-sandbox.ts'
import type { Supervisor } from './supervisor.ts'
import { runBranches, SHARED } from './testing/branches.ts'
import { runSupervised } from './testing/supervised.ts'

const FILES = { top: 'top\n', 'data/log': 'mine\n', 'data/old': 'old\n', 'packages/a': 'a\n' }

const readAll = (folder: string) =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => [path.slice(folder.length + 1), readFileSync(path, 'utf8')]),
  )

/** Shows the project to the second of two nodes as `/project`, and its folder `data` also as `/data`. */
const withLayers = (project: string, mountPoints: readonly string[] = []) => {
  const mounts = [
    [project, '/project'],
    [join(project, 'data'), '/data'],
  ] as const
  const sandbox = { mounts, layers: planLayers([project], mountPoints) }
  return {
    node: 1,
    mounts,
    folder: '/project',
    onJail: (supervisor: Supervisor) => mountLayers(supervisor, sandbox, 2),
  }
}

const CHANGES =
  'echo a >> data/log; echo b >> /data/log; echo c >> top; rm data/old packages/a; cat top data/*; ls packages'
const CHANGED = 'top\nc\nmine\na\nb\n'

test('a program changes only its layers over a project that has a mount inside', async () => {
  const project = createTestFolder(FILES)
  const { output } = await runSupervised(['sh', '-c', CHANGES], withLayers(project, [join(project, 'packages')]))
  expect(output).toBe(CHANGED)
  expect(readAll(project)).toEqual(FILES)
})

test('layers need no root', async () => {
  // The folder of the tests is closed to other users.
  const folder = mkdtempSync('/tmp/schism-user-')
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const project = join(folder, 'project')
  for (const [name, text] of Object.entries(FILES)) writerIn(project)(name, text)
  cpSync(dirname(await ensureSupervisor()), folder, { recursive: true })
  const isRoot = process.getuid!() === 0
  const executable = join(folder, 'start')
  const become = isRoot ? 'setpriv --reuid 65534 --regid 65534 --clear-groups' : ''
  writeFileSync(executable, `#!/bin/sh\nexec ${become} ${folder}/supervisor "$@"\n`)
  for (const path of [folder, executable]) chmodSync(path, 0o755)
  if (isRoot)
    for (const name of readdirSync(folder, { recursive: true })) chownSync(join(folder, `${name}`), 65_534, 65_534)
  expect((await runSupervised(['sh', '-c', CHANGES], { ...withLayers(project), executable })).output).toBe(CHANGED)
  expect(readAll(project)).toEqual(FILES)
})

test('a snapshot restores a layer, even if files of the project come and go', async () => {
  const project = createTestFolder(FILES)
  let runs = 0
  const options = withLayers(project)
  const onJail = (supervisor: Supervisor): void => {
    rmSync(join(project, `note-${runs}`), { force: true })
    writeFileSync(join(project, `note-${++runs}`), '')
    options.onJail(supervisor)
  }
  const script = `exec 3>> data/log; echo early >&3; sleep 1; echo late >&3; cat top data/* packages/a; ${CHANGES}`
  expect(await runBranches(['sh', '-c', script], { ...options, onJail })).toEqual(SHARED)
  expect(readAll(project)).toEqual({ ...FILES, [`note-${runs}`]: '' })
})

/** Answers each request with what the command `ID` prints, and then appends to a file of the project. */
const COUNTER = `while read -r line; do
    echo "$line" | sed -E 's/.*"src":"(\\w+)".*"dest":"(\\w+)".*"msg_id":(\\w+).*"type":"(\\w+)".*/'\\
'{"src":"\\2","dest":"\\1","body":{"type":"\\4_ok","in_reply_to":\\3,"id":'$(ID)'}}/'
    echo x >> data/log
  done`

test.each([
  ['virtual-time', 'tail -1 data/log | wc -c', 2],
  ['programs', 'tail -1 data/log | wc -c', 2],
  ['virtual-time', 'wc -l < data/first', 2],
  ['virtual-time', 'echo 1', 1],
  ['programs', 'touch $SCHISM_DATA/state; echo 1', 1],
])(
  'on %s, a program that repeats the ID $(%s) and changes a file of the project exits with %i',
  async (backend, id, code) => {
    const cwd = createTestFolder({
      'node.sh': COUNTER.replace('ID', () => id),
      'data/log': 'mine\n',
      'data/first': 'a\n',
    })
    const words = `test --program node.sh -w unique-ids --nodes 2 --time-limit 1 --rate 10 --seed 1 --backend ${backend}`
    const { exitCode, stdout } = await commandIn({ cwd })(...words.split(' '))
    expect(exitCode, stdout).toBe(code)
    expect(stdout.replaceAll(/\s+/g, ' ')).toContain('n0, n1 wrote outside $SCHISM_DATA: data/log')
    expect(readFileSync(join(cwd, 'data/log'), 'utf8')).toBe('mine\n')
  },
)
