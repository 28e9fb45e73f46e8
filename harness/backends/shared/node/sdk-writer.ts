/** Implements `World.assert` for a program that runs as a real process. It writes the records of an Antithesis SDK. */
import { appendFileSync } from 'node:fs'
import type { Assertions } from '../../../plugin/assertions.ts'
import { createAssertions, formatDetails, ignoredAssertions } from './assertions.ts'

export const SDK_VARIABLE = 'ANTITHESIS_SDK_LOCAL_OUTPUT'

/** Writes each result of an assertion only once, as the SDKs do. Without a file, assertions are ignored. */
export const createSdkAssertions = (path = process.env[SDK_VARIABLE]): Assertions => {
  if (!path) return ignoredAssertions
  const writeOnce = (fields: object) => {
    const written = new Set<string>()
    return (message: string, given?: unknown): void => {
      if (written.has(message)) return
      written.add(message)
      const details = formatDetails(given)
      const record = { id: message, message, ...fields, details: details && JSON.parse(details) }
      appendFileSync(path, `${JSON.stringify({ antithesis_assert: record })}\n`)
    }
  }
  const held = { must_hit: true, hit: true, condition: true }
  return createAssertions({
    announce: writeOnce({ ...held, assert_type: 'sometimes', hit: false }),
    evaluate: writeOnce({ ...held, assert_type: 'always' }),
    reach: writeOnce({ ...held, assert_type: 'sometimes' }),
    fail: writeOnce({ assert_type: 'always', must_hit: false, hit: true, condition: false }),
  })
}
