/**
 * Classifies RabbitMQ's errors. A publish definitely failed if the driver refused to send on a closed channel, or if
 * the broker returned the message as unroutable. A negative confirm is indefinite, because the queue may still have the
 * message.
 */
import { DefiniteError } from '../../harness/index.ts'

/**
 * Returns a DefiniteError (`fail`) if the message certainly was not published. Returns other errors unchanged (`info`).
 */
export const classifyError = (error: unknown): unknown =>
  error instanceof Error && error.name === 'IllegalOperationError' ? new DefiniteError(error.message) : error
