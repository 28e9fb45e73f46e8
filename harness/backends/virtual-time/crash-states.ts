/**
 * Reads what the supervisor says about the unsynced changes of a disk (`supervisor/faults/crash-states.c`,
 * `disk-events.c`).
 */
import type { CrashState, DiskChange, SettledChange } from '../../plugin/capabilities/disks.ts'
import type { RecordedFileChange, UnsyncedChange } from '../../plugin/recording.ts'
import type { SupervisedNodes } from './nodes.ts'

/** Returns a node's list for the supervisor. An empty one lets the seed decide. */
export const formatKeptChanges = (keeps: CrashState | undefined, node: string): string =>
  keeps === undefined ? '' : (new Map(Object.entries(keeps)).get(node) ?? 'none')

/** Returns for each change its place and its columns `needs` and `flags`. */
const readLines = (lines: Buffer) =>
  lines
    .toString()
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [position, action, file = '', detail = '', needs = '', flags = ''] = line.split('\t')
      return { change: { position: Number(position), action, file, detail } as DiskChange, needs, flags }
    })

/** Reads what a power failure has done to each change. */
export const readSettledChanges = (lines: Buffer): readonly SettledChange[] =>
  readLines(lines).map(({ change, flags }) => ({
    ...change,
    fate: (['kept', 'torn'] as const).find((fate) => flags.includes(fate)) ?? 'lost',
  }))

const parseUnsyncedChanges = (lines: Buffer): readonly UnsyncedChange[] =>
  readLines(lines).map(({ change, needs, flags }) =>
    Object.assign(change, {
      needs: needs.split(' ').filter(Boolean).map(Number),
      canTear: flags.includes('long'),
      precedesSend: flags.includes('sent'),
    }),
  )

/** Each branch gets the same buffers from the journal for the beginning of its run. */
const parsed = new WeakMap<Buffer, readonly UnsyncedChange[]>()

const readUnsyncedChanges = (lines: Buffer): readonly UnsyncedChange[] =>
  parsed.getOrInsertComputed(lines, parseUnsyncedChanges)

/** Passes the events of the disks that `record_disk` names on to `record`. */
export const forwardDiskEvents = (
  { supervisor, names }: SupervisedNodes,
  record: NonNullable<SupervisedNodes['record']>,
): void => {
  supervisor.listen('sync', ({ node, call, file, changes }, time) =>
    record({ type: 'sync', node: names[node]!, call, file, changes: readUnsyncedChanges(changes) }, time),
  )
  supervisor.listen('unsynced', ({ node, changes }, time) =>
    record({ type: 'unsynced', node: names[node]!, changes: readUnsyncedChanges(changes) }, time),
  )
  supervisor.listen('file_change', ({ node, action, file }, time) =>
    record({ type: 'file-change', node: names[node]!, action: action as RecordedFileChange['action'], file }, time),
  )
  supervisor.listen('boot', ({ node, followsBreakpoint }, time) =>
    record({ type: 'boot', node: names[node]!, followsBreakpoint }, time),
  )
}
