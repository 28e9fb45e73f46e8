/**
 * Finds the place in a user's file where an error was thrown. schism runs that file as a bundle, so its stack names
 * another one.
 */

import { SourceMap } from 'node:module'
import { fieldsOf } from '../../checkers/core/js-values.ts'
import { relativePath } from '../../results/platform.ts'

/** The text of each bundle, by the URL under which it runs. */
const bundles = new Map<string, string>()

/** @param text with an inline source map, whose sources are absolute paths */
export const registerSourceMap = (url: string, text: string): void => void bundles.set(url, text)

/**
 * The bundle that runs the clients on virtual time. It has no source map, because that would make it differ from host
 * to host.
 */
export const GUEST_PROGRAM = '/schism/clients.mjs'

/** @param folder the path of the result is relative to it */
const toSource = (map: SourceMap, line: number, column: number, folder: string) => {
  const entry = map.findEntry(line - 1, column - 1)
  if (!('originalSource' in entry)) return undefined
  return `${relativePath(folder, entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`
}

/**
 * Returns the innermost place of the stack that is in a user's file, as in ` (at shop.schism.js:12:30)`, or else an
 * empty string. On virtual time it returns places in the bundle, which `resolveGuestPlaces` translates outside.
 */
export const describeErrorLocation = (error: unknown): string => {
  const frames = [...String(fieldsOf(error).stack).matchAll(/(file:\/\/\S+?):(\d+):(\d+)/g)]
  for (const [, url, line, column] of frames) {
    const encoded = bundles.get(url!)?.split(';base64,').at(-1)
    if (encoded === undefined) continue
    const map = new SourceMap(JSON.parse(Buffer.from(encoded, 'base64').toString()))
    const source = toSource(map, Number(line), Number(column), process.cwd())
    if (source !== undefined) return ` (at ${source})`
  }
  const inGuest = frames.filter(([, url]) => url === `file://${GUEST_PROGRAM}`)
  if (inGuest.length === 0) return ''
  return ` (at bundle ${inGuest.map(([, , line, column]) => `${line}:${column}`).join(' ')})`
}

/** Like `describeErrorLocation`, but empty unless the user's file itself has created the error. */
export const describeErrorOrigin = (error: Error): string =>
  describeErrorLocation({ stack: /^ +at .*/m.exec(error.stack ?? '')?.[0] })

/**
 * Replaces the places in the guest's bundle by the innermost one that is in a user's file.
 * @param readMap returns the bundle's source map, whose sources are absolute paths
 * @param folder of the test file. A path relative to it keeps the history the same in every working folder.
 */
export const resolveGuestPlaces = (message: string, readMap: () => SourceMap, folder: string): string =>
  message.replaceAll(/ \(at bundle ([\d: ]+)\)/g, (_, frames: string) => {
    const source = frames
      .split(' ')
      .map((frame) => frame.split(':').map(Number))
      .map(([line, column]) => toSource(readMap(), line!, column!, folder))
      .find((place) => place && !/(node_modules|dist\/packed|harness\/library)\//.test(place))
    return source === undefined ? '' : ` (at ${source})`
  })
