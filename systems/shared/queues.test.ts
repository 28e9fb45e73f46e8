import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { Cluster, QueueCall } from '../../harness/index.ts'
import { MalformedAnswer } from '../../harness/index.ts'
import { adaptQueue } from './queues.ts'

const never = new AbortController().signal
const dequeue: QueueCall = { f: 'dequeue', value: null }

/** A fake queue with these messages, plus `held` messages that are delivered but unacknowledged. */
const queueOf = (texts: string[], held = 0) => {
  const acknowledged: string[] = []
  const perform = adaptQueue({} as Cluster, {
    enqueue: async (element) => texts.push(String(element)),
    receive: async () => {
      const text = texts.shift()
      return text === undefined ? text : { text, acknowledge: () => acknowledged.push(text) }
    },
    count: async () => texts.length + held,
  })
  return { acknowledged, perform }
}

describe('a dequeue', () => {
  it('acknowledges the message that it returns', async () => {
    const { acknowledged, perform } = queueOf(['7'])
    expect(await perform(dequeue, never)).toBe(7)
    expect(acknowledged).toEqual(['7'])
  })

  it('does not acknowledge a malformed message', async () => {
    const { acknowledged, perform } = queueOf(['x'])
    await expect(perform(dequeue, never)).rejects.toThrow(MalformedAnswer)
    expect(acknowledged).toEqual([])
  })

  it('reports an empty queue only if no message is unacknowledged', async () => {
    expect(await queueOf([]).perform(dequeue, never)).toBeNull()
    await expect(queueOf([], 2).perform(dequeue, never)).rejects.toThrow('not acknowledged: 2')
  })

  it('gives up on unacknowledged messages 45 s after the last delivery', async () => {
    const clock = vi.spyOn(performance, 'now')
    onTestFinished(() => clock.mockRestore())
    const texts: string[] = []
    const { perform } = queueOf(texts, 1)
    const dequeueAt = (seconds: number) => {
      clock.mockReturnValue(seconds * 1000)
      return perform(dequeue, never)
    }
    await expect(dequeueAt(0)).rejects.toThrow('not acknowledged')
    texts.push('7')
    expect(await dequeueAt(30)).toBe(7)
    await expect(dequeueAt(50)).rejects.toThrow('not acknowledged')
    expect(await dequeueAt(96)).toBeNull()
  })
})
