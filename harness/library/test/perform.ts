/** Runs one function of a test, and tells its mistakes from the failures of the application. */
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { BrokenClient, messageOf } from '../../base/errors.ts'
import { describeErrorLocation } from '../../base/source-places.ts'
import { AppCall, type CallContext } from './app.ts'
import { withOwnClients } from './own-client.ts'
import type { App } from './types.ts'

/** Converts a value to JSON, as the history stores it. @throws if it has a cycle */
export const toJson = (value: unknown): Json =>
  JSON.parse(
    JSON.stringify(value, (_, part: unknown) => {
      if (part instanceof Set) return [...part]
      if (part instanceof Map) return Object.fromEntries(part)
      // JSON would turn NaN into null, which may look like a right answer.
      const isOdd = typeof part === 'bigint' || (typeof part === 'number' && !Number.isFinite(part))
      return isOdd ? String(part) : part
    }) ?? 'null',
  )

/** Other type errors may come from an answer that the system has got wrong. */
export const isMistake = (error: unknown): error is Error =>
  error instanceof ReferenceError ||
  error instanceof BrokenClient ||
  (error instanceof TypeError &&
    /^(app\.\w+(\(\.\.\.\)\.\w+)?|\S*( value\))?\.json) is not a function/.test(error.message))

const explainTypeError = ({ message }: Error, isPending: boolean): string => {
  if (isPending) return '; expected an await before it'
  if (message.includes('.json is')) return '; app.get and app.post return the parsed body'
  return /^app\.(get|post|put|patch|delete|fetch) is/.test(message) ? '; expected the arguments (app, input)' : ''
}

/** Runs a function of the test. `place` names it in errors. */
export const perform = async <T>(place: string, context: CallContext, work: (app: App, call: AppCall) => T) => {
  const call = new AppCall(context)
  try {
    const result = await withOwnClients(call, () => work(call.app, call))
    if (call.pending > 0)
      throw new BrokenClient('it returned while a request was under way; expected an await for each')
    return result instanceof Response ? await call.readResponse(result) : result
  } catch (error) {
    if (isMistake(error)) {
      const hint = error instanceof TypeError ? explainTypeError(error, call.pending > 0) : ''
      throw new BrokenClient(`${place}: ${error.message}${describeErrorLocation(error)}${hint}`)
    }
    // `fetch` says only "fetch failed".
    if (!(error instanceof TypeError)) throw error
    const cause = error.cause === undefined ? '' : `: ${messageOf(error.cause)}`
    throw new Error(`${error.message}${cause}${describeErrorLocation(error)}`)
  }
}

export const requireJson = (place: string, result: unknown): Json => {
  try {
    return toJson(result)
  } catch (error) {
    throw new BrokenClient(`${place}: expected a result that is JSON: ${messageOf(error)}`)
  }
}
