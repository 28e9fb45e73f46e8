import { expect, test } from 'vitest'
import { seconds } from '../../clock.ts'
import { runSupervised } from './testing/supervised.ts'

test('a job sleeps for an hour of virtual time, and its output and exit code come back', async () => {
  const result = await runSupervised([
    'sh',
    '-c',
    'sleep 3600; date -u +%FT%R; echo no >&2; exit 3',
  ])
  expect(result).toMatchObject({ output: '2030-01-01T01:00\n', errors: 'no\n', exit: 3 })
  expect(result.ns).toBeGreaterThan(seconds(3600))
  expect(result.ns).toBeLessThan(seconds(3601))
})
