/** The operations of queues, stacks and priority queues. */
import type { Primitive } from '../../core/model.ts'

export type CollectionOp =
  | { readonly f: 'insert'; readonly value: Primitive }
  | { readonly f: 'remove'; readonly value: Primitive }
  /** A removal that found nothing. */
  | { readonly f: 'empty' }
  /** A removal of unknown outcome. */
  | { readonly f: 'take' }
