/** Faults defined by three shell commands: one injects, one heals, and one exits with 0 while the fault is active. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { z } from 'zod'
import type { Evidence } from '../../checkers/shared/fault-events.ts'
import { findNode } from '../backends/cluster.ts'
import { EnvironmentError, UsageError } from '../base/errors.ts'
import { sanitizeText } from '../base/foreign-text.ts'
import { isNotStarted, killTree, processGroupOptions } from '../base/platform.ts'
import { withTempFolder } from '../base/temp-folder.ts'
import type { Cluster } from '../plugin/cluster.ts'
import type { Fault } from '../plugin/fault.ts'
import type { ClusterNode } from '../plugin/members.ts'
import { planTargets, resolveTargets, type Targets, targets, unknownTargets } from '../run/schedule/targets.ts'

/** Lists of `FAULT=COMMAND`. In a command, `{node}`, `{host}` and `{port}` are replaced with the target's values. */
export interface FaultCommands {
  readonly faultCommand?: readonly string[]
  readonly healCommand?: readonly string[]
  readonly evidenceCommand?: readonly string[]
}

const COMMAND_MS = 30_000
/** How long a fault may take to appear or clear, and the polling interval, in ms. */
const EVIDENCE_MS = 10_000
const POLL_MS = 200

/**
 * Whether the exit code came from the command itself. It did not if the shell could not start it, or if ssh failed
 * (255).
 */
const isCommandResult = (exitCode: number | undefined): boolean =>
  exitCode !== undefined && exitCode !== 255 && !isNotStarted(exitCode)

/**
 * Builds faults from the user's shell commands.
 * @param servers with their own addresses; those of a cluster may be local ports for TLS
 * @throws UsageError if a fault lacks one of its three commands
 */
export const createCommandFaults = (
  given: FaultCommands,
  servers: readonly ClusterNode[],
): ReadonlyMap<string, Fault> => {
  const kinds = (['fault', 'heal', 'evidence'] as const).map((kind) => {
    const entries = (given[`${kind}Command`] ?? []).map((text) => {
      const [, name, command] = /^([a-z][a-z0-9-]*)=(.*\S.*)$/s.exec(text) ?? []
      if (name === undefined) throw new UsageError(`--${kind}-command ${text}: expected FAULT=COMMAND`)
      return [name, command!] as const
    })
    return { kind, commands: new Map(entries) }
  })
  const define = (name: string): Fault => {
    const lacking = kinds.find(({ commands }) => !commands.has(name))
    if (lacking !== undefined) throw new UsageError(`fault ${name}: expected --${lacking.kind}-command ${name}=COMMAND`)
    const [inject = '', heal = '', evidence = ''] = kinds.map(({ commands }) => commands.get(name))
    return defineFault(servers, inject, heal, evidence) as unknown as Fault
  }
  return new Map(kinds.flatMap(({ commands }) => [...commands.keys()]).map((name) => [name, define(name)]))
}

const defineFault = (
  servers: readonly ClusterNode[],
  inject: string,
  heal: string,
  evidence: string,
): Fault<{ targets: Targets }> => {
  /** The nodes that still need healing. The heal command never runs for any other node. */
  const hit = new Set<string>()
  return {
    summary: inject,
    evidence,
    schema: z.strictObject({ targets }),
    needs: [],
    unknownNodes: (plan, topology) => unknownTargets(plan.targets, topology),
    plan: (topology, random, nth) => ({
      targets: topology.members.length < 3 ? 'one' : planTargets(topology, random, nth, 'minority'),
    }),
    async inject(cluster, plan) {
      const nodes = await resolveTargets(cluster, plan.targets)
      for (const node of nodes) {
        hit.add(node)
        const { exitCode, summary } = await runCommand(inject, servers, node)
        if (exitCode !== 0) throw new EnvironmentError(summary)
      }
      return { targets: nodes, done: { targets: nodes } }
    },
    async heal() {
      const failures: string[] = []
      for (const node of [...hit]) {
        const { exitCode, summary } = await runCommand(heal, servers, node)
        if (exitCode === 0) hit.delete(node)
        else failures.push(summary)
      }
      if (failures.length > 0) throw new EnvironmentError(failures.join('; '))
    },
    observe: (cluster, { targets }) => awaitEvidence(evidence, cluster, servers, targets, (code) => code === 0),
    async healed(cluster, { targets }) {
      const found = await awaitEvidence(
        evidence,
        cluster,
        servers,
        targets,
        (code) => code !== 0 && isCommandResult(code),
      )
      if (found.held) return found
      // Mark the nodes so that the heal at the end of the run retries them.
      for (const node of targets) hit.add(node)
      return { ...found, summary: `${found.summary} after "${fillIn(heal, servers, targets[0]!)}"` }
    },
  }
}

const awaitEvidence = async (
  command: string,
  cluster: Cluster,
  servers: readonly ClusterNode[],
  nodes: readonly string[],
  isWanted: (exitCode: number | undefined) => boolean,
): Promise<Evidence> => {
  for (const end = cluster.uptimeMs() + EVIDENCE_MS; ; await cluster.sleep(POLL_MS)) {
    const results = await Promise.all(nodes.map((node) => runCommand(command, servers, node)))
    const held = results.every(({ exitCode }) => isWanted(exitCode))
    if (held || cluster.uptimeMs() > end) return { held, summary: results.map(({ summary }) => summary).join('; ') }
  }
}

const fillIn = (template: string, servers: readonly ClusterNode[], node: string): string => {
  const values: Readonly<Record<string, unknown>> = { node, ...findNode(servers, node).endpoint(0) }
  return template.replaceAll(/\{(node|host|port)\}/g, (_, name: string) => String(values[name]))
}

const runCommand = (template: string, servers: readonly ClusterNode[], node: string) =>
  withTempFolder(async (folder) => {
    const command = fillIn(template, servers, node)
    // Send output to a file. A server started in the background would keep a pipe open, and die when schism closes it.
    const path = join(folder, 'output')
    const output = openSync(path, 'w')
    const shell = spawn(command, {
      ...processGroupOptions,
      shell: true,
      stdio: ['ignore', output, output],
    })
    closeSync(output)
    let isLate = false
    const timer = setTimeout(() => {
      isLate = true
      killTree(shell)
    }, COMMAND_MS)
    const [code] = await once(shell, 'exit').finally(() => clearTimeout(timer))
    // Discard the exit code after a timeout. On Windows a killed command exits with 1, which looks like a real result.
    const exitCode: number | undefined = isLate ? undefined : (code ?? undefined)
    const ending = exitCode === undefined ? 'did not end by itself' : `ended with exit code ${exitCode}`
    const text = sanitizeText(readFileSync(path, 'utf8')).trim().slice(-200)
    return { exitCode, summary: `"${command}" ${ending}${text === '' ? '' : `: ${text}`}` }
  })
