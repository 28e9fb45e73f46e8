/**
 * Turns a request into a run record (`run.json`): validates it, fills in defaults, and adds derived fields. A complete
 * specification is also a valid request, so planning a recorded run again gives the same run under a new id.
 */

import { randomBytes } from 'node:crypto'
import { cpus, release } from 'node:os'
import { backendNames, backendTraits, testsProgram } from '../../results/contracts/backends.ts'
import { parameterValues } from '../../results/contracts/parameter-values.ts'
import type { RunRecord } from '../../results/contracts/run.ts'
import type { RunParameters } from '../../results/contracts/run-parameters.ts'
import type { Schedule } from '../../results/contracts/schedule.ts'
import { storedVersions } from '../../results/contracts/versions.ts'
import { omitUndefined } from '../../results/defined.ts'
import { listRequiredAbilities } from '../backends/needs.ts'
import { formatVersions, parsePerNode, readVersions, UNKNOWN_VERSION } from '../backends/shared/versions.ts'
import { type Catalog, requirePlugIn } from '../base/catalog.ts'
import { wallTime } from '../base/clock.ts'
import { UsageError } from '../base/errors.ts'
import { completeOptions, mergeOptions } from '../base/options.ts'
import { random } from '../base/random.ts'
import { version } from '../base/version.ts'
import { chooseUserCheckers } from '../judge/own-checkers.ts'
import type { System } from '../plugin/system.ts'
import type { Topology } from '../plugin/topology.ts'
import { checkCalls } from './call-shapes.ts'
import { findClaim, findDefaultWorkload, requireWorkload } from './choose-workload.ts'
import { planRunLogs } from './logs/patterns.ts'
import { formatTestCommand } from './repeat-command.ts'
import { listFaultChoices, overridesSettle, type RunRequest } from './request.ts'
import { checkSchedule, formatFirstIssue } from './schedule/check.ts'
import { generateSchedule } from './schedule/generate.ts'
import { readSchedule } from './schedule/read.ts'
import { applyShortForm, formatFault } from './schedule/short-form.ts'
import { expandTemplate } from './schedule/template.ts'
import { buildRunTopology } from './schedule/topology.ts'
import { hideOptions } from './secret-options.ts'

/**
 * The minimum request rate per second. Maelstrom programs are exempt, because its tutorial runs elections without
 * clients.
 */
const MIN_RATE = 0.1

/** The machine of this process. A run records the one that executes it, which need not have planned it. */
export const hostFacts = {
  schism: version,
  node: process.version,
  kernel: release(),
  platform: `${process.platform}/${process.arch}`,
  processor: cpus()[0]?.model.trim() ?? 'unknown',
  cpus: String(cpus().length),
}

const DAY_MS = 86_400_000

/**
 * A user's containers may have certificates, which were made up to today. So on virtual time their clocks start at the
 * next midnight. Tests and benchmarks set `SCHISM_START_DATE`, because the date can change the course of a run.
 */
const chooseStartDate = (request: RunRequest): Pick<RunRequest, 'startDate'> => {
  const { backend = 'docker', userSystem } = request
  if (!backendTraits[backend].hasStartDate || userSystem === undefined || testsProgram(request)) return {}
  const tomorrow = new Date(wallTime().getTime() + DAY_MS).toISOString().slice(0, 10)
  return { startDate: process.env.SCHISM_START_DATE || tomorrow }
}

