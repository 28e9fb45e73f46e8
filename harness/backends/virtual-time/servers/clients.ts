/** Starts the process that runs a system's clients (`guest.ts`), and stands in for them outside. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { omitUndefined } from '../../../../results/defined.ts'
import { computeDigest } from '../../../base/digest.ts'
import { BrokenClient } from '../../../base/errors.ts'
import { GUEST_PROGRAM } from '../../../base/source-places.ts'
import type { Clients, OpenClient, Session, SetupRequest } from '../../../plugin/client.ts'
import type { DataType } from '../../../plugin/data-types.ts'
import type { Peer } from '../../../plugin/members.ts'
import type { MembershipProtocol } from '../../../plugin/system.ts'
import type { World } from '../environment.ts'
import { FIXED_VARIABLES, listHostFolders, type ProgramSandbox } from '../program-sandbox.ts'
import type { ClientStatusUpdate, GuestMethods, HostMethods, Layout } from './guest.ts'
import type { GuestProgram } from './guest-bundle.ts'
import { NodeLog } from './log.ts'
import { Rpc } from './rpc.ts'
import { MESSAGE_PREFIX } from './rpc-encoding.ts'

const QUOTED_LINES = 12
const NODE_FLAGS = [
  // Without helper threads, Node makes fewer system calls, each of which costs a stop.
  '--single-threaded',
  // The HTTP parser of undici is WebAssembly. Optimizing it takes longer than parsing all responses of a run.
  '--no-wasm-dynamic-tiering',
  '--no-wasm-tier-up',
]

/** For an uncaught error, Node prints the line of the bundle that threw it, and that line is most of the bundle. */
const isReadable = (line: string): boolean => line.length < 500 && !/^[\s^]*$/.test(line)

/** Where `installNpmPackages` looks when the clients call it. */
const DRIVERS = `${FIXED_VARIABLES.HOME}/.cache/schism/npm`

export interface ClientProgram extends GuestProgram {
  /** The folders in which the system's drivers are installed. */
  readonly drivers: readonly string[]
  /** What the clients see of the user's project, if they are the user's own. */
  readonly sandbox: ProgramSandbox | undefined
}

/** The runs of a search have the same code, which has megabytes. */
let digested = { code: '', digest: '' }

const digestCode = (code: string): string => {
  if (code !== digested.code) digested = { code, digest: computeDigest(code) }
  return digested.digest
}

export class GuestClients {
  readonly rpc: Rpc<GuestMethods>
  readonly log: NodeLog
  private opened = 0
  /** Whether the last output was the unfinished part of a long call. */
  private isInCall = false
  private readonly sessions = new WeakMap<Session, number>()
  private readonly news = new Map<number, ClientStatusUpdate>()

  constructor(
    { supervisor, clock, giveUp }: World,
    program: ClientProgram,
    layout: Layout,
    methods: Omit<HostMethods, 'news'>,
  ) {
    const node = layout.nodes.length + layout.helpers.length + (layout.spare?.length ?? 0)
    supervisor.changeFiles(`clients ${digestCode(program.code)}`, () => {
      mkdirSync(supervisor.toHostPath(dirname(GUEST_PROGRAM)), { recursive: true })
      writeFileSync(supervisor.toHostPath(GUEST_PROGRAM), program.code)
    })
    const { mounts = [], env = FIXED_VARIABLES, folder = '/' } = program.sandbox ?? {}
    for (const driver of program.drivers) supervisor.bind(driver, `${DRIVERS}/${basename(driver)}`)
    const hostFolders = listHostFolders([process.execPath]).map((path) => [path, path] as const)
    const sources = new Map([...hostFolders, ...mounts].map(([source, target]) => [target, source]))
    for (const [target, source] of sources) supervisor.bind(source, target)
    supervisor.createJail(node, 'clients')
    this.log = new NodeLog(clock)
    const argv = [process.execPath, ...NODE_FLAGS, GUEST_PROGRAM, JSON.stringify(layout)]
    const tree = supervisor.startTree(
      { node, argv, env, folder },
      {
        onOutput: (fd, bytes) => this.receive(fd, bytes),
        onStuck: (reason) => giveUp(`a client ${reason}`),
        onExit: (code, signal) => {
          const output = this.log.readLast(QUOTED_LINES).filter(isReadable).join('; ')
          this.rpc.fail(new BrokenClient(`the clients ended with ${signal ?? `exit code ${code}`}: ${output}`))
        },
      },
    )
    const news: HostMethods['news'] = (latest) => void this.news.set(latest.client, latest)
    this.rpc = new Rpc({ ...methods, news }, (line) => tree.write(Buffer.from(line)), program.resolvePlaces)
  }

  /** Returns stand-ins for the clients of a system. */
  replace(clients: Clients): Clients {
    const types = Object.keys(clients) as DataType[]
    return Object.fromEntries(types.map((type) => [type, this.createOpener(type)]))
  }

  /** Returns stand-ins for the membership hooks of a system. */
  replaceMembership(protocol: MembershipProtocol): MembershipProtocol {
    const forward =
      <H extends 'add' | 'remove' | 'joining'>(hook: H) =>
      (via: Peer, node: Peer, signal: AbortSignal) =>
        this.rpc.call(hook, [via.name, node.name], signal)
    const { add, remove, joining } = protocol
    return {
      ...protocol,
      view: (via, _, signal) => this.rpc.call('view', via.name, signal),
      ...(add && { add: forward('add') }),
      ...(remove && { remove: forward('remove') }),
      ...(joining && { joining: (via, node, _, signal) => forward('joining')(via, node, signal) }),
    }
  }

  /** A stand-in for the system's `setUp`. */
  setUp({ contexts, ...request }: SetupRequest, signal: AbortSignal) {
    const nodes = contexts.map(({ node, options }) => ({ node: node.name, options }))
    return this.rpc.call('setUp', { ...request, nodes }, signal)
  }

  /**
   * A driver's logger may print to the standard output, which also carries the calls. The supervisor reports each write
   * by itself.
   */
  private receive(fd: 1 | 2, bytes: Buffer): void {
    const text = bytes.toString('latin1')
    if (fd === 1 && (this.isInCall || text.startsWith(MESSAGE_PREFIX))) {
      this.isInCall = !text.endsWith('\n')
      this.rpc.receive(text)
    } else this.log.add(fd, bytes)
  }

  private createOpener(type: DataType): OpenClient {
    return async ({ node, options, timeoutMs, session, setup }) => {
      const client = ++this.opened
      if (session !== undefined && !this.sessions.has(session)) this.sessions.set(session, client)
      const { safe, hasServedBy, hasSent } = await this.rpc.call('open', {
        client,
        type,
        node: node.name,
        options,
        timeoutMs,
        setup,
        session: session && this.sessions.get(session),
      })
      return {
        invoke: (call, signal) => this.rpc.call('invoke', [client, call], signal),
        close: () => this.rpc.call('close', client),
        ...omitUndefined({ safe }),
        ...(hasServedBy && { servedBy: () => this.news.get(client)?.servedBy }),
        ...(hasSent && { sent: () => this.news.get(client)?.sent ?? [] }),
      }
    }
  }
}
