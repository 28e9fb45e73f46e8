import { execa } from 'execa'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { interpolate } from './interpolate.ts'

const variables: Readonly<Record<string, string>> = { A: 'a', EMPTY: '', PORT: '6379' }

const filled = (text: string): string => interpolate(text, { value: (name) => variables[name], unset: () => {} })

/** The cases use % for $, so that they do not look like template literals. */
const dollars = (text: string): string => text.replaceAll('%', '$')

const expansions = [
  ['no variable', 'no variable'],
  ['%A and %{A}', 'a and a'],
  ['%%A and %%{A}', '%A and %{A}'],
  ['%{NONE:-default}', 'default'],
  ['%{EMPTY:-default}', 'default'],
  ['%{EMPTY-default}', ''],
  ['%{A:-default}', 'a'],
  ['%{NONE:-%{PORT}}:6379', '6379:6379'],
  ['%{NONE:-%{ALSO_NONE:-%{A}}b}', 'ab'],
  ['%{A:+other}', 'other'],
  ['%{EMPTY:+other}', ''],
  ['%{EMPTY+other}', 'other'],
  ['%{NONE+other}', ''],
  ['%{A?needed}', 'a'],
  ['%{A:-%{NONE:?needed}}', 'a'],
  ['%{NONE:+%{NONE:?needed}}', ''],
  ['%{NONE:-}', ''],
  ['%{NONE:-a:b-c}', 'a:b-c'],
  ['echo "{}"', 'echo "{}"'],
  ['costs 5%', 'costs 5%'],
  ['%(date) %1 %-', '%(date) %1 %-'],
  ['%{NONE:-node{1...4}/disk{0...3}}', 'node{1...4}/disk{0...3}'],
  ['%{A:-node{1...4}/disk{0...3}}!', 'a!'],
  ['%{NONE:-{"a":{"b":%{PORT}}}} {%A}', '{"a":{"b":6379}} {a}'],
  ['%{NONE:-a{b}', 'a{b'],
  ['%{NONE:-a}b}', 'ab}'],
] as const

describe('variables of a compose file', () => {
  test.each(expansions)('%s expands to %s', (text, value) => {
    expect(filled(dollars(text))).toBe(dollars(value))
  })

  test.each([
    ['%{NONE:?give me one}', /NONE is not set: give me one/],
    ['%{EMPTY:?}', /EMPTY is not set$/],
    ['%{A', /\$\{A is not closed/],
    ['%{A:-b', /\$\{A is not closed/],
    ['%{A.b}', /unexpected "\.b" in \$\{A\}/],
    ['%{}', /expected \$\{NAME\} or \$\$ at/],
  ])('%s is refused', (text, message) => {
    expect(() => filled(dollars(text))).toThrow(message)
  })

  test('unset variables without a default are reported', () => {
    const unset: string[] = []
    const value = interpolate(dollars('%NONE %{ALSO} %{A:-%UNUSED} %{THIRD:-3}'), {
      value: (name) => variables[name],
      unset: (name) => unset.push(name),
    })
    expect(value).toBe('  a 3')
    expect(unset).toEqual(['NONE', 'ALSO'])
  })

  test('random expressions expand as they do in bash', async () => {
    const samples = await fc.sample(expression, { numRuns: 300, seed: 7 })
    const script = samples.map((text) => `printf '%s\\n' "${text}"`).join('\n')
    const { stdout } = await execa('bash', ['-c', script], {
      env: variables,
      extendEnv: false,
      stripFinalNewline: false,
    })
    expect(samples.map(filled)).toEqual(stdout.split('\n').slice(0, -1))
  })
})

/** Generates literal text, variables (set, empty or unset) and nested defaults. */
const { expression } = fc.letrec<{ expression: string; piece: string }>((tie) => {
  const name = fc.constantFrom('A', 'EMPTY', 'PORT', 'NONE')
  const text = fc.stringMatching(/^[a-c0-2.:/ -]{0,4}$/)
  return {
    piece: fc.oneof(
      { maxDepth: 3 },
      text,
      name.map((one) => `$${one}`),
      name.map((one) => `\${${one}}`),
      fc
        .tuple(name, fc.constantFrom(':-', '-', ':+', '+'), tie('expression'))
        .map(([one, sign, other]) => `\${${one}${sign}${other}}`),
    ),
    expression: fc.array(tie('piece'), { maxLength: 3 }).map((pieces) => pieces.join('')),
  }
})
