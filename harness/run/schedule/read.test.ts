import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import partition from '../../../nemesis/network/partition.ts'
import kill from '../../../nemesis/process/kill.ts'
import pause from '../../../nemesis/process/pause.ts'
import { createTestFolder } from '../../../results/testing/folders.ts'
import { random } from '../../base/random.ts'
import type { Fault } from '../../plugin/fault.ts'
import { testTopology } from '../../testing/faults.ts'
import { generateSchedule } from './generate.ts'
import { readSchedule } from './read.ts'

const faults = new Map<string, Fault>([
  ['partition', partition],
  ['kill', kill],
  [
    'pause',
    {
      ...pause,
      refuses: (plan) => (JSON.stringify(plan).includes('majority') ? 'too many' : undefined),
    } as Fault,
  ],
])
const topology = testTopology(5)
const context = { faults, topology, timeLimitS: 60 }

const folder = createTestFolder()

const read = (content: unknown, changes: object = {}) => {
  const file = join(folder, 'plan.json')
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return readSchedule(file, 'etcd', { ...context, ...changes })
}
const episode = (changes: object = {}) => ({
  at: 5,
  for: 5,
  fault: 'kill',
  plan: { targets: ['n1'] },
  ...changes,
})
const waiting = (when: unknown, changes: object = {}) => {
  const { at, ...rest } = episode(changes)
  return { ...rest, when }
}

