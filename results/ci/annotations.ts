/**
 * GitHub Actions annotations: an error for each violation and each harness failure, and a warning for each case without
 * a verdict. GitHub silently drops all but the first ten of each kind, so the tenth says how many more there are.
 * Titles and messages are escaped so that they cannot inject workflow commands.
 */
import { printableLine } from '../report/text.ts'
import { describeRepeats, describeSkippedCases, describeVerdict } from './describe.ts'
import { type CaseRecord, type CiRecord, sortWorstFirst } from './record.ts'

/**
 * Maximum annotations per kind and step, and characters per title and message. GitHub truncates messages at 4,096
 * bytes.
 */
export const annotationLimits = { each: 10, title: 200, message: 1000 }

/** Formats the annotations as GitHub workflow commands, one per line. */
export const formatAnnotations = (record: CiRecord): readonly string[] => {
  const cases = sortWorstFirst(record.cases)
  const errors = [
    ...record.problems.map(({ message }) => ({ title: 'schism', message })),
    ...cases.filter(({ result }) => result === 'violation' || result === 'error').map(describeCase),
  ]
  const warnings = [
    ...describeSkippedCases(record).map((message) => ({ title: 'not run', message })),
    ...cases.filter(({ result }) => result === 'unknown').map(describeCase),
  ]
  return [
    ...limitNotes(errors).map((note) => formatCommand('error', note)),
    ...limitNotes(warnings).map((note) => formatCommand('warning', note)),
  ]
}

interface Note {
  readonly title: string
  readonly message: string
}

const describeCase = (one: CaseRecord): Note => {
  const { name, result, command } = one
  const parts = [...describeVerdict(one), describeRepeats(one), command]
  return { title: `${result}: ${name}`, message: parts.filter((part) => part !== '').join('; ') }
}

const limitNotes = (notes: readonly Note[]): readonly Note[] => {
  const { each } = annotationLimits
  if (notes.length <= each) return notes
  const told = notes.slice(0, each - 1)
  const message = `${notes.length - told.length} more stand in the job summary and in ci.json`
  return [...told, { title: 'schism', message }]
}

const formatCommand = (kind: 'error' | 'warning', { title, message }: Note): string =>
  `::${kind} title=${escapedProperty(printableLine(title, annotationLimits.title))}::` +
  `${escaped(printableLine(message, annotationLimits.message))}`

const escaped = (text: string): string => text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A')

const escapedProperty = (text: string): string => escaped(text).replaceAll(':', '%3A').replaceAll(',', '%2C')
