/**
 * The user's side of the channel to the owner process. It keeps the user's process alive only while a call is pending.
 */
import type { ChildProcess } from 'node:child_process'
import type { Reason } from '../../../results/contracts/outcome.ts'
import { EnvironmentError, FaultWithoutEffect, NotReady, UsageError } from '../../base/errors.ts'
import { forkHelper } from '../../base/platform.ts'
import type { OwnerMessage, OwnerOperations } from './messages.ts'
import type { AttachOptions } from './types.ts'

type Answer = { readonly value: unknown } | { readonly failure: Reason }

export class OwnerConnection {
  private readonly child: ChildProcess
  private readonly waiting = new Map<number, (answer: Answer) => void>()
  private readonly signal: AbortSignal | undefined
  private lastId = 0
  /** Why the owner process can no longer answer; undefined while it still can. */
  private end: Reason | undefined
  private stopping: Promise<void> | undefined

  constructor({ signal, onProgress }: AttachOptions) {
    signal?.throwIfAborted()
    this.signal = signal
    // The child inherits no pipes; otherwise a reader of the test's output would also wait for the cleanup.
    this.child = forkHelper(new URL('./owner-main.js', import.meta.url))
    this.child.on('message', (message: OwnerMessage) => {
      if ('line' in message) onProgress?.(message.line)
      else if ('crash' in message) this.end ??= message.crash
      else this.waiting.get(message.id)?.(message)
    })
    this.child.on('close', (code, killer) => this.noteEnd(killer ?? `exit code ${code}`))
    this.child.on('error', (error) => this.noteEnd(error.message))
    signal?.addEventListener('abort', this.abort)
  }

  get isStopped(): boolean {
    return this.stopping !== undefined
  }

  async call<K extends Exclude<keyof OwnerOperations, 'stop'>>(
    operation: K,
    ...args: Parameters<OwnerOperations[K]>
  ): Promise<Awaited<ReturnType<OwnerOperations[K]>>> {
    const answer = this.isStopped ? undefined : await this.ask(operation, args)
    if (answer === undefined || this.isStopped) {
      // Wait for the cleanup before throwing. The caller may exit next, and expects the containers to be gone by then.
      await this.stopping?.catch(() => {})
      this.signal?.throwIfAborted()
      throw new UsageError(`${operation}: the cluster has been stopped`)
    }
    if ('failure' in answer) throw toError(answer.failure)
    return answer.value as Awaited<ReturnType<OwnerOperations[K]>>
  }

  stop(): Promise<void> {
    this.signal?.removeEventListener('abort', this.abort)
    this.stopping ??= this.ask('stop', []).then((answer) => {
      if ('failure' in answer) throw toError(answer.failure)
    })
    return this.stopping
  }

  /**
   * Stops the cluster when the signal aborts. Errors are ignored here, because the user's own `stop` call reports them.
   */
  private readonly abort = (): void => void this.stop().catch(() => {})

  private async ask(operation: keyof OwnerOperations, args: readonly unknown[]): Promise<Answer> {
    if (this.end !== undefined) return { failure: this.end }
    const id = ++this.lastId
    try {
      return await new Promise<Answer>((resolve) => {
        this.waiting.set(id, resolve)
        this.updateReferences()
        // Ignore send errors. If the channel has closed, the `close` event reports the reason.
        this.child.send({ id, operation, args }, () => {})
      })
    } finally {
      this.waiting.delete(id)
      this.updateReferences()
    }
  }

  private updateReferences(): void {
    const verb = this.waiting.size > 0 ? 'ref' : 'unref'
    this.child[verb]()
    this.child.channel?.[verb]()
  }

  private noteEnd(cause: string): void {
    const message = `the process that owns the cluster ended (${cause}); "schism clean" removes what it left`
    this.end ??= { code: 'infrastructure', message }
    for (const resolve of this.waiting.values()) resolve({ failure: this.end })
  }
}

const toError = ({ code, message, log }: Reason): Error => {
  if (code === 'usage' || code === 'malformed-input') return new UsageError(message)
  if (code === 'fault-failed') return new FaultWithoutEffect(message)
  if (code === 'not-ready') return new NotReady(message, message, log)
  if (code === 'bug') return new Error(message)
  return new EnvironmentError(message, code === 'fault-not-healed' ? code : undefined)
}
