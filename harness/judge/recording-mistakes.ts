/** Finds signs that a client has recorded its history wrongly, which can make a correct system look broken. */
import { FAIL, type History } from '../../checkers/core/history/history.ts'
import { accessesOf, reads } from './initial-value.ts'

/** Errors after which a client cannot know whether its request took effect. */
const INDEFINITE_ERROR = /time[d _-]*out|deadline.?exceeded|ECONNRESET|connection.reset|socket hang up/i

/** Returns a note if an update has the type `fail` although its error suggests an unknown outcome. */
export const noteIndefiniteFailure = (history: History): string | undefined => {
  for (let position = 0; position < history.length; position++) {
    if (history.columns.type[position] !== FAIL) continue
    const [error] = INDEFINITE_ERROR.exec(history.error(position) ?? '') ?? []
    if (error === undefined) continue
    const event = history.event(position)
    if (accessesOf(event).every(([f]) => reads.includes(f))) continue
    return (
      `the ${event.f} of process ${event.process} at ${history.moment(position)} failed with "${error}", and "fail" means ` +
      'that it certainly had no effect; if it may have had one, record it as "info"'
    )
  }
  return undefined
}

/** Returns a note if all updates have numbers and all reads return text, or the reverse. */
export const noteMismatchedTypes = (history: History): string | undefined => {
  const written = new Set<string>()
  const read = new Set<string>()
  for (const event of history) {
    if (event.type !== 'ok' || event.process === 'nemesis') continue
    for (const [f, , value] of accessesOf(event))
      for (const one of Array.isArray(value) ? value : [value]) {
        if (typeof one !== 'string' && typeof one !== 'number') continue
        const type = typeof one === 'string' ? 'text' : 'numbers'
        const types = reads.includes(f) ? read : written
        types.add(type)
        if (written.has(type) && read.has(type)) return undefined
      }
  }
  if (written.size === 0 || read.size === 0) return undefined
  return `clients wrote only ${[...written]} and read only ${[...read]}; 1 and "1" are different values, so record both with the same type`
}
