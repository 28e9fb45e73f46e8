/** Disk faults and breakpoints, by their effect on programs. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { seconds, sleep } from '../../base/clock.ts'
import { createSupervisedFaults, type SupervisedFaults } from './faults.ts'
import type { DiskRules } from './nodes.ts'
import { ensureCases } from './testing/cases.ts'
import { type TestNodes, withTwoNodes } from './testing/two-nodes.ts'

type Nodes = TestNodes & Required<SupervisedFaults>

let cases: string
beforeAll(async () => {
  cases = await ensureCases()
}, 60_000)

/** Each script runs in the data folder of its node. */
const withDisks = <T>(work: (nodes: Nodes) => Promise<T>, rules: DiskRules = 'ext4'): Promise<T> =>
  withTwoNodes(async (nodes) => {
    const options = { needs: { any: ['volume'] as const }, seed: 1 }
    const faults = createSupervisedFaults(nodes, { ...options, locateData: (name) => `/${name}` })
    nodes.supervisor.bind(cases, '/cases')
    await nodes.run('a', 'mkdir /a /b')
    const run: Nodes['run'] = (node, script) => nodes.run(node, `cd /${node}; ${script}`)
    return work({ ...nodes, ...(faults as Required<SupervisedFaults>), run })
  }, rules)

/**
 * Returns the different results of a script after a power failure that follows another script.
 * @param possible how many there can be; the rounds end when all have occurred
 */
const listOutcomes = (before: string, after: string, rounds = 30, rules?: DiskRules, possible = Infinity) =>
  withDisks(async ({ run, disks }) => {
    const outcomes = new Set<string>()
    const prepare = `rm -rf ./*; sync; { ${before}; } >/dev/null 2>&1`
    await run('a', prepare)
    for (let round = 1; round <= rounds && outcomes.size < possible; round++) {
      await disks.loseUnsynced(['a'])
      // A shell costs more than its script, so this one also prepares the next round.
      outcomes.add(await run('a', round < rounds ? `${after}; ${prepare}` : after))
    }
    return [...outcomes].toSorted()
  }, rules)

