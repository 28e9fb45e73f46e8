/**
 * Kills, stops, restarts and pauses nodes through the engine, and asks the kernel whether it worked. Faults overlap, so
 * these operations may be repeated and combined in any order: each does nothing to a node that is already in the target
 * state, and only `start` revives a dead node.
 */

import type { Container } from 'dockerode'
import { withMistake } from '../../../checkers/core/mistakes.ts'
import { milliseconds, monotonicMs, realClock, sleep } from '../../base/clock.ts'
import { EnvironmentError, messageOf } from '../../base/errors.ts'
import type { Ending, NodeProcess, Processes } from '../../plugin/capabilities/processes.ts'
import { findNode } from '../cluster.ts'
import { SignalFreezer } from '../shared/agent/signal-freezer.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'
import { joinFrames } from '../shared/engine/frames.ts'
import { chooseGraceMs, sumDeclaredGraceMs } from '../shared/lifecycle.ts'
import type { Agent } from './agent.ts'
import { hasController } from './cgroups.ts'
import { createNodeRunner, inspectNode, readNodePid } from './containers.ts'
import type { ExitWatcher } from './exits.ts'
import { restoreLimits } from './limits.ts'
import { readLastLines } from './logs.ts'
import type { DockerNode } from './node.ts'

/**
 * Runs `find` on everything in the data folder of a node that does not run, except a file system's lost+found. A helper
 * container mounts the node's volume, so the agent needs no access to the engine's folders.
 */
const findInData = async (engine: Engine, node: DockerNode, action: string): Promise<string> => {
  const { name, dataFolder, helperImage, labels } = node
  if (dataFolder === undefined)
    throw withMistake(new EnvironmentError(`${name} has no data folder: no volume is its own`), 'no-data-folder')
  const task = `run find on the data of ${name}`
  const container = await callEngine(task, () =>
    engine.createContainer({
      Image: helperImage,
      Cmd: ['find', '/data', '-mindepth', '1', '-not', '-path', '*/lost+found', action],
      Labels: { ...labels },
      HostConfig: {
        NetworkMode: 'none',
        // Do not mount at the node's own path, where its files could shadow the helper's programs.
        Binds: [`${node.container}:/data:nocopy`],
        ReadonlyRootfs: true,
        CapDrop: ['ALL'],
        CapAdd: ['DAC_OVERRIDE', 'FOWNER'],
      },
    }),
  )
  try {
    return await callEngine(task, async () => {
      await container.start()
      const { StatusCode } = (await container.wait()) as { StatusCode: number }
      const logs = await container.logs({ stdout: true, stderr: true, follow: false })
      const output = joinFrames(logs).toString('utf8')
      if (StatusCode === 0) return output
      throw new Error(output.trim())
    })
  } finally {
    const remove = () => container.remove({ force: true })
    await callEngine(`remove the helper of ${name}`, remove, [404, 409])
  }
}

/**
 * HTTP statuses that mean the container is already in the wanted state: 304 for a start, 409 for a kill, pause or
 * resume.
 */
const alreadyInState = [304, 409]

const FREEZE_TRIES = 5

/**
 * Pauses a container, with retries. On a busy machine, runc may fail to freeze a cgroup whose processes keep changing.
 */
const freeze = async (container: Container): Promise<void> => {
  for (let nth = 1; ; nth++)
    try {
      await container.pause()
      return
    } catch (error) {
      if (nth === FREEZE_TRIES || !messageOf(error).includes('unable to freeze')) throw error
    }
}

