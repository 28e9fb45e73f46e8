/**
 * The errors of operations that programs read. A history has only a text for an error, so these begin with their code.
 * Stored histories contain them: a beginning must never change.
 */

export const formatTimeout = (ms: number): string => `timed out after ${ms} ms`

export const isTimeout = (error: string): boolean => error.startsWith('timed out')

/** @param request such as `POST /orders` */
export const formatHttpError = (request: string, status: number, body: string): string =>
  `${request}: ${status} ${body}`.trim()

/** Also reads `HTTP 404: …` of `--client http`. The body may name other codes. */
export const readHttpStatus = (error: string): number => Number(/^(?:HTTP|[A-Z]+ \/\S*:) (\d{3})\b/.exec(error)?.[1])

/** An answer of the type `error` in Maelstrom's protocol. */
export const formatProgramError = (code: number, text: string): string => `error ${code}: ${text}`

export const isProgramError = (error: string): boolean => /^error \d+:/.test(error)

/** The error of a step of a visit that has got an answer. @param earlierWrites those that were acknowledged */
export const formatStepError = (status: number | undefined, message: string, earlierWrites = 0): string =>
  `${status ?? 'no answer'}${earlierWrites > 0 ? ` to write ${earlierWrites + 1}` : ''} (${message})`

export const readEarlierWrites = (error: string): number =>
  Number(/^(?:\d{3}|no answer) to write (\d+) \(/.exec(error)?.[1] ?? 1) - 1

/** NaN unless the status is that of a failure. */
export const readStepStatus = (error: string): number => Number(/^[45]\d\d\b/.exec(error)?.[0])
