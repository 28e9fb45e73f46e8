import { expect, test } from 'vitest'
import { blamesSandbox } from './sandbox-crashes.ts'

const withheld = ['_', 'TERM', 'USER']

test.each([
  "KeyError: 'USER'",
  'OSError: [Errno 38] Function not implemented',
  'OSError: [Errno 99] Cannot assign requested address',
  'Error: connect ECONNREFUSED 127.0.0.1:6379',
  'java.nio.file.NoSuchFileException: ../settings',
])('the sandbox may have caused the crash "%s"', (message) => {
  expect(blamesSandbox(message, withheld)).toBe(true)
})

test.each([
  "KeyError: 'user'",
  'ended with SIGTERM',
  'for _ in range(n): NotImplementedError',
  "No such file or directory: '/schism/data/n0/log'",
])('the crash "%s" is the fault of the program', (message) => {
  expect(blamesSandbox(message, withheld)).toBe(false)
})
