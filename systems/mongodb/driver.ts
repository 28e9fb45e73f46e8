/**
 * MongoDB's own driver, and the few of its types that schism uses. Later versions refuse MongoDB 4.2, whose known
 * bugs schism must find.
 */
import { defineDriver } from '../../harness/index.ts'

export type Document = Readonly<Record<string, unknown>>

export interface DriverSession {
  readonly clusterTime?: unknown
  readonly operationTime?: unknown
  advanceClusterTime(time: unknown): void
  advanceOperationTime(time: unknown): void
  startTransaction(options: Document): void
  commitTransaction(): Promise<void>
  /** Also aborts an open transaction. It never throws. */
  endSession(): Promise<void>
}

export interface Collection {
  find(filter: Document, options: Document): { toArray(): Promise<readonly Document[]> }
  findOne(filter: Document, options: Document): Promise<Document | null>
  insertOne(document: Document, options: Document): Promise<unknown>
  updateOne(filter: Document, update: Document, options: Document): Promise<unknown>
  /** Returns the document as it was before. */
  findOneAndUpdate(filter: Document, pipeline: readonly Document[], options: Document): Promise<Document | null>
}

export interface Database {
  collection(name: string): Collection
  command(command: Document, options?: Document): Promise<Document>
}

/**
 * What a server was at its last heartbeat. `RSGhost` has no replica set yet, and `RSOther` is starting or recovering.
 */
export type ServerType =
  'Standalone' | 'Mongos' | 'RSPrimary' | 'RSSecondary' | 'RSArbiter' | 'RSOther' | 'RSGhost' | 'Unknown'

export interface MongoClient {
  connect(): Promise<unknown>
  close(): Promise<void>
  db(name: string): Database
  startSession(options: { readonly causalConsistency: boolean }): DriverSession
  on(
    event: 'serverDescriptionChanged',
    listener: (event: { readonly newDescription: { readonly type: ServerType } }) => void,
  ): unknown
}

/** The fields that the driver adds to an error. */
export interface DriverError extends Error {
  readonly code?: number | string
  readonly codeName?: string
  readonly errorLabels?: readonly string[]
  readonly writeConcernError?: unknown
}

export const driver = defineDriver<{
  readonly MongoClient: new (url: string, options: Document) => MongoClient
}>('mongodb', '7.5.0', '2027-01-07')
