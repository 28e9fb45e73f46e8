/** A cluster of programs that speak Maelstrom's protocol, with schism as their network. */

import { existsSync, readdirSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { type Mistake, withMistake } from '../../../../checkers/core/mistakes.ts'
import { SHOWS_UNSYNCED } from '../../../../checkers/run/shown-writes.ts'
import type { Observation } from '../../../../checkers/shared/fault-events.ts'
import { omitUndefined } from '../../../../results/defined.ts'
import { locateLog } from '../../../../results/store.ts'
import { milliseconds, sleep } from '../../../base/clock.ts'
import { EnvironmentError, NotReady } from '../../../base/errors.ts'
import { hasSignals } from '../../../base/platform.ts'
import { succeeds } from '../../../base/promises.ts'
import { random } from '../../../base/random.ts'
import type { PrintedLine } from '../../../plugin/capabilities/logs.ts'
import type { NodeConnection } from '../../../plugin/capabilities/messages.ts'
import type { Processes } from '../../../plugin/capabilities/processes.ts'
import type { Body } from '../../../plugin/program.ts'
import type { ClusterRequest, ExitSubscription, RunningCluster } from '../../cluster.ts'
import { AssertionLog } from '../assertions/log.ts'
import { addSdkFile, loadSdkFile } from '../assertions/sdk-records.ts'
import { createSimLinks, createSimTraffic } from '../simulated/capabilities.ts'
import { describeChanges } from './changes.ts'
import type { ProgramHost } from './host.ts'
import { ProgramNode, type ProgramNodeContext } from './node.ts'
import type { ProgramOptions } from './options.ts'
import { quoteOutput } from './output.ts'
import { Router } from './router.ts'

export interface ProgramRun {
  readonly argv: readonly string[]
  readonly seed: number
  /** Requests that each node gets after `init`. */
  readonly setUp: readonly Body[]
  /** Maps each reply type to the fields that it may have, besides the standard ones. */
  readonly answerFields: Readonly<Record<string, readonly string[]>>
}

/** How long a node may take to end after SIGTERM, ms. */
const GRACE_MS = 2000

const hasNoData = ({ folder }: ProgramNode): boolean => !existsSync(folder) || readdirSync(folder).length === 0

/** Starts the nodes of a program on a host. `down` closes the host. */
export const createProgramCluster = (program: ProgramRun, request: ClusterRequest, host: ProgramHost): RunningCluster =>
  new ProcessCluster(program, request, host).describeWithAssertions()

class ProcessCluster {
  private readonly nodes: ReadonlyMap<string, ProgramNode>
  private readonly router: Router
  private readonly assertions = new AssertionLog()
  private readonly listeners = new Set<(line: PrintedLine) => void>()
  private readonly conversations = new Set<NodeConnection>()
  /** For each node, a promise that resolves when its latest start has succeeded or failed. */
  private readonly starts = new Map<string, Promise<void>>()
  /** The program's first failure before the cluster was ready. If it is set, the run never begins. */
  private failure: EnvironmentError | undefined
  /** Receives failures once the run has begun. */
  private observe: ((observation: Observation) => void) | undefined
  private hasFailed = false
  private write: ((node: string, text: string, atMs: number) => void) | undefined
  private extraField: string | undefined
  /** Maps each restarted node that has not become ready to the reason. */
  private readonly unready = new Map<string, string>()

  constructor(
    private readonly program: ProgramRun,
    private readonly request: ClusterRequest,
    private readonly host: ProgramHost,
  ) {
    const context: ProgramNodeContext = {
      host,
      send: (message, from) => this.router.sendFromNode(message, from),
      printed: (node, text) => {
        for (const listener of this.listeners) listener({ node, text })
      },
      wrote: (node, text) => this.write?.(node, text, host.clock.now() / 1e6),
      exited: (exit) => this.observe?.(exit),
      failed: (observation, message, mistake) => {
        this.hasFailed = true
        this.reportFailure(observation, message, mistake)
        // The run is ending, so clients need not wait for replies.
        for (const conversation of this.conversations) void conversation.close()
      },
    }
    const names = request.system.members(request.nodes).map(({ name }) => name)
    this.nodes = new Map(names.map((name) => [name, new ProgramNode(name, context)]))
    this.router = new Router(this.nodes, request.options as ProgramOptions, random(program.seed).fork('network'), host)
    host.onBranch?.((seed) => this.router.reseed(random(seed).fork('branch')))
    for (const node of this.all) void this.start(node)
  }

  private get all(): readonly ProgramNode[] {
    return [...this.nodes.values()]
  }

  describeWithAssertions(): RunningCluster {
    return this.assertions.attach(this.describe(), async () => {
      await Promise.all(this.all.map((node) => this.readAssertions(node)))
    })
  }

  private async readFiles<T>(name: string, read: () => T, use: (value: T) => void): Promise<void> {
    if (this.host.readFiles === undefined) use(read())
    else await this.host.readFiles(name, read, use)
  }

  private async readAssertions({ name }: ProgramNode): Promise<void> {
    if (!this.request.hasAssertions) return
    const load = () => loadSdkFile(this.host.locateAssertions(name))
    await this.readFiles(`assertions ${name}`, load, (loaded) => addSdkFile(this.assertions, name, loaded))
  }

  private describe(): RunningCluster {
    const { router, host, request, listeners } = this
    const { clock, facts, contact } = host
    const refuse = (): never => {
      throw new EnvironmentError('a program has no ports, and runs no commands')
    }
    return {
      nodes: request.system
        .members(request.nodes)
        .map((member) => ({ ...member, address: member.name, endpoint: refuse })),
      facts,
      ...omitUndefined({ contact }),
      network: createSimLinks(router.network, this.nodes),
      traffic: createSimTraffic(router.network),
      processes: this.describeProcesses(),
      messages: { name: () => router.clients.name(), open: (node) => this.open(node) },
      messageEvents: router.watch,
      logs: {
        follow: async (listener) => {
          listeners.add(listener)
          return () => listeners.delete(listener)
        },
      },
      uptimeMs: () => clock.now() / 1e6,
      sleep: (ms, signal) => sleep(clock, milliseconds(ms), signal),
      exec: refuse,
      primaries: async () => [],
      awaitReady: (deadlineMs, signal) => this.awaitReady(deadlineMs, signal),
      watchNodes: (observe) => this.watchNodes(observe),
      readOutput: async (name) => this.nodes.get(name)!.output,
      readLink: async (link) => router.links.read(link),
      countMessages: () => router.countMessages(),
      finish: (observe) => this.finish(observe),
      watchOutput: (write) => {
        this.write = write
        for (const { name, errors } of this.all) write(name, errors.linesSince(0).join('\n'), clock.now() / 1e6)
        return async () => {}
      },
      saveLogs: async (folder) => {
        await router.log.save(folder)
        for (const { name, errors } of this.all) await writeFile(locateLog(folder, name), errors.text)
      },
      down: async () => {
        router.close()
        for (const node of this.all) node.expectEnd()
        await host.close()
      },
    }
  }

  private reportFailure(observation: Observation, message: string, mistake?: Mistake): void {
    const { sandboxHint } = this.host
    const hinted = sandboxHint === undefined || observation.kind !== 'exit' ? message : `${message}; ${sandboxHint}`
    // A program that has started once has what it needs. The hint would only talk its author out of a real bug.
    if (this.observe === undefined) this.failure ??= withMistake(new EnvironmentError(hinted, 'not-ready'), mistake)
    else this.observe(observation)
  }

  private async awaitReady(deadlineMs: number, signal: AbortSignal): Promise<void> {
    await Promise.all(this.starts.values())
    if (this.failure !== undefined) throw this.failure
    if (this.unready.size > 0) await sleep(this.host.clock, milliseconds(deadlineMs), signal)
    if (this.unready.size > 0) throw new NotReady([...this.unready.values()].join('; '))
  }

  private watchNodes(observe: (observation: Observation) => void): ExitSubscription {
    this.observe = observe
    // Measure delivery delays only from now on, because the host is busy while the nodes start.
    this.router.lateness.start()
    return {
      stop: () => {
        this.observe = () => {}
      },
    }
  }

  private describeProcesses(): Processes {
    const each = <T>(names: readonly string[], work: (node: ProgramNode) => T) =>
      Promise.all(names.map((name) => work(this.nodes.get(name)!)))
    const onEach = (work: (node: ProgramNode) => unknown) => async (names: readonly string[]) => {
      await each(names, work)
    }
    return {
      kill: onEach((node) => node.end()),
      terminate: (names, graceMs) => each(names, (node) => node.end(graceMs)),
      start: onEach((node) => this.start(node)),
      pause: onEach((node) => node.pause()),
      resume: onEach((node) => node.resume()),
      state: (name) => this.nodes.get(name)!.readState(),
      // Single processes cannot be listed or signalled here, because faults act on a node's whole process group.
      list: async () => [],
      signal: async () => {},
      wipe: onEach((node) => node.wipe()),
      isWiped: async (name) => {
        const node = this.nodes.get(name)!
        let isEmpty = false
        await this.readFiles(
          `data ${name}`,
          () => hasNoData(node),
          (seen) => (isEmpty = seen),
        )
        return isEmpty
      },
    }
  }

  /**
   * Starts a node unless it runs, and waits until it is ready. Never throws: a node that fails ends the run by itself.
   */
  private async start(node: ProgramNode): Promise<void> {
    if (node.pid !== undefined || this.failure !== undefined) return
    // If the read fails, so does the host's next step.
    void succeeds(this.readAssertions(node))
    node.start()
    this.router.watch.forget(node.name)
    this.router.log.addEvent(node.name, 'process starts')
    this.starts.set(node.name, this.initialize(node))
    await this.starts.get(node.name)
  }

  private async initialize(node: ProgramNode): Promise<void> {
    const { pid, name } = node
    const conversation = await this.router.directClients.open(name)
    this.conversations.add(conversation)
    // An open conversation listens to its signals, and Node would keep the whole run for that.
    await this.greet(node, pid, conversation).finally(() => conversation.close())
  }

  private async greet(node: ProgramNode, pid: ProgramNode['pid'], conversation: NodeConnection): Promise<void> {
    const { name } = node
    const { signal } = this.request
    const withinMs = (this.request.options as ProgramOptions)['init-ms']
    const init = { type: 'init', node_id: name, node_ids: [...this.nodes.keys()] }
    this.unready.delete(name)
    for (const body of [init, ...this.program.setUp]) {
      const answer = await conversation.request(body, AbortSignal.any([signal]), withinMs).catch(() => undefined)
      if (node.pid !== pid || signal.aborted) return
      // Only a restart can show such a write, so the first start need not be recorded.
      if (answer?.[SHOWS_UNSYNCED] === true) this.observe?.({ kind: 'shows-unsynced' })
      if (answer?.type === `${body.type}_ok`) continue
      const late = `did not answer ${body.type} within ${withinMs / 1000} s`
      if (answer !== undefined) node.fail(`answered ${body.type} with ${answer.type}: expected ${body.type}_ok`)
      // During the run, a timeout means that a restarted node has not recovered. It is not a protocol violation.
      else if (this.observe !== undefined) this.unready.set(name, `${name} ${late}`)
      else if (body !== init) node.fail(`${late}: expected ${body.type}_ok with "in_reply_to"`)
      else node.fail(`${late} (flush standard output after each line, and answer with "in_reply_to")`)
      return
    }
    node.isReady = true
  }

  private async open(node: string): Promise<NodeConnection> {
    const conversation = await this.router.clients.open(node)
    this.conversations.add(conversation)
    return {
      request: async (...request) => {
        const answer = await conversation.request(...request)
        this.router.noteAnswer(node)
        this.extraField ??= this.findExtraField(node, answer)
        return answer
      },
      close: () => {
        this.conversations.delete(conversation)
        return conversation.close()
      },
    }
  }

  private findExtraField(node: string, answer: Body): string | undefined {
    if (answer.type === 'error') return undefined
    const own = new Map(Object.entries(this.program.answerFields)).get(answer.type) ?? []
    const allowed = ['type', 'msg_id', 'in_reply_to', 'session_token', ...own]
    const extra = Object.keys(answer).find((field) => !allowed.includes(field))
    return (
      extra &&
      `an answer ${quoteOutput(String(answer.type))} of ${node} has the extra field ${quoteOutput(extra)}, which Maelstrom would refuse`
    )
  }

  private async reportChanges(observe: (observation: Observation) => void): Promise<void> {
    const look = () =>
      this.all.map((node) => ({ node: node.name, files: this.host.listChanges(node.name), hasData: !hasNoData(node) }))
    await this.readFiles('changes', look, (changes) => describeChanges(changes).forEach(observe))
  }

  private async finish(observe: (observation: Observation) => void): Promise<void> {
    const mistakes = this.router.close()
    await this.reportChanges(observe)
    // Skip the warnings if a node failed: the run was cut short, so unanswered requests are expected.
    if (this.hasFailed) return
    await Promise.all(this.all.map((node) => node.closeInput()))
    const endings = await Promise.all(this.all.map((node) => node.end(GRACE_MS)))
    // Windows can only close the program's input, and a program is not required to exit on that.
    const ignoredSigterm = this.all.find((_, nth) => hasSignals && endings[nth]!.by === 'killed')
    const floodedLog = this.all.find(({ errors }) => errors.omitted > 1e7)
    for (const message of [
      ...mistakes,
      this.extraField,
      ignoredSigterm?.describe(`ignored SIGTERM for ${GRACE_MS / 1000} s and was killed`),
      floodedLog?.describe(`printed too much: its log leaves out ${Math.round(floodedLog.errors.omitted / 1e6)} MB`),
    ])
      if (message !== undefined) observe({ kind: 'warning', message })
  }
}
