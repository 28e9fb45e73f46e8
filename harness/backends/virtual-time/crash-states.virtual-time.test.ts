/** Power failures whose state a plan chooses, by what they leave in the files. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import hold from '../../../nemesis/process/syscall/hold.ts'
import { listDiskStates } from '../../../nemesis/shared/crash-states.ts'
import { seconds, sleep } from '../../base/clock.ts'
import { EnvironmentError } from '../../base/errors.ts'
import type { RecordedEvent, RecordedRun } from '../../plugin/recording.ts'
import { createSupervisedFaults, type SupervisedFaults } from './faults.ts'
import type { DiskRules } from './nodes.ts'
import { type TestNodes, withTwoNodes } from './testing/two-nodes.ts'

type Nodes = TestNodes & Required<SupervisedFaults> & { readonly events: RecordedEvent[] }

/** Each script runs in the data folder of its node. */
const withRecordedDisks = <T>(work: (nodes: Nodes) => Promise<T>, rules?: DiskRules): Promise<T> =>
  withTwoNodes(async (nodes) => {
    const events: RecordedEvent[] = []
    const faults = createSupervisedFaults(
      { ...nodes, record: (event) => events.push(event) },
      { seed: 1, locateData: (name) => `/${name}` },
    ) as Required<SupervisedFaults>
    faults.disks.startRecording(['b'])
    await nodes.run('a', 'mkdir /a /b')
    const run: Nodes['run'] = (node, script) => nodes.run(node, `cd /${node}; ${script}`)
    return work({ ...nodes, ...faults, run, events })
  }, rules)

/** For each state that a search would try after one script, returns what another script prints. */
const mapStates = (before: string, after: string, rules?: DiskRules, more: string[] = []) =>
  withRecordedDisks(async ({ run, disks, events }) => {
    await run('a', before)
    const { changes } = events.findLast((event) => event.type === 'unsynced')!
    const outcomes: Record<string, string> = {}
    for (const keeps of [...listDiskStates(changes, true).map((one) => one.keeps), ...more]) {
      await run('a', `rm -rf ./*; sync; ${before}`)
      await disks.loseUnsynced(['a'], { a: keeps })
      outcomes[keeps] = await run('a', after)
    }
    return outcomes
  }, rules)

const put = (page: number, text: string) => `printf ${text} | dd of=f bs=4096 seek=${page} conv=notrunc status=none`
const SHOW = "tr -d '\\0' <f"

test('any set of pages can survive, but a page keeps its changes in order', async () => {
  const write = `truncate -s 8192 f; sync f; ${put(0, 'a')}; ${put(1, 'b')}; ${put(0, 'c')}`
  expect(await mapStates(write, SHOW, 'ext4', ['3'])).toEqual({
    none: '',
    '1': 'a',
    '2': 'b',
    '1-2': 'ab',
    '1, 3': 'c',
    all: 'cb',
    '3': 'c',
  })
})

test('an append overtakes an earlier one only by the rules of POSIX', async () => {
  const append = `: >f; sync; ${put(0, 'a')}; ${put(1, 'b')}`
  const ordered = { none: '', '1': 'a', all: 'ab' }
  expect(await mapStates(append, SHOW, 'ext4', ['2'])).toEqual({ ...ordered, '2': 'ab' })
  expect(await mapStates(append, SHOW, 'posix')).toEqual({ ...ordered, '2': 'b' })
})

test('a rename overtakes the content of its file only by the rules of POSIX', async () => {
  const replace = 'echo old >f; sync; echo new >g; mv g f'
  const list = async (rules: DiskRules) => new Set(Object.values(await mapStates(replace, 'cat f', rules, ['3'])))
  expect(await list('ext4')).toEqual(new Set(['old', 'new']))
  expect(await list('posix')).toEqual(new Set(['old', 'new', '']))
})

test('names survive out of order only by the rules of POSIX', async () => {
  const create = ': >x; : >y'
  expect(await mapStates(create, 'echo $(ls)', 'ext4', ['2'])).toMatchObject({ '2': 'x y' })
  expect(await mapStates(create, 'echo $(ls)', 'posix')).toMatchObject({ '2': 'y' })
})

test('a write is torn between two sectors', async () => {
  const fill = (letter: string) => `head -c 700 /dev/zero | tr '\\0' ${letter}`
  const append = `printf '%100s' >f; sync f; ${fill('x')} >>f`
  expect(await mapStates(append, 'wc -c <f')).toEqual({ none: '100', '1 torn': '512', all: '800' })
  const overwrite = `${fill('o')} >f; sync f; ${fill('n')} | dd of=f bs=700 conv=notrunc status=none`
  expect(await mapStates(overwrite, 'tr -s no <f')).toEqual({ none: 'o', '1 torn': 'no', all: 'n' })
})

test('a change that is 30 s old survives every state', () =>
  withRecordedDisks(async ({ run, disks, clock }) => {
    await run('a', 'echo x >f')
    await sleep(clock, seconds(31))
    await disks.loseUnsynced(['a'], {})
    expect(await run('a', 'cat f')).toBe('x')
  }))

