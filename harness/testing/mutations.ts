/** For fuzz tests: damages a valid input, in its structure or in its text. */
import * as fc from 'fast-check'
import { edgeCaseEdits, edgeCaseValues, withEdits } from '../../checkers/testing/odd-values.ts'

const fragments = [
  '"',
  '\\',
  '{',
  '}',
  '[',
  ']',
  ',',
  ':',
  '\n',
  '\t',
  ' ',
  '#',
  '-',
  '=',
  '.',
  '/',
  '$',
  '*',
  '\u0000',
  '\u001b[2J',
  '\ud800',
  '\ufeff',
  '${',
  '&a ',
  '*a',
  '!!binary ',
  '<<: ',
  '0',
  '9'.repeat(25),
  '1e999',
  'null',
  '__proto__',
  'constructor',
  '['.repeat(2000),
]

const splice = fc.record({
  place: fc.nat(1_000_000),
  removed: fc.constantFrom(0, 0, 1, 2, 8, 60, Number.POSITIVE_INFINITY),
  inserted: fc.constantFrom('', '', ...fragments),
})

/** Generates copies of the text with one to three pieces removed, inserted or replaced. */
export const mutatedText = (text: string): fc.Arbitrary<string> =>
  fc.noBias(fc.array(splice, { minLength: 1, maxLength: 3 })).map((splices) =>
    splices.reduce((now, { place, removed, inserted }) => {
      const at = place % (now.length + 1)
      return now.slice(0, at) + inserted + now.slice(at + removed)
    }, text),
  )

/**
 * Generates serialized mutations of `data`. Most are syntactically valid, so they get past the parser.
 * @param more extra edge-case values for this format
 */
export const mutatedData = (
  data: unknown,
  more: readonly unknown[],
  format: (data: unknown) => string = JSON.stringify,
): fc.Arbitrary<string> =>
  fc.oneof(
    { weight: 3, arbitrary: edgeCaseEdits(more).map((edits) => format(withEdits(data, edits))) },
    { weight: 1, arbitrary: mutatedText(format(data)) },
  )

/** Generates command lines with one or two arguments replaced, damaged or added. The command name is kept. */
export const mutatedArgv = (
  [command, ...argv]: readonly string[],
  more: readonly string[],
): fc.Arbitrary<readonly string[]> => {
  const texts = edgeCaseValues.map((value) => (typeof value === 'string' ? value : JSON.stringify(value)))
  const change = fc.nat(argv.length).chain((place) =>
    fc.record({
      place: fc.constant(place),
      removed: fc.constantFrom(0, 1, 1, 1),
      word: fc.oneof(fc.constantFrom(...texts, ...more, ...argv), mutatedText(argv[place] ?? '')),
    }),
  )
  return fc.noBias(fc.array(change, { minLength: 1, maxLength: 2 })).map((changes) => [
    command!,
    ...changes
      .reduce((now, { place, removed, word }) => now.toSpliced(place, removed, word), argv)
      // The kernel cannot pass this character in an argument.
      .map((word) => word.replaceAll('\0', '')),
  ])
}
