/**
 * The process of one call of `runTest` or its siblings. It loads the user's files and plans the runs, which take place
 * in the executor's processes. If the caller dies, it aborts the call, and so leaves no faults or containers.
 */

import type { Reason } from '../../../results/contracts/outcome.ts'
import { classifyError } from '../../base/classify-error.ts'
import { tuneV8 } from '../../base/compiler.ts'
import { Interrupted } from '../../base/errors.ts'
import { mapStrings, sanitizeText } from '../../base/foreign-text.ts'
import { guardOutput } from '../../base/output-guard.ts'
import { killOwnTree } from '../../base/platform.ts'
import { classifyUncaught } from '../../base/uncaught.ts'
import type { RunEvent } from './events.ts'
import { createEventListeners } from './observe.ts'
import { performCall, type RunCall } from './perform.ts'
import type { Result } from './result.ts'

export type MessageToChild = RunCall | 'abort'
export type ChildCallOutcome = { readonly result: Result } | { readonly failure: Reason }
export type MessageFromChild = { readonly event: RunEvent } | ChildCallOutcome

tuneV8()
guardOutput()

const controller = new AbortController()
const abort = (): void => controller.abort(new Interrupted())

/** Sends a message to the parent process, with secrets masked. It never rejects, because the parent may have exited. */
const send = (message: MessageFromChild): Promise<unknown> =>
  new Promise((sent) => process.send!(mapStrings(message, sanitizeText), sent))

/** Ends the process with its children, because a user's file may have opened a socket or started a program. */
const endWith = (ending: ChildCallOutcome): void => void send(ending).then(killOwnTree)

process.on('message', (message: MessageToChild) => {
  if (message === 'abort') return abort()
  const listeners = createEventListeners((event) => void send({ event }))
  performCall(message, { ...listeners, signal: controller.signal }).then(
    (result) => endWith({ result }),
    (error: unknown) => endWith({ failure: classifyError(error) }),
  )
})
process.on('disconnect', abort)
process.on('SIGTERM', abort)
// No cleanup is needed here: the executor's processes clean up by themselves when this process exits.
process.on('uncaughtException', (error) => endWith({ failure: classifyUncaught(error) }))
for (const output of [process.stdout, process.stderr]) output.on('error', () => {})
