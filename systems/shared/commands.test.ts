import { expect, it } from 'vitest'
import { type Cluster, type CommandCall, DefiniteError, type Json } from '../../harness/index.ts'
import { createCommandClient } from './commands.ts'

const never = new AbortController().signal

const openOn = (cluster: Cluster, answer: Json) => {
  const sent: Json[] = []
  const client = createCommandClient({ cluster }, { close: () => {} }, async (command) => {
    sent.push(command)
    return answer
  })
  const command = (value: CommandCall['value']) => client.invoke({ f: 'command', value }, never)
  return { sent, command }
}

it('substitutes a saved response into the commands of other clients', async () => {
  const cluster = {} as Cluster
  const first = openOn(cluster, { rows: [['7', 7]] })
  const second = openOn(cluster, null)
  await first.command({ send: 'ask', as: 'it' })
  await second.command({ send: { text: 'a {{it.rows.0.0}} b', value: ['{{it.rows.0.1}}'] } })
  expect(second.sent).toEqual([{ text: 'a 7 b', value: [7] }])
})

it('sends nothing if a placeholder refers to an unknown response', async () => {
  const { sent, command } = openOn({} as Cluster, null)
  await expect(command({ send: '{{it.rows}}' })).rejects.toThrow(DefiniteError)
  expect(sent).toEqual([])
})