describe('a power failure', () => {
  const folder = mkdtempSync(join(tmpdir(), 'schism-counter-'))
  const source = join(import.meta.dirname, 'testing/counter.c')
  beforeAll(() => void execFileSync('cc', ['-w', '-o', join(folder, 'counter'), source]))
  afterAll(() => rmSync(folder, { recursive: true }))

  /** Cuts the power before each of the program's writes, syncs and replies, and after its end. */
  const countLosses = (argv: string, rules: DiskRules, passes = 1) =>
    withDisks(async ({ run, supervisor, disks, breakpoints }) => {
      supervisor.bind(folder, '/test')
      let [acknowledged, losses] = [0, 0]
      // A failure decides by chance what survives, so a search for a loss tries again.
      const calls = Array.from({ length: passes }, () => ['write', 'fsync', 'send'] as const).flat()
      for (const call of calls)
        for (let nth = 1; nth <= 7 && losses === 0; nth++) {
          await breakpoints.set(['a'], { action: 'power-failure', call, nth })
          const values = (await run('a', `exec /test/counter ${argv}`)).match(/\d+/g)?.map(Number)
          await disks.loseUnsynced(['a'])
          if (values === undefined) continue
          if (values[0]! < acknowledged) losses++
          acknowledged = values.at(-1)!
          // The program has reached its end, so it has no later call.
          if (values.length === 5) break
        }
      expect(acknowledged + losses).toBeGreaterThan(0)
      return losses
    }, rules)

  const styles = 'append dsync overwrite rename mmap unlink header folder fallocate aio'.split(' ')

  test.each(styles)('loses an acknowledged value only if the program leaves out a sync: %s', async (style) => {
    expect(await countLosses(`${style} correct`, 'posix')).toBe(0)
    expect(await countLosses(`${style} correct`, 'ext4')).toBe(0)
    expect(await countLosses(`${style} broken`, 'ext4', 10)).toBeGreaterThan(0)
  })

  test('loses a file whose folder was never synced only by the rules of POSIX', async () => {
    expect(await countLosses('name correct', 'posix')).toBe(0)
    expect(await countLosses('name broken', 'posix', 10)).toBeGreaterThan(0)
    expect(await countLosses('name broken', 'ext4')).toBe(0)
  })

  test('changes the boot ID of its node only', () =>
    withDisks(async ({ run, disks }) => {
      const read = (node: 'a' | 'b') => run(node, 'cat /proc/sys/kernel/random/boot_id')
      const [a, b] = [await read('a'), await read('b')]
      expect(await read('a')).toBe(a)
      await disks.loseUnsynced(['a'])
      expect(await read('a')).not.toBe(a)
      expect(await read('b')).toBe(b)
    }))

  test('keeps any combination of the pages of a file', async () => {
    const put = (page: number) => `printf ${page} | dd of=f bs=4096 seek=${page} conv=notrunc status=none`
    const write = `truncate -s 12288 f; sync f; ${[0, 1, 2].map(put).join('; ')}`
    const outcomes = await listOutcomes(write, "tr -d '\\0' <f", 150, 'ext4', 8)
    expect(outcomes).toEqual(['', '0', '01', '012', '02', '1', '12', '2'])
  })

  test('leaves a hole in an appended file, or an empty file after a rename, only by the rules of POSIX', async () => {
    const append = 'echo >f; sync; head -c 9000 /dev/urandom | tr "\\0" x >>f'
    const countHoles = "tr -dc '\\0' <f | head -c 1 | wc -c"
    expect(await listOutcomes(append, countHoles, 20, 'posix', 2)).toEqual(['0', '1'])
    expect(await listOutcomes(append, countHoles, 20)).toEqual(['0'])
    const replace = 'echo old >f; sync; echo new >g; mv g f; sync .'
    expect(await listOutcomes(replace, 'cat f', 20, 'posix', 3)).toContain('')
  })

  test.each(['ext4', 'posix'] as const)(
    'can undo changes of folders and links, and never loses a synced file (%s)',
    async (rules) => {
      const before =
        'mkdir -p a/b; echo x >a/b/f; ln -s a l; sync; mkdir c; mv a/b c; rmdir a; rm l; ln c/b/f g; mv c d'
      const outcomes = await listOutcomes(before, 'echo $(find . | sort) $(cat */b/f | sort -u)', 30, rules)
      expect(outcomes).toContain('. ./a ./a/b ./a/b/f ./l x')
      expect(outcomes.length).toBeGreaterThan(3)
      expect(outcomes.filter((one) => !one.endsWith(' x') || one.includes('schism'))).toEqual([])
    },
  )

  test('keeps a write, loses it, or tears it between two sectors', async () => {
    const write = "printf '%100s' >f; sync f; printf '%700s' >>f"
    expect(await listOutcomes(write, 'wc -c <f', 60)).toEqual(['100', '512', '800'])
  })

  test('can leave a file that was overwritten without a sync empty', async () => {
    const outcomes = await listOutcomes('echo old >f; sync; echo new >f', 'cat f', 60, 'ext4', 3)
    expect(outcomes).toEqual(['', 'new', 'old'])
  })

  test('leaves the old or the new content after a rename, as ext4 does', async () => {
    const outcomes = await listOutcomes('echo old >f; sync; echo new >g; mv g f', 'cat f')
    expect(outcomes).toEqual(['new', 'old'])
  })

  test('can undo each call that changes a file or its name', async () => {
    const change = 'for n in 1 2 3 4 5 6; do echo old$n >$n; done; sync; /cases solo change_files_by_each_call'
    const outcomes = await listOutcomes(change, "grep -a '' * | tr '\\n\\0' ' _'", 20)
    expect(outcomes).toContain('1:old1 2:old2 3:old3 4:old4 5:old5 6:old6')
    expect(outcomes.length).toBeGreaterThan(1)
  })

  test.each([
    ['a write that is 30 s old', 'echo x >f; sleep 31', 'cat f'],
    ['a file outside the data folder', 'echo x >/tmp/f', 'cat /tmp/f'],
  ])('keeps %s', async (_, before, after) => {
    expect(await listOutcomes(before, after, 3)).toEqual(['x'])
  })

  test('is not confirmed if the data folder is a symbolic link, behind which no write is recorded', () =>
    withDisks(async ({ run, disks }) => {
      await run('a', 'cd /; rmdir a; ln -s b a')
      expect(await disks.loseUnsynced(['a'])).toMatchObject([{ lostUnsynced: false }])
    }))

  test('spares other nodes, and reports what it has lost', () =>
    withDisks(async ({ run, disks }) => {
      await Promise.all([run('a', 'echo x >f'), run('b', 'echo x >f')])
      const [loss] = await disks.loseUnsynced(['a'])
      expect(loss).toMatchObject({ lostUnsynced: true, keptSynced: true })
      expect(loss!.bytesBack).toBe(2 - Number(await run('a', 'cat f 2>/dev/null | wc -c')))
      expect(await run('b', 'cat f')).toBe('x')
    }))
})

const APPEND = 'echo abc | dd of=f oflag=append conv=notrunc status=none'

