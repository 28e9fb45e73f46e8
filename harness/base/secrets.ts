/**
 * Collects secrets and masks them in text. Each process learns them from its environment and from the system that it
 * loads, so child processes and queue workers know the same secrets, and jobs need not carry them.
 *
 * The mask of a variable is `{env:NAME}`, and that of a part or an encoding is, for example, `{env:NAME:path}`. Any
 * other secret becomes `***`.
 */
import {
  findTokens,
  holdsKey,
  isCommonText,
  isHarmless,
  isOrdinary,
  isRandom,
  isSecretName,
  mayBeSecret,
  replacePasswords,
} from './secret-rule.ts'
import { joinForms, listEncodings, listParts } from './secret-spellings.ts'
import { TextSet } from './text-set.ts'

type Variables = Readonly<Record<string, string | null | undefined>>

export const MASK = '***'

/** Another machine gets a variable such as PWD or PATH with this prefix, because it has a value of its own. */
export const FORWARDED_PREFIX = 'SCHISM_FORWARDED_'

interface Masking {
  readonly mask: string
  /** False if nothing but its length or its form makes the value suspect. */
  readonly isCertain: boolean
}

/** What a thread needs to mask as this one does. */
export interface SecretList {
  readonly maskings: ReadonlyMap<string, Masking>
  readonly tokens: ReadonlySet<string>
}

const createState = () => ({
  /** The values that were registered, with the names under which that happened. */
  added: new Set<string>(),
  certain: new Set<string>(),
  /** By the spelling of a secret. */
  maskings: new Map<string, Masking>(),
  /** The spellings, and also their masks, so that a second pass leaves these alone. */
  spellings: new TextSet(),
  tokens: new TextSet(),
  /** The words of secrets, and their phrases, as the summary of a request would have them. */
  words: new Set<string>(),
  phrases: new Set<string>(),
  hasNumber: false,
  publicTexts: new Set([globalThis.process?.env.PWD ?? '']),
})
let state = createState()

/** For tests, which share a process. */
export const forgetSecrets = (): void => {
  state = createState()
}

/** A variable's whole value is a better name than a part of another, and any name is better than none. */
const rank = (mask: string): number => (mask === MASK ? 0 : /^\{env:[^:]*\}$/.test(mask) ? 2 : 1)

const addMasking = (spelling: string, { mask, isCertain }: Masking): void => {
  const earlier = state.maskings.get(spelling)
  state.maskings.set(spelling, {
    mask: earlier !== undefined && rank(earlier.mask) >= rank(mask) ? earlier.mask : mask,
    isCertain: isCertain || earlier?.isCertain === true,
  })
  state.spellings.add(spelling)
  state.hasNumber ||= String(Number(spelling)) === spelling
  if (mask !== MASK) state.spellings.add(mask)
}

const isPublic = (text: string): boolean => state.publicTexts.values().some((one) => one.includes(text))

const splitWords = (text: string): readonly string[] => text.match(/[\w-]+/g) ?? []

/** The words that the supervisor would keep of a text. */
const toPhrase = (text: string): string =>
  [...new Set(splitWords(text))].filter((word) => /^\D{3,}$/.test(word)).join(' ')

const add = (value: string, isCertain: boolean, name?: string, form = ''): void => {
  const id = JSON.stringify([value, isCertain, name, form])
  if (state.added.has(id)) return
  state.added.add(id)
  const variable = name?.replace(FORWARDED_PREFIX, '').replaceAll(/\W/g, '_')
  for (const [part, text] of listParts(value)) {
    if (isCommonText(text) || (!isCertain && (isOrdinary(text) || isPublic(text)))) continue
    for (const [encoding, spelling] of listEncodings(text).filter(([, one]) => !isCommonText(one))) {
      const mask = variable === undefined ? MASK : `{env:${joinForms(variable, form, part, encoding)}}`
      addMasking(spelling, { mask, isCertain })
      // The other words of an address, such as `http` and `orders`, are also those of other requests.
      for (const word of splitWords(spelling)) if (isCertain || !isOrdinary(word)) state.words.add(word)
    }
    const phrase = toPhrase(text)
    if (phrase.includes(' ') && !isRandom(text) && !text.includes('/')) state.phrases.add(phrase)
  }
}

/** Registers a secret, so that it is masked from now on. @param name its variable */
export const addSecret = (value: string, name?: string, form?: string): void => {
  state.certain.add(value)
  add(value, true, name, form)
}

export const isKnownSecret = (value: string): boolean => state.certain.has(value)

/** Learns the passwords in an address or a command. @returns whether there are any */
export const addPasswordsIn = (text: string, name?: string): boolean => {
  let isFound = false
  replacePasswords(text, (password) => {
    isFound = true
    if (!password.includes('{env:')) addSecret(password, name, 'password')
    return password
  })
  return isFound
}

const addVariables = (variables: Variables, isSuspect: (name: string, value: string) => boolean): void => {
  for (const [name, value] of Object.entries(variables)) {
    if (!value) continue
    addPasswordsIn(value, name)
    if (isSecretName(name)) addSecret(value, name)
    else if (isSuspect(name.replace(FORWARDED_PREFIX, ''), value)) add(value, false, name)
  }
}

