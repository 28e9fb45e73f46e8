/** Tests whether clocks can be shifted on this engine: sets a process in the agent an hour ahead, and back again. */
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { computeVdsoPatch } from '../../shared/agent/clocks/image.ts'
import { PatchInstaller } from '../../shared/agent/clocks/installer.ts'
import { type NodeSkews, noSkews, replaceSkew } from '../../shared/agent/clocks/skews.ts'
import type { Agent } from '../agent.ts'

const NAME = 'schism-clock'
const HOUR_MS = 3_600_000

/** This program writes its time to a file every 20 ms. It runs for up to a minute, because a busy engine is slow. */
const program = [
  `$0 = "${NAME}";`,
  'for (1 .. 3000) { open(my $file, ">", "/tmp/clock.new"); print $file time; close $file;',
  'rename "/tmp/clock.new", "/tmp/clock"; select(undef, undef, undef, 0.02) }',
].join(' ')

const tried = new WeakMap<Agent, Promise<true | string>>()

/** Returns true, or the reason why clocks cannot be shifted. The result is cached per agent. */
export const probeClockShiftSupport = (agent: Agent): Promise<true | string> =>
  tried.getOrInsertComputed(agent, runProbe)

const runProbe = async (agent: Agent): Promise<true | string> => {
  let pid = ''
  try {
    const installer = new PatchInstaller(agent.memory, computeVdsoPatch(await agent.memory.vdso()))
    const background = `perl -e '${program}' </dev/null >/dev/null 2>&1 & echo $!`
    pid = (await agent.run(['sh', '-c', background])).trim()
    const container = `${agent.containerId}/only/${pid}`
    const since = { wall: 0n, monotonic: 0n }
    const skew = { kind: 'jump', ms: HOUR_MS } as const
    const ahead = replaceSkew(noSkews, 'jump', { skew, scope: { process: NAME }, since })
    const put = (skews: NodeSkews) => installer.converge([{ node: 'the agent', container, skews }])
    await awaitOffset(agent, 0, async () => {})
    await awaitOffset(agent, HOUR_MS, () => put(ahead))
    await awaitOffset(agent, 0, () => put(replaceSkew(ahead, 'jump', undefined)))
    return true
  } catch (error) {
    if (!(error instanceof EnvironmentError)) throw error
    return messageOf(error)
  } finally {
    if (pid !== '') await agent.run(['sh', '-c', `kill ${pid} || true`]).catch(() => {})
  }
}

/** Calls `put` until the process reports a time that is `aheadMs` ahead, to within 3 s. */
const awaitOffset = async (agent: Agent, aheadMs: number, put: () => Promise<void>): Promise<void> => {
  let offsetMs = Number.NaN
  for (let tries = 0; tries < 25; tries++) {
    await put()
    await new Promise((resolve) => setTimeout(resolve, 40))
    const output = await agent.run(['sh', '-c', 'cat /tmp/clock || true'])
    const nowMs = Number((await agent.readTime()).wall / 1_000_000n)
    offsetMs = output === '' ? Number.NaN : Number(output) * 1000 - nowMs
    if (Math.abs(offsetMs - aheadMs) < 3000) return
  }
  throw new EnvironmentError(`a process that was put ${aheadMs} ms ahead says that it is ${offsetMs} ms ahead`)
}
