import { expect, test } from 'vitest'
import { ENTRY_TTL_MS, type Session } from './protocol.ts'
import { ReplayAttackGuard } from './replays.ts'

const entry = (sequence: number, clockMs: number, state: Session['state'] = 'running') =>
  ({ id: 's', sequence, state, workerClocks: { w: clockMs } }) as unknown as Session

test('a replayed session is rejected by a new worker at once, and by the original worker once it expires', () => {
  const copy = entry(1, 100)
  expect(new ReplayAttackGuard('w').keepCurrent([copy], 200)).toEqual([copy])
  expect(new ReplayAttackGuard('w').keepCurrent([copy], 100 + ENTRY_TTL_MS)).toEqual([])
  expect(new ReplayAttackGuard('new').keepCurrent([copy], 200)).toEqual([])
})

test('an earlier entry never brings an ended session back', () => {
  const filter = new ReplayAttackGuard('w')
  const [running, ended] = [entry(1, 100), entry(2, 100, 'ended')]
  expect(filter.keepCurrent([ended], 200)).toEqual([ended])
  for (let nowMs = 200; nowMs < 3 * ENTRY_TTL_MS; nowMs += 500) expect(filter.keepCurrent([running], nowMs)).toEqual([])
})
