/**
 * The one rule for what is secret: in runs, logs, traffic, and the tests that `init --har` writes. A value is secret if
 * its name says so, if it has the form of a key, or if it comes from a variable and is no plain setting.
 */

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

/** The same for a field whose value is secret only if it is random. */
const TOKEN_FIELD = `(?:${SECRET_FIELD}|token|bearer|auth|[cx]srf|credentials?|session(?:[-_]?(?:id|key))?|\\bsid)`

const SECRET_NAME = /PASSWORD|PASSWD|PASSPHRASE|SECRET|(TOKEN|PASS|CREDENTIALS?)(_|$)|(KEY|AUTH|COOKIE|[^D]PWD|PW)$/i
/** A name such as `POSTGRES_PASSWORD_FILE` holds the path of a secret, not the secret itself. */
const PATH_VARIABLE_NAME = /_(FILE|PATH|DIR)$/i

/** Whether the name of a variable or an option says that its value is secret. */
export const isSecretName = (name: string): boolean =>
  SECRET_NAME.test(name.replaceAll('-', '_')) && !PATH_VARIABLE_NAME.test(name)

/** Values that are clearly not secret, such as `yes`, `1000` or `7.2-alpine`. Any other value may be a password. */
const PLAIN_VALUE = /^(.{0,7}|v?\d{1,4}(\.\d{1,4}){1,3}(-[a-z]+)?)$/

/** Whether a variable of the shell or of an env file may be secret. */
export const mayBeSecret = (name: string, value: string): boolean => isSecretName(name) || !PLAIN_VALUE.test(value)

/**
 * Whether a value is likely to occur in ordinary text, such as `test`, `postgres` or `123456`. Masking it would garble
 * commands, paths and numbers, and the gaps would give it away.
 */
export const isCommonText = (value: string): boolean => value.length < 6 || /^([a-z]{1,8}|[\d.]{1,15})$/.test(value)

/** Whether letters and digits were drawn at random, unlike `postgres16` or `getUserName`. */
const isRandomWord = (word: string): boolean =>
  /\d/.test(word)
    ? !/^([A-Za-z]{1,15}\d{1,3}|\d{1,15})$/.test(word)
    : word.length >= 16 || word.split(/(?<=[a-z])[A-Z]/).length > 3

export const listRandomWords = (text: string): readonly string[] =>
  (text.match(/[A-Za-z\d]{8,}/g) ?? []).filter(isRandomWord)

/** Dashes may cut a short ID into pieces that are too short to tell. */
export const isRandom = (text: string): boolean =>
  listRandomWords(text).length > 0 || /^(?=.*\d)(?=.*[a-z][A-Z])[\w+/=-]{16,}$/.test(text)

/** A short name or setting, such as `kafka:9092`, `Europe/Berlin` or `snapshot-isolation`. */
export const isOrdinary = (text: string): boolean =>
  !isRandom(text) && (text.length < 16 || /^(?=.{0,19}$)[a-z]+[-_ ][a-z]+$/i.test(text))

/** An address that has only the name of a service, or the name of an image with its registry and tag. */
const SERVICE = /^\w+:\/\/[a-z][\w-]{0,30}(:\d+)?\/?$/
const IMAGE = /^[a-z\d.-]+(?::\d+)?((?:\/[a-z\d._-]+)+)(?::([\w.-]+)|@sha256:\w+)$/

/** The only random part of an image's name is a commit in its tag. */
const isImage = (text: string): boolean => {
  const [, name, tag = ''] = IMAGE.exec(text) ?? []
  return name !== undefined && !isRandom(`${name} ${tag.replace(/\b[\da-f]{7,40}\b/, '')}`)
}

/** The path of a file, or a list of them such as PATH. A random one may be part of a URL, unless it exists. */
const isPath = (text: string): boolean => {
  // A browser has no `process`.
  const exists = (path = ''): boolean => globalThis.process?.getBuiltinModule?.('node:fs').existsSync(path) === true
  if (/^(\.{1,2}\/|[A-Za-z]:\\)/.test(text)) return true
  const paths = text.split(':')
  if (isRandom(text)) return paths.some(exists)
  return /^\/(app|data)\//.test(text) || exists(/^\/[\w.-]+(?=[/:]|$)/.exec(text)?.[0] ?? text)
}

/** Whether reports need a value that only its length makes suspect. */
export const isHarmless = (value: string): boolean =>
  isOrdinary(value) || isCommonText(value) || SERVICE.test(value) || isImage(value) || isPath(value)

/** Variables that describe the session or the commit. They are secret only if the tested system gets them. */
const SESSION_VARIABLE = /^(_|HOSTNAME|(npm|XDG|SCHISM)_\w+|\w*_(SHA|COMMIT))$/

/** Whether a variable of the shell has a key, which any code of the user may send to the tested system. */
export const holdsKey = (name: string, value: string): boolean =>
  !SESSION_VARIABLE.test(name) && isRandom(value) && !isHarmless(value)

/** A JWT, and a key with a well-known beginning. */
const KEY_FORM = String.raw`eyJ[\w-]+\.[\w-]+\.[\w-]*|(?:[rs]k|gh[ops]|glpat|xox\w|whsec)[_-][\w-]{8,}`

const NAMED_TOKEN = new RegExp(`${SECRET_FIELD}$|^token$`, 'i')
const RANDOM_TOKEN = new RegExp(`${TOKEN_FIELD}$`, 'i')

/**
 * Whether a field of an input or an answer has a token. A short word there also occurs inside other values. A number
 * named `token` is a fencing token, whose order a mask would destroy.
 */
export const isToken = (field: string, value: string): boolean =>
  value.length >= 8 &&
  !(/^(fencing.?)?token$/i.test(field) && /^\d+$/.test(value)) &&
  ((value.length >= 16 && NAMED_TOKEN.test(field)) || (RANDOM_TOKEN.test(field) && isRandom(value)))

/** `"token": "…"`, also inside a string of JSON; `token=…`, `token => '…'` and `Bearer …`. */
const TOKEN_IN_TEXT = new RegExp(
  String.raw`(?:${TOKEN_FIELD}\\?["']? ?(?::|=>?) ?\\?["']?|\bBearer )(\w(?:[\w.~+/%|-]|\\/){6,4096}[\w-]=*)`,
  'gi',
)
const KEY_IN_TEXT = new RegExp(String.raw`\b(?:${KEY_FORM})`, 'g')

/** Finds the tokens in a log, a message or a text of an answer. */
export const findTokens = (text: string): readonly string[] =>
  [
    ...Array.from(text.matchAll(TOKEN_IN_TEXT), ([, token]) => token!.replaceAll('\\/', '/')),
    ...(text.match(KEY_IN_TEXT) ?? []),
  ].filter((token) => /[a-z]/i.test(token) && isRandom(token))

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

const SENT_FIELD = new RegExp(
  `${TOKEN_FIELD}(?<!auth|token)|token(?!s)|auth$|signature|(\\b|_)(pass(phrase|code)?|pwd?|t?otp|pin|cv[cv])(\\b|_|\\d)`,
  'i',
)
const SENT_TEXT = new RegExp(`^(?:${KEY_FORM})|(password|secret|token)\\W{0,2}[:=]\\s*["'][^"']`, 'i')

/** Whether a browser has sent a secret in a field. A test gets it from a variable, so even a short one counts. */
export const isSecretField = (name: string): boolean => SENT_FIELD.test(name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_'))

/** Whether a text has a key, a token or a password. */
export const containsSecret = (text: string): boolean =>
  SENT_TEXT.test(text) || findTokens(text).length > 0 || replacePasswords(text, () => '') !== text
