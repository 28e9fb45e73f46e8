/** Encodes a history into report blocks and decodes it again, to get the operations that the page would see. */
import type { History } from '../../../checkers/core/history/history.ts'
import { decodeOperations } from '../operations/decode.ts'
import { operationBlocks } from '../operations/encode.ts'
import { Operations } from '../operations/operations.ts'

export const roundTripOperations = (history: History): Operations =>
  new Operations(decodeOperations([...operationBlocks(history)]))
