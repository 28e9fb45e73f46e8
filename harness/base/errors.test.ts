import { expect, test } from 'vitest'
import { DefiniteError, Refused } from './errors.ts'
import { MalformedAnswer } from './malformed-answer.ts'

test("a client's errors keep their meaning if they come from another copy of schism", async () => {
  const [errors, answers] = ['./errors.ts?copy', './malformed-answer.ts?copy']
  const copy = { ...(await import(errors)), ...(await import(answers)) }
  expect(copy.Refused).not.toBe(Refused)
  class Aborted extends DefiniteError {}
  const classify = (error: unknown): boolean[] =>
    [DefiniteError, Refused, MalformedAnswer, Aborted].map((type) => error instanceof type)
  expect(classify(new copy.DefiniteError())).toEqual([true, false, false, false])
  expect(classify(new copy.Refused(1))).toEqual([true, true, false, false])
  expect(classify(new copy.MalformedAnswer(1, 'text'))).toEqual([false, false, true, false])
  expect(classify(new Aborted())).toEqual([true, false, false, true])
  expect(classify(null)).toEqual([false, false, false, false])
})
