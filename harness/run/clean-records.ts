/** Keeps secrets and terminal escapes out of the history and the logs of a run, on every backend. */
import { constants, type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { HistoryEvent } from '../../checkers/core/history/history.ts'
import { PCAP_FILE } from '../../results/report/message-lines.ts'
import { mapStrings, sanitizeBytes, sanitizeText } from '../base/foreign-text.ts'
import type { EventLog } from '../base/recorder.ts'
import { ValueMasker } from '../base/value-masker.ts'

/**
 * Masks secrets and strips terminal escapes in an event. The values of client operations keep their control characters,
 * because stripping them could turn a wrong answer into the right one.
 */
const cleanEvent = (event: HistoryEvent, masker: ValueMasker): HistoryEvent => {
  const clean = (text: string): string => masker.maskText(sanitizeText(text))
  const value = event.process === 'nemesis' ? mapStrings(event.value, clean) : masker.mask(event.value)
  const cleaned = value === event.value ? event : { ...event, value }
  return event.error === undefined ? cleaned : { ...cleaned, error: clean(event.error) }
}

/**
 * Wraps an event log so that events are cleaned before they are stored. Checkers and reports then never see secrets.
 */
export const withSanitizedEvents = (log: EventLog): EventLog => {
  const masker = new ValueMasker()
  return {
    append: (event) => log.append(cleanEvent(event, masker)),
    flush: () => log.flush(),
    close: () => log.close(),
  }
}

const CHUNK_BYTES = 2 ** 20
/** The end of a chunk is cleaned again with the next one, because a secret may lie across both. */
const OVERLAP_BYTES = 2 ** 16

/** Cleans the logs in a folder. A log that cannot be cleaned is removed. @throws the first such error */
export const sanitizeLogs = async (folder: string): Promise<void> => {
  const failures: unknown[] = []
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    // A capture of packets is binary, and was masked when it was written.
    if (!entry.isFile() || entry.name === PCAP_FILE) continue
    const path = join(folder, entry.name)
    try {
      const file = await open(path, constants.O_RDWR | constants.O_NOFOLLOW)
      await cleanInPlace(file).finally(() => file.close())
    } catch (error) {
      failures.push(error)
      await rm(path, { force: true })
    }
  }
  if (failures.length > 0) throw failures[0]
}

/**
 * Cleans a log file in place, without extra disk space. Cleaning only shortens the text, so the write position never
 * passes the read position.
 */
const cleanInPlace = async (file: FileHandle): Promise<void> => {
  const chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  let read = 0
  let written = 0
  let held = ''
  for (let isEnd = false; !isEnd;) {
    const { bytesRead } = await file.read(chunk, 0, CHUNK_BYTES, read)
    read += bytesRead
    isEnd = bytesRead === 0
    const text = sanitizeBytes(held + chunk.toString('latin1', 0, bytesRead))
    const done = isEnd ? text : text.slice(0, -OVERLAP_BYTES)
    held = text.slice(done.length)
    // Write only if something has changed. Every change shortens the text, so comparing lengths is enough.
    if (written + text.length < read) await writeAll(file, Buffer.from(done, 'latin1'), written)
    written += done.length
  }
  if (written < read) await file.truncate(written)
}

const writeAll = async (file: FileHandle, bytes: Buffer, position: number): Promise<void> => {
  for (let done = 0; done < bytes.length;)
    done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten
}
