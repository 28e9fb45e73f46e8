/** Pulls images. It uses an idle timeout, so a slow registry succeeds and an unreachable one fails quickly. */
import { EnvironmentError } from '../../../base/errors.ts'
import { findCredentials, parseRegistry } from './credentials.ts'
import { callEngine, type Engine, EngineRefusal } from './engine.ts'

const IDLE_TIMEOUT_MS = 10_000

/** @throws EnvironmentError if there is no progress for 10 s, or the registry refuses */
export const pullImage = async (engine: Engine, reference: string, signal: AbortSignal): Promise<void> => {
  const authconfig = await findCredentials(engine, parseRegistry(reference))
  const silence = new AbortController()
  const giveUp = () => silence.abort(new Error(`no registry answered within ${IDLE_TIMEOUT_MS / 1000} s`))
  let timer = setTimeout(giveUp, IDLE_TIMEOUT_MS)
  const resetTimer = () => {
    clearTimeout(timer)
    timer = setTimeout(giveUp, IDLE_TIMEOUT_MS)
  }
  const abortSignal = AbortSignal.any([signal, silence.signal])
  // Race the pull against the abort signal, because dockerode's promise may never settle after an abort.
  const aborted = new Promise<never>((_, reject) => {
    abortSignal.addEventListener('abort', () => reject(abortSignal.reason))
  })
  const pulled = (async () => {
    await awaitProgressStream(engine, await engine.pull(reference, { abortSignal, authconfig }), resetTimer)
  })()
  pulled.catch(() => {})
  try {
    await callEngine(`pull ${reference}`, () => Promise.race([pulled, aborted]))
  } catch (error) {
    // The advice for a failed pull does not apply to an unreachable engine.
    throw error instanceof EngineRefusal ? new EnvironmentError(error.message, 'pull-failed') : error
  } finally {
    clearTimeout(timer)
  }
}

/** One event of a pull, an import or a build. */
export interface ProgressEvent {
  readonly stream?: string
  readonly status?: string
  readonly error?: string
  /** BuildKit's messages. */
  readonly aux?: unknown
}

/** Waits for the end of an engine's progress stream. @throws Error with the engine's message */
export const awaitProgressStream = (
  engine: Engine,
  stream: NodeJS.ReadableStream,
  onEvent: (event: ProgressEvent) => void = () => {},
): Promise<void> =>
  new Promise((resolve, reject) => {
    stream.on('error', reject)
    engine.modem.followProgress(
      stream,
      (error: Error | null, events: readonly ProgressEvent[]) => {
        const failure = events?.find((event) => event.error !== undefined)?.error
        if (error !== null) reject(error)
        else if (failure !== undefined) reject(new Error(failure))
        else resolve()
      },
      onEvent,
    )
  })
