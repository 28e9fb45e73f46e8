/**
 * Run specifications contain `{env:NAME}` in place of each secret. So `run.json`, findings, queue jobs and repeat
 * commands store only the name, and the process that executes the run reads the value from its own environment.
 */

import { getOwnValue } from '../../checkers/core/maps.ts'
import { UsageError } from './errors.ts'
import { holdsKey, isCommonText, isSecretName, mayBeSecret, replacePasswords } from './secret-rule.ts'
import { addPasswordsIn, addSecret, FORWARDED_PREFIX, isKnownSecret, isMasked } from './secrets.ts'

const REFERENCE = /\{env:([A-Za-z_]\w*)\}/g

/**
 * The variable that schism creates for a password that no existing variable holds. Further ones get a numeric suffix.
 */
const OWN_VARIABLE = 'SCHISM_PASSWORD'

export const hasReference = (text: string): boolean => text.search(REFERENCE) >= 0

/** The names of the variables that a text refers to. */
export const listReferences = (text: string): readonly string[] =>
  [...text.matchAll(REFERENCE)].map(([, name]) => name!)

const listVariables = (): readonly (readonly [name: string, value: string])[] =>
  Object.entries(process.env).flatMap(([name, value]) =>
    value && /^[A-Za-z_]\w*$/.test(name) ? [[name, value] as const] : [],
  )

/** Finds the environment variable that the shell probably expanded to this secret. */
const findVariable = (secret: string): string | undefined => {
  const names = listVariables().flatMap(([name, value]) => (value === secret ? [name] : []))
  return names.find(isSecretName) ?? (isCommonText(secret) ? undefined : names[0])
}

/** Stores a secret in a new environment variable, which child processes inherit. */
const createVariable = (secret: string): string => {
  let name = OWN_VARIABLE
  for (let nth = 2; name in process.env; nth++) name = `${OWN_VARIABLE}_${nth}`
  process.env[name] = secret
  return name
}

/** Returns the `{env:NAME}` reference for a secret, and creates the variable if necessary. */
export const toSecretReference = (secret: string): string => {
  if (secret === '' || hasReference(secret)) return secret
  const name = findVariable(secret) ?? createVariable(secret)
  addSecret(secret, name)
  return `{env:${name}}`
}

/** Replaces the secrets in an address or a command by references. */
export const hideSecrets = (text: string): string => {
  // Reading the environment is slow, and a search hides the options of each run.
  const secrets = (isCommonText(text) ? [] : listVariables())
    .filter(
      ([name, value]) =>
        isSecretName(name) || addPasswordsIn(value, name) || (isMasked(value) && holdsKey(name, value)),
    )
    .filter(([, value]) => !isCommonText(value))
    .sort(([, a], [, b]) => b.length - a.length)
  const hidden = secrets.reduce(
    (done, [name, value]) =>
      done
        .split(/(\{env:\w+\})/)
        .map((part, at) => (at % 2 === 0 ? part.replaceAll(value, `{env:${name}}`) : part))
        .join(''),
    text,
  )
  return replacePasswords(hidden, toSecretReference)
}

/**
 * Names a variable in a message. A variable that schism created gets an explanation, because the user has never seen
 * its name.
 */
export const explainVariable = (name: string): string =>
  name.startsWith(OWN_VARIABLE)
    ? `variable ${name} (for a password that was written in the command or the configuration)`
    : `variable ${name}`

export const toForwardedName = (name: string): string => FORWARDED_PREFIX + name

/** The value of a variable that a run needs. @throws UsageError if it is not set */
export const requireVariable = (name: string): string => {
  const value = process.env[toForwardedName(name)] ?? getOwnValue(process.env, name)
  if (value !== undefined) return value
  throw new UsageError(
    `${explainVariable(name)} is not set: the run needs it, and schism does not store values that may be secret`,
  )
}

/** Replaces references by their secrets. @throws UsageError if a variable is not set */
export const revealSecrets = (text: string): string =>
  text.replaceAll(REFERENCE, (_, name: string) => {
    const secret = requireVariable(name)
    addSecret(secret, name)
    addPasswordsIn(secret, name)
    return secret
  })

/** Prepares variables for storage: replaces each value that may be secret with null. */
export const hideVariables = (variables: Readonly<Record<string, string>>): Record<string, string | null> =>
  Object.fromEntries(
    Object.entries(variables).map(([name, value]) => {
      const isPlain = !mayBeSecret(name, value) && !isKnownSecret(value)
      return [name, isPlain || value === '' ? value : null]
    }),
  )

/** The stored variables, with the missing values from the environment. @throws UsageError if one is not set */
export const revealVariables = (stored: Readonly<Record<string, string | null>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(stored).map(([name, value]) => [name, value ?? requireVariable(name)]))