test('calls on files work as usual while their changes are recorded', () =>
  withDisks(async ({ run }) => {
    for (const subject of ['names.c', 'files.c', 'bulk.c', 'waits.c'])
      expect(await run('a', `/cases virtual ${subject}`)).toBe('')
  }))

test('the oldest changes become durable when there are too many to keep', async () => {
  const flood = 'echo x >first; for n in $(seq 1100); do echo >$n; done'
  expect(await listOutcomes(flood, 'cat first', 3)).toEqual(['x'])
})

test('a full disk accepts new bytes only where the node has freed some', () =>
  withDisks(async ({ run, disks }) => {
    await run('a', 'echo abc >old')
    await disks.fill(['a'])
    expect([await disks.probe('a'), await disks.probe('b')]).toEqual(['ENOSPC', 'written'])
    expect(await run('a', APPEND)).toContain('No space left')
    expect(await run('a', `rm old; ${APPEND}`)).toBe('')
    expect(await run('a', APPEND)).toContain('No space left')
    await disks.empty()
    expect(await run('a', `${APPEND}; cat f`)).toBe('abc\nabc')
  }))

test('a failing disk refuses reads, writes and syncs until it is repaired', () =>
  withDisks(async ({ run, disks }) => {
    await run('a', 'echo x >f; sync f')
    await disks.fail(['a'])
    expect(await disks.probe('a')).toBe('EIO')
    const errors = await run('a', `cat f; ${APPEND}; sync f; rm f`)
    expect(errors.match(/Input\/output error/g)).toHaveLength(4)
    await disks.repair(['a'])
    expect(await run('a', 'cat f')).toBe('x')
  }))

test('a stalled disk holds a write until it is released', () =>
  withDisks(async ({ run, disks, clock }) => {
    await disks.stall(['a'])
    expect(await disks.probe('a')).toBe('waits')
    clock.after(seconds(60), () => void disks.release())
    expect(await run('a', 'echo x >f; cat f')).toBe('x')
    expect(clock.now() / 1e9).toBeCloseTo(60, 1)
  }))

test('a slow disk delays syncs by their size, but not writes', () =>
  withDisks(async ({ run, disks, clock }) => {
    await disks.throttle(['a'], 16_384)
    expect(await disks.writeRate('a', 65_536)).toBe(16_384)
    await run('a', 'head -c 65536 /dev/zero >f')
    expect(clock.now() / 1e9).toBeCloseTo(0, 1)
    await run('a', 'sync f')
    expect(clock.now() / 1e9).toBeCloseTo(4, 1)
    await disks.unthrottle()
    await run('a', 'head -c 65536 /dev/zero >f; sync f')
    expect(clock.now() / 1e9).toBeCloseTo(4, 1)
  }))

test.each([
  ['write', '1 2 SIGKILL', '1 2'],
  ['fsync', '1 2 SIGKILL', '1 2 3'],
  ['send', '1 2 SIGKILL', '1 2 3'],
] as const)('a node crashes just before its third %s', (call, printed, stored) =>
  withDisks(async ({ run, breakpoints }) => {
    await breakpoints.set(['a'], { action: 'crash', call, nth: 3 })
    const loop = 'for i in 1 2 3 4; do printf "$i " >>f; sync f; printf "$i "; done'
    expect(await run('a', loop)).toBe(printed)
    expect(await breakpoints.read('a')).toEqual({
      breakpoint: { action: 'crash', call, nth: 3 },
      calls: 3,
      thread: expect.any(Number),
      ...(call !== 'send' && { file: 'f' }),
    })
    expect(await run('a', 'cat f')).toBe(stored)
  }),
)

test('a held thread waits while the others go on', () =>
  withDisks(async ({ run, breakpoints, clock }) => {
    const race = '(echo first >f; echo first) & sleep 1; echo second; wait'
    expect(await run('a', race)).toBe('first\nsecond')
    await breakpoints.set(['a'], { action: 'hold', call: 'write', nth: 1 })
    const output = run('a', race)
    await sleep(clock, seconds(5))
    await breakpoints.clear(['hold'])
    expect(await output).toBe('second\nfirst')
  }))

test.each(['write', 'fsync'] as const)('a breakpoint at a %s names its file', (call) =>
  withDisks(async ({ run, breakpoints }) => {
    await breakpoints.set(['a'], { action: 'fail', call, nth: 2 })
    await run('a', 'for name in first second third; do echo text >$name; sync $name; done')
    expect((await breakpoints.read('a')).file).toBe('second')
  }),
)

test('/dev/shm is another device, so that no program takes its data folder for memory', () =>
  withTwoNodes(async ({ run }) => {
    expect(await run('a', 'stat -c %d /tmp /dev/shm')).toBe('1\n2')
  }))
