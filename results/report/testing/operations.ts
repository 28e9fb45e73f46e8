/** The operations of a history as the page has them, written to a report's blocks and read again. */
import type { History } from '../../../checkers/core/history/history.ts'
import { decodeOperations } from '../operations/decode.ts'
import { operationBlocks } from '../operations/encode.ts'
import { Operations } from '../operations/operations.ts'

export const operationsOf = (history: History): Operations =>
  new Operations(decodeOperations([...operationBlocks(history)]))
