/**
 * Reads the records that Antithesis' SDKs write to the file in `ANTITHESIS_SDK_LOCAL_OUTPUT`: one JSON object per line.
 * Most SDKs empty that file when they start, so backends read it before each restart, and at the end of the run.
 */

import { existsSync, fstatSync, readSync } from 'node:fs'
import { z } from 'zod'
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { tryOr } from '../../../../checkers/core/try-or.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { openRegularFile, withDescriptor } from '../../../../results/regular-file.ts'
import { messageOf } from '../../../base/errors.ts'
import type { System } from '../../../plugin/system.ts'
import type { ClusterRequest } from '../../cluster.ts'
import { formatDetails } from '../node/assertions.ts'
import { SDK_VARIABLE } from '../node/sdk-writer.ts'
import type { AssertionLog } from './log.ts'

/** The file in a container. It is outside the data folder, so that disk faults do not affect it. */
export const SDK_FILE = '/schism-assertions.jsonl'

/** For a test template, this is also the file to which shell scripts append: `$ANTITHESIS_OUTPUT_DIR/sdk.jsonl`. */
export const TEMPLATE_SDK_FILE = '/schism-antithesis/sdk.jsonl'

export const findSdkFile = (system: System): string => (system.runsTestTemplate ? TEMPLATE_SDK_FILE : SDK_FILE)

/** An empty file that every user of a container may write. */
export const EMPTY_SDK_FILE = { to: SDK_FILE, text: '', mode: 0o666, uid: 0, gid: 0 }

const MAX_FILE_BYTES = 2 ** 28
/** Of a longer line, only the beginning is kept. */
const MAX_LINE_BYTES = 2 ** 22
const PIECE_BYTES = 2 ** 16
const NEWLINE = 10

const assertRecord = z.object({
  antithesis_assert: z.object({
    message: z.string(),
    assert_type: z.enum(['always', 'sometimes', 'reachability']),
    must_hit: z.boolean(),
    hit: z.boolean(),
    condition: z.boolean(),
    details: z.unknown().optional(),
  }),
})

/** Parses one file, piece by piece. It skips other records, and torn lines, which are normal after a kill. */
export class SdkRecords {
  private line = Buffer.alloc(0)
  private bytes = 0

  constructor(
    private readonly log: AssertionLog,
    private readonly node: string,
  ) {}

  /** @throws if the file is too large */
  add(piece: Buffer): void {
    this.bytes += piece.length
    if (this.bytes > MAX_FILE_BYTES) throw new Error(`more than ${MAX_FILE_BYTES} bytes`)
    for (let from = 0; from < piece.length;) {
      const end = piece.indexOf(NEWLINE, from)
      const to = end < 0 ? piece.length : end
      if (this.line.length < MAX_LINE_BYTES) this.line = Buffer.concat([this.line, piece.subarray(from, to)])
      if (end >= 0) this.readLine('complete')
      from = to + 1
    }
  }

  /** Call it at the end of the file, because the last line may lack its newline. */
  endLine(): void {
    this.readLine('perhaps torn')
  }

  private readLine(state: 'complete' | 'perhaps torn'): void {
    const { line, log, node } = this
    this.line = Buffer.alloc(0)
    log.isSetUp ||= line.includes('"antithesis_setup"')
    if (!line.includes('"antithesis_assert"')) return
    if (line.length >= MAX_LINE_BYTES) throw new Error(`a record of over ${MAX_LINE_BYTES} bytes`)
    // An SDK that appends continues the torn line of a killed process, so the record may begin in the middle.
    const text = line.toString()
    const last = text.slice(Math.max(0, text.lastIndexOf('{"antithesis_')))
    const json = fieldsOf(parseJson(text) ?? parseJson(last))
    if (!('antithesis_assert' in json)) {
      if (state === 'complete' && /^\s*\{\s*"antithesis_assert"/.test(last))
        log.noteUnread(node, 'a record is not JSON')
      return
    }
    const parsed = assertRecord.safeParse(json)
    if (!parsed.success) {
      // The record is complete, so it may be a failure. The records after it still count.
      const { path, message } = parsed.error.issues[0]!
      log.noteUnread(node, `a record is malformed: ${path.join('.')}: ${message}`)
      return
    }
    const record = parsed.data.antithesis_assert
    const { message, assert_type: type, must_hit: mustHit, hit, condition } = record
    if (mustHit) log.announce(message)
    if (!hit) return
    if (type === 'always' && mustHit) log.evaluate(message)
    if (type === 'always' ? !condition : type === 'reachability' && !mustHit) {
      const details = formatDetails(record.details)
      log.fail({ node, message, ...omitUndefined({ details }), isFromSdk: true })
    } else if (type === 'reachability' || (type === 'sometimes' && condition)) log.reach(message)
  }
}

/**
 * A string, or a number that JSON lacks, as Python and C++ print it. Such numbers are likely in the details of a
 * failure.
 */
const STRING_OR_NOT_FINITE = /"[^"\\]*(?:\\.[^"\\]*)*"?|[-+]?\b(?:nan|inf|infinity)\b/gi

const parseJson = (text: string): unknown => {
  const quote = (found: string): string => (found.startsWith('"') ? found : `"${found}"`)
  return tryOr(undefined, () => JSON.parse(text.replaceAll(STRING_OR_NOT_FINITE, quote)))
}

/**
 * Returns the bytes of a node's file, which are none if it is missing, or why it cannot be read. Of a file that is too
 * large, it returns enough for `addSdkFile` to notice. It is synchronous, because virtual time would pass while a
 * thread pool works.
 * @param root the root folder of an untrusted node
 */
export const loadSdkFile = (path: string, root = path): Buffer | string => {
  if (!existsSync(path)) return Buffer.alloc(0)
  try {
    return withDescriptor(openRegularFile(path, { root }), (descriptor) => {
      const bytes = Buffer.allocUnsafe(Math.min(fstatSync(descriptor).size, MAX_FILE_BYTES + 1))
      return bytes.subarray(0, readSync(descriptor, bytes))
    })
  } catch (error) {
    return messageOf(error)
  }
}

/** Adds the records in a result of `loadSdkFile`. Never throws. */
export const addSdkFile = (log: AssertionLog, node: string, loaded: Buffer | string): void => {
  if (typeof loaded === 'string') return void log.noteUnread(node, loaded)
  const records = new SdkRecords(log, node)
  try {
    for (let at = 0; at < loaded.length; at += PIECE_BYTES) records.add(loaded.subarray(at, at + PIECE_BYTES))
    records.endLine()
  } catch (error) {
    log.noteUnread(node, messageOf(error))
  }
}

/** Gives each node the file and the variable, unless its root is read-only or the user has set the variable. */
export const withSdkOutput = (request: ClusterRequest): ClusterRequest =>
  request.hasAssertions ? { ...request, system: addSdkOutput(request.system) } : request

const addSdkOutput = (system: System): System => ({
  ...system,
  spec: (peer, ...rest) => {
    const spec = system.spec(peer, ...rest)
    const { env = {}, settings = {} } = spec
    const isHelper = system.helpers?.some(({ name }) => name === peer.name)
    if (isHelper || settings.readOnly || SDK_VARIABLE in env) return spec
    const texts = [...(settings.texts ?? []), EMPTY_SDK_FILE]
    return { ...spec, env: { ...env, [SDK_VARIABLE]: SDK_FILE }, settings: { ...settings, texts } }
  },
})
