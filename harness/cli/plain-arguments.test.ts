/** The reader of plain command lines must agree with yargs on every command line that it accepts. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { FIXED_SEED, readTestSeed } from '../../checkers/testing/runs.ts'
import { type Command, listOptions } from './command.ts'
import { loadCommands } from './commands.ts'
import { createParser } from './parser.ts'
import { parsePlainArguments } from './plain-arguments.ts'

const all = await loadCommands()

const parseWithYargs = async (command: Command, argv: readonly string[]): Promise<unknown> => {
  let parsed: unknown
  const run = async (args: unknown) => {
    parsed = args
    return []
  }
  const { signal } = new AbortController()
  await createParser(argv, { known: [{ ...command, run }], signal, done: () => {} }).parseAsync()
  return parsed
}

const messageOf = (error: unknown): string => (error as Error).message

const VALUES = ['1', '2', '010', '1e3', '5s', 'a', 'a b', 'a=b', 'a,b', 'a.b', '=a', '-', '-1', '']
const ODD = ['true', 'false', 'help', '"a"', "'a'", '--', '--no-json', '--a.b', '-m=a', '- a', '---']

const linesOf = (command: Command) => {
  const value = fc.constantFrom(...VALUES, ...VALUES, ...ODD)
  const options = Object.entries({ ...command.positional, ...listOptions(command) }).map(([name, option]) => {
    const given = option.type === 'choice' ? fc.oneof(fc.constantFrom(...option.choices), value) : value
    const short = option.alias?.length === 1 ? [`-${option.alias}`] : []
    const spelled = fc.constantFrom(`--${name}`, ...short)
    return fc.tuple(spelled, given, fc.nat(5)).map(([word, text, how]) => {
      if (how === 0) return [`${word}=${text}`]
      return how === 1 || option.type === 'flag' ? [word] : [word, text]
    })
  })
  const part = fc.oneof(
    fc.oneof(...options),
    value.map((word) => [word]),
  )
  const name = command.command.split(' ')[0]!
  return fc.array(part, { maxLength: 5 }).map((parts) => ({ command, argv: [name, ...parts.flat()] }))
}

test('the fast parser returns the same arguments as yargs for every command line that it accepts', async () => {
  let compared = 0
  // The lines of the fixed seed alone reach the count below.
  const sample = (seed: number) => fc.sample(fc.oneof(...all.map(linesOf)), { numRuns: 600, seed })
  const lines = [...(await sample(FIXED_SEED)), ...(await sample(readTestSeed()))]
  for (const { command, argv } of lines) {
    const plain = await (async () => parsePlainArguments(command, argv))().catch(messageOf)
    if (plain === undefined) continue
    compared++
    expect(plain, JSON.stringify(argv)).toEqual(await parseWithYargs(command, argv).catch(messageOf))
  }
  expect(compared).toBeGreaterThan(40)
})
