/** The process tree that runs a system's clients, with a small program in place of the bundle. */
import { expect, onTestFinished, test } from 'vitest'
import { seconds } from '../../../base/clock.ts'
import { Scheduler } from '../../shared/simulated/scheduler.ts'
import { ensureSupervisor } from '../build.ts'
import type { World } from '../environment.ts'
import { Supervisor } from '../supervisor.ts'
import { GuestClients } from './clients.ts'
import { encodeLine } from './rpc-encoding.ts'

test("what a client prints goes to the clients' log, and does not disturb the calls", async () => {
  const clock = new Scheduler(seconds(10))
  const executable = await ensureSupervisor()
  const supervisor = await Supervisor.start(clock, { executable, seed: 1 })
  onTestFinished(async () => void (await supervisor.close()))
  // The reply is longer than one output event of the supervisor.
  const reply = encodeLine({ reply: 1, value: ['n'.repeat(100_000)] })
  const program = `
    process.stdout.write('connecting, ')
    process.stdout.write(${JSON.stringify(reply)})
    console.log('connected')`
  const world = { supervisor, clock } as World
  const methods = { exec: async () => '', argv: async () => [] }
  const { rpc, log } = new GuestClients(
    world,
    { code: program, resolvePlaces: String, drivers: [], sandbox: undefined },
    { nodes: [], helpers: [] },
    methods,
  )
  expect(await clock.run(rpc.call('primaries', undefined))).toEqual(['n'.repeat(100_000)])
  await expect(clock.run(rpc.call('primaries', undefined))).rejects.toThrow('ended with exit code 0')
  expect(log.readLast(9)).toEqual(['connecting, connected'])
})
