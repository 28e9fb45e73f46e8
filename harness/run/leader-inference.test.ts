import { expect, test } from 'vitest'
import { random } from '../base/random.ts'
import { LeaderInference } from './leader-inference.ts'

type Sent = readonly [from: string, to: string, isUnprompted?: boolean]

const NODES = ['a', 'b', 'c']
const TICK_NS = 50e6

/** Returns a function that plays some ticks of traffic, and returns the leader after each. */
const watch = (nodes = NODES) => {
  const inference = new LeaderInference(nodes)
  const totals = inference.links.map(() => ({ messages: 0, unprompted: 0 }))
  let [now, lastWriteAt] = [0, -1]
  return (ticks: number, send: (tick: number) => readonly Sent[], { hasWrites = true } = {}) =>
    Array.from({ length: ticks }, (_, tick) => {
      for (const [from, to, isUnprompted = false] of send(tick)) {
        const total = totals[inference.links.findIndex((link) => link.from === from && link.to === to)]!
        total.messages++
        total.unprompted += Number(isUnprompted)
      }
      if (hasWrites) lastWriteAt = now
      now += TICK_NS
      inference.update(structuredClone(totals), now, lastWriteAt)
      return inference.leader
    })
}

const ask = (from: string, others: readonly string[], isUnprompted = true): readonly Sent[] =>
  others.flatMap((to): Sent[] => [
    [from, to, isUnprompted],
    [to, from],
  ])

test.each([2, 20])('the node that sends heartbeats every %i ticks leads, also between them', (period) => {
  const leaders = watch()(200, (tick) => (tick % period === 0 ? ask('b', ['a', 'c']) : []))
  expect(new Set(leaders.slice(80))).toEqual(new Set(['b']))
})

test('the node that followers poll leads', () => {
  expect(watch()(40, () => [...ask('a', ['c']), ...ask('b', ['c'])]).at(-1)).toBe('c')
})

test.each(['b', 'c'])('of two nodes that are left, %s leads from its first write on', (next) => {
  const play = watch()
  play(40, () => ask('a', ['b', 'c']))
  expect(new Set(play(20, () => []))).toEqual(new Set(['a']))
  const other = next === 'b' ? 'c' : 'b'
  expect(new Set(play(20, () => ask(next, [other]), { hasWrites: false }))).toEqual(new Set(['a']))
  expect(new Set(play(20, () => ask(next, [other])))).toEqual(new Set([next]))
})

test('without any write, a candidate leads once the old leader has followed it for a second', () => {
  const play = watch()
  play(40, () => ask('a', ['b', 'c']))
  const mute = play(60, () => [...ask('b', ['c']), ['b', 'a', true]], { hasWrites: false })
  const following = play(25, () => ask('b', ['a', 'c']), { hasWrites: false })
  expect([mute.at(-1), following[15], following.at(-1)]).toEqual(['a', 'a', 'b'])
})

test('a write of the returning leader does not confirm the candidate that has lost meanwhile', () => {
  const play = watch()
  play(40, () => ask('a', ['b', 'c']))
  play(40, () => ask('b', ['c']), { hasWrites: false })
  expect(new Set(play(20, () => ask('a', ['b', 'c'])))).toEqual(new Set(['a']))
})

test('a lost election of a returning node changes nothing', () => {
  const play = watch()
  play(40, () => ask('a', ['b', 'c']))
  const leaders = play(20, (tick) => [...ask('a', ['b', 'c']), ...(tick === 5 ? ask('c', ['a', 'b']) : [])])
  expect(new Set(leaders)).toEqual(new Set(['a']))
})

test.each([[NODES], [[...NODES, 'd', 'e']]])(
  '%j have no leader if each coordinates the calls that it gets',
  (nodes) => {
    const chance = random(1)
    const leaders = watch(nodes)(2000, () => {
      const node = chance.pick(nodes)
      return ask(
        node,
        nodes.filter((other) => other !== node),
        false,
      )
    })
    expect(leaders.at(-1)).toBeUndefined()
  },
)
