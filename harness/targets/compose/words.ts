/**
 * Splits a command into words as docker compose does, which is not quite what a shell does. A backslash escapes every
 * character, also in double quotes, and `\n` and `\t` are a line break and a tab. The command ends before an operator
 * such as `&&`. A substitution, `$(…)` or one in backticks, stays in its word unchanged.
 */

const PIECE =
  /\\(?<escaped>.)|'(?<single>[^']*)'|"(?<double>(?:[^"\\]|\\.)*)"|`(?:[^`\\]|\\.)*`|\((?:[^()\\]|\\.)*\)|[^\\'"`()]/gsuy

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' }

const resolveEscape = (character: string): string => ESCAPES[character] ?? character

/** @throws Error if a quote is not closed, or a parenthesis is not quoted */
export const splitWords = (line: string): string[] => {
  const words: string[] = []
  let word: string | undefined
  let end = 0
  for (const { 0: piece, groups, index } of line.matchAll(PIECE)) {
    if (piece.startsWith('(') && !/(?<!\\)\$$/.test(word ?? '')) break
    end = index + piece.length
    if (/^[;&|<>]$/.test(piece)) {
      // The digit in `2>` belongs to the operator.
      if (piece === '>' && /^\d+$/.test(word ?? '')) word = undefined
      end = line.length
      break
    }
    if (/^[ \t\r\n]$/.test(piece)) {
      if (word !== undefined) words.push(word)
      word = undefined
      continue
    }
    const { escaped, single, double } = groups!
    const quoted = single ?? double?.replaceAll(/\\(.)/gsu, (_, character: string) => resolveEscape(character))
    word = (word ?? '') + (escaped === undefined ? (quoted ?? piece) : resolveEscape(escaped))
  }
  if (end < line.length) throw new Error(`found an unmatched or unquoted ${line[end]}`)
  return word === undefined ? words : [...words, word]
}
