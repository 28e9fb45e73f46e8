/** `schism bisect`: finds the first release, image or commit of the tested system that shows a finding. */

import { join } from 'node:path'
import type { Build } from '../../results/archive/documents.ts'
import { testsProgram } from '../../results/contracts/backends.ts'
import { deriveConclusion, INTERRUPTION } from '../../results/contracts/outcome.ts'
import { ERROR_RATE } from '../../results/sequential-test.ts'
import { storeFolders } from '../../results/store.ts'
import { backends } from '../backends/index.ts'
import { UsageError } from '../base/errors.ts'
import { withExecutors } from '../commands/execution.ts'
import { type Bisection, type BisectionStep, bisect, concludeBisection } from '../search/campaign/bisect.ts'
import { listCommits, listVersions, measureBuilds, searchBuilds } from '../search/campaign/builds.ts'
import { whyNoProof } from '../search/guard/provable.ts'
import type { RecordedRun } from '../search/replay/recorded.ts'
import { type Arguments, defineCommand, printJson, splitLists } from './command.ts'
import { createContext } from './execution.ts'
import { openRecordedRun, recordedRunArgument, recordedRunOptions } from './recorded.ts'
import { resolveStore, runsOption } from './shared-options.ts'

const options = {
  versions: {
    type: 'text',
    summary: 'releases from "schism list": OLD..NEW, or a list, oldest first',
    usually: 'all up to that of the run',
  },
  images: { type: 'text', summary: 'container images, separated by commas, oldest first' },
  commits: {
    type: 'text',
    summary: 'commits of the repository in this folder: OLD..NEW; merged branches count as one',
  },
  build: {
    type: 'text',
    summary: 'with --commits: shell command that builds a commit, in a checkout of its own',
  },
  runs: {
    ...runsOption,
    summary: 'number of runs in which the newest build must show the anomaly',
    default: 30,
  },
  ...recordedRunOptions,
} as const

export const bisectCommand = defineCommand({
  positional: recordedRunArgument,
  parameters: { backend: 'as recorded', image: 'as recorded' },
  options,
  common: ['versions', 'images', 'commits', 'build', 'runs', 'jobs'],
  examples: [
    ['bisect latest', 'the first release of the system that shows the last violation'],
    ['bisect latest --images my-db:1.0,my-db:1.1,my-db:1.2', 'the first of these images'],
    ['bisect findings/my-db/lost --commits v1.0..main --build make', 'the commit that caused it'],
  ],
  async run(args, signal) {
    const recorded = await openRecordedRun('bisect', args, { backend: args.parameters.backend })
    const { run: spec, anomaly, finding } = recorded
    if (anomaly === undefined)
      throw new UsageError(`${recorded.folder}: this run has no violation; expected one that has, or a finding`)
    const isSearched = finding !== undefined && whyNoProof(finding) === undefined
    const builds = await listBuilds(args, recorded)
    // These runs get their own folder, so that they do not change what `latest` refers to.
    const context = createContext(args, join(resolveStore(args), storeFolders.bisect), signal)
    const { printLine } = context
    printLine(`looking for ${anomaly} in ${builds.length} builds`)
    const steps: BisectionStep<Build>[] = []
    const report = (step: BisectionStep<Build>): void => {
      steps.push(step)
      if (!args.json) console.log(`${step.state.padEnd(7)}  ${step.build.name}: ${step.says}`)
    }
    const session = { title: `schism bisect ${spec.system}`, runs: [spec] }
    const bisection = await withExecutors(context, session, ({ executor }) => {
      const options = { spec, anomaly, build: args.build, executor, printLine, signal }
      const measure = isSearched ? searchBuilds(finding, options) : measureBuilds(options)
      return bisect({ builds, measure, maxRuns: args.runs, report })
    }).catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
    const text = bisection && describeBisection(bisection, anomaly, isSearched)
    const conclusion = bisection ? concludeBisection(bisection, text!) : deriveConclusion([INTERRUPTION])
    if (args.json) printJson({ ...conclusion, anomaly, steps, ...bisection })
    else if (text) console.log(text)
    return [conclusion]
  },
})

const listBuilds = async (args: Arguments<typeof options>, { found, run }: RecordedRun): Promise<readonly Build[]> => {
  const ways = ['versions', 'images', 'commits'] as const
  const [way = 'versions', other] = ways.filter((name) => args[name] !== undefined)
  if (other !== undefined) throw new UsageError(`--${way}: cannot be combined with --${other}`)
  if (way !== 'commits' && args.build) throw new UsageError('--build: only works with --commits')
  if (way === 'images' && (!backends[run.backend].runsImages || testsProgram(run)))
    throw new UsageError(`--images: ${run.system} did not run from an image; use --commits`)
  const builds =
    way === 'commits'
      ? await listCommits(args.commits!, run)
      : way === 'images'
        ? splitLists([args.images!]).map((image) => ({ name: image, image }))
        : listVersions(args.versions, found.system, run.systemVersion)
  if (builds.length >= 2) return builds
  throw new UsageError(
    `${run.system}: expected at least two builds to compare, found ${builds.length}; name them with --versions, --images or --commits`,
  )
}

const describeBisection = (bisection: Bisection<Build>, anomaly: string, isSearched: boolean): string => {
  const [newest] = bisection.steps
  if (bisection.result === 'not-reproduced')
    return newest!.state === 'skipped'
      ? `the newest build, ${newest!.build.name}, cannot be tested`
      : `the newest build, ${newest!.build.name}, does not show ${anomaly}${isSearched ? '' : '; try more --runs'}`
  if (bisection.result !== 'found') {
    const oldest = bisection.steps.findLast(({ state }) => state === 'bad')!
    return `the oldest build that could be tested, ${oldest.build.name}, already shows ${anomaly}`
  }
  const names = bisection.firstBad.map(({ name }) => name)
  const first = names.length === 1 ? names[0] : `one of ${names.join('; ')}`
  const confidence = isSearched ? 'by a search of its calls' : `${100 * (1 - ERROR_RATE)} % confidence`
  return `the first build with ${anomaly} is ${first} (${confidence}); the last one without it is ${bisection.lastGood.name}`
}