test('all targets lose power when the caller reaches the end of its sync', () =>
  withRecordedDisks(async ({ run, breakpoints }) => {
    const keeps = { a: '1-2' }
    await breakpoints.set(['a', 'b'], {
      action: 'power-failure',
      call: 'sync-end',
      nth: 1,
      caller: 'a',
      keeps,
    })
    const outputs = await Promise.all([
      run('a', 'sleep 1; echo x >f; echo y >>f; sync f; echo synced'),
      run('b', 'echo x >f; sync f; echo y >>f; sleep 2'),
    ])
    expect(outputs).toEqual(['SIGKILL', 'SIGKILL'])
    expect([await run('a', 'cat f'), await run('b', 'cat f')]).toEqual(['x', 'x'])
    const { file, changes } = await breakpoints.read('a')
    expect([file, changes!.map(({ fate }) => fate)]).toEqual(['f', ['kept', 'kept', 'lost']])
  }))

test('a node without a data folder prevents only the disk faults that target it', () =>
  withTwoNodes(async (nodes) => {
    const locateData = (name: string): string => {
      if (name === 'b') throw new EnvironmentError('b has no data folder')
      return '/a'
    }
    const create = (...needs: 'volume'[]) =>
      createSupervisedFaults(nodes, { seed: 1, locateData, needs: { any: needs } })
    const { breakpoints, disks } = create('volume')
    await disks!.fill(['a'])
    await expect(disks!.fill(['b'])).rejects.toThrow('b has no data folder')
    const failure = { action: 'power-failure', call: 'fsync', nth: 1 } as const
    await breakpoints!.set(['a'], failure)
    await expect(breakpoints!.set(['b'], failure)).rejects.toThrow('b has no data folder')
  }))

describe('the listed states of a counter', () => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-counter-'))
  const source = join(import.meta.dirname, 'testing/counter.c')
  beforeAll(() => void execFileSync('cc', ['-w', '-o', join(folder, 'counter'), source]))
  afterAll(() => rmSync(folder, { recursive: true }))

  /** Whether a state at one of the last syncs, or after the end, loses a value that the program has printed. */
  const losesValue = (argv: string, rules: DiskRules) =>
    withRecordedDisks(async ({ run, supervisor, disks, breakpoints, events }) => {
      supervisor.bind(folder, '/test')
      const count = async () => (await run('a', `exec /test/counter ${argv}`)).match(/\d+/g)!.map(Number)
      await count()
      const syncs = events.filter((event) => event.type === 'sync')
      const atRest = events.findLast((event) => event.type === 'unsynced')!
      for (const [index, { changes }] of [...[...syncs, atRest].entries()].slice(-5))
        for (const state of listDiskStates(changes, true)) {
          const keeps = { a: state.keeps }
          await run('a', 'find . -mindepth 1 -delete; sync')
          await breakpoints.set(['a'], {
            action: 'power-failure',
            call: 'sync-end',
            nth: index + 1,
            keeps,
          })
          const acknowledged = (await count()).at(-1)!
          await breakpoints.clear(['power-failure'])
          await disks.loseUnsynced(['a'], keeps)
          if ((await count())[0]! < acknowledged) return true
        }
      return false
    }, rules)

  const styles = ['append', 'dsync', 'rename', 'mmap', 'header', 'folder']

  test.each(styles)('lose a value only if the program leaves out a sync: %s', async (style) => {
    expect(await losesValue(`${style} correct`, 'posix')).toBe(false)
    expect(await losesValue(`${style} correct`, 'ext4')).toBe(false)
    expect(await losesValue(`${style} broken`, 'ext4')).toBe(true)
  })
})

const SQLITE = `python3 -c "
import sqlite3
db = sqlite3.connect('db', isolation_level=None)
db.executescript('create table if not exists t(x); insert into t values (0)')
n, = db.execute('select max(x) from t').fetchone()
db.execute('insert into t values (?)', (n + 1,))
open('count', 'w').write(str(db.execute('select max(x) from t').fetchone()[0]))"`

test.each([
  ['a rename', 'echo call >>log; n=$(cat count); echo $((n + 1)) >new$$; mv new$$ count', /removing count/],
  ['a file that is opened before the check', ': >>count; n=$(cat count); echo $((n + 1)) >count', /removing count 2/],
  ['SQLite, after an earlier write', SQLITE, /locking db/],
])('a hold before a recorded change or lock of a file shows a lost update with %s', (_, update, place) =>
  withRecordedDisks(async ({ run, events, breakpoints, clock }) => {
    const add = `cd /tmp; ${update}`
    const reset = () => run('b', 'rm -f /tmp/db; echo 0 >/tmp/count')
    await reset()
    events.length = 0
    await run('b', add)
    const recorded = { events: events.map((one) => ({ ...one, at: 1 })), calls: [{ endS: 1 }], fromS: 0, untilS: 2 }
    const counts = new Set<string>()
    for (const point of hold.listPoints!(recorded as unknown as RecordedRun).filter((one) => place.test(one.place))) {
      await reset()
      await breakpoints.set(['b'], { ...Object(point.plan), action: 'hold' })
      const held = run('b', add)
      await sleep(clock, seconds(1))
      await run('b', add)
      await breakpoints.clear(['hold'])
      await held
      counts.add(await run('b', 'cat /tmp/count'))
    }
    expect(counts).toContain('1')
  }),
)
