import { expect, test } from 'vitest'
import type { Ending } from '../../checkers/run/exit-excuses.ts'
import { Scheduler } from '../backends/shared/simulated/scheduler.ts'
import { type ClientsContext, runClients } from './clients.ts'

test.each<[string, Partial<Ending>, number[]]>([
  ['a crash', { signal: 'SIGSEGV', isSupervised: true }, [1]],
  ['an uncaught exception', { exitCode: 1, hasFatalError: true, isSupervised: true }, [1]],
  ['an exit that asks for a restart', { exitCode: 1, isSupervised: true }, [1, 2, 3]],
  ['the end of a job', { exitCode: 0, hasFinished: true }, [1, 2, 3]],
])('%s in the second script of a packed run: %j lets it pass the checkpoints %j', async (_, exit, expected) => {
  const [clock, exits, passed] = [new Scheduler(), [] as Ending[], [] as number[]]
  clock.at(1.5e9, () => exits.push({ kind: 'exit', node: 'worker', ...exit }))
  const context = {
    run: { timeLimitS: 4, schedule: { checkpoints: [1, 2, 3], calls: [], episodes: [] } },
    plan: {},
    clock,
    exits,
    keys: new Set(),
    signal: new AbortController().signal,
    interpreter: { run: async () => {} },
    injector: {
      awaitEpisodesBefore: async () => {},
      mayDropWorkAfter: () => false,
      findLateEpisodes: () => undefined,
      resume: (checkpoint: number) => passed.push(checkpoint),
    },
  }
  await clock.run(runClients(context as unknown as ClientsContext))
  expect(passed).toEqual(expected)
})
