/** The words, character names and string escapes of Clojure's notation, with their values. */

export const ednLiterals = new Map<string, unknown>([
  ['nil', null],
  ['true', true],
  ['false', false],
  // Before version 1.9, Clojure printed these without the `##` prefix.
  ['NaN', '##NaN'],
  ['Infinity', '##Inf'],
  ['-Infinity', '##-Inf'],
])

const SYMBOL = /^[\p{L}*+!_?$%&=<>/.-][\p{L}\p{N}*+!_?$%&=<>/.:#'-]*$/u
/**
 * Matches other languages' spellings of nil, true and false. Accepting them as symbols would cause false violations.
 */
const FOREIGN_LITERAL = /^(?:nil|null?|none|undefined|true|false)$/i

export const isSymbol = (word: string): boolean => SYMBOL.test(word) && !FOREIGN_LITERAL.test(word)

export const ednCharacterNames = new Map([
  ['newline', '\n'],
  ['space', ' '],
  ['tab', '\t'],
  ['return', '\r'],
  ['formfeed', '\f'],
  ['backspace', '\b'],
])

export const stringEscapes = new Map([
  ['n', '\n'],
  ['t', '\t'],
  ['r', '\r'],
  ['f', '\f'],
  ['b', '\b'],
  ['"', '"'],
  ['\\', '\\'],
])