/** Plans a run. @throws UsageError for anything unknown or impossible, before anything starts */
export const planRun = (asked: RunRequest, catalog: Catalog): RunRecord => {
  const parsed = parameterValues.safeParse({ ...chooseStartDate(asked), ...asked })
  if (!parsed.success) throw new UsageError(formatFirstIssue(parsed.error))
  if (parsed.data.rate < MIN_RATE && !testsProgram(asked))
    throw new UsageError(`--rate ${parsed.data.rate}: expected at least ${MIN_RATE}`)
  const system = requirePlugIn('system', catalog.systems, asked.system)
  const request = hideOptions({ ...asked, ...parsed.data }, catalog)
  const { userSystem, plugIns, variables = {}, backend = 'docker' } = request
  const workloadName = resolveWorkloadName(
    request.workload ?? findDefaultWorkload(request.system, system, catalog, request),
    catalog,
  )
  const workload = requirePlugIn('workload', catalog.workloads, workloadName)
  requireWorkload({ system: request.system, workload: workloadName }, system, catalog, request)
  const nodes = chooseNodeCount(request, system)
  if (workload.needsPlan === true && request.planFile === undefined && request.schedule === undefined)
    throw new UsageError(`workload ${workloadName}: has no calls of its own: name a file with --plan`)
  // Secrets are hidden after the defaults are filled in, because a default may come from an environment variable.
  const complete = completeOptions(mergeOptions(system, workload), request.options)
  const { options } = hideOptions({ ...request, workload: workloadName, options: complete }, catalog)
  const members = system.members(nodes)
  const servingHelpers = system.helpers?.filter(({ serves }) => serves) ?? []
  const topology = buildRunTopology(system, { ...request, nodes, backend })
  const schedule = makeSchedule(request, catalog, topology)
  // Calls are validated only for built-in workloads. A user's workload may use other values with the same data type.
  if (workload.origin === undefined) checkCalls(request.planFile ?? 'the plan', schedule.calls ?? [], workload.client)
  const faults = [...new Set(schedule.episodes.map(({ fault }) => fault))]
  const { progressMs, hasConsumerGroups: _, sessions, ...claim } = findClaim(system, workload, request)
  const usualProgressMs = backendTraits[backend].progressMs
  const files = omitUndefined({ userSystem, workloadFile: workload.file, plugIns })
  const checkers = chooseUserCheckers({ ...request, ...files }, workload, catalog)
  // A wrong pattern must be refused before anything starts.
  planRunLogs({ ...request, workload: workloadName, checkers }, catalog)
  return {
    version: storedVersions.run,
    ...assignRunId({ system: request.system, workload: workloadName, seed: request.seed }),
    command: formatTestCommand({
      ...withoutObviousBackend(request, system),
      workload: workload.file ?? workloadName,
      nodes,
    }),
    system: request.system,
    ...files,
    ...(checkers.length > 0 && { checkers }),
    ...(Object.keys(variables).length > 0 && { variables }),
    ...omitUndefined({ stopsAfter: system.stopsAfter, sessions }),
    ...parsed.data,
    concurrency: countClients(parsed.data.concurrency, schedule),
    assertions: request.assertions ?? 'on',
    backend,
    systemVersion: describeVersions(request, system, members, listRequiredAbilities(schedule, catalog.faults)),
    options,
    ...(overridesSettle(workload, options) && { hasOwnSettle: true }),
    workload: workloadName,
    faults,
    schedule,
    ...omitUndefined({ title: findTitle(request, schedule) }),
    nodes,
    members: [...members, ...servingHelpers].map((member) => ({ ...member })),
    claim,
    ...(usualProgressMs && { progress: { withinMs: progressMs ?? usualProgressMs } }),
    environment: hostFacts,
  }
}

/** Each thread that a plan names gets a client. Its calls would otherwise wait for ever. */
const countClients = (asked: number, { calls = [] }: Schedule): number =>
  calls.reduce((count, { thread }) => Math.max(count, thread + 1), asked)

/** A known bug brings its title with the request, and a plan with its file. */
const findTitle = ({ title }: RunRequest, schedule: Schedule): RunRecord['title'] =>
  title ?? (schedule.title === undefined ? undefined : { text: schedule.title })

/**
 * Returns the requested or default number of nodes. `place` prefixes the error message.
 * @throws UsageError if the system does not allow that size
 */
export const chooseNodeCount = (
  request: Pick<RunRequest, 'system' | 'nodes'>,
  { sizes }: System,
  place = '--nodes',
): number => {
  const nodes = request.nodes ?? sizes.default
  if (sizes.allowed.includes(nodes)) return nodes
  throw new UsageError(`${place} ${nodes}: ${request.system} runs with ${formatSizes(sizes.allowed)} nodes`)
}

const formatSizes = (sizes: readonly number[]): string =>
  sizes.length > 9 && sizes.at(-1) === sizes.length ? `1 to ${sizes.length}` : sizes.join(', ')

