/**
 * JUnit XML for Jenkins, GitLab and Ant. A violation is a failure, a harness or infrastructure failure is an error, and
 * a case without a verdict is skipped. Each case gets its own suite, because only suites have properties in every
 * dialect. Text may come from the system under test, so characters that XML forbids are replaced. The document stays
 * within the size limits of the strictest reader.
 */

import { XMLBuilder } from 'fast-xml-parser'
import { describeExcuses } from '../report/excuses.ts'
import { describeRule, mergeRules, ruleLabels } from '../report/rules.ts'
import { printableLine } from '../report/text.ts'
import { describeRepeats, describeVerdict, truncateBytes } from './describe.ts'
import { type CaseRecord, type CiRecord, sortWorstFirst } from './record.ts'

/**
 * Size limits for the JUnit file. GitLab rejects 30 MB or 250,000 XML objects, and one case takes about 100 objects.
 */
export const junitLimits = { bytes: 25_000_000, cases: 2000, detail: 16_384 }

/**
 * Builds the document. If it is too large, shortens the details first, then drops the least severe cases and says so.
 */
export const junit = (record: CiRecord, { bytes, ...limits } = junitLimits): string => {
  let cases = Math.min(limits.cases, record.cases.length)
  let detail = Math.min(limits.detail, Math.floor(bytes / (cases + 1) / MAX_ESCAPE_BYTES))
  let document = buildDocument(record, cases, detail)
  while (Buffer.byteLength(document) > bytes && cases > 0) {
    if (detail > MIN_DETAIL_BYTES) detail = MIN_DETAIL_BYTES
    else cases = Math.floor(cases / 2)
    document = buildDocument(record, cases, detail)
  }
  return document
}

/** Maximum size of an escaped character, in bytes. */
const MAX_ESCAPE_BYTES = 6
const MIN_DETAIL_BYTES = 256

/** Builds a document with at most `cases` cases and `detail` bytes of detail for each. */
const buildDocument = (record: CiRecord, cases: number, detail: number): string => {
  const listed = sortWorstFirst(record.cases).slice(0, cases)
  const left = record.cases.length - listed.length
  const problems = [
    ...record.problems.map(({ message }) => message),
    ...(left > 0 ? [`${left} more tests are only in ci.json`] : []),
  ]
  return formatSuites(record, [...problems.map(problemOf), ...listed.map((one) => caseOf(one, detail))])
}

type Origin = Pick<CiRecord, 'startedAt' | 'host'>

export const formatSuites = (origin: Origin, suites: readonly Suite[]): string =>
  builder.build({
    '?xml': { '@version': '1.0', '@encoding': 'UTF-8' },
    testsuites: { testsuite: suites.map((suite, id) => ({ '@id': id, ...suiteOf(origin, suite) })) },
  })

const builder = new XMLBuilder({
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  format: true,
  suppressEmptyNode: true,
})

/** A JUnit test suite. Each suite holds exactly one case. */
export interface Suite {
  readonly name: string
  readonly classname: string
  readonly tookMs: number
  readonly properties: Readonly<Record<string, string>>
  /** One line for each excuse and each rule. */
  readonly output?: string
  /** The failure, error or skipped element; absent if the case passed. */
  readonly ended?: ResultElement
}

interface ResultElement {
  readonly kind: 'failure' | 'error' | 'skipped'
  readonly type: string
  readonly message: string
  readonly text: string
}

const suiteOf = (origin: Origin, { name, classname, tookMs, properties, output = '', ended }: Suite): object => {
  const time = (tookMs / 1000).toFixed(3)
  const count = (kind: ResultElement['kind']): number => (ended?.kind === kind ? 1 : 0)
  return {
    '@name': nameOf(name),
    '@package': 'schism',
    '@timestamp': origin.startedAt.slice(0, 'yyyy-mm-ddThh:mm:ss'.length),
    '@hostname': inLine(origin.host).trim() || 'localhost',
    '@tests': 1,
    '@failures': count('failure'),
    '@errors': count('error'),
    '@skipped': count('skipped'),
    '@time': time,
    properties: {
      property: Object.entries(properties).map(([key, value]) => ({
        '@name': nameOf(key),
        '@value': inLine(value),
      })),
    },
    testcase: {
      '@name': nameOf(name),
      '@classname': nameOf(classname),
      '@time': time,
      ...(ended === undefined ? {} : { [ended.kind]: contentOf(ended) }),
    },
    'system-out': xmlText(output),
    'system-err': '',
  }
}

const contentOf = ({ type, message, text }: ResultElement): object => ({
  '@type': inLine(type),
  '@message': inLine(message),
  '#text': xmlText(text),
})

const caseOf = (one: CaseRecord, maxBytes: number): Suite => {
  const ended = endOf(one, maxBytes)
  return {
    name: one.name,
    classname: `${one.system}.${one.workload}`,
    tookMs: one.tookMs,
    properties: propertiesOf(one),
    output: truncateBytes(
      [...describeExcuses(one.excuses).map((text) => `excused: ${text}`), ...listRuleLines(one)].join('\n'),
      maxBytes,
    ),
    ...(ended === undefined ? {} : { ended }),
  }
}

const listRuleLines = ({ rules = [] }: CaseRecord): readonly string[] =>
  mergeRules(rules).map((rule) => `${ruleLabels[rule.status]}: ${describeRule(rule)}`)

/** Reports a problem outside the cases as a case with an error, because JUnit readers show only cases. */
const problemOf = (problem: string): Suite => ({
  name: problem,
  classname: 'schism.ci',
  tookMs: 0,
  properties: {},
  ended: { kind: 'error', type: 'ci', message: problem, text: problem },
})

const endOf = (one: CaseRecord, maxBytes: number): ResultElement | undefined => {
  const { result, outcome, command, detail = '' } = one
  if (result === 'passed') return undefined
  const kind = result === 'violation' ? 'failure' : result === 'error' ? 'error' : 'skipped'
  const again = describeRepeats(one)
  const listed = describeVerdict(one)
  const message = [...listed, again].filter((part) => part !== '').join('; ')
  const text = [...listed, again, ...one.retried.map((why) => `tried again: ${why}`), `to play it again: ${command}`]
  const whole = [...text, '', detail].filter((part, at) => part !== '' || at > 0).join('\n')
  return { kind, type: outcome, message, text: truncateBytes(whole, maxBytes) }
}

/** The seed, command and environment that are needed to reproduce the case. */
const propertiesOf = (one: CaseRecord): Readonly<Record<string, string>> => ({
  seed: String(one.seed),
  command: one.command,
  backend: one.backend,
  place: one.place,
  ...(one.run === undefined ? {} : { run: one.run }),
  ...(one.again === undefined ? {} : { again: describeRepeats(one) }),
  ...Object.fromEntries((one.excuses ?? []).map(({ name, count }) => [`excuse.${name}`, String(count)])),
  ...one.environment,
})

/** Formats a name attribute. A blank name becomes `unnamed`, because JUnit names must not be empty. */
const nameOf = (text: string): string => inLine(text).trim() || 'unnamed'

const inLine = (text: string): string => printableLine(text, MAX_ATTRIBUTE_LENGTH)

/** Maximum length of an attribute value, in characters. */
const MAX_ATTRIBUTE_LENGTH = 1000

/** Matches the characters that XML 1.0 forbids. */
const FORBIDDEN_IN_XML = /[^\t\n\r\u{20}-\u{d7ff}\u{e000}-\u{fffd}\u{10000}-\u{10ffff}]/gu

const xmlText = (text: string): string => text.replace(FORBIDDEN_IN_XML, '\u{fffd}')