/** Learns from variables that are written in the user's files: those with a secret name, and passwords in others. */
export const addSecretVariables = (variables: Variables): void => addVariables(variables, () => false)

/** Learns from the variables of an env file, and from those of the shell that the tested system gets. */
export const addGivenVariables = (variables: Variables): void =>
  addVariables(variables, (name, value) => mayBeSecret(name, value) && !isHarmless(value))

/** Learns from the whole shell. Its other long values describe the session, and would garble commands and paths. */
export const addShellVariables = (variables: Variables): void => addVariables(variables, holdsKey)

/** Declares a text by which reports and plans name something, such as a service or an image. It stays readable. */
export const addPublicText = (text: string): void => {
  if (state.publicTexts.has(text)) return
  state.publicTexts.add(text)
  for (const [spelling, { isCertain }] of state.maskings)
    if (!isCertain && text.includes(spelling)) {
      state.maskings.delete(spelling)
      state.spellings.texts.delete(spelling)
      state.words.delete(spelling)
      state.phrases.delete(toPhrase(spelling))
    }
}

/** A hunt makes new tokens in each run, and only those of the latest runs can still occur. */
const MAX_TOKENS = 200_000

/** Registers the token of an answer. It is masked in logs, traffic and output, but only its own run masks a history. */
export const addToken = (token: string): void => {
  if (state.tokens.texts.has(token) || state.maskings.has(token) || isCommonText(token)) return
  if (state.tokens.texts.size > MAX_TOKENS) {
    const latest = [...state.tokens.texts].slice(MAX_TOKENS / 2)
    state.tokens = new TextSet()
    for (const one of latest) state.tokens.add(one)
  }
  for (const [, spelling] of listEncodings(token)) if (!isCommonText(spelling)) state.tokens.add(spelling)
}

/** Learns the tokens in a log or a message. */
export const addTokensIn = (text: string): void => {
  for (const token of findTokens(text)) addToken(token)
}

export const listSecrets = (): SecretList => ({ maskings: state.maskings, tokens: state.tokens.texts })

/** Replaces all that this thread knows. */
export const setSecrets = ({ maskings, tokens }: SecretList): void => {
  state = { ...state, maskings: new Map(), spellings: new TextSet(), tokens: new TextSet() }
  for (const [spelling, masking] of maskings) addMasking(spelling, masking)
  for (const token of tokens) state.tokens.add(token)
}

/**
 * Whether this is a word of a known secret. The summary of a request keeps only words, so it could leak a secret in
 * parts.
 */
export const isPartOfSecret = (word: string): boolean => state.words.has(word)

/** The offset of the first secret in the words of a request; their length if they have none. */
export const findSecretInWords = (words: string): number => {
  const starts = [...state.phrases].map((phrase) => ` ${words} `.indexOf(` ${phrase} `))
  const first = words.matchAll(/\S+/g).find(([word]) => isPartOfSecret(word))
  // The supervisor drops words with digits, so only a token of letters can follow its name.
  const token = words.matchAll(/(?<=(token|bearer) )\S+/gi).find(([word]) => isRandom(word))
  return Math.min(words.length, ...starts.filter((at) => at >= 0), ...[first, token].flatMap((one) => one?.index ?? []))
}

/** Whether an answer might have a secret as a number. */
export const hasNumericSecret = (): boolean => state.hasNumber

export const isMasked = (text: string): boolean => state.maskings.has(text)

/** Replaces the known secrets in a text. */
export const replaceSecrets = (text: string, replace: (secret: string, mask: string) => string): string =>
  state.spellings.replace(text, (found) => {
    const masking = state.maskings.get(found)
    return masking === undefined ? found : replace(found, masking.mask)
  })

/** Use it before `replaceSecrets`, because a token may share a part with a secret, such as the header of a JWT. */
export const replaceTokens = (text: string, replace: (token: string) => string): string =>
  state.tokens.replace(text, (token) => (isMasked(token) ? token : replace(token)))

export const maskSecrets = (text: string): string => replaceSecrets(text, (_, mask) => mask)

/** Masks a secret that the end of a text or an ellipsis cuts off, if what is left of it is random. */
export const maskCutSecrets = (text: string): string =>
  state.spellings.replaceBeginnings(text, (found, whole) => {
    const masking = state.maskings.get(whole)
    return masking !== undefined && found !== whole && isRandom(found) ? masking.mask : found
  })

/** Also masks the tokens of answers. Different tokens become equal, so this is only for text that people read. */
export const maskOutput = (text: string): string => maskSecrets(replaceTokens(text, () => MASK))

/**
 * Masks the values that `unmaskVariables` can restore. A plan may need them, as for the ID of a tenant or the name of a
 * queue. A received plan must not be able to ask for a certain secret.
 */
export const maskVariables = (text: string): string =>
  replaceSecrets(text, (secret, mask) => (unmaskVariables(mask) === secret ? mask : secret))

export const unmaskVariables = (text: string): string =>
  text.replaceAll(
    /\{env:[\w:]+\}/g,
    (found) => state.maskings.entries().find(([, { mask, isCertain }]) => mask === found && !isCertain)?.[0] ?? found,
  )

// `process` is undefined when this module runs in a browser.
addShellVariables(globalThis.process?.env ?? {})
