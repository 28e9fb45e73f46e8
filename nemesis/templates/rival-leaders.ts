/**
 * Drives conflicting membership changes through two leaders. The old leader is isolated and asked for one change. The
 * next leader is cut off from one of its voters as it is elected, and asked for a second change. With an even number of
 * members, both sides can then reach a majority, if the new leader changes the membership before it knows which entries
 * are committed. This is the bug in Raft's original single-server membership change. A cluster of odd size first loses
 * one node.
 */
import { defineTemplate } from '../../harness/index.ts'

/** Matches the log line of a newly elected leader. */
const ELECTED_PATTERN = 'leads in term|became leader|elected leader'
/** A cluster of odd size loses one node this many seconds before the partition. */
const SHRINK_S = 0.5
/** The conflicting changes are requested this many seconds after the partition begins. */
const AFTER_S = 0.02

export default defineTemplate({
  summary: 'splits the cluster in halves and asks each half’s leader to remove a node of the other',
  source: 'Ongaro, raft-dev, 10 July 2015 (bug in single-server membership changes)',
  parameters: {
    quiet: {
      type: 'number',
      summary: 'time before the first partition',
      unit: 's',
      min: 0.6,
      max: 600,
      default: 5,
    },
    alone: {
      type: 'number',
      summary: 'longest isolation of the old leader if no new one is elected',
      unit: 's',
      min: 0.5,
      max: 60,
      default: 20,
    },
    apart: {
      type: 'number',
      summary: 'duration of the split',
      unit: 's',
      min: 0.5,
      max: 60,
      default: 15,
    },
  },
  needs: { nodes: 4, primaries: true, membership: true },
  schedule: ({ quiet, alone, apart }, { topology, random }) => {
    const names = random.shuffle(topology.members.map(({ name }) => name))
    const isOdd = names.length % 2 === 1
    const even = isOdd ? names.slice(1) : names
    const left = even.slice(0, even.length / 2)
    const right = even.slice(even.length / 2)
    const changes = [
      { via: left, remove: random.pick(right) },
      { via: right, remove: random.pick(left) },
    ]
    const removal = {
      at: quiet - SHRINK_S,
      for: SHRINK_S + alone + apart,
      fault: 'membership:shrink',
      plan: { targets: names.slice(0, 1) },
    }
    return {
      episodes: [
        {
          name: 'alone',
          at: quiet,
          for: alone,
          until: { on: 'log', pattern: ELECTED_PATTERN },
          fault: 'partition',
          plan: { shape: 'isolate', targets: 'primary' },
        },
        {
          when: { on: 'healed', episode: 'alone' },
          for: apart,
          fault: 'partition',
          plan: { shape: 'halves', left, right },
        },
        {
          at: quiet + AFTER_S,
          for: alone + apart,
          fault: 'membership:rival-changes',
          plan: { changes, periodMs: 20 },
        },
        ...(isOdd ? [removal] : []),
      ],
    }
  },
})
