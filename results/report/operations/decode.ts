/** Joins the blocks that `encode.ts` writes into the columns of the whole history. Runs in the page's worker. */
import { unpackColumns } from './byte-planes.ts'
import type { BlockHeader } from './encode.ts'
import { NONE, newColumns, type OperationColumns, type OperationData } from './operations.ts'

export const decodeOperations = (packed: readonly Uint8Array[]): OperationData => {
  const blocks = packed.map(readBlock)
  const length = blocks.reduce((sum, block) => sum + block.length, 0)
  const columns = newColumns(length)
  let first = 0
  for (const block of blocks) {
    unpackColumns(block.columns, columns, first, block.length)
    resolveDifferences(columns, first, first + block.length)
    first += block.length
  }
  const texts = blocks.flatMap((block) => block.texts)
  const starts = new Float64Array(texts.length + 1)
  texts.forEach((text, id) => {
    starts[id + 1] = starts[id]! + text.length
  })
  return {
    length,
    columns,
    text: { all: texts.join(''), starts },
    fs: blocks[0]?.fs ?? [],
    nodes: blocks[0]?.nodes ?? [],
  }
}

const readBlock = (block: Uint8Array): BlockHeader & { readonly columns: Uint8Array } => {
  const end = block.indexOf('\n'.charCodeAt(0))
  const header: BlockHeader = JSON.parse(new TextDecoder().decode(block.subarray(0, end)))
  return { ...header, columns: block.subarray(end + 1) }
}

const resolveDifferences = (
  { index, completion, from, to, input, output }: OperationColumns,
  first: number,
  end: number,
): void => {
  for (let place = first; place < end; place++) {
    if (place > first) {
      index[place]! += index[place - 1]!
      from[place]! += from[place - 1]!
    }
    if (completion[place] !== NONE) completion[place]! += index[place]!
    to[place] = to[place] === NONE ? Number.POSITIVE_INFINITY : from[place]! + to[place]!
    output[place]! += input[place]!
  }
}
