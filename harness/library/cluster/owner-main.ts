/**
 * The process that owns a cluster for a user's test. Only another process can clean up after SIGKILL: when the channel
 * to its parent closes, this one heals the faults and removes the containers. It also keeps timers, sockets and drivers
 * out of the user's process, and is not affected by that process' fake timers.
 */
import { classifyError } from '../../base/classify-error.ts'
import { sanitizeText } from '../../base/foreign-text.ts'
import { killOwnTree } from '../../base/platform.ts'
import { succeeds } from '../../base/promises.ts'
import type { OwnerMessage, OwnerRequest } from './messages.ts'
import { ClusterOwner } from './owner.ts'

/** Sends a message to the parent process. It never rejects, because the parent may already have exited. */
const send = (message: OwnerMessage): Promise<unknown> => new Promise((sent) => process.send!(message, sent))

const owner = new ClusterOwner((line) => void send({ line: sanitizeText(line) }))

/** Kills this process and its children, so that an open socket or a running image build cannot keep it alive. */
const end = killOwnTree

const close = (): void => void succeeds(owner.stop()).then(end)

process.on('message', ({ id, operation, args }: OwnerRequest) => {
  void owner
    .perform(operation, args)
    .then(
      (value) => send({ id, value }),
      (error: unknown) => send({ id, failure: classifyError(error) }),
    )
    .then(() => operation === 'stop' && end())
})
for (const event of ['disconnect', 'SIGTERM', 'SIGINT', 'SIGHUP']) process.on(event, close)
process.on('uncaughtException', (error) => {
  void send({ crash: classifyError(error) }).then(close)
})
// The parent may have died while this module was loading.
if (!process.connected) close()
