/** The error that all history readers throw. */

/** A malformed history. The message is one line: the location, what was found and what was expected. */
export class FormatError extends Error {
  override readonly name = 'FormatError'

  /** A message may quote the input. Its line breaks are escaped, so that the error stays on one line. */
  constructor(
    message: string,
    /** The line of the input, from 1, if the error has one. */
    readonly line?: number,
  ) {
    super(message.replaceAll('\n', '\\n'))
  }
}
