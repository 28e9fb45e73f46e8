/** Describes a run's configuration for the page: its fault schedule, settings and environment. */

import type { RunRecord } from '../contracts/run.ts'
import { describeMessageTrigger, type PlannedEpisode, type Trigger } from '../contracts/schedule.ts'
import { describeSystem } from './findings.ts'
import { formatCount, formatValue, pluralize, printableLine } from './text.ts'

export interface Fact {
  readonly name: string
  readonly text: string
}

const EPISODES_MAX = 500

export const buildPlanView = (run: RunRecord | undefined) => {
  if (run === undefined) return undefined
  const { episodes, quiet = [], calls = [] } = run.schedule
  const left = episodes.length - EPISODES_MAX
  return {
    template: run.template && printableLine(run.template, 200),
    episodes: {
      heads: ['#', 'name', 'begins', 'lasts', 'fault', 'plan'],
      rows: episodes
        .slice(0, EPISODES_MAX)
        .map((episode, place) => [
          String(place + 1),
          printableLine(episode.name ?? '', 60),
          describeStart(episode),
          describeLength(episode),
          printableLine(episode.fault, 60),
          formatValue(episode.plan, 200),
        ]),
    },
    /** Notes below the table: omitted episodes, fault-free periods and planned client calls. */
    more: [
      ...(left > 0 ? [`and ${pluralize(left, 'more episode')}`] : []),
      ...quiet.map((window) => `no faults for ${window.for} s from ${window.at} s on`),
      ...(calls.length === 0 ? [] : [`clients make ${pluralize(calls.length, 'planned call')}`]),
    ],
  }
}

const describeStart = ({ at, when, aim }: PlannedEpisode): string => {
  if (aim !== undefined) return `after ${at} s, when ${describeTrigger(aim)}`
  return when === undefined ? `${at} s` : `when ${describeTrigger(when)}`
}

const describeLength = ({ at = 0, for: length, until, aim, lasts }: PlannedEpisode): string => {
  const end = `until ${Number((at + length).toFixed(4))} s`
  const aimed = lasts === undefined ? end : `${lasts} s, at most ${end}`
  const planned = aim === undefined ? `${length} s` : aimed
  return until === undefined ? planned : `${planned}, or until ${describeTrigger(until)}`
}

const describeTrigger = (trigger: Trigger): string =>
  [
    describeEvent(trigger),
    ...(trigger.plus === undefined ? [] : [`and ${trigger.plus} s more`]),
    ...(trigger.within === undefined ? [] : [`within ${trigger.within} s`]),
  ].join(', ')

const describeEvent = (trigger: Trigger): string => {
  if (!('on' in trigger)) return `${formatCount(trigger.after.ok)} operations are ok`
  const nth = 'nth' in trigger && trigger.nth !== undefined ? ` (occurrence ${trigger.nth})` : ''
  switch (trigger.on) {
    case 'leader-change':
      return `the leader changes${nth}`
    case 'log':
      return `${printableLine(trigger.node ?? trigger.role ?? 'a node', 60)} prints /${printableLine(trigger.pattern, 120)}/${nth}`
    case 'send':
    case 'receive':
      return `${printableLine(describeMessageTrigger(trigger), 200)} happens`
    case 'installed':
    case 'healed':
      return `${printableLine(String(trigger.episode), 60)} is ${trigger.on}`
  }
}

export const listRunSettings = (run: RunRecord | undefined): readonly Fact[] => {
  if (run === undefined) return []
  const options = Object.entries(run.options)
  return printable({
    system: describeSystem(run),
    workload: run.workload,
    options: options.map(([name, value]) => `${name}=${value}`).join(', ') || 'none',
    nodes: run.members.map(({ name, role }) => `${name} (${role})`).join(', '),
    faults: run.faults.join(', ') || 'none',
    seed: String(run.seed),
    clients: `${pluralize(run.concurrency, 'thread')}, ${formatCount(run.rate)} operations a second`,
    'time limit': `${run.timeLimitS} s`,
    'operation timeout': `${run.operationTimeoutMs} ms`,
    started: run.startedAt,
  })
}

/** Software versions and details of the host. */
export const environment = (run: RunRecord | undefined): readonly Fact[] => printable(run?.environment ?? {})

const printable = (facts: Readonly<Record<string, string>>): readonly Fact[] =>
  Object.entries(facts).map(([name, text]) => ({
    name: printableLine(name, 120),
    text: printableLine(text, 500),
  }))
