/**
 * `logs/assertions.json`: the assertions that a run was expected to reach. Failed assertions are in the history
 * instead.
 */
import { join } from 'node:path'
import { z } from 'zod'
import { tryOr } from '../../checkers/core/try-or.ts'
import { readRegularFile } from '../regular-file.ts'

export const ASSERTIONS_FILE = 'assertions.json'

const expectedAssertion = z.object({
  message: z.string(),
  isReached: z.boolean(),
  /** When a `sometimes` or `reachable` assertion was first reached, in ms since the clients started. */
  atMs: z.number().exactOptional(),
})
export type ExpectedAssertion = Readonly<z.infer<typeof expectedAssertion>>

/** Reads the file in a run's `logs` folder. It only guides hunts, so a missing or damaged file gives an empty list. */
export const readExpectedAssertions = (logs: string): readonly ExpectedAssertion[] =>
  tryOr([], () => {
    const text = readRegularFile(join(logs, ASSERTIONS_FILE), { maxBytes: 2 ** 24 }).toString()
    return z.array(expectedAssertion).parse(JSON.parse(text))
  })
