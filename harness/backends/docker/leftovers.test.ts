/** Tests runs whose controller process we cannot see, and whose resources are on several engines. */
import { expect, test } from 'vitest'
import { identifyOwnController } from '../../base/controller.ts'
import type { Engine } from '../shared/engine/engine.ts'
import { type Labels, labelKeys } from '../shared/engine/labels.ts'
import { findAbandonedRuns, type RunResource, STARTUP_GRACE_MS, toRunKey } from './leftovers.ts'

const HOUR_MS = 3_600_000
const OLD_MS = 2 * STARTUP_GRACE_MS

/** An engine with its own clock. It knows only its own agents, and `connected` is the one with a live controller. */
const engineAt = (nowMs: number, connected?: string) => {
  const engine = {
    info: async () => ({ SystemTime: new Date(nowMs).toISOString() }),
    getContainer: (id: string) => ({ inspect: async () => ({ ExecIDs: [id] }) }),
    getExec: (id: string) => ({ inspect: async () => ({ Running: id === connected }) }),
  } as unknown as Engine
  return (id: string, ageMs: number, labels: Labels = {}): RunResource => ({
    engine,
    id,
    createdMs: nowMs - ageMs,
    labels: { ...elsewhere, [labelKeys.agent]: id.startsWith('agent') ? 'true' : '', ...labels },
  })
}

const elsewhere = {
  [labelKeys.run]: 'r',
  [labelKeys.controller]: '7:1',
  [labelKeys.scope]: 'elsewhere',
}

const here = engineAt(100 * HOUR_MS)
const ahead = engineAt(105 * HOUR_MS, 'agent-connected')
const overlay = { ...here('network', OLD_MS), isNetwork: true, isOverlay: true } as const

test.each([
  ['no agent is connected', true, [here('agent', OLD_MS), ahead('agent', OLD_MS), overlay]],
  ['only the agent on another engine is connected', false, [here('agent', OLD_MS), ahead('agent-connected', OLD_MS)]],
  ['another engine has just started a node', false, [here('agent', OLD_MS), ahead('n1', 1000)]],
  ['an engine whose clock is behind has just started a node', false, [ahead('agent', OLD_MS), here('n1', 1000)]],
  ['only its overlay network is in sight', false, [overlay]],
  ['only its local network is left', true, [{ ...overlay, isOverlay: false }]],
  ['it has no cluster and is minutes old', false, [here('disk', OLD_MS)]],
  ['it has no cluster and is hours old', true, [here('disk', 2 * HOUR_MS)]],
  ['an engine does not tell an age', false, [here('agent', OLD_MS), here('volume', NaN)]],
])('if %s, the run counts as abandoned: %s', async (_, isDead, things) => {
  expect([...(await findAbandonedRuns(things))]).toEqual(isDead ? [toRunKey(elsewhere)] : [])
})

test('two controllers that use one run id are judged separately', async () => {
  const live = ahead('agent-connected', OLD_MS, { [labelKeys.scope]: 'third' })
  const dead = await findAbandonedRuns([live, here('agent', OLD_MS)])
  expect([...dead]).toEqual([toRunKey(elsewhere)])
})

test('the agent check skips runs in our own PID namespace', async () => {
  const [pid, start, scope] = identifyOwnController().split(':')
  const own = { [labelKeys.controller]: `${pid}:${start}`, [labelKeys.scope]: scope! }
  expect([...(await findAbandonedRuns([here('agent', OLD_MS, own)]))]).toEqual([])
})
