import { describe, expect, test } from 'vitest'
import { readVariables } from './dotenv.ts'

const read = (text: string) => readVariables(text, (name) => ({ SHELL_VAR: 'shell' })[name])

describe('an env file', () => {
  test.each([
    ['A=1', { A: '1' }],
    ['  export A = 1  ', { A: '1' }],
    ['A: 1\n\n# B=2\nC=3', { A: '1', C: '3' }],
    ['A=\nB=2', { A: '', B: '2' }],
    ['A=one two # comment', { A: 'one two' }],
    ['A=one#two', { A: 'one#two' }],
    ['A="one # two" # comment', { A: 'one # two' }],
    ["A='$SHELL_VAR \\n'", { A: '$SHELL_VAR \\n' }],
    ["A='it\\'s'", { A: "it's" }],
    ['A="a\\nb\\t\\"c\\""', { A: 'a\nb\t"c"' }],
    ['A="two\nlines"\nB=2', { A: 'two\nlines', B: '2' }],
    [`A=$SHELL_VAR\nB=\${A}-\${NONE:-x}`, { A: 'shell', B: 'shell-x' }],
    ['A="\\$SHELL_VAR"\nB=$$A', { A: '$SHELL_VAR', B: '$A' }],
    ['A=pa$!s%w $1 $- $(date) end$', { A: 'pa$!s%w $1 $- $(date) end$' }],
    ['SHELL_VAR\nNONE\nA=1', { SHELL_VAR: 'shell', A: '1' }],
    ['A=1\r\nB=2\r\n', { A: '1', B: '2' }],
  ])('%j is parsed as %j', (text, values) => {
    expect(read(text)).toEqual(values)
  })

  test('interpolates its own variables in preference to the variables of earlier files', () => {
    const earlier = { HOST: 'localhost', PORT: '1' }
    const read = readVariables(`HOST=leader\nURL=\${HOST}:$PORT`, () => undefined, earlier)
    expect(read).toEqual({ HOST: 'leader', URL: 'leader:1' })
  })

  test.each([
    ['A=1\nB="open', /^line 2: the quote is not closed$/],
    ['A=1\n\n?=2', /^line 3: expected NAME=value, found "\?=…"/],
    [`A=\${B:?needed}`, /^line 1: variable B is not set: needed/],
  ])('%j is refused', (text, message) => {
    expect(() => read(text)).toThrow(message)
  })
})