export const createNodeProcesses = (
  engine: Engine,
  agent: Agent,
  nodes: readonly DockerNode[],
  exits: ExitWatcher,
): Processes => {
  const onEach = createNodeRunner(nodes)
  const container = (node: DockerNode) => engine.getContainer(node.container)
  const signals = new SignalFreezer({
    list: async (name) => listProcesses(agent, await readNodePid(findNode(nodes, name))),
    signal: async (pids, signal) => {
      await Promise.all(pids.map((pid) => signalProcess(agent, pid, signal)))
    },
  })
  const resume = async (node: DockerNode): Promise<void> => {
    await signals.resume([node.name])
    // Check first, because the engine reports an internal error for resuming a node that is not paused.
    if ((await inspectNode(node)).State.Paused)
      await callEngine(`resume ${node.name}`, () => container(node).unpause(), alreadyInState)
  }
  const stop = (node: DockerNode, graceMs: number) =>
    exits.whileEnding(node, 'stop', () => terminate(engine, node, chooseGraceMs(node.lifecycle, graceMs), resume))

  return {
    kill: (names) => onEach(names, (node) => exits.whileEnding(node, 'kill', () => kill(engine, node))),
    declaredGraceMs: sumDeclaredGraceMs(nodes),
    terminate: (names, graceMs) => Promise.all(names.map((name) => stop(findNode(nodes, name), graceMs))),
    start: (names) => onEach(names, (node) => start(engine, node, exits)),
    pause: async (names) => {
      if (await hasController(agent, 'freezer'))
        await onEach(names, (node) => callEngine(`pause ${node.name}`, () => freeze(container(node)), alreadyInState))
      else await signals.pause(names)
    },
    resume: (names) => onEach(names, resume),
    state: async (name) => {
      const pid = await readNodePid(findNode(nodes, name))
      // The engine only supplies the pid. The kernel knows whether the process is alive or frozen, and its CPU time.
      const reading = pid > 0 ? await agent.observe(pid) : undefined
      if (reading === undefined || 'ZX'.includes(reading.state))
        return { state: 'gone', pid: undefined, cpuNs: undefined }
      const isFrozen = reading.isFrozen || (reading.state === 'T' && signals.holds(name, pid))
      return { state: isFrozen ? 'paused' : 'running', pid, cpuNs: reading.cpuNs }
    },
    list: (name) => signals.list(name),
    signal: (pids, signal) => signals.signal(pids, signal),
    wipe: (names) =>
      onEach(names, async (node) => {
        if ((await inspectNode(node)).State.Running)
          throw new EnvironmentError(`${node.name} runs: its data cannot be taken away`)
        // Delete only the folder's contents, so that it keeps the owner and mode from the image.
        await findInData(engine, node, '-delete')
      }),
    isWiped: async (name) => (await findInData(engine, findNode(nodes, name), '-print')) === '',
  }
}

const kill = async (engine: Engine, node: DockerNode): Promise<void> => {
  const container = engine.getContainer(node.container)
  const task = `kill ${node.name}`
  await callEngine(task, () => container.kill({ signal: 'SIGKILL' }), alreadyInState)
  await callEngine(task, () => container.wait({ condition: 'not-running' }))
}

/**
 * Sends a node its stop signal, and kills it after the grace period.
 * @param resume unpauses the node so that it can handle the signal, which Podman does not do by itself
 */
const terminate = async (
  engine: Engine,
  node: DockerNode,
  graceMs: number,
  resume: (node: DockerNode) => Promise<void>,
): Promise<Ending> => {
  const container = engine.getContainer(node.container)
  const begun = monotonicMs()
  const ended = (by: Ending['by']): Ending => ({
    node: node.name,
    by,
    afterMs: Math.round(monotonicMs() - begun),
  })
  if (!(await inspectNode(node)).State.Running) return ended('was gone')
  const task = `stop ${node.name}`
  await callEngine(task, () => container.kill({ signal: node.lifecycle.stopSignal }), alreadyInState)
  await resume(node)
  const graceTimer = new AbortController()
  const first = await Promise.race([
    callEngine(task, () => container.wait({ condition: 'not-running' })).then(() => 'itself' as const),
    sleep(realClock(), milliseconds(graceMs), graceTimer.signal).then(() => 'killed' as const),
  ]).finally(() => graceTimer.abort())
  if (first === 'killed') await kill(engine, node)
  return ended(first)
}

const start = async (engine: Engine, node: DockerNode, exits: ExitWatcher): Promise<void> => {
  const container = engine.getContainer(node.container)
  const request = () => container.start().then(() => true)
  await exits.whileStarting(
    node,
    async () => (await callEngine(`start ${node.name}`, request, alreadyInState)) ?? false,
  )
  const { Running, ExitCode } = (await inspectNode(node)).State
  if (Running) return restoreLimits(node)
  if (ExitCode === 0 && node.lifetime?.mayFinish) return
  const lines = await readLastLines(node, 5)
  throw new EnvironmentError(`${node.name} ended as soon as it started: ${lines.join('; ')}`)
}

/** Lists all processes in the PID namespace of `pid`. Each node's container has its own namespace. */
export const listProcessesInNamespace = async (
  agent: Agent,
  pid: number,
): Promise<readonly Pick<NodeProcess, 'pid' | 'command'>[]> => {
  if (pid <= 0) return []
  return agent.listProcesses(pid)
}

const listProcesses = async (agent: Agent, first: number): Promise<readonly NodeProcess[]> => {
  const processes = await Promise.all(
    (await listProcessesInNamespace(agent, first)).map(async (found): Promise<readonly NodeProcess[]> => {
      const state = (await agent.observe(found.pid))?.state
      const isAlive = state !== undefined && !'ZX'.includes(state)
      return isAlive ? [{ ...found, isStopped: state === 'T' }] : []
    }),
  )
  return processes.flat()
}

const signalProcess = async (agent: Agent, pid: number, signal: string): Promise<void> => {
  try {
    await agent.run(['kill', `-${signal.slice(3)}`, String(pid)])
  } catch (error) {
    if ((await agent.observe(pid)) !== undefined) throw error
  }
}
