/**
 * The generated part of docs/reference/known-bugs.md: every known bug, with the results of its last recorded replay.
 */
import { join } from 'node:path'
import { describeControl, formatBugOptions, type KnownBug, readKnownBugs } from '../../results/known-bug.ts'
import { formatTable } from './markdown.ts'

const folder = join(import.meta.dirname, '../..', 'corpus', 'known-bugs')

const formatSource = (source: string): string => {
  const [issue] = /^ZOOKEEPER-\d+$/.exec(source) ?? []
  if (issue !== undefined) return `[${issue}](https://issues.apache.org/jira/browse/${issue})`
  if (/^SERVER-\d+$/.test(source)) return `[${source}](https://jira.mongodb.org/browse/${source})`
  const [, repository, number] = /^([\w.-]+\/[\w.-]+)#(\d+)$/.exec(source) ?? []
  return repository === undefined ? source : `[${source}](https://github.com/${repository}/issues/${number})`
}

type ReplayedBug = readonly [name: string, bug: KnownBug & Required<Pick<KnownBug, 'recorded'>>]

const describeMethod = ({ schedule, parameters }: KnownBug): string => {
  if (schedule !== undefined)
    return schedule.calls === undefined ? 'random operations, planned faults' : 'planned steps'
  return `random operations, ${parameters.faults ? 'random' : 'no'} faults`
}

const describeVirtualTime = (name: string, { virtualTime }: KnownBug): readonly string[] => {
  if (virtualTime?.recorded === undefined) return []
  const { affected, control } = virtualTime.recorded
  const faults =
    virtualTime.schedule && [...new Set(virtualTime.schedule.episodes.map(({ fault }) => fault))].join(' and ')
  return [
    `npx schism replay ${name} --backend virtual-time`,
    `  # ${faults === undefined ? '' : `with ${faults}: `}${affected.violations} of ${affected.runs} runs show it; ` +
      `control: ${control ? `${control.violations} of ${control.runs}` : 'none'}`,
  ]
}

const runsOnVirtualTime = ({ parameters, virtualTime }: KnownBug): boolean =>
  parameters.backend === 'virtual-time' || virtualTime?.recorded !== undefined

const describeBug = ([name, bug]: ReplayedBug): readonly string[] => {
  const { title, system, schedule, recorded } = bug
  const { affected, control } = recorded
  return [
    '',
    `### ${name}`,
    '',
    `${title[0]!.toUpperCase()}${title.slice(1)}. Source: ${formatSource(bug.source)}. Fixed in: ${bug.fixedIn}.`,
    '',
    '```',
    `npx schism replay ${name}`,
    `  # ${system} ${bug.affected}: ${affected.violations} of ${affected.runs} runs show it, after ${affected.foundS} s`,
    `  # ${affected.summary}`,
    ...(control === undefined
      ? []
      : [
          `npx schism replay ${name} --control`,
          `  # ${system} ${describeControl(bug)}: ${control.violations} of ${control.runs} runs show it`,
        ]),
    ...describeVirtualTime(name, bug),
    '```',
    '',
    ...(schedule === undefined
      ? [`An ordinary test finds it: \`npx schism test ${system} --version ${bug.affected} ${formatBugOptions(bug)}\``]
      : [`[Its plan](../../corpus/known-bugs/${name}.json) has the steps.`]),
  ]
}

export const describeKnownBugs = (): string => {
  const bugs = [...readKnownBugs(folder)].flatMap(([name, { recorded, ...bug }]): ReplayedBug[] =>
    recorded === undefined ? [] : [[name, { ...bug, recorded }]],
  )
  const quick = bugs.filter(([, { recorded }]) => recorded.affected.foundS! <= 60)
  const documented = bugs.filter(([, { isDocumented }]) => isDocumented)
  const ordinary = bugs.filter(([, { schedule }]) => schedule === undefined)
  return [
    `schism reproduces ${bugs.length - documented.length} bugs, and ${documented.length} behaviours that their vendors document. ` +
      `Of all these, ${quick.length} show within a minute of the first operation. ` +
      `Ordinary workloads find ${ordinary.length} without a plan. ` +
      `${bugs.filter(([, bug]) => runsOnVirtualTime(bug)).length} have been reproduced on virtual time. ` +
      '[The benchmark of hunts](../concepts/hunts.md#what-hunts-find) says which of them a default hunt finds.',
    '',
    ...formatTable(
      ['what clients see', 'affected', 'control', 'found by', 'after', 'virtual time'],
      bugs.map(([name, bug]) => [
        `[${bug.title}](#${name})${bug.isDocumented ? ' (documented)' : ''}`,
        `${bug.system} ${bug.affected}`,
        describeControl(bug),
        describeMethod(bug),
        `${bug.recorded.affected.foundS} s`,
        runsOnVirtualTime(bug) ? 'yes' : '',
      ]),
    ),
    '',
    '## The bugs and their proofs',
    ...bugs.flatMap(describeBug),
  ].join('\n')
}
