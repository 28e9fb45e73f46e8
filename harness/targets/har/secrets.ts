/** What stands for a secret of a recording in the code of a visit. */
import { computeDigest } from '../../base/digest.ts'
import { findFreeName, quote } from './code.ts'

/** Names the environment variables that stand for secrets. */
export class SecretVariables {
  /** The name for each value. */
  readonly names = new Map<string, string>()

  /** @param taken the variables of earlier recordings, with their values as far as the shell has them */
  constructor(private readonly taken: ReadonlyMap<string, string | undefined> = new Map()) {
    for (const [name, value] of taken) if (value !== undefined) this.names.set(value, name)
  }

  /** Returns the code that reads the secret. @param field where a request has it */
  format(value: string, field: string): string {
    const stem = `VISIT_${field.match(/[a-z]+/gi)?.at(-1) ?? ''}_SECRET`
      .toUpperCase()
      .replace('PASSWORD_SECRET', 'PASSWORD')
    const name = this.names.getOrInsertComputed(value, () =>
      findFreeName(stem, [...this.taken.keys(), ...this.names.values()]),
    )
    return `secret('${name}')`
  }
}

export const listVariables = (code: string): readonly string[] => [
  ...new Set(Array.from(code.matchAll(/\bsecret\('(\w+)'\)/g), ([, name]) => name!)),
]

/**
 * Returns the code of a value that an application takes in place of a password or a random ID which a test has chosen.
 * It has only the length and the kind of the true one.
 * @param nth tells the values of one visit apart
 */
export const makeUpSecret = (value: string, field: string, nth: number): string => {
  if (/pass|pwd/i.test(field) && !/^\d+$/.test(value)) return quote(`Made-up-word-${nth + 1}!`)
  if (/^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(value))
    return quote(`00000000-0000-4000-8000-${String(nth + 1).padStart(12, '0')}`)
  const letters = /^\d+$/.test(value) ? `${nth + 1}357` : computeDigest(`made up ${nth}`)
  return quote(letters.padEnd(value.length, letters).slice(0, value.length))
}
