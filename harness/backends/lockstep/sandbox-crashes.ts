/** Recognizes crashes that a correct program would also have, because the sandbox lacks something that the host has. */
import { DATA_FOLDER } from './program-sandbox.ts'

/** How runtimes report a missing file or module. */
const MISSING_FILE = /no ?such ?file|ENOENT|no module named|cannot (find module|load such file)/i
/** The sandbox has no route, no IPv6, no DNS, and none of the servers on the host's loopback interface. */
const MISSING_NETWORK =
  /network is unreachable|cannot assign requested address|connection refused|name resolution|UnknownHost|\bE(NETUNREACH|ADDRNOTAVAIL|CONNREFUSED|AI_AGAIN)\b/i
/** The supervisor refuses some system calls, as an old kernel would (`supervisor/calls.c`). */
const MISSING_CALL = /function not implemented|\b(ENOSYS|SIGSYS)\b/i
/** Shorter names, such as `_`, occur in any source line that a stack trace quotes. */
const MIN_NAME_LENGTH = 3

/**
 * Whether the message about a program's failure mentions something that the sandbox may have withheld.
 * @param withheldVariables the names of the user's environment variables that the program did not get
 */
export const blamesSandbox = (message: string, withheldVariables: readonly string[]): boolean => {
  const words = new Set(message.split(/\W+/))
  return (
    (MISSING_FILE.test(message) && !message.includes(`${DATA_FOLDER}/`)) ||
    MISSING_NETWORK.test(message) ||
    MISSING_CALL.test(message) ||
    withheldVariables.some((name) => name.length >= MIN_NAME_LENGTH && words.has(name))
  )
}
