/** The engine reports a failed import or load within the answer, whose status is 200. */
import type { Engine } from './engine.ts'

interface ProgressEvent {
  readonly errorDetail?: { readonly message: string }
}

/** Waits for the end of an engine's progress stream. @throws Error with the engine's message */
export const awaitProgressStream = (engine: Engine, stream: NodeJS.ReadableStream): Promise<void> =>
  new Promise((resolve, reject) => {
    stream.on('error', reject)
    engine.modem.followProgress(stream, (error: Error | null, events: readonly ProgressEvent[]) => {
      const failure = events?.find((event) => event.errorDetail !== undefined)?.errorDetail
      if (error !== null) reject(error)
      else if (failure !== undefined) reject(new Error(failure.message))
      else resolve()
    })
  })
