import { expect, test } from 'vitest'
import { realClock } from '../../../base/clock.ts'
import { random } from '../../../base/random.ts'
import type { Body, Message } from '../../../plugin/program.ts'
import type { ProgramNode } from './node.ts'
import { ErrorOutput } from './output.ts'
import { Router } from './router.ts'
import { createServices } from './services.ts'
import { decodeMessage, encodeMessage } from './wire.ts'

test('numbers pass through unchanged, even those that JavaScript cannot represent', () => {
  const line = '{"id":1,"src":"n0","dest":"n1","body":{"a":[9007199254740993,1.0,1e400,-2],"b":"\\"1.0"}}'
  expect(encodeMessage(decodeMessage(line) as Message, 1)).toBe(`${line}\n`)
})

test('only the beginning and the end of 100 MB on standard error are kept', () => {
  const output = new ErrorOutput()
  for (let nth = 0; nth < 1000; nth++) output.add(`${`${nth}`.padEnd(999)}\n`.repeat(100), 0)
  expect(output.text.length).toBeLessThan(13e6)
  expect([output.text.slice(0, 11), output.text.slice(-1000, -996)]).toEqual(['0.000000 0 ', '999 '])
})

test('the same seed drops the same messages, regardless of other message types on the link', async () => {
  const findArrived = async (seed: number, noise: number): Promise<unknown> => {
    const arrived: Body[] = []
    const node = {
      isReady: true,
      receive: ({ body }: Message) => void arrived.push(body),
    } as unknown as ProgramNode
    const clock = realClock()
    const router = new Router(
      new Map(Object.entries({ n0: node, n1: node })),
      { latency: 0, 'latency-dist': 'constant', 'init-ms': 1000 },
      random(seed),
      { clock, setAlarm: clock.after },
    )
    router.network.shape([{ from: 'n0', to: 'n1' }], { kind: 'loss', percent: 50 })
    for (let nth = 0; nth < 50; nth++)
      for (const type of ['copy', ...Array(noise).fill('noise')])
        router.sendFromNode({ src: 'n0', dest: 'n1', body: { type, nth } }, node)
    await expect.poll(() => arrived.length).toBeGreaterThan(0)
    return arrived.filter(({ type }) => type === 'copy')
  }
  expect(await findArrived(1, 3)).toEqual(await findArrived(1, 0))
  expect(await findArrived(2, 0)).not.toEqual(await findArrived(1, 0))
})

const connect = (dest: string) => {
  const service = createServices(random(1)).get(dest)!
  return (body: Body, src = 'n0') => service({ src, dest, body: { key: 'k', ...body } })!
}

test.each([
  ['lin-kv', { isFresh: true, isMonotonic: true, seesOwn: true }],
  ['seq-kv', { isFresh: false, isMonotonic: true, seesOwn: true }],
  ['lww-kv', { isFresh: false, isMonotonic: false, seesOwn: false }],
])('the service %s gives the guarantees of its consistency model, and no stronger ones', (name, expected) => {
  const ask = connect(name)
  const reads = Array.from({ length: 200 }, (_, value) => {
    ask({ type: 'write', value })
    return ['n0', 'n1'].map((node) => Number(ask({ type: 'read' }, node).value ?? -1))
  })
  expect({
    isFresh: reads.every(([, other], nth) => other === nth),
    isMonotonic: reads.every(([, other], nth) => other! >= (reads[nth - 1]?.[1] ?? -1)),
    seesOwn: reads.every(([own], nth) => own === nth),
  }).toEqual(expected)
})

test('a compare-and-set compares whole values, and creates a key on request', () => {
  const ask = connect('lin-kv')
  expect(ask({ type: 'cas', from: 1, to: 2 }).code).toBe(20)
  expect(ask({ type: 'cas', to: { a: 1, b: 2 }, create_if_not_exists: true }).type).toBe('cas_ok')
  expect(ask({ type: 'cas', from: { a: 1 }, to: 3 }).code).toBe(22)
  expect(ask({ type: 'cas', from: { b: 2, a: 1 }, to: 3 }).type).toBe('cas_ok')
})
