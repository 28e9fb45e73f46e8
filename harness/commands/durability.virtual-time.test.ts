/** Hunts and tests of storage engines, through the adapter of `schism init storage`. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { listFindings } from '../../results/contracts/finding.ts'
import { createTestFolder } from '../../results/testing/folders.ts'
import { pathInPackage } from '../base/version.ts'
import { commandIn } from '../testing/command.ts'
import { readGuide, runGuideStep } from '../testing/guide.ts'
import { locatePython } from '../testing/toolchains.ts'

/** A log. Its first look at the data is `access` with a relative path, which a spare process must wait for. */
const STORE = `
import os, sys, time
from itertools import takewhile
from serve import serve
BUG = sys.argv[1]

class Store:
    shows_unsynced = BUG != 'shows-then-loses'

    def __init__(self, folder):
        if BUG == 'only-lock-inside': os.fsync(os.open(folder + '/lock', os.O_CREAT))
        folder = {'elsewhere': '.', 'only-lock-inside': '/tmp'}.get(BUG, folder)
        self.path = os.path.relpath(folder + '/log')
        lines = open(self.path).read().split('\\n')[:-1] if os.access(self.path, os.F_OK) else []
        self.is_empty = os.access(self.path, os.F_OK) and not lines
        self.values = dict(takewhile(lambda words: len(words) == 2, map(str.split, lines)))
        if BUG == 'rewrites-at-start':
            open(self.path, 'w').close()
            for key, text in list(self.values.items()): self.write(key, text)

    def read(self, key):
        if BUG == 'refuses-empty-log' and self.is_empty: raise IOError('no header')
        if BUG == 'slow': time.sleep(0.6)
        return self.values.get(str(key))

    def write(self, key, text):
        if BUG == 'skips-same-write' and self.read(key) == text.strip(): return
        with open(self.path, 'a') as file:
            print(key, text if BUG == 'keeps-torn-end' else text.strip(), file=file, flush=True)
            if BUG != 'never-syncs': os.fsync(file)
        self.values[str(key)] = text

serve(Store)
`

/** Moves its log into an image now and then. Its recovery trusts a whole image, and removes the files before it. */
const COMPACTING = `
import json, os
from serve import serve

class Store:
    shows_unsynced = True

    def __init__(self, folder):
        os.chdir(folder)
        self.values, self.generation, self.writes = {}, 0, 0
        for name in sorted(os.listdir()):
            text = open(name).read()
            if name.endswith('.image') and text.endswith('}'):
                self.values, self.generation = json.loads(text), int(name[:4])
            elif name == f'{self.generation:04}.log':
                self.values.update(map(str.split, text.splitlines()))
        self.remove_others()

    def remove_others(self):
        for name in os.listdir():
            if int(name[:4]) != self.generation: os.remove(name)

    def append(self, name, text):
        with open(name, 'a') as file:
            print(text, end='', file=file, flush=True)
            os.fsync(file)

    def read(self, key):
        return self.values.get(str(key))

    def write(self, key, text):
        self.writes += 1
        if self.writes % 12 == 0:
            self.generation += 1
            self.append(f'{self.generation:04}.image', json.dumps(self.values))
            self.remove_others()
        self.append(f'{self.generation:04}.log', f'{key} {text.strip()}\\n')
        self.values[str(key)] = text.strip()

serve(Store)
`

const cwd = createTestFolder()
cpSync(pathInPackage('examples/storage'), cwd, { recursive: true })
writeFileSync(join(cwd, 'log.py'), STORE)
writeFileSync(join(cwd, 'compacting.py'), COMPACTING)

const execute = async (command: string, bug: string, more: string) => {
  const words = `-w lin-kv --nodes 1 -o threads-per-key=5 -o values=unique --seed 1 ${more}`.split(' ')
  const { exitCode, stdout, stderr } = await commandIn({ cwd })(
    command,
    '--program',
    `${locatePython()} -S log.py ${bug}`,
    ...words,
  )
  return `${exitCode} ${(stderr + stdout).replaceAll(/\s+/g, ' ')}`
}

const hunt = (bug: string, more = '--runs 300') =>
  execute('hunt', bug, `--faults lose-unsynced,syscall:crash --time-limit 2 --jobs 1 --shrink-runs 0 ${more}`)

test('a hunt of a correct store completes all levels, and ends by itself', async () => {
  const output = await hunt('none')
  expect(output).toMatch(/^0 .*complete up to level 3 .*nothing is left to try/)
  // A spare that had looked at the data too early would lose it.
  expect(output).not.toContain('its replay is')
})

test('a hunt that ends within the first level has no verdict, and says so first', async () => {
  expect(await hunt('none', '--runs 12')).toMatch(/^2 .*no verdict; level 1 \(basic faults\) is incomplete: \d+ of /)
})

