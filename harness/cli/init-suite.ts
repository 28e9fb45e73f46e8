/** `schism init -- COMMAND`: records the user's own test suite, and writes visits from it. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Conclusion, conclusionFromReason, VALID } from '../../results/contracts/outcome.ts'
import { labelled } from '../../results/report/render/lines.ts'
import { pluralize, printableLine } from '../../results/report/text.ts'
import { UsageError } from '../base/errors.ts'
import { addSecret } from '../base/secrets.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import type { CommandContext } from '../commands/execution.ts'
import { chooseVisits } from '../commands/record/choose-visits.ts'
import { planTest } from '../commands/test.ts'
import { type RecordedSuite, recordSuite, type SuiteRequest } from '../library/cluster/record-suite.ts'
import { EXAMPLE, type FirstTest, TEST_FILE, writeNewFile } from '../targets/first-test.ts'
import { type Exchange, isWrite } from '../targets/har/read.ts'
import { SecretVariables } from '../targets/har/secrets.ts'
import { formatSharedHeaders, toVisitCode } from '../targets/har/write.ts'
import { type Deployment, loadDeployment } from '../targets/suite/deployment.ts'
import { type Draft, Drafter } from '../targets/suite/drafts.ts'
import { Suite } from '../targets/suite/suite.ts'
import { VISITS_FOLDER, VISITS_INDEX, VisitFiles } from '../targets/suite/visit-files.ts'
import { listTestFiles } from '../targets/test-file.ts'
import { type Arguments, printJson, printText } from './command.ts'
import { createContext } from './execution.ts'
import { checkOptions } from './shared-options.ts'

/** The name of the test if the project already has one that is written by hand. */
const SECOND_TEST_FILE = 'recorded.schism.js'
const MAX_REASON = 300

export interface InitSuiteRequest extends SuiteRequest {
  /** Is asked only if no test of the project has recorded visits yet. */
  planFirstTest(): FirstTest
  readonly installSteps: readonly string[]
}

interface Recorded {
  /** The test that has the visits, and the files that are new. */
  readonly test: string
  readonly files: readonly string[]
  readonly visits: number
  readonly requests: number
  readonly covered: readonly string[]
  readonly leftOut: readonly { readonly route: string; readonly reason: string }[]
  readonly unrecorded: readonly string[]
  readonly variables: readonly string[]
}

const requireWrites = ({ exchanges, unrecorded }: RecordedSuite, { command: [file], variable }: SuiteRequest): void => {
  if (exchanges.some(isWrite)) return
  const found = exchanges.length > 0 ? `only ${pluralize(exchanges.length, 'read')}` : 'no request'
  const advice =
    unrecorded.length > 0
      ? `what it sent to ${unrecorded.join(', ')} was not plain HTTP/1`
      : `expected a suite that calls the application ${variable ? `at $${variable}` : 'at a published port, or --url-variable NAME'}`
  throw new UsageError(`${file} has sent ${found} to the application; ${advice}. Nothing was written`)
}

/** The address under which the suite has called the application, and the type that it always accepts. */
const listSharedHeaders = (exchanges: readonly Exchange[]): Exchange['headers'] => {
  const sent = exchanges.filter(isWrite).flatMap(({ headers }) => headers)
  const accepted = new Set(exchanges.map(({ headers }) => new Map(headers).get('accept')))
  const names = ['host', 'origin', ...(accepted.size === 1 && !accepted.has('*/*') ? ['accept'] : [])]
  return names.flatMap((wanted) => sent.filter(([name]) => name === wanted).slice(0, 1))
}

const withoutHeaders = (exchange: Exchange, shared: Exchange['headers']): Exchange => ({
  ...exchange,
  headers: exchange.headers.filter(([name]) => !new Map(shared).has(name)),
})

/** Drafts visits for the new routes, runs them, and adds those that work to the project. */
const addVisits = async (exchanges: readonly Exchange[], { front, copyTest }: Deployment, context: CommandContext) => {
  const files = new VisitFiles('.')
  const known = files.readRoutes()
  const secrets = new SecretVariables(new Map(files.readVariables().map((name) => [name, process.env[name]])))
  const suite = new Suite(exchanges, new URL(`http://${front.service}:${front.port}`).origin)
  const drafter = new Drafter(suite, secrets)
  const drafts = new Map<string, readonly Draft[]>()
  const reasons = new Map<string, string>()
  for (const route of suite.routes.keys()) {
    if (known.get(route) === false) reasons.set(route, `you have dropped it in ${VISITS_INDEX}`)
    const found = known.has(route) ? [] : drafter.list(route)
    if (typeof found === 'string') reasons.set(route, found)
    else if (found.length > 0) drafts.set(route, found)
  }
  for (const [value, name] of secrets.names) {
    process.env[name] = value
    addSecret(value)
  }
  const writeTest = (folder: string): string => copyTest(folder, true)
  const { visits, leftOut } = await chooseVisits({ drafts, drafter, known: new Set(known.keys()), writeTest }, context)
  const names = visits.length > 0 ? files.add(visits) : []
  const isCovered = (route: string): boolean => known.get(route) || visits.some(({ routes }) => routes.includes(route))
  return {
    files: names.map((name) => `${VISITS_FOLDER}/${name}.js`),
    visits: visits.length,
    covered: [...suite.routes.keys()].filter(isCovered),
    leftOut: [...reasons, ...leftOut].flatMap(([route, reason]) => (isCovered(route) ? [] : { route, reason })),
    variables: [...new Set(visits.flatMap(({ variables }) => variables))],
  }
}

