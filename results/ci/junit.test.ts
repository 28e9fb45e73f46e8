/** JUnit files: how each result is reported, and that the XML is valid for any output of the system under test. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { XMLParser } from 'fast-xml-parser'
import { describe, expect, test } from 'vitest'
import { memoryPages, validateXML } from 'xmllint-wasm'
import { junit, junitLimits } from './junit.ts'
import type { CiRecord } from './record.ts'
import { anyRecord, makeCase, makeRecord, makeRecordWithEachResult, sampleOutcomes } from './testing/sample.ts'

const schema = readFileSync(join(import.meta.dirname, 'testing', 'junit.xsd'), 'utf8')

const errorsOf = async (...documents: readonly string[]): Promise<readonly string[]> => {
  const { errors } = await validateXML({
    xml: documents.map((contents, nth) => ({ fileName: `junit-${nth}.xml`, contents })),
    schema: [schema],
    maxMemoryPages: memoryPages.GiB,
  })
  return errors.map(({ message }) => message)
}

const parser = new XMLParser({
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  isArray: (name) => name === 'testsuite' || name === 'property',
})

interface Suite {
  readonly '@name': string
  readonly '@failures': string
  readonly 'system-out': string
  readonly properties: { readonly property: readonly { '@name': string; '@value': string }[] }
  readonly testcase: Readonly<Record<string, string | { readonly '@message': string; readonly '#text': string }>>
}

const suitesOf = (record: CiRecord): readonly Suite[] => parser.parse(junit(record)).testsuites.testsuite

describe('a JUnit file', () => {
  test('is valid under the JUnit XML schema, and a broken document is not', async () => {
    const document = junit(makeRecordWithEachResult())
    expect(await errorsOf(document)).toEqual([])
    expect(await errorsOf(document.replace('<failure ', '<defeat '))).not.toEqual([])
    expect(await errorsOf(document.replace('timestamp="2026-11-21T17:05:29"', ''))).not.toEqual([])
  })

  test('reports a violation as a failure, a harness failure as an error, and a case without a verdict as skipped', () => {
    const kinds = suitesOf(makeRecordWithEachResult()).map(({ '@name': name, testcase }) => [
      name,
      ...['failure', 'error', 'skipped'].filter((kind) => kind in testcase),
    ])
    expect(kinds).toEqual([
      ['violation', 'failure'],
      ['error', 'error'],
      ['unknown', 'skipped'],
      ['not-run', 'skipped'],
      ['passes'],
    ])
  })

  test('includes the seed, command and environment that reproduce a case', () => {
    const [suite] = suitesOf(makeRecord([makeCase(sampleOutcomes.violation)]))
    const properties = Object.fromEntries(suite!.properties.property.map((one) => [one['@name'], one['@value']]))
    expect(properties).toMatchObject({
      seed: '4',
      command: makeCase().command,
      'image digest': 'sha256:5f70bf18a086',
      again: expect.stringContaining('2 of 3 runs'),
    })
    const failure = suite!.testcase.failure as { '@message': string; '#text': string }
    expect(failure['@message']).toContain('stale value')
    expect(failure['#text']).toContain('time s  process')
  })

  test('lists the rules of a case as held or not tested', () => {
    const rule = { checker: 'set', source: 'Jepsen', situation: 'a read' }
    const rules = [
      { ...rule, name: 'lost', says: 'no add is lost', status: 'held', tested: 7 },
      { ...rule, name: 'stale', says: 'no read is stale', status: 'not-tested', tested: 0 },
    ] as const
    const [suite] = suitesOf(makeRecord([{ ...makeCase(), rules }]))
    expect(suite!['system-out'].split('\n')).toEqual([
      'held: no add is lost (7×)',
      'not tested: no read is stale (needs a read)',
    ])
  })

  test('reports a problem outside the cases as a case with an error', () => {
    const [suite] = suitesOf(
      makeRecord([], {
        problems: [{ code: 'infrastructure', message: 'shard 2 of 3 is missing' }],
      }),
    )
    expect(suite!.testcase).toHaveProperty('error')
  })

  test('is well-formed and passes the schema for any text', async () => {
    // One call, because the validator takes long to start.
    expect(await errorsOf(...(await fc.sample(anyRecord, { numRuns: 12 })).map((record) => junit(record)))).toEqual([])
  })

  test('stays within its size limit, keeps the worst cases, and counts the omitted ones', () => {
    const detail = '<&"\u0001'.repeat(1000)
    const cases = Array.from({ length: 300 }, (_, nth) =>
      makeCase({
        name: `${nth}`,
        ...(nth < 290 ? sampleOutcomes.unknown : sampleOutcomes.violation),
        detail,
      }),
    )
    const limits = { bytes: 250_000, cases: 200, detail: 16_384 }
    const document = junit(makeRecord(cases), limits)
    expect(Buffer.byteLength(document)).toBeLessThan(limits.bytes)
    expect(document.match(/<failure/g)).toHaveLength(10)
    const left = cases.length - document.match(/<testcase/g)!.length + 1
    expect(document).toContain(`${left} more tests are only in ci.json`)
  })

  test("stays within GitLab's limits on bytes and objects", () => {
    const facts = Array.from({ length: 20 }, (_, nth) => [`fact ${nth}`, 'x'])
    const one = makeRecord([makeCase({ ...sampleOutcomes.violation, environment: Object.fromEntries(facts) })])
    const objects = junit(one).match(/<\w|="/g)!.length
    expect(objects).toBeGreaterThan(60)
    expect(objects * junitLimits.cases).toBeLessThan(250_000)
    expect(junitLimits.bytes).toBeLessThan(30_000_000)
  })
})
