/** The operations of queues, stacks and priority queues. */
import type { Primitive } from '../../core/model.ts'

export type CollectionOp =
  | { readonly f: 'insert'; readonly value: Primitive }
  | { readonly f: 'remove'; readonly value: Primitive }
  /** Returns the next element without removing it. */
  | { readonly f: 'peek'; readonly value: Primitive }
  /** A removal, or a peek, that found nothing. */
  | { readonly f: 'empty'; readonly isPeek?: true }
  /** A removal of unknown outcome. */
  | { readonly f: 'take' }