test.each([
  ['never-syncs', /^1 .*lost or damaged data in a power failure/],
  ['rewrites-at-start', /^1 .*lost or damaged data in a power failure.*syscall:crash #2/],
  ['keeps-torn-end', /^1 .*lost or damaged data in a power failure.*lose-unsynced #2/],
  ['shows-then-loses', /^1 .*"shows_unsynced": true.*syscall:crash #1.*lose-unsynced #2/],
  ['skips-same-write', /^1 .*lost or damaged data in a power failure.*syscall:crash #1.*lose-unsynced #2/],
  ['refuses-empty-log', /^1 .*after a power failure, all reads failed .*no header/],
  ['elsewhere', /^2 .*was not tested, because .* a write to \$SCHISM_DATA.* the program wrote to log\b/],
  ['only-lock-inside', /^2 .*the data even survives the removal of \$SCHISM_DATA/],
])('a hunt of the store "%s" is not valid', async (bug, output) => {
  expect(await hunt(bug)).toMatch(output)
})

test.each([
  ['none', /^0 /],
  ['never-syncs', /^1 .*lost or damaged data in a power failure/],
  ['elsewhere', /^2 .*"acknowledged writes survive a power failure" was not tested/],
])('a test of the store "%s" reads after the power failure, although its workload only writes', async (bug, output) => {
  const episodes = [{ at: 0.5, for: 0.1, fault: 'lose-unsynced', plan: { targets: 'all', keeps: { n0: 'none' } } }]
  writeFileSync(join(cwd, `${bug}.json`), JSON.stringify({ episodes }))
  expect(await execute('test', bug, `--plan ${bug}.json --time-limit 2 --rate 50 -o reads-per-write=0`)).toMatch(output)
})

test('a hunt finds a recovery that takes unsynced data for durable after a kill', async () => {
  const words = '-w lin-kv --nodes 1 --faults lose-unsynced,syscall:crash --jobs 1 --shrink-runs 0 --seed 2 --json'
  const program = `${locatePython()} -S compacting.py`
  const { stdout } = await commandIn({ cwd })('hunt', '--program', program, ...words.split(' '))
  const faults = { 'syscall:crash': 1, 'lose-unsynced': 1 }
  expect(JSON.parse(stdout).trials.at(-1)).toMatchObject({ outcome: 'violation', strategy: 'systematic', faults })
})

test('a call of a plan is made although its thread is busy until the time limit', async () => {
  const calls = [0.5, 0.6].map((at) => ({ at, thread: 0, f: 'read', key: 0, value: null }))
  writeFileSync(join(cwd, 'busy.json'), JSON.stringify({ episodes: [], calls }))
  const countCalls = async (limitS: number) =>
    /over (\d+) operations/.exec(await execute('test', 'slow', `--plan busy.json --time-limit ${limitS}`))![1]
  expect(await countCalls(1)).toBe(await countCalls(10))
})

test('the adapter for SQLite passes power failures', async () => {
  const words = '-w txn-list-append --nodes 1 --faults lose-unsynced --time-limit 6 --rate 20 --seed 1'.split(' ')
  const { exitCode, stdout } = await commandIn({ cwd })('test', '--program', `${locatePython()} store.py`, ...words)
  expect(exitCode, stdout).toBe(0)
})

test('a store that takes no write after its recovery is not valid, although its transactions can read', async () => {
  const source = readFileSync(join(cwd, 'store.py'), 'utf8')
  const mistake = `
import os
class ReadOnly(Store):
    def __init__(self, folder):
        is_recovered = bool(os.listdir(folder))
        super().__init__(folder)
        if is_recovered: self.write = None
serve(ReadOnly)`
  writeFileSync(join(cwd, 'read-only.py'), source.replace('serve(Store)', mistake))
  const words = '-w txn-list-append -o txn-length=1 --nodes 1 --runs 7 --jobs 1 --seed 1'.split(' ')
  const { exitCode, stdout } = await commandIn({ cwd })('hunt', '--program', `${locatePython()} read-only.py`, ...words)
  expect(exitCode, stdout).toBe(2)
  expect(stdout.replaceAll(/\s+/g, ' ')).toContain('answered reads but no write')
})

test('docs/tutorials/storage.md finds a missing sync, fixes it, and guards against its return', async () => {
  const folder = join(cwd, 'tutorial')
  mkdirSync(folder)
  const steps = readGuide('tutorials/storage.md').flatMap((section) => section.steps)
  expect(steps).toHaveLength(6)
  for (const step of steps) await runGuideStep({ ...step, place: 'this process' }, folder)
  const removeSync = steps.find(({ text }) => text.startsWith('sed '))!
  await runGuideStep({ text: removeSync.text }, folder)
  const { exitCode, stdout } = await commandIn({ cwd: folder })('replay', listFindings(join(folder, 'findings'))[0]!)
  expect(exitCode, stdout).toBe(1)
})
