/**
 * Helpers for the clients of all systems. A system supplies read, write and compare-and-set, and these helpers
 * translate a workload's calls into those operations.
 */
import {
  type Call,
  type Client,
  DefiniteError,
  fullMessageOf,
  type ListAppendOperation,
  MalformedAnswer,
  Refused,
  type RegisterCall,
  type SetCall,
} from '../../harness/index.ts'

/** Executes one operation against the system. Driver errors are thrown as they are, without classification. */
export type PerformCall<C extends Call> = (call: C, signal: AbortSignal) => Promise<C['value']>

/**
 * Creates a client with its own connection. A timeout closes the connection, so that a later operation cannot receive a
 * late response.
 * @param classifyError turns an error into a `DefiniteError` if it proves that nothing happened
 */
export const createClient = <C extends Call>(
  connection: { close(): unknown },
  perform: PerformCall<C>,
  classifyError: (error: unknown) => unknown,
): Client<C> => ({
  invoke: async (call, signal) => {
    if (signal.aborted) throw new DefiniteError('aborted before anything was sent')
    const close = (): void => void connection.close()
    signal.addEventListener('abort', close, { once: true })
    try {
      return await perform(call, signal)
    } catch (error) {
      throw error instanceof DefiniteError ? error : classifyError(error)
    } finally {
      signal.removeEventListener('abort', close)
    }
  },
  close: async () => {
    await connection.close()
  },
})

/** The operations on registers that a system offers. */
export interface RegisterOperations {
  /** Returns null for a register that was never written. */
  read(key: string, signal: AbortSignal): Promise<number | null>
  write(key: string, value: number, signal: AbortSignal): Promise<unknown>
  /** Writes `to` if the register holds `from`. @returns the register's previous value */
  compareAndSet(key: string, from: number, to: number, signal: AbortSignal): Promise<number | null>
}

/** Adapts a system's read, write and compare-and-set to the calls of the register workload. */
export const adaptRegisters =
  (registers: RegisterOperations): PerformCall<RegisterCall> =>
  (call, signal) => {
    const key = String(call.key)
    switch (call.f) {
      case 'read':
        return registers.read(key, signal)
      case 'write':
        return registers.write(key, call.value, signal).then(() => call.value)
      case 'cas': {
        const [from, to] = call.value
        return registers.compareAndSet(key, from, to, signal).then((saw) => {
          if (saw !== from) throw new Refused([from, to, saw])
          return [from, to]
        })
      }
    }
  }

/** The operations on one set that a system offers. */
export interface SetOperations {
  read(signal: AbortSignal): Promise<readonly number[]>
  add(element: number, signal: AbortSignal): Promise<unknown>
}

/** Adapts a system's read and add to the calls of the set workload. */
export const adaptSet =
  (elements: SetOperations): PerformCall<SetCall> =>
  (call, signal) =>
    call.f === 'read' ? elements.read(signal) : elements.add(call.value, signal).then(() => call.value)

/** Wraps the read that precedes a conditional write. Its failure is definite, because nothing has been written yet. */
export const readBeforeWrite = async <T>(read: Promise<T>): Promise<T> => {
  try {
    return await read
  } catch (error) {
    throw new DefiniteError(`read: ${fullMessageOf(error)}`, { cause: error })
  }
}

/** Parses a register's value; returns null if it has none. @throws MalformedAnswer if the value is not an integer */
export const parseIntegerOrNull = (found: unknown): number | null =>
  found === undefined || found === null ? null : parseInteger(found)

/** Parses an integer that a system returned, possibly as text. @throws MalformedAnswer for any other value */
export const parseInteger = (found: unknown): number => {
  // Use a regex, because `Number` also accepts blanks and "0x1f". Allow "1.00", which an SQL NUMERIC column may return.
  const value = typeof found === 'string' && /^-?\d+(\.0+)?$/.test(found) ? Number(found) : found
  if (!Number.isSafeInteger(value)) throw new MalformedAnswer(found, 'an integer')
  return value as number
}

/** Parses the JSON in an answer. @throws MalformedAnswer */
export const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    throw new MalformedAnswer(text, 'JSON')
  }
}

/**
 * Runs a list-append transaction in the client, on lists that it has read.
 * @returns the operations with the results of their reads, and the new elements of each list that changed
 */
export const applyToLists = (
  operations: readonly ListAppendOperation[],
  elementsOf: (list: number) => readonly number[],
) => {
  const written = new Map<number, readonly number[]>()
  const seen = operations.map((operation): ListAppendOperation => {
    const [kind, list, element] = operation
    const elements = written.get(list) ?? elementsOf(list)
    if (kind === 'r') return ['r', list, elements]
    written.set(list, [...elements, element])
    return operation
  })
  return { seen, written }
}
