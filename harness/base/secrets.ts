/**
 * Collects secrets and masks them in text. Each process learns them from its environment and from the system that it
 * loads, so child processes and queue workers know the same secrets, and jobs need not carry them.
 */

type Variables = Readonly<Record<string, string | null | undefined>>

export const MASK = '***'

const SECRET_NAME = /PASSWORD|PASSWD|PASSPHRASE|SECRET|(TOKEN|PASS|CREDENTIALS?)(_|$)|(KEY|AUTH|COOKIE|[^D]PWD|PW)$/i
/** A name such as `POSTGRES_PASSWORD_FILE` holds the path of a secret, not the secret itself. */
const PATH_VARIABLE_NAME = /_(FILE|PATH|DIR)$/i

/** Whether the name of a variable or an option says that its value is secret. */
export const isSecretName = (name: string): boolean =>
  SECRET_NAME.test(name.replaceAll('-', '_')) && !PATH_VARIABLE_NAME.test(name)

/**
 * A pattern for the end of the name of a field or a header whose value is secret. A plain `key` or `token` is rather an
 * idempotency key or a fencing token.
 */
export const SECRET_FIELD = `(?:${[
  String.raw`(?:password|passwd|requirepass|secret)[\w-]{0,20}`,
  'authorization|cookie|jwt',
  '(?:api|private|access)[-_]?key',
  '(?:api|access|refresh|id|auth|session|csrf|security)[-_]?token',
].join('|')})`

const SETTING = String.raw`(?:[\w-]*(?:password|passwd|requirepass|masterauth|secret|token|api[-_]?key)|(?:[\w-]*[-_])?(?:pass|pwd))`
const BEFORE_VALUE = String.raw`(?<![\w-])(?:${SETTING}=|--${SETTING}\s+)`

/** Patterns for passwords in addresses and commands. Group 1 is the text before the password, group 2 the password. */
const PASSWORD_PATTERNS = [
  // `postgres://app:PASSWORD@host`, `redis://PASSWORD@host`, and `https://TOKEN@host` if it is too long for a user's
  // name.
  /(:\/\/[^\s:/@{]{0,256}:)([^\s@][^\s]{0,1024})(?=@)/g,
  /(rediss?:\/\/)([^\s:/]{1,1024})(?=@)/g,
  /(https?:\/\/)([^\s:/@]{20,1024})(?=@)/g,
  // `PGPASSWORD=…`, `?token=…`, `--requirepass …`. Values that begin with `$` are shell variables, not passwords.
  new RegExp(`(${BEFORE_VALUE}')([^']+)(?=')`, 'gi'),
  new RegExp(`(${BEFORE_VALUE}")([^"$][^"]*)(?=")`, 'gi'),
  new RegExp(String.raw`(${BEFORE_VALUE})([^\s'"$\x60&;|-][^\s'"&;|]*)`, 'gi'),
]

/** Replaces the passwords in an address or a command. */
export const replacePasswords = (text: string, replace: (password: string) => string): string =>
  PASSWORD_PATTERNS.reduce(
    (done, place) => done.replace(place, (_, before: string, password: string) => before + replace(password)),
    text,
  )

/**
 * Whether a value is likely to occur in ordinary text, such as `test`, `postgres` or `123456`. Masking it would garble
 * commands, paths and numbers, and the gaps would give it away.
 */
export const isCommonText = (value: string): boolean => value.length < 6 || /^([a-z]{1,8}|[\d.]{1,15})$/.test(value)

const known = new Set<string>()
/** The known secrets in the encodings that programs commonly print: plain, JSON, URL and base64. */
const spellings = new Set<string>()
let pattern: RegExp | undefined

const decodeUrlPart = (text: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

const listSpellings = (text: string): readonly string[] => {
  const bytes = Buffer.from(text)
  return [
    text,
    JSON.stringify(text).slice(1, -1),
    encodeURIComponent(bytes.toString()),
    decodeUrlPart(text),
    bytes.toString('base64'),
    // The UTF-8 bytes read as Latin-1, which is how the secret looks when logs are cleaned.
    bytes.toString('latin1'),
  ]
}

/** Registers a secret, so that it is masked from now on. */
export const addSecret = (value: string): void => {
  if (known.has(value)) return
  known.add(value)
  // Mask each line of a multi-line key separately, because logs put a timestamp before every line.
  const lines = value.split('\n').map((line) => line.trim())
  for (const text of lines.filter((line) => !isCommonText(line)))
    for (const spelling of listSpellings(text)) if (!isCommonText(spelling)) spellings.add(spelling)
  pattern = undefined
}

/** For tests, which share a process. */
export const forgetSecrets = (): void => {
  known.clear()
  spellings.clear()
}

/**
 * Whether this is a word of a known secret. The summary of a request keeps only words, so it could leak a secret in
 * parts.
 */
export const isPartOfSecret = (word: string): boolean =>
  [...spellings].some((spelling) => spelling.split(/[^\w-]+/).includes(word))

export const listSecrets = (): readonly string[] => [...known]

export const isKnownSecret = (value: string): boolean => known.has(value)

/** Learns the passwords in an address or a command. @returns whether there are any */
export const addPasswordsIn = (text: string): boolean => {
  let isFound = false
  replacePasswords(text, (password) => {
    isFound = true
    if (!password.includes('{env:')) addSecret(password)
    return password
  })
  return isFound
}

/** Learns the values of the variables with a secret name, and the passwords in all others. */
export const addSecretVariables = (variables: Variables): void => {
  for (const [name, value] of Object.entries(variables)) {
    if (!value) continue
    if (isSecretName(name)) addSecret(value)
    addPasswordsIn(value)
  }
}

/**
 * Builds a pattern that matches every known secret. Longer secrets come first, because one secret may be a prefix of
 * another.
 */
const makePattern = (): RegExp =>
  new RegExp(
    [...spellings]
      .sort((a, b) => b.length - a.length)
      .map((text) => RegExp.escape(text))
      .join('|'),
    'g',
  )

export const replaceSecrets = (text: string, replace: (secret: string) => string): string => {
  if (spellings.size === 0) return text
  pattern ??= makePattern()
  return text.replace(pattern, replace)
}

/** Replaces the known secrets in a text. The text never gets longer. */
export const maskSecrets = (text: string): string => replaceSecrets(text, () => MASK)

// `process` is undefined when this module runs in a browser.
addSecretVariables(globalThis.process?.env ?? {})
