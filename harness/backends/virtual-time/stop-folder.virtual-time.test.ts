import { expect, test } from 'vitest'
import { runShell } from './stop-folder.ts'

test('an interrupt ends the shell of --stop-at', async () => {
  expect(await runShell('exec sleep 10', '/', AbortSignal.timeout(50))).toBe(1)
})
