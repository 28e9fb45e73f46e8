import { expect, test } from 'vitest'
import type { Exit } from '../../../checkers/shared/fault-events.ts'
import { ExitWatcher } from './exits.ts'
import type { DockerNode } from './node.ts'

test('a crash is reported even if the wait request was reset and the log cannot be read', async () => {
  let waits = 0
  const container = {
    wait: async () => {
      if (waits++ === 0) throw Object.assign(new Error('broken'), { code: 'ECONNRESET' })
      return { StatusCode: 3 }
    },
    inspect: async () => ({ State: { Running: false } }),
    logs: () => Promise.reject(new Error('no log')),
  }
  const node = { name: 'n1', engine: { getContainer: () => container } } as unknown as DockerNode
  const exits: Exit[] = []
  await new ExitWatcher().begin([node], (exit) => exits.push(exit)).flush!()
  expect(exits).toMatchObject([{ node: 'n1', exitCode: 3 }])
})
