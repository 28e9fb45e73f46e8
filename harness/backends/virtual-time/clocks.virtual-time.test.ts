import { expect, test } from 'vitest'
import { seconds, sleep } from '../../base/clock.ts'
import { createSupervisedClocks } from './clocks.ts'
import { type TestNodes, withTwoNodes } from './testing/two-nodes.ts'

const START_S = Date.UTC(2030, 0, 1) / 1000

/** How many seconds the clock that a process reads is ahead. */
const measureOffset = async ({ run, clock }: TestNodes, node: 'a' | 'b'): Promise<number> =>
  Math.round(Number(await run(node, 'date +%s.%N')) - START_S - clock.now() / 1e9)

test('a jump and a drift add up on their node only, until they are cleared', () =>
  withTwoNodes(async (nodes) => {
    const clocks = createSupervisedClocks(nodes)
    await clocks.set(['b'], { kind: 'jump', ms: -60_000 })
    await clocks.set(['b'], { kind: 'drift', ppm: 100_000 })
    await sleep(nodes.clock, seconds(100))
    expect(await measureOffset(nodes, 'a')).toBeCloseTo(0)
    expect(await measureOffset(nodes, 'b')).toBe(-50)
    const [reading] = (await clocks.read(['b'])).b!
    expect(reading!.offsetMs).toBeCloseTo(reading!.wantedMs, 1)
    await clocks.clear('jump')
    expect(await measureOffset(nodes, 'b')).toBe(10)
    await clocks.clear('drift')
    expect(await measureOffset(nodes, 'b')).toBeCloseTo(0)
  }))

test('a strobing clock is wrong in every other period', () =>
  withTwoNodes(async (nodes) => {
    await createSupervisedClocks(nodes).set(['a'], { kind: 'strobe', ms: 5000, periodMs: 1000 })
    for (const expected of [5, 0, 5]) {
      expect(await measureOffset(nodes, 'a')).toBeCloseTo(expected)
      await sleep(nodes.clock, seconds(1))
    }
  }))

test('a skew of the monotonic clock is refused', () =>
  withTwoNodes(async (nodes) => {
    const set = createSupervisedClocks(nodes).set(['a'], { kind: 'jump', ms: 1 }, { monotonic: true })
    await expect(set).rejects.toThrow('only the wall clock')
  }))
