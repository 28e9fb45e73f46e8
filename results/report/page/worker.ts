/** A web worker that decodes the history and searches its strings, so that the page stays responsive. */
import { decodeOperations } from '../operations/decode.ts'
import { findTexts, type OperationData, type TextData } from '../operations/operations.ts'
import { inflate } from './data/inflate.ts'

export type WorkerRequest =
  /** Decode these blocks (gzip in base64). */
  | { readonly blocks: readonly string[] }
  /** Find the strings that contain the query, and reply on the message's port. */
  | { readonly query: string }

export type WorkerMessage =
  | { readonly done: number; readonly of: number }
  /** The operations that could be decoded. `damage` says why the rest could not. */
  | { readonly data: OperationData; readonly damage: string | undefined }

let text: TextData = { all: '', starts: new Float64Array(1) }

addEventListener('message', ({ data, ports }: MessageEvent<WorkerRequest>) => {
  if ('blocks' in data) void decode(data.blocks)
  else ports[0]!.postMessage(findTexts(text, data.query))
})

const decode = async (compressed: readonly string[]): Promise<void> => {
  const blocks: Uint8Array[] = []
  let damage: string | undefined
  try {
    for (const [done, block] of compressed.entries()) {
      postMessage({ done, of: compressed.length } satisfies WorkerMessage)
      blocks.push(new Uint8Array(await inflate(block).arrayBuffer()))
    }
  } catch (error) {
    damage = error instanceof Error ? error.message : String(error)
  }
  const data = decodeOperations(blocks)
  text = data.text
  const transfer = Object.values(data.columns).map(({ buffer }) => buffer as ArrayBuffer)
  postMessage({ data, damage } satisfies WorkerMessage, { transfer })
}
