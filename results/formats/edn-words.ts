/** The words, character names and string escapes of Clojure's notation, with their values. */

export const words = new Map<string, unknown>([
  ['nil', null],
  ['true', true],
  ['false', false],
  // Before version 1.9 Clojure printed these without a mark.
  ['NaN', '##NaN'],
  ['Infinity', '##Inf'],
  ['-Infinity', '##-Inf'],
])

export const characters = new Map([
  ['newline', '\n'],
  ['space', ' '],
  ['tab', '\t'],
  ['return', '\r'],
  ['formfeed', '\f'],
  ['backspace', '\b'],
])

export const escapes = new Map([
  ['n', '\n'],
  ['t', '\t'],
  ['r', '\r'],
  ['f', '\f'],
  ['b', '\b'],
  ['"', '"'],
  ['\\', '\\'],
])
