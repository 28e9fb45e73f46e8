/** Starts the worker that decodes and searches the history, and exposes its results to the components. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { Operations } from '../../operations/operations.ts'
import type { PageData } from '../../render/page-data.ts'
import { formatCount } from '../../text.ts'
import type { LoadState, RunData } from '../run-data.ts'
import { type SearchTexts, useScene } from '../timeline/use-scene.ts'
import type { View } from '../view-state.ts'
import type { WorkerMessage, WorkerRequest } from '../worker.ts'
import { readAttachmentBlocks } from './attachments.ts'

type History = Pick<RunData, 'operations' | 'loading'>

export const useRunData = (page: PageData, view: View): RunData => {
  const [history, setHistory] = useState<History>({
    operations: undefined,
    loading: { state: 'reading', done: 0, of: 1 },
  })
  const [worker, setWorker] = useState<Worker>()
  useEffect(() => {
    // Render the first screen before the worker competes for the CPU.
    const frame = requestAnimationFrame(() => setWorker(startWorker(page.timeline.operations, setHistory)))
    return () => cancelAnimationFrame(frame)
  }, [])
  const searchTexts: SearchTexts = (query) => search(worker!, query)
  const scene = useScene(page, history.operations, view, searchTexts)
  return useMemo(() => ({ page, ...history, scene }), [page, history, scene])
}

/**
 * Starts the worker that decodes the history.
 * @param expected how many operations the report should have
 */
const startWorker = (expected: number, hear: (history: History) => void): Worker => {
  const code = document.getElementById('worker')!.textContent
  const worker = new Worker(URL.createObjectURL(new Blob([code], { type: 'text/javascript' })))
  const damaged = (read: number, why: string): LoadState => ({
    state: 'damaged',
    missing: `${formatCount(expected - read)} of ${formatCount(expected)} operations cannot be read: ${why}`,
  })
  worker.addEventListener('error', ({ message }) => {
    const why = message || 'the browser does not allow workers'
    hear({ operations: undefined, loading: damaged(0, why) })
  })
  worker.addEventListener('message', ({ data }: MessageEvent<WorkerMessage>) => {
    if ('done' in data) return hear({ operations: undefined, loading: { state: 'reading', ...data } })
    const operations = new Operations(data.data)
    const isWhole = data.damage === undefined && operations.length === expected
    const why = data.damage ?? 'the file was cut off'
    hear({ operations, loading: isWhole ? { state: 'whole' } : damaged(operations.length, why) })
  })
  void readAttachmentBlocks('operations').then((blocks) => worker.postMessage({ blocks } satisfies WorkerRequest))
  return worker
}

const search = (worker: Worker, query: string): Promise<Uint8Array> =>
  new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel()
    port1.onmessage = ({ data }) => {
      port1.close()
      resolve(data)
    }
    worker.postMessage({ query } satisfies WorkerRequest, [port2])
  })
