/** Formats in which a history is a folder, with files for each client. */
import { closeSync, readFileSync } from 'node:fs'
import { openRegular } from '../regular-file.ts'
import { attempt } from '../store.ts'
import type { FormatName, Sink } from './format.ts'

export interface FolderFormat {
  readonly name: FormatName
  /** What such a folder contains, for error messages. */
  readonly summary: string
  /** Whether a folder with these entries is in this format. */
  recognises(names: readonly string[]): boolean
  /** Whether a file that begins like this belongs to such a folder. One client alone would give false alarms. */
  recognisesFile(head: string): boolean
  /** @throws FormatError with the place */
  read(folder: string, sink: Sink): void
}

/** A received folder must not lead to other files, so links and devices are refused. @throws StoreError */
export const readWholeFile = (path: string): Buffer =>
  attempt(path, 'cannot be read', () => {
    const file = openRegular(path)
    try {
      return readFileSync(file)
    } finally {
      closeSync(file)
    }
  })
