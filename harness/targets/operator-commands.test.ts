import { expect, test } from 'vitest'
import { readEpisodes } from '../../checkers/shared/fault-events.ts'
import { defineSimulation } from '../backends/shared/node/simulation.ts'
import { loadCatalog } from '../base/catalog.ts'
import type { OperatorCommand } from '../plugin/system.ts'
import { planRun } from '../run/plan.ts'
import { parseParameters, type RunRequest } from '../run/request.ts'
import { drawRun } from '../search/hunt/draw.ts'
import { simulateRun } from '../testing/trials.ts'
import { withOperatorCommands } from './operator-commands.ts'

const builtIn = await loadCatalog()

const compact: OperatorCommand = async (node, { messages }, signal) => {
  const connection = await messages!.open(node.name)
  await connection.request({ type: 'compact' }, signal, 60_000)
  return 'up to here'
}

/** A durable counter of IDs. With `forgets`, a compaction deletes the counter from the disk until the next ID. */
const load = (commands: Record<string, OperatorCommand>, forgets = false) => {
  const system = defineSimulation({
    summary: 'IDs from one node',
    sizes: { default: 1, allowed: [1] },
    claims: () => ({ id: { model: 'linearizable', says: 'no ID is given twice' } }),
    commands,
    program({ send, storage }) {
      let count = Number(storage.get('count') ?? 0)
      return {
        receive({ src, body }) {
          const value = body.type === 'generate' ? ++count : null
          storage.put('count', value ?? (forgets ? 0 : count))
          storage.sync(() => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id!, value }))
        },
      }
    },
  })
  const catalog = { ...builtIn, systems: new Map([['ids', system]]) }
  return withOperatorCommands({ spec: { system: 'ids', userSystem: './ids.ts' }, system, catalog }).catalog
}

const usual = { system: 'ids', backend: 'sim', options: {}, timeLimitS: 30, rate: 2, concurrency: 2 } as const

const run = async (catalog: typeof builtIn, faults: string[], more: Partial<RunRequest> = {}) => {
  const request = { ...usual, seed: 1, ...parseParameters({ faults }, catalog), ...more }
  const { verdict, simulated, activity } = await simulateRun(planRun(request, catalog), catalog)
  const commands = readEpisodes(simulated.history).filter(({ effects }) => effects.isCommand)
  return { verdict, activity, answers: commands.map(({ evidence }) => evidence!.summary), simulated }
}

test('a run is valid although a stopped node has refused a command, and counts only the accepted ones', async () => {
  const { verdict, answers, activity } = await run(load({ compact }), ['kill', 'command'])
  const accepted = answers.filter((answer) => answer === 'n1 accepted: up to here')
  expect(answers).toContainEqual(expect.stringMatching(/^n1 refused: /))
  expect([verdict.outcome, activity.faults['command:compact']]).toEqual(['valid', accepted.length])
})

test.each<[string, OperatorCommand]>([
  ['not in this edition', () => Promise.reject(new Error('not in this edition'))],
  ['no answer within 5 s', () => new Promise(() => {})],
])('a command that never succeeds leaves the run unknown, and delays no fault: %s', async (why, backup) => {
  const { verdict, simulated } = await run(load({ compact, backup }), ['kill', 'command'])
  expect(verdict.outcome).toBe('unknown')
  expect(verdict.reasons[0]!.message).toContain(`command:backup never succeeded: n1 refused: ${why}`)
  for (const one of simulated.executed.executed.filter(({ fault }) => fault === 'kill'))
    expect(one).toMatchObject({ at: one.planned.at })
})

test('a default hunt finds a bug that needs a crash after a command, and none without the bug', async () => {
  const listOutcomes = async (forgets: boolean) => {
    const catalog = load({ compact }, forgets)
    const outcomes = new Set<string>()
    for (let seed = 1; seed <= 12; seed++) {
      const hunt = { ...usual, userSystem: './ids.ts', timeLimitS: 8 }
      outcomes.add((await simulateRun(drawRun(hunt, seed, catalog), catalog)).outcome)
    }
    return outcomes
  }
  expect(await listOutcomes(true)).toContain('violation')
  expect(await listOutcomes(false)).not.toContain('violation')
})

test.each([
  [{ 'a:b': compact }, 'system ids: commands.a:b: expected a name such as move-leader'],
  [{ compact: 'etcdctl compact' }, 'system ids: commands.compact: expected a function'],
])('the commands %o are refused', (commands, message) => {
  expect(() => load(commands as never)).toThrow(message)
})
