import { expect, test } from 'vitest'
import { loadCatalog } from '../../base/catalog.ts'
import { random } from '../../base/random.ts'
import { chooseRandomOptions, type Hunt } from './draw.ts'

const catalog = await loadCatalog()

const listDrawn = (system: string, workload: string, name: string, more: Partial<Hunt> = {}) => {
  const hunt: Hunt = { system, backend: 'sim', options: {}, timeLimitS: 1, ...more }
  const draw = (_: unknown, seed: number) => chooseRandomOptions(hunt, workload, random(seed), catalog)[name]
  return new Set(Array.from({ length: 60 }, draw))
}

test('hunts draw repeated values only for a linearizable register, and keep the user’s choice', () => {
  expect(listDrawn('raft', 'register', 'values')).toContain('few')
  expect(listDrawn('raft', 'register', 'values', { promise: 'sequential' })).not.toContain('few')
  const options = { values: 'unique' }
  expect(listDrawn('raft', 'register', 'values', { options })).not.toContain('few')
})

test('hunts commit offsets only if the system has consumer groups', () => {
  expect(listDrawn('nats', 'log', 'commits')).toContain('yes')
  expect(listDrawn('rabbitmq', 'log', 'commits')).not.toContain('yes')
})
