import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withTempFolder } from '../../base/temp-folder.ts'
import { describeDivergence } from './divergence.ts'

const inject = (more: object) => ({ index: 0, f: 'mine', value: { phase: 'inject', planned: { ms: 1 }, ...more } })

const compare = (...events: object[]) =>
  withTempFolder(async (parent) => {
    const [from, folder] = events.map((event, nth) => {
      mkdirSync(join(parent, `${nth}`))
      writeFileSync(join(parent, `${nth}/history.jsonl`), `${JSON.stringify(event)}\n`)
      return join(parent, `${nth}`)
    })
    return describeDivergence(from, { folder })
  })

test('a replay is exact if it only adds the effects of a fault', async () => {
  const effects = { onlyDelays: true, atRequest: 'GET /{id}' }
  expect(await compare(inject({}), inject({ effects }))).toBeUndefined()
  expect(await compare(inject({}), inject({ planned: { ms: 2 }, effects }))).toMatch('from event 0 on')
  expect(await compare(inject({ effects: {} }), inject({ effects }))).toMatch('from event 0 on')
})
