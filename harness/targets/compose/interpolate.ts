/**
 * Fills in variables as the Compose specification says: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME-default}`,
 * `${NAME:?message}`, `${NAME?message}`, `${NAME:+other}`, `${NAME+other}`, also nested, and `$$` for a dollar.
 * Where the specification is silent, it follows `docker compose`: a `$` that starts no variable stays, and a default
 * may have braces.
 */

export interface VariableLookup {
  readonly value: (name: string) => string | undefined
  /** Called for each unset variable without a default. Such a variable expands to the empty string. */
  readonly unset: (name: string) => void
}

/** Expands the variables in `text`. @throws Error for an invalid expression or a missing required variable */
export const interpolate = (text: string, variables: VariableLookup): string => {
  const [value, end] = expand(text, 0, variables, 'text')
  if (end < text.length) throw new Error(`unexpected } in ${JSON.stringify(text)}`)
  return value
}

type Within = 'text' | 'braces'

/** Expands `text` from the index `from` to its end or, inside braces, to the closing brace. */
const expand = (
  text: string,
  from: number,
  variables: VariableLookup,
  within: Within,
): readonly [value: string, end: number] => {
  let value = ''
  let at = from
  let openBraces = 0
  while (at < text.length) {
    const sign = text[at]!
    if (sign === '{') openBraces++
    // The last `}` of the text closes the variable even if a `{` is still open.
    if (sign === '}' && within === 'braces' && (openBraces-- === 0 || !text.includes('}', at + 1))) return [value, at]
    if (sign !== '$') {
      value += sign
      at++
      continue
    }
    const [one, next] = variable(text, at, variables)
    value += one
    at = next
  }
  return [value, at]
}

const variable = (text: string, at: number, variables: VariableLookup): readonly [value: string, next: number] => {
  const rest = text.slice(at)
  if (rest.startsWith('$$')) return ['$', at + 2]
  const [plain, bare] = /^\$([A-Za-z_]\w*)/.exec(rest) ?? []
  if (bare !== undefined) return [plainValue(bare, variables), at + plain!.length]
  const [head, name, sign = ''] = /^\$\{([A-Za-z_]\w*)(:?[-?+])?/.exec(rest) ?? []
  if (name === undefined && !rest.startsWith('${')) return ['$', at + 1]
  if (name === undefined) throw new Error(`${JSON.stringify(text)}: expected \${NAME} or $$ at ${JSON.stringify(rest)}`)
  // As in a shell, the text after an operator such as `:-` may cause an error or a warning only if the text is used.
  // So unused text is expanded as if every variable were set.
  const isUsed = isSet(variables.value(name), sign) === sign.endsWith('+')
  const inner = isUsed ? variables : { ...variables, value: () => 'set' }
  const [other, end] = expand(text, at + head!.length, inner, 'braces')
  if (text[end] !== '}') throw new Error(`${JSON.stringify(text)}: \${${name} is not closed`)
  if (sign === '' && other !== '')
    throw new Error(`${JSON.stringify(text)}: unexpected ${JSON.stringify(other)} in \${${name}}`)
  return [chooseValue(name, sign, other, variables), end + 1]
}

/** After a colon, as in `${NAME:-default}`, an empty variable counts as unset. */
const isSet = (value: string | undefined, sign: string): value is string =>
  value !== undefined && (value !== '' || !sign.startsWith(':'))

const chooseValue = (name: string, sign: string, other: string, variables: VariableLookup): string => {
  const value = variables.value(name)
  const isThere = isSet(value, sign)
  switch (sign.at(-1)) {
    case '-':
      return isThere ? value : other
    case '+':
      return isThere ? other : ''
    case '?':
      if (isThere) return value
      throw new Error(`variable ${name} is not set${other === '' ? '' : `: ${other}`}`)
    default:
      return plainValue(name, variables)
  }
}

const plainValue = (name: string, { value, unset }: VariableLookup): string => {
  const found = value(name)
  if (found === undefined) unset(name)
  return found ?? ''
}
