/**
 * Implements `World` for a program that runs as a real process: TCP connections to peers and clients, timers, the
 * host's clocks and a journal. The same program runs unchanged in the simulation (`backends/sim/node.ts`).
 */
import { randomInt } from 'node:crypto'
import { createServer, type Server, type Socket } from 'node:net'
import { monotonicMs, wallTime } from '../../../base/clock.ts'
import type { Message, Program, StartProgram, World } from '../../../plugin/program.ts'
import { JournaledStorage } from './journal.ts'
import { Link } from './link.ts'
import { createSdkAssertions } from './sdk-writer.ts'
import { acknowledge, encodeMessage, readMessages } from './wire.ts'

export interface NodeOptions {
  readonly self: string
  /** All nodes of the system, including this one. */
  readonly nodes: readonly { readonly name: string; readonly host: string; readonly port: number }[]
  readonly folder: string
  readonly start: StartProgram
  readonly print: (line: string) => void
}

/** The largest range that Node's `randomInt` supports. */
const RANDOM_RANGE = 2 ** 48 - 1

export class NodeProcess {
  private readonly links: ReadonlyMap<string, Link>
  private readonly journal: JournaledStorage
  private readonly server: Server
  private readonly sockets = new Set<Socket>()
  /** The connection of each client, by the client's name. */
  private readonly clients = new Map<string, Socket>()
  private readonly timers = new Set<NodeJS.Timeout>()
  private readonly program: Program
  private isStopped = false

  /** Starts a node. If its program throws, the process ends. @throws Error if its journal is damaged */
  constructor(private readonly options: NodeOptions) {
    const { self, nodes, folder, start } = options
    this.links = new Map(nodes.map(({ name, host, port }) => [name, new Link(host, port)]))
    this.journal = new JournaledStorage(folder)
    this.program = start(this.world())
    this.server = createServer({ noDelay: true }, (socket) => this.accept(socket))
    this.server.listen(nodes.find(({ name }) => name === self)!.port)
  }

  /** Closes everything, so that the process can end. */
  stop(): void {
    if (this.isStopped) return
    this.isStopped = true
    this.server.close()
    for (const link of this.links.values()) link.close()
    for (const socket of this.sockets) socket.destroy()
    for (const timer of this.timers) clearTimeout(timer)
    this.journal.close()
  }

  private world(): World {
    const { self, nodes, print } = this.options
    return {
      self,
      nodes: nodes.map(({ name }) => name),
      storage: this.journal,
      assert: createSdkAssertions(),
      send: (dest, body) => this.send({ src: self, dest, body }),
      after: (ms, callback) => this.after(ms, callback),
      now: () => wallTime().getTime(),
      steady: monotonicMs,
      random: () => randomInt(RANDOM_RANGE) / RANDOM_RANGE,
      log: print,
    }
  }

  private after(ms: number, callback: () => void): () => void {
    const timer = setTimeout(() => {
      this.timers.delete(timer)
      callback()
    }, Math.ceil(ms))
    this.timers.add(timer)
    return () => {
      clearTimeout(timer)
      this.timers.delete(timer)
    }
  }

  private send(message: Message): void {
    const { dest } = message
    if (dest === this.options.self) setImmediate(() => this.isStopped || this.program.receive(message))
    else if (this.links.has(dest)) this.links.get(dest)!.send(message)
    else this.clients.get(dest)?.write(encodeMessage(message))
  }

  private accept(socket: Socket): void {
    const here = new Set<string>()
    this.sockets.add(socket)
    acknowledge(socket)
    readMessages(socket, (message) => {
      if (!this.links.has(message.src)) {
        this.clients.set(message.src, socket)
        here.add(message.src)
      }
      this.program.receive(message)
    })
    socket.on('error', () => {})
    socket.on('close', () => {
      this.sockets.delete(socket)
      for (const client of here) if (this.clients.get(client) === socket) this.clients.delete(client)
    })
  }
}
