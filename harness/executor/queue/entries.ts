/** Parses queue entries. Redis is not trusted: an entry is accepted only if its signature and its schema are valid. */
import type { z } from 'zod'
import { SECRET_VARIABLE } from './signer.ts'

type EntryKind = 'session' | 'worker' | 'job' | 'result'

/** Explains why an entry was rejected. It never quotes the entry, which an attacker may have written. */
export class BadEntry {
  readonly message: string

  constructor(kind: EntryKind, problem: 'signature' | 'form') {
    const reason =
      problem === 'signature'
        ? `its signature is wrong; expected the same ${SECRET_VARIABLE} for the command and its workers`
        : 'it is malformed; expected the same version of schism for the command and its workers'
    this.message = `ignored a ${kind} in the queue: ${reason}`
  }
}

export type ReportBadEntry = (entry: BadEntry) => void

/** Prints each message once: a bad entry is read several times a second. */
export const reportOnce = (print: (line: string) => void): ReportBadEntry => {
  const printed = new Set<string>()
  return ({ message }) => {
    if (!printed.has(message)) print(message)
    printed.add(message)
  }
}

/** Parses an entry whose signature is already verified. Keeps fields that are not in the schema. */
export const parseEntry = <Entry>(kind: EntryKind, shape: z.ZodType, text: string): Entry | BadEntry => {
  try {
    const entry = JSON.parse(text)
    shape.parse(entry)
    return entry
  } catch {
    return new BadEntry(kind, 'form')
  }
}
