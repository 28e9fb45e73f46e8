/** Finds the place in a user's file where an error was thrown. schism runs that file as a bundle, so its stack names another one. */
import { SourceMap } from 'node:module'
import { relativePath } from '../../results/platform.ts'

/** The text of each bundle, by the URL under which it runs. */
const bundles = new Map<string, string>()

/** @param text with an inline source map, whose sources are absolute paths */
export const addBundle = (url: string, text: string): void => void bundles.set(url, text)

const toSource = (url: string, line: number, column: number): string | undefined => {
  const encoded = bundles.get(url)?.split(';base64,').at(-1)
  if (encoded === undefined) return undefined
  const map = new SourceMap(JSON.parse(Buffer.from(encoded, 'base64').toString()))
  const entry = map.findEntry(line - 1, column - 1)
  if (!('originalSource' in entry)) return undefined
  return `${relativePath(process.cwd(), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
}

/** Returns the innermost place of the stack that is in a user's file, as in ` (at shop.schism.js:12:30)`, or else an empty string. */
export const describePlaceOf = (error: unknown): string => {
  const frames = String(Object(error).stack).matchAll(/(file:\/\/\S+?):(\d+):(\d+)/g)
  for (const [, url, line, column] of frames) {
    const source = toSource(url!, Number(line), Number(column))
    if (source !== undefined) return ` (at ${source})`
  }
  return ''
}
