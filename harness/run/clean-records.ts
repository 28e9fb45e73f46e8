/** Keeps secrets and terminal escapes out of the history and the logs of a run, on every backend. */

import { constants, type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { isFromSystem } from '../../checkers/shared/log-events.ts'
import { omitUndefined } from '../../results/defined.ts'
import { PCAP_FILE } from '../../results/report/message-lines.ts'
import { mapStrings, sanitizeBytes, sanitizeWith } from '../base/foreign-text.ts'
import type { EventLog } from '../base/recorder.ts'
import { addTokensIn, maskOutput } from '../base/secrets.ts'
import { ValueMasker } from '../base/value-masker.ts'
import type { TrueValues } from '../judge/input.ts'

/**
 * Masks secrets and strips terminal escapes in an event. The values of client operations keep their control characters,
 * because stripping them could turn a wrong answer into the right one.
 */
const cleanEvent = (event: HistoryEvent, masker: ValueMasker): HistoryEvent => {
  const clean = (text: string): string => sanitizeWith(masker.maskText, text)
  const value = event.process === 'nemesis' ? mapStrings(event.value, clean) : masker.mask(event.value)
  const key = masker.mask(event.key)
  const cleaned = value === event.value && key === event.key ? event : { ...event, value, ...omitUndefined({ key }) }
  return event.error === undefined ? cleaned : { ...cleaned, error: clean(event.error) }
}

/** Wraps an event log so that events are cleaned before they are stored. Reports then never see secrets. */
export const withSanitizedEvents = (log: EventLog): EventLog & { readonly trueValues: TrueValues } => {
  const masker = new ValueMasker()
  const events = new Map<number, string>()
  return {
    trueValues: { events, masks: masker.masks },
    append: (event) => {
      const { index, key, value } = event
      const cleaned = cleanEvent(event, masker)
      if (isFromSystem(event) && !(Object.is(cleaned.value, value) && cleaned.key === key))
        events.set(index, JSON.stringify({ key, value }))
      log.append(cleaned)
    },
    flush: () => log.flush(),
    close: () => log.close(),
  }
}

const CHUNK_BYTES = 2 ** 20
/** The end of a chunk is cleaned again with the next one, because a secret may lie across both. */
const OVERLAP_BYTES = 2 ** 16

/** Cleans the logs in a folder. A log that cannot be cleaned is removed. @throws the first such error */
export const sanitizeLogs = (folder: string): Promise<void> => cleanFolder(folder, sanitizeBytes)

/** Like `sanitizeLogs`, but leaves all bytes as they are that are no secret, because the files may be binary. */
export const maskFiles = (folder: string): Promise<void> => cleanFolder(folder, maskOutput)

const cleanFolder = async (folder: string, clean: (bytes: string) => string): Promise<void> => {
  const failures: unknown[] = []
  // A token that one node names as such may stand in the log of another without that name.
  for (const step of [learnTokens, (file: FileHandle) => cleanInPlace(file, clean)])
    for (const entry of await readdir(folder, { withFileTypes: true, recursive: true })) {
      // A capture of packets is binary, and was masked when it was written.
      const path = join(entry.parentPath, entry.name)
      if (!entry.isFile() || path === join(folder, PCAP_FILE)) continue
      try {
        const file = await open(path, constants.O_RDWR | constants.O_NOFOLLOW)
        await step(file).finally(() => file.close())
      } catch (error) {
        failures.push(error)
        await rm(path, { force: true })
      }
    }
  if (failures.length > 0) throw failures[0]
}

/** Yields the content as Latin-1, and at last an empty text. */
async function* readChunks(file: FileHandle): AsyncGenerator<string> {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  for (let read = 0, isEnd = false; !isEnd;) {
    const { bytesRead } = await file.read(chunk, 0, CHUNK_BYTES, read)
    read += bytesRead
    isEnd = bytesRead === 0
    yield chunk.toString('latin1', 0, bytesRead)
  }
}

const learnTokens = async (file: FileHandle): Promise<void> => {
  let held = ''
  for await (const chunk of readChunks(file)) {
    if (chunk !== '') addTokensIn(held + chunk)
    held = chunk.slice(-OVERLAP_BYTES)
  }
}

/** Cleans a log file in place, without extra disk space. A mask may be longer than its secret. */
const cleanInPlace = async (file: FileHandle, clean: (bytes: string) => string): Promise<void> => {
  let [read, written] = [0, 0]
  /** The end that is cleaned again, and before it what cannot be written yet, because it would pass the reader. */
  let [held, waiting] = ['', '']
  let hasChanged = false
  for await (const chunk of readChunks(file)) {
    read += chunk.length
    const text = clean(held + chunk)
    hasChanged ||= text !== held + chunk
    held = chunk === '' ? '' : text.slice(-OVERLAP_BYTES)
    waiting += text.slice(0, text.length - held.length)
    const done = chunk === '' ? waiting : waiting.slice(0, read - written)
    waiting = waiting.slice(done.length)
    if (hasChanged) await writeAll(file, Buffer.from(done, 'latin1'), written)
    written += done.length
  }
  if (written < read) await file.truncate(written)
}

const writeAll = async (file: FileHandle, bytes: Buffer, position: number): Promise<void> => {
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
}
