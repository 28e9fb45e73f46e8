/** Test histories written as one program per process (litmus tests), by hand or at random. */
import * as fc from 'fast-check'
import { type EventInput, History } from '../core/history/history.ts'

/**
 * Builds a history from one string per process. `wx=1` writes key x, `rx=1` reads it, and `cx=1>2` is a
 * compare-and-set. A trailing `?` makes the operation indeterminate. The processes run one after another.
 */
export const parsePrograms = (...texts: readonly string[]): History =>
  History.from(texts.flatMap((text, process) => text.split(' ').flatMap((one) => parseOperation(process, one))))

const parseOperation = (process: number, text: string): EventInput[] => {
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
 * Encodes random 2-SAT problems as histories. Each key has two writes, 1 and 2, whose order is a variable. The reads
 * only impose implications, such as "if a=1 precedes a=2, then b=2 precedes b=1". No order is forced on its own, so a
 * checker must decide all keys together.
 */
export const randomImplications = (keys: number, maxRules: number): fc.Arbitrary<History> => {
  const literal = fc.record({ key: fc.nat(keys - 1), first: fc.constantFrom(1, 2) })
  return fc.array(fc.tuple(literal, literal), { minLength: 2, maxLength: maxRules }).map((rules) => {
    const texts = Array.from({ length: keys }, (_, key) => [`wk${key}=1`, `wk${key}=2`]).flat()
    for (const [cause, effect] of rules)
      if (cause.key !== effect.key)
        texts.push(
          `rk${effect.key}=${effect.first} rk${cause.key}=${cause.first}`,
          `rk${cause.key}=${3 - cause.first} rk${effect.key}=${3 - effect.first}`,
        )
    return parsePrograms(...texts)
  })
}
