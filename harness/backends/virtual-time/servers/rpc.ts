/**
 * Calls between schism and the process of a system's clients. Both sides make calls and answer them, over one pair of
 * pipes.
 */

import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { pickMistake } from '../../../../checkers/core/mistakes.ts'
import { BrokenClient, DefiniteError, EnvironmentError, messageOf, Refused, UsageError } from '../../../base/errors.ts'
import { MalformedAnswer } from '../../../base/malformed-answer.ts'
import { decodeLine, encodeLine } from './rpc-encoding.ts'

/** The methods of one side. Each gets the caller's argument, and a signal that aborts with the caller's. */
export type Methods = Readonly<Record<string, (argument: never, signal: AbortSignal) => unknown>>

type Message =
  | { readonly call: number; readonly method: string; readonly argument: unknown }
  | { readonly abort: number }
  | { readonly reply: number; readonly value?: unknown; readonly error?: EncodedError }

interface EncodedError {
  /** The index in `ERROR_CLASSES`. */
  readonly kind: number
  readonly fields: { readonly message: string }
  readonly cause: EncodedError | undefined
}

/** The classes that decide how an operation or a run ends. A class comes before its base class. */
const ERROR_CLASSES = [Refused, DefiniteError, MalformedAnswer, BrokenClient, EnvironmentError, UsageError, Error]
/** A chain of causes may be cyclic. */
const MAX_CAUSES = 8

const encodeError = (thrown: unknown, depth = 0): EncodedError => {
  const error = thrown instanceof Error ? thrown : new Error(messageOf(thrown))
  const { code, kind, cause } = fieldsOf(error)
  const { name, message } = error
  const value = error instanceof Refused ? error.value : undefined
  const fields = { name, message, code, kind, value, ...pickMistake(error) }
  return {
    kind: ERROR_CLASSES.findIndex((one) => error instanceof one),
    fields,
    cause: cause === undefined || depth === MAX_CAUSES ? undefined : encodeError(cause, depth + 1),
  }
}

const decodeError = ({ kind, fields, cause }: EncodedError, reword: (message: string) => string): Error =>
  Object.assign(
    Object.setPrototypeOf(new Error(), ERROR_CLASSES[kind]!.prototype),
    { ...fields, message: reword(fields.message) },
    cause && { cause: decodeError(cause, reword) },
  )

/** @typeParam Other the methods of the other side */
export class Rpc<Other extends Methods> {
  private calls = 0
  private readonly waiting = new Map<number, (value: unknown, error?: Error) => void>()
  private readonly running = new Map<number, AbortController>()
  private unfinished = ''
  private failure: Error | undefined

  /**
   * @param reword changes the message of each error from the other side, and the fields of an answer, which may
   * describe one
   */
  constructor(
    private readonly own: Methods,
    private readonly write: (line: string) => void,
    private readonly reword = (message: string): string => message,
  ) {}

  /** An abort reaches the method. The call still ends only when the method does. */
  call<M extends keyof Other & string>(
    method: M,
    argument: Parameters<Other[M]>[0],
    signal?: AbortSignal,
  ): Promise<Awaited<ReturnType<Other[M]>>> {
    if (this.failure !== undefined) return Promise.reject(this.failure)
    const call = ++this.calls
    const abort = (): void => this.send({ abort: call })
    this.send({ call, method, argument })
    if (signal?.aborted) abort()
    signal?.addEventListener('abort', abort)
    return new Promise((resolve, reject) => {
      this.waiting.set(call, (value, error) => {
        this.waiting.delete(call)
        signal?.removeEventListener('abort', abort)
        if (error === undefined) resolve(value as never)
        else reject(error)
      })
    })
  }

  /** Takes text from the other side. */
  receive(text: string): void {
    const lines = (this.unfinished + text).split('\n')
    this.unfinished = lines.pop()!
    for (const line of lines) this.handle(decodeLine(line) as Message)
  }

  /** Rejects all open and all later calls. */
  fail(error: Error): void {
    this.failure = error
    for (const settle of this.waiting.values()) settle(undefined, error)
  }

  private send(message: Message): void {
    this.write(encodeLine(message))
  }

  /** A plain error would make a read look as if it had failed in the tested system. */
  private sendValue(reply: number, value: unknown): void {
    try {
      this.send({ reply, value })
    } catch (error) {
      throw new BrokenClient(`a client returned something that is no data: ${messageOf(error)}`)
    }
  }

  private handle(message: Message): void {
    if ('abort' in message) this.running.get(message.abort)?.abort()
    else if ('call' in message) void this.answer(message.call, message.method, message.argument)
    else
      this.waiting.get(message.reply)?.(
        this.rewordFields(message.value),
        message.error && decodeError(message.error, this.reword),
      )
  }

  private rewordFields(value: unknown): unknown {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    for (const [name, text] of Object.entries(value))
      if (typeof text === 'string') Reflect.set(value, name, this.reword(text))
    return value
  }

  private async answer(reply: number, method: string, argument: unknown): Promise<void> {
    const abort = new AbortController()
    this.running.set(reply, abort)
    try {
      this.sendValue(reply, await this.own[method]!(argument as never, abort.signal))
    } catch (error) {
      this.send({ reply, error: encodeError(error) })
    }
    this.running.delete(reply)
  }
}
