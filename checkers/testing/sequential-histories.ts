/** For tests: histories written as the programs of processes (litmus tests), also random ones. */
import fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'

/**
 * A history from one text a process: `wx=1` writes, `rx=1` reads, `cx=1>2` compares and sets key x; with
 * `?` at the end the outcome is indeterminate. Processes run one after the other.
 */
export const programs = (...texts: readonly string[]): History =>
  History.from(
    texts.flatMap((text, process) => text.split(' ').flatMap((one) => act(process, one))),
  )

const act = (process: number, text: string): EventInput[] => {
  const [, letter, key, from, to, unknown] = /^([wrc])(\w+)=(\w+)(?:>(\w+))?(\?)?$/.exec(text)!
  const value = (name: string): number | null => (name === 'nil' ? null : Number(name))
  const f = letter === 'w' ? 'write' : letter === 'r' ? 'read' : 'cas'
  const given = f === 'cas' ? [value(from!), value(to!)] : f === 'write' ? value(from!) : null
  const shared = { process, f, key: key! }
  return [
    { ...shared, type: 'invoke', value: given },
    unknown === undefined
      ? { ...shared, type: 'ok', value: f === 'read' ? value(from!) : given }
      : { ...shared, type: 'info', value: given, error: 'timeout' },
  ]
}

/**
 * Histories whose reads say nothing but "if a's 1 came before its 2, then b's 2 came before its 1", for random keys and
 * orders: no pair of writes is forced by itself, so all of them must be decided together (2-SAT).
 */
export const randomImplications = (keys: number, most: number): fc.Arbitrary<History> => {
  const literal = fc.record({ key: fc.nat(keys - 1), first: fc.constantFrom(1, 2) })
  return fc.array(fc.tuple(literal, literal), { minLength: 2, maxLength: most }).map((rules) => {
    const texts = Array.from({ length: keys }, (_, key) => [`wk${key}=1`, `wk${key}=2`]).flat()
    for (const [cause, effect] of rules)
      if (cause.key !== effect.key)
        texts.push(
          `rk${effect.key}=${effect.first} rk${cause.key}=${cause.first}`,
          `rk${cause.key}=${3 - cause.first} rk${effect.key}=${3 - effect.first}`,
        )
    return programs(...texts)
  })
}
