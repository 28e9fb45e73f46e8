/** Formats in which a history is a folder, with files for each client. */
import { readRegularFile } from '../regular-file.ts'
import { withFileError } from '../store.ts'
import type { EventSink, FormatName } from './format.ts'

export interface FolderFormat {
  readonly name: FormatName
  /** What such a folder contains, for error messages. */
  readonly summary: string
  /** Whether a folder with these entries is in this format. */
  recognises(names: readonly string[]): boolean
  /**
   * Whether a file with this beginning belongs to such a folder. Checking one client's file alone would give false
   * positives.
   */
  recognisesFile(head: string): boolean
  /** @throws FormatError with the location */
  read(folder: string, sink: EventSink): void
}

/**
 * Reads a file of a history folder. Rejects links and devices, because the folder may be untrusted.
 * @throws StoreError
 */
export const readWholeFile = (path: string): Buffer =>
  withFileError(path, 'cannot be read', () => readRegularFile(path, { maxBytes: Infinity }))
