/** `schism bisect`: finds the first release, image or commit of the tested system that shows a finding. */
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readStored } from '../../results/archive/stored.ts'
import { listCampaignFolders, readCampaign } from '../../results/campaign.ts'
import { ERROR_RATE } from '../../results/sequential-test.ts'
import { type Bisection, bisect, type Step } from '../campaign/bisect.ts'
import { type Build, listCommits, listVersions, withBuilds } from '../campaign/builds.ts'
import { type ExitCode, exitCodes, UsageError } from '../errors.ts'
import { type Arguments, type Command, printJson, storeOption, valueOption } from './command.ts'
import { type OpenedRun, openRecorded, recordedOptions } from './recorded.ts'

export const bisectCommand: Command = {
  command: 'bisect <finding>',
  describe: 'find the first release, image or git commit that shows a finding',
  positional: {
    finding: {
      describe:
        'finding of a campaign (F1), folder of a finding, or a run with a violation: its ID, latest, or its folder',
    },
  },
  options: {
    versions: valueOption(
      'releases from "schism list": OLD..NEW, or a list, oldest first; default: all up to that of the finding',
    ),
    images: valueOption('container images, separated by commas, oldest first'),
    commits: valueOption(
      'commits of the repository in this folder: OLD..NEW; merged branches count as one',
    ),
    build: valueOption(
      'with --commits: shell command that builds a commit, in a checkout of its own',
    ),
    runs: valueOption('give up if the newest build does not show it in so many runs', {
      default: '30',
    }),
    workload: recordedOptions.workload!,
    store: storeOption,
  },
  examples: [
    ['bisect latest', 'the first release of the system that shows the last violation'],
    ['bisect latest --images my-db:1.0,my-db:1.1,my-db:1.2', 'the first of these images'],
    ['bisect findings/my-db/lost --commits v1.0..main --build make', 'the commit that caused it'],
  ],
  run: bisectFinding,
}

async function bisectFinding(args: Arguments, signal: AbortSignal): Promise<ExitCode> {
  const store = resolve(args.text('store')!)
  const text = findCampaignRun(args.text('finding')!, store)
  const opened = await openRecorded(text, args, signal)
  const builds = await listBuilds(args, opened)
  const mostRuns = args.whole('runs', 1, 100_000)!
  const { recorded, printLine } = opened
  const { type: anomaly, checker } = readAnomaly(recorded, text)
  printLine(`looking for ${anomaly} in ${builds.length} builds`)
  const trial = {
    ...opened,
    // In the user's store, these runs would change what `latest` means.
    store: join(dirname(store), 'bisect'),
    anomaly,
    checker,
    build: args.text('build'),
    workload: args.text('workload'),
  }
  const steps: Step<Build>[] = []
  const report = (step: Step<Build>): void => {
    steps.push(step)
    if (!args.flag('json')) console.log(`${step.state.padEnd(7)}  ${step.build.name}: ${step.says}`)
  }
  const result = await withBuilds(trial, (prepare) =>
    bisect({ builds, prepare, mostRuns, report }),
  ).catch((error: unknown) => {
    if (!signal.aborted) throw error
    return { outcome: 'interrupted' as const, steps }
  })
  if (args.flag('json')) printJson({ anomaly, ...result })
  else if (result.outcome !== 'interrupted') console.log(describeResult(result, anomaly))
  if (result.outcome === 'interrupted') return exitCodes.interrupted
  return result.outcome === 'found' && result.firstBad.length === 1
    ? exitCodes.valid
    : exitCodes.unknown
}

/** Turns `F1` or `NAME/F1`, a finding of a campaign, into the id of its run. Other texts stay as they are. */
const findCampaignRun = (text: string, store: string): string => {
  const [, name, id] = /^(?:([^/]+)\/)?(F\d+)$/.exec(text) ?? []
  if (id === undefined || existsSync(text)) return text
  const found = listCampaignFolders(store)
    .flatMap((folder) => readCampaign(folder) ?? [])
    .filter((campaign) => campaign.name === (name ?? campaign.name))
    .flatMap(({ findings }) => findings.filter((finding) => finding.id === id))
  if (found.length === 1) return found[0]!.run
  throw new UsageError(
    `${text}: ${found.length} campaigns have this finding; expected one, as CAMPAIGN/${id}`,
  )
}

const readAnomaly = ({ folder, anomaly: wanted }: OpenedRun['recorded'], text: string) => {
  const { anomalies = [] } = readStored(folder).verdict ?? {}
  const anomaly = anomalies.find(({ type }) => type === (wanted ?? type))
  if (anomaly !== undefined) return anomaly
  throw new UsageError(`${text}: expected a finding, or a run with a violation`)
}

const listBuilds = async (
  args: Arguments,
  { found, recorded }: OpenedRun,
): Promise<readonly Build[]> => {
  const [way = 'versions', other] = ['versions', 'images', 'commits'].filter((name) =>
    args.text(name),
  )
  if (other !== undefined) throw new UsageError(`--${way}: cannot be combined with --${other}`)
  if (way !== 'commits' && args.text('build'))
    throw new UsageError('--build: only works with --commits')
  const builds =
    way === 'commits'
      ? await listCommits(args.text('commits')!, found)
      : way === 'images'
        ? args.list('images').map((image) => ({ name: image, image }))
        : listVersions(args.text('versions'), found.system, recorded.request.systemVersion)
  if (builds.length >= 2) return builds
  throw new UsageError(
    `${found.name}: expected at least two builds to compare, found ${builds.length}; name them with --versions, --images or --commits`,
  )
}

const describeResult = (result: Bisection<Build>, anomaly: string): string => {
  const [newest] = result.steps
  if (result.outcome === 'not-reproduced')
    return newest!.state === 'skipped'
      ? `the newest build, ${newest!.build.name}, cannot be tested`
      : `the newest build, ${newest!.build.name}, does not show ${anomaly}; try more --runs`
  if (result.outcome !== 'found') {
    const oldest = result.steps.findLast(({ state }) => state === 'bad')!
    return `the oldest build that could be tested, ${oldest.build.name}, already shows ${anomaly}`
  }
  const names = result.firstBad.map(({ name }) => name)
  const first = names.length === 1 ? names[0] : `one of ${names.join('; ')}`
  const confidence = `${100 * (1 - ERROR_RATE)} % confidence`
  return `the first build with ${anomaly} is ${first} (${confidence}); the last one without it is ${result.lastGood.name}`
}
