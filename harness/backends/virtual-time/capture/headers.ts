/** The headers of HTTP/1 and HTTP/2. */

export interface Header {
  readonly name: string
  readonly value: string
}

/** Headers that libraries add, and that say nothing about the application. */
const ROUTINE =
  /^(:.*|host|date|server|te|user-agent|connection|keep-alive|transfer-encoding|vary|etag|x-powered-by|(accept|content|sec|access-control|grpc)(-.*)?)$/i

export const listHeaders = (headers: readonly Header[]): readonly string[] =>
  headers.flatMap(({ name, value }) => (ROUTINE.test(name) ? [] : `${name}: ${value}`))

/** Returns an empty text if there is no such header. @param wanted in lower case */
export const findHeader = (headers: readonly Header[], wanted: string): string =>
  headers.find(({ name }) => name.toLowerCase() === wanted)?.value ?? ''