describe('a schedule from a file', () => {
  test('is rejected if it names another system', () => {
    const { system, ...rest } = { system: 'etcd', episodes: [episode()] }
    expect(read({ system, ...rest }).episodes).toHaveLength(1)
    expect(read({ system, schedule: rest }).episodes).toHaveLength(1)
    const other = /plan\.json: made for the system nats, not for etcd/
    expect(() => read({ system: 'nats', ...rest })).toThrow(other)
    expect(() => read({ system: 'nats', schedule: rest })).toThrow(other)
  })

  test('is read back unchanged, also from a run.json', () => {
    const { episodes } = generateSchedule({ faults, topology, timeLimitS: 60, random: random(9) })
    expect(read({ episodes }).episodes).toEqual(episodes)
    expect(read({ id: 'a run', schedule: { episodes } }).episodes).toEqual(episodes)
  })

  test('may have triggers, names, targets by role and quiet windows', () => {
    const content = {
      quiet: [{ at: 30, for: 5 }],
      episodes: [
        episode({ name: 'first', plan: { targets: 'primary' } }),
        waiting({ after: { ok: 100 }, plus: 1, within: 20 }, { plan: { targets: 'followers' } }),
        waiting({ on: 'leader-change', nth: 2 }, { plan: { targets: { role: 'server', pick: 'one' } } }),
        waiting(
          { on: 'log', pattern: 'elected leader', node: 'n2' },
          { fault: 'pause', plan: { targets: 'minority' } },
        ),
        waiting({ on: 'installed', episode: 'first' }, { fault: 'pause' }),
        waiting({ on: 'healed', episode: 0 }, { until: { on: 'log', pattern: 'x', role: 'server' } }),
        waiting({ after: { ok: 1 } }, { plan: { targets: 'server' } }),
      ],
    }
    expect(read(content)).toEqual(content)
  })

  test('of an executed run has the actual nodes and times, without faults that had no effect', () => {
    const evidence = { held: true, summary: 'shown' }
    const planned = waiting({ after: { ok: 9 } }, { name: 'x', plan: { targets: 'primary' } })
    const done = {
      planned,
      fault: 'kill',
      at: 12.34,
      for: 50,
      plan: { targets: ['n3'] },
      targets: ['n3'],
      done: { targets: ['n3'] },
      installMs: 10,
      evidence,
      healMs: 10,
      healEvidence: evidence,
    }
    const executed = [
      { episode: 0, ...done },
      { episode: 1, ...done, evidence: { held: false, summary: 'not shown' } },
      { episode: 2, fault: 'kill', planned, skipped: 'it did not come' },
    ]
    const content = { version: 1, run: 'r', system: 'etcd', seed: 1, timeLimitS: 60, executed }
    expect(read(content)).toEqual({
      system: 'etcd',
      lengthsFrom: 'request',
      episodes: [{ name: 'x', at: 12.34, for: 47.66, fault: 'kill', plan: { targets: ['n3'] } }],
    })
  })

  test.each([
    ['text that is not JSON', '{', /plan\.json: not JSON/],
    ['a comment', '{\n  // the leader\n}', /not JSON: .* in line 2; JSON allows no comments/],
    ['a number instead of a schedule', '7', /plan\.json: expected object, found number/],
    [
      'no plan',
      { episodes: [{ at: 1, for: 1, fault: 'kill' }] },
      /0\.plan: found nothing, expected the fault's settings, as in/,
    ],
    ['a bare list', '[]', /for example \{"episodes"/],
    ['a trigger as text', { episodes: [episode({ until: 'healed' })] }, /until: .*example \{"on"/],
    ['no episodes', {}, /episodes: expected array, found nothing/],
    ['a field of the wrong type', { episodes: [episode({ at: 'soon' })] }, /episodes\.0\.at: .*number/],
    ['a time before the start', { episodes: [episode({ at: -1 })] }, /episodes\.0\.at: .*>=0/],
    ['an episode of length zero', { episodes: [episode({ for: 0 })] }, /episodes\.0\.for: .*>0/],
    ['an unknown field', { episodes: [episode({ untill: 3 })] }, /episodes\.0: .*untill/],
    [
      'both a time and a trigger',
      { episodes: [episode({ when: { after: { ok: 3 } } })] },
      /episodes\.0: expected exactly one of "at" \(s\) and "when"/,
    ],
    [
      'neither a time nor a trigger',
      { episodes: [{ ...episode(), at: undefined }] },
      /episodes\.0: expected exactly one of/,
    ],
    [
      'an unknown fault',
      { episodes: [episode({ fault: 'kil' })] },
      /episodes\.0\.fault: unknown fault "kil"; did you mean "kill"\?/,
    ],
    [
      'a plan of another fault',
      { episodes: [episode({ plan: { shape: 'ring' } })] },
      /episodes\.0\.plan\.targets: expected primary, /,
    ],
    ['a plan that is not an object', { episodes: [episode({ plan: 3 })] }, /episodes\.0\.plan: /],
    [
      'an unknown node',
      { episodes: [episode({ plan: { targets: ['n9'] } })] },
      /unknown node or role "n9"; nodes: n1, .*; roles: server; other targets: primary, /,
    ],
    [
      'a role that the system does not know',
      { episodes: [episode({ plan: { targets: 'sentinel' } })] },
      /unknown node or role "sentinel"; .*roles: server;/,
    ],
    [
      'an unknown role with a pick',
      { episodes: [episode({ plan: { targets: { role: 'arbiter' } } })] },
      /unknown node or role "arbiter"/,
    ],
    [
      'an invalid pick',
      { episodes: [episode({ plan: { targets: { role: 'server', pick: 'two' } } })] },
      /plan\.targets\.pick: .*"one"/,
    ],
    [
      'a plan that its fault refuses',
      { episodes: [episode({ fault: 'pause', plan: { targets: 'majority' } })] },
      /episodes\.0\.plan: too many/,
    ],
    [
      'overlapping episodes of one fault',
      { episodes: [episode(), episode({ at: 7 })] },
      /episodes\.1\.at: 7 s is before the previous kill ends/,
    ],
    [
      'an episode that ends after the run',
      { episodes: [episode({ at: 58 })] },
      /ends at 63 s: after the time limit of 60 s/,
    ],
    [
      'an unknown trigger',
      { episodes: [waiting({ on: 'full-moon' })] },
      /when\.on: expected one of leader-change, log, send, receive, installed, healed/,
    ],
    ['a trigger of the wrong shape', { episodes: [waiting({ after: { ok: 'many' } })] }, /when\.after\.ok: .*number/],
    ['a log trigger without a pattern', { episodes: [waiting({ on: 'log' })] }, /when\.pattern: .*string/],
    [
      'an invalid pattern',
      { episodes: [waiting({ on: 'log', pattern: '(' })] },
      /when\.pattern: Invalid regular expression/,
    ],
    [
      'a log line of an unknown node',
      { episodes: [waiting({ on: 'log', pattern: 'x', node: 'n8' })] },
      /when: unknown node or role "n8"/,
    ],
    [
      'a trigger on an unknown episode',
      { episodes: [waiting({ on: 'healed', episode: 'b' })] },
      /when\.episode: unknown episode "b"\. Expected an index from 0 to 0 or a name: none/,
    ],
    [
      'an episode that depends on itself',
      { episodes: [waiting({ on: 'healed', episode: 1 }), waiting({ on: 'healed', episode: 0 })] },
      /episodes\.0\.when: depends on itself/,
    ],
    [
      'a trigger delay beyond the end of the run',
      { episodes: [waiting({ after: { ok: 1 }, within: 90 })] },
      /when\.within: 90 s is after the time limit/,
    ],
    [
      'dependent episodes that cannot end in time',
      { episodes: [episode({ for: 50 }), waiting({ on: 'healed', episode: 0 }, { for: 9 })] },
      /episodes\.1: ends at 64 s at the earliest: after the time limit/,
    ],
    [
      'a triggered episode that starts while the same fault is active',
      { episodes: [episode(), waiting({ on: 'installed', episode: 0 })] },
      /episodes\.1\.when: starts while the kill that it waits for is still active/,
    ],
    [
      'two episodes with the same name',
      { episodes: [episode({ name: 'a' }), episode({ at: 20, name: 'a' })] },
      /episodes\.1\.name: episodes\.0 already has the name "a"/,
    ],
    [
      'a fault in a quiet window',
      { quiet: [{ at: 8, for: 2 }], episodes: [episode()] },
      /episodes\.0\.at: active from 5 to 10 s, which overlaps the quiet window from 8 to 10 s/,
    ],
    ['a malformed executed schedule', { executed: [3] }, /plan\.json: /],
  ])('is rejected with one line for each mistake if it has %s', (_, content, message) => {
    expect(() => read(content)).toThrow(message)
    expect(() => read(content)).toThrow(/^(\S*plan\.json: [^\n]+\n?)+$/)
  })

  test('has all its mistakes reported together', () => {
    const episodes = [
      { at: 1, for: 1, fault: 'crash', plan: {} },
      { at: 1, for: 9999, fault: 'kill', plan: { targets: ['n9'] } },
    ]
    expect(() => read({ episodes })).toThrow(/0\.fault: .*"kill".*\n.*1\.plan: .*"n9".*\n.*1: ends at/)
  })

  test('cannot use the leader as a target or trigger if the system does not report it', () => {
    const nobody = { topology: { ...topology, hasPrimaries: false } }
    expect(() => read({ episodes: [episode({ plan: { targets: 'leader' } })] }, nobody)).toThrow(
      /does not report its leader, so `leader` cannot be a target/,
    )
    expect(() => read({ episodes: [waiting({ on: 'leader-change' })] }, nobody)).toThrow(
      /`leader-change` cannot be a trigger/,
    )
  })

  test('that does not exist is reported with its path', () => {
    expect(() => readSchedule('/nowhere/plan.json', 'etcd', context)).toThrow(/\/nowhere\/plan\.json: no such file/)
  })
})