/** Omits `--backend` from the printed command if the system would use that backend anyway. */
const withoutObviousBackend = (request: RunRequest, { program }: System): RunRequest => {
  const { backend = 'docker', ...rest } = request
  const kind = testsProgram(request) ? 'program' : backendTraits[backend].kinds[0]!
  const isUsual = backend === backendNames.find((name) => backendTraits[name].kinds.includes(kind))
  return program === undefined && isUsual ? rest : request
}

/** The name of a workload that is given by its name or by its file. */
export const resolveWorkloadName = (given: string, { workloads }: Catalog): string =>
  [...workloads].find(([, { file }]) => file === given)?.[0] ?? given

/** The versions with which the nodes start. @throws UsageError if a fault would replace the user's image */
const describeVersions = (
  { image, systemVersion }: RunRequest,
  system: System,
  members: Topology['members'],
  needs: ReturnType<typeof listRequiredAbilities>,
): string => {
  const versionOf = readVersions(system, members, systemVersion)
  if (image === undefined) return formatVersions(members, versionOf)
  const changing = Object.keys(needs).find((fault) => needs[fault]!.includes('versions'))
  if (changing !== undefined)
    throw new UsageError(`fault ${changing} would replace --image ${image}: use --version instead`)
  const imageOf = parsePerNode(image, members)
  return formatVersions(members, (name) => (imageOf(name) ? UNKNOWN_VERSION : versionOf(name)))
}

/**
 * A test could pass if it left out a call of its plan file, or made one too late.
 * @throws UsageError for a call after the time limit
 */
const requireCalls = (schedule: Schedule, { planFile, timeLimitS }: RunRequest & RunParameters): Schedule => {
  const { calls, inTurn } = schedule
  if (calls === undefined || inTurn) return schedule
  const late = calls.findIndex(({ at }) => at >= timeLimitS)
  if (late === -1) return { ...schedule, calls: calls.toSorted((a, b) => a.at - b.at), makesAllCalls: true }
  const found = `${planFile}: calls.${late}.at: found ${calls[late]!.at} s`
  throw new UsageError(`${found}, expected a time before the time limit of ${timeLimitS} s`)
}

const makeSchedule = (request: RunRequest & RunParameters, catalog: Catalog, topology: Topology): Schedule => {
  const { planFile, template, quietTimeS = 0 } = request
  if (request.schedule !== undefined) {
    const context = { faults: catalog.faults, topology, timeLimitS: request.timeLimitS }
    return checkSchedule('the schedule', request.schedule, context)
  }
  const timeLimitS = request.timeLimitS - quietTimeS
  if (timeLimitS <= 0) throw new UsageError(`quiet time ${quietTimeS} s: must be less than the time limit`)
  const context = { faults: catalog.faults, topology, timeLimitS }
  if (planFile !== undefined) return requireCalls(readSchedule(planFile, request.system, context), request)
  const chance = random(request.seed).fork('nemesis')
  if (template !== undefined)
    return expandTemplate({
      ...context,
      asked: template,
      templates: catalog.templates,
      random: chance,
    })
  // A fault may be given twice, with other settings.
  const choices = new Map(listFaultChoices(request).map((choice) => [formatFault(choice), choice]))
  const faults = new Map([...choices].map(([text, choice]) => [text, applyShortForm(choice, catalog.faults, topology)]))
  const intervalS = request.faultIntervalS
  const { episodes } = generateSchedule({ faults, topology, timeLimitS, intervalS, random: chance })
  return { episodes: episodes.map((one) => ({ ...one, fault: choices.get(one.fault)!.name })) }
}

/** Gives a run its start time, and a readable id that is unique on this host and sorts by time. */
export const assignRunId = ({ system, workload, seed }: Pick<RunRecord, 'system' | 'workload' | 'seed'>) => {
  const startedAt = wallTime().toISOString()
  const time = startedAt.replaceAll(/[-:]|\..*/g, '')
  return {
    id: `${time}-${system}-${workload}-${seed}-${randomBytes(2).toString('hex')}`,
    startedAt,
  }
}
