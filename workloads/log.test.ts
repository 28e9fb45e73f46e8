import { expect, test } from 'vitest'
import { seconds } from '../harness/base/clock.ts'
import { type Generator, type LogCall, random } from '../harness/index.ts'
import { phases, timeLimit } from '../harness/run/generators/index.ts'
import { simulate } from '../harness/run/simulate-calls.ts'
import workload from './log.ts'

type Fault = 'none' | 'loses' | 'skips' | 'hangs' | 'forgets'

/**
 * An in-memory log with an optional bug. The bug `forgets` ignores every offset commit; the other bugs affect one call
 * in fifty.
 */
class Log {
  private readonly partitions: number[][] = [[], []]
  private readonly positions = new Map<number, Map<number, number>>()
  private readonly committed = new Map([0, 1].map((partition) => [partition, 0]))

  constructor(private readonly fault: Fault) {}

  invoke(call: LogCall, client: number, nth: number) {
    const isFaultyCall = nth % 50 === 49
    if (this.fault === 'hangs' && isFaultyCall) return { afterMs: 2000 }
    if (call.f === 'assign') this.positions.set(client, new Map(call.value))
    if (call.f === 'subscribe') this.positions.set(client, new Map(this.committed))
    if (call.f === 'commit' && this.fault !== 'forgets')
      for (const [partition, next] of call.value) this.committed.set(partition, next)
    if (call.f === 'send') {
      const [[, partition, message]] = call.value
      if (this.fault !== 'loses' || !isFaultyCall) this.partitions[partition]!.push(message as number)
    }
    if (call.f !== 'poll') return { afterMs: 5 }
    return { afterMs: 5, value: [['poll', this.poll(client, isFaultyCall)]] as const }
  }

  private poll(client: number, isFaultyCall: boolean) {
    const clientPositions = this.positions.get(client) ?? new Map<number, number>()
    const polled = [...clientPositions].map(([partition, from]) => {
      const start = this.fault === 'skips' && isFaultyCall ? from + 1 : from
      const messages = this.partitions[partition]!.slice(start, start + 20)
      clientPositions.set(partition, start + messages.length)
      return [partition, messages.map((message, at) => [start + at, message] as const)] as const
    })
    return Object.fromEntries(polled)
  }
}

const runAndCheck = async (fault: Fault) => {
  const plan = workload.plan({
    random: random(1),
    threads: 3,
    options: { partitions: 2, commits: true, 'read-ms': 20000 },
    claimed: 'eventual',
    level: 'exactly-once',
  })
  const log = new Log(fault)
  const history = await simulate<LogCall>({
    generator: phases(timeLimit(seconds(5), plan.generator as Generator<LogCall>), plan.final as Generator<LogCall>),
    safe: workload.safe,
    invoke: (call, client, nth) => log.invoke(call, client, nth),
  })
  return plan.checkers.log!(history, { exceeded: () => undefined })
}

test('a correct log is valid, even if calls hang', async () => {
  expect(await runAndCheck('none')).toMatchObject({ valid: true })
  expect(await runAndCheck('hangs')).toMatchObject({ valid: true })
})

test('a lost offset commit, a lost message and a skipped message are violations', async () => {
  expect(await runAndCheck('forgets')).toMatchObject({ anomalies: [{ type: 'lost-commit' }] })
  expect(await runAndCheck('loses')).toMatchObject({ anomalies: [{ type: 'lost-write' }] })
  expect(await runAndCheck('skips')).toMatchObject({ valid: false })
})