const record = async (request: InitSuiteRequest, folder: string, context: CommandContext): Promise<Recorded> => {
  const earlier = listTestFiles().find((name) => readFileSync(name, 'utf8').includes(VISITS_INDEX))
  const test = earlier ?? [TEST_FILE, SECOND_TEST_FILE].find((name) => !existsSync(name))
  if (test === undefined)
    throw new UsageError(
      `already in this folder: ${TEST_FILE}, ${SECOND_TEST_FILE}; expected that one imports ${VISITS_INDEX}`,
    )
  const first = earlier === undefined ? request.planFirstTest() : undefined
  const load = (address: readonly string[]): Promise<Deployment> => {
    if (first === undefined) return loadDeployment(test)
    writeFileSync(join(folder, TEST_FILE), first.format(toVisitCode([...address, EXAMPLE.fields])))
    return loadDeployment(join(folder, TEST_FILE))
  }
  const deployment = await load([])
  const copy = deployment.copyTest(folder)
  // The suite may take long, so a machine without virtual time is refused before it.
  await planTest({ system: copy, parameters: {}, options: {} }, { ...context, printLine: () => {} })
  const recorded = await recordSuite(copy, deployment, request, context)
  requireWrites(recorded, request)
  const { exchanges, unrecorded } = recorded
  // A test that exists is not changed, so each new visit brings its own headers.
  const shared = first === undefined ? [] : listSharedHeaders(exchanges)
  const address = formatSharedHeaders(shared)
  const added = await addVisits(
    exchanges.map((one) => withoutHeaders(one, shared)),
    await load(address),
    context,
  )
  const isNew = first !== undefined && existsSync(VISITS_INDEX)
  const imports = `import * as visits from './${VISITS_INDEX}'\n`
  if (isNew) writeNewFile(test, first.format(toVisitCode([...address, '  visits,']), imports))
  return { ...added, test, files: [...(isNew ? [test] : []), ...added.files], requests: exchanges.length, unrecorded }
}

const describe = ({ files, test, visits, requests, covered, leftOut, unrecorded }: Recorded): readonly string[] => {
  const written = [
    ...files.filter((name) => name === test),
    ...(visits > 0 ? [`${pluralize(visits, 'visit')} in ${VISITS_FOLDER}/`] : []),
  ]
  const direct =
    `the suite has also used ${unrecorded.join(', ')} without plain HTTP/1. ` +
    'A visit lacks what it has done there, such as filling a database'
  return [
    written.length > 0 ? `wrote ${written.join(' and ')}` : 'wrote nothing',
    ...labelled('covered', [
      `${covered.length} of ${pluralize(covered.length + leftOut.length, 'route')} that write, from ${pluralize(requests, 'request')}`,
    ]),
    ...labelled(
      'left out',
      leftOut.map(({ route, reason }) => printableLine(`${route}: ${reason}`, MAX_REASON)),
    ),
    ...labelled('note', unrecorded.length > 0 ? [direct] : []),
  ]
}

export const initFromSuite = async (
  request: InitSuiteRequest,
  args: Arguments,
  signal: AbortSignal,
): Promise<readonly Conclusion[]> => {
  const execution = {
    ...args,
    jobs: 1,
    queue: undefined,
    'check-timeout': undefined,
    memory: checkOptions.memory.default,
  }
  const recorded = await withTempFolder((folder) =>
    record(request, folder, createContext(execution, join(folder, 'runs'), signal)),
  )
  const { test, files, covered, leftOut, variables } = recorded
  const hasVisits = existsSync(VISITS_INDEX)
  const hunt = `npx schism hunt${listTestFiles().length > 1 ? ` ${test}` : ''}`
  const next = hasVisits ? [...request.installSteps, ...variables.map((name) => `export ${name}=…`), hunt] : []
  const secrets = variables.length > 0 ? ' They take the secrets of the suite from variables.' : ''
  const advice =
    next.length === 0 || args.quiet
      ? []
      : ['', `Read the visits, and commit them.${secrets} Then:`, ...next.map((line) => `  ${line}`)]
  if (args.json) printJson({ start: 'test', files, next, covered, leftOut })
  else printText([...describe(recorded), ...advice].join('\n'))
  return [hasVisits ? VALID : conclusionFromReason('rule-not-tested', 'no recorded route has a visit that works')]
}
