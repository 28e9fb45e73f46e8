import { expect, test } from 'vitest'
import { commands } from './commands.ts'
import { formatShortHelp } from './short-help.ts'

test.each(Object.entries(commands))('schism %s -h fits on one screen', async (_, load) => {
  const command = await load()
  const lines = formatShortHelp(command).split('\n')
  expect(command.common?.length ?? 0).toBeLessThanOrEqual(10)
  expect(lines.length).toBeLessThanOrEqual(32)
})
