/**
 * Runs the agent on a user's host, as root, through the user's own `ssh`. Nothing is installed there: the program
 * arrives on standard input. The command for the login shell is a constant, and all else travels in hexadecimal digits.
 */
import { EnvironmentError, messageOf } from '../../../base/errors.ts'
import { sanitizeText } from '../../../base/foreign-text.ts'
import { succeeds } from '../../../base/promises.ts'
import type { Machine } from '../../backend.ts'
import {
  AgentConnection,
  type Answer,
  assembleAgent,
  type Channel,
  type ChannelEvents,
  toHex,
} from '../../shared/agent/agent.ts'
import { SshStream } from '../../shared/engine/connection/ssh.ts'

/** A host heals itself when it has heard nothing from schism for this long. */
export const LEASE_S = 15
/** The timeout for logging in, healing, starting a node, and the user's commands. */
export const LONG_REQUEST_MS = 180_000

/** These one-liners avoid single quotes, backslashes and `!`, which csh and fish treat differently. */
const buildRemoteCommand = (bytes: number): string => {
  const load = `while(length($p)<${bytes}){sysread(STDIN,$p,${bytes}-length($p),length($p)) or exit 1} eval $p; die $@`
  const elevate = `@a=($^X,"-e",q{${load}},$ENV{SSH_CONNECTION}); exec($> ? ("sudo","-n",@a) : @a); die "sudo: not found"`
  return `exec perl -e '${elevate}'`
}

/** The arguments of `ssh` that name a host. */
export const listSshArguments = ({ destination, sshConfig }: Machine): readonly string[] => [
  ...(sshConfig === undefined ? [] : ['-F', sshConfig]),
  '--',
  destination,
]

const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/sudo/, 'log in as root, or let this user run perl with "sudo -n", without a password'],
  [/perl.*not found/i, 'install Perl there (perl-base)'],
  [/Host key verification failed/, 'connect once with ssh yourself, and check the key of the host'],
  [/Permission denied/, 'ssh must log in without a prompt: add your key to ssh-agent or to your ssh config'],
]

/** What the agent knows once it holds the lock of its host. */
export interface Session {
  readonly pid: number
  /** Whether it has undone what an earlier run had left. */
  readonly hasRepaired: boolean
  /** Both ends of the ssh connection, as the host sees them. */
  readonly clientAddress: string
  readonly serverAddress: string
  readonly sshPort: number
}

export class HostAgent extends AgentConnection {
  /** Gets the output and the exit of the node, or of the command that prints its log. */
  onEvent: (event: Answer) => void = () => {}
  /** Why the connection has ended. */
  failure: string | undefined
  private renewal: NodeJS.Timeout | undefined

  constructor(readonly machine: Machine) {
    super(`on ${machine.destination}`)
  }

  /**
   * Logs in, takes the host's lock, and undoes what an earlier run has left.
   * @param owner names this process to others that want the lock
   * @throws EnvironmentError with the remedy
   */
  async open(owner: string, waitS: number): Promise<Session> {
    const { destination } = this.machine
    const { code, out, err } = await this.request(`open ${toHex(owner)} ${waitS} ${LEASE_S}`, LONG_REQUEST_MS)
    const holder = /^busy (.*)/.exec(err)?.[1]
    if (holder === owner) throw new EnvironmentError(`${destination}: --hosts names this machine twice`)
    if (holder !== undefined)
      throw new EnvironmentError(`${destination} is in use by ${sanitizeText(holder)}; a host takes one run at a time`)
    if (code !== 0) throw new EnvironmentError(`${destination}: cannot undo an earlier run: ${toLine(err)}`)
    // The lease must also last while other hosts are slow to log in, or to heal.
    this.renewal = setInterval(() => void succeeds(this.readTime()), 1000).unref()
    const [pid, undone, clientAddress = '', , serverAddress = '', port] = out.split(' ')
    return { pid: Number(pid), hasRepaired: undone !== '0', clientAddress, serverAddress, sshPort: Number(port) }
  }

  /** Sends a request of `guard.pl`, `processes.pl` or `launch.pl`. @param words its start, which needs no encoding */
  async ask(words: string, texts: readonly string[] = []): Promise<string> {
    return (await this.askForBytes(words, texts)).toString()
  }

  async askForBytes(words: string, texts: readonly string[]): Promise<Buffer> {
    const { code, bytes, out, err } = await this.request([words, ...texts.map(toHex)].join(' '), LONG_REQUEST_MS)
    if (code === 0) return bytes
    throw new EnvironmentError(`${this.machine.destination}: ${toLine(err || out) || `exit code ${code}`}`)
  }

  override close(): void {
    clearInterval(this.renewal)
    super.close()
  }

  protected override handleEvent(event: Answer): void {
    this.onEvent(event)
  }

  /** It connects only once, because the host heals itself when the connection ends. */
  protected async connect({ onOutput, onEnd }: ChannelEvents): Promise<Channel> {
    if (this.failure !== undefined) throw new EnvironmentError(this.failure)
    const program = assembleAgent(...['guard', 'processes', 'launch'].map((part) => `hosts/ssh/${part}.pl`))
    const command = [buildRemoteCommand(Buffer.byteLength(program))]
    const stream = new SshStream({ destination: listSshArguments(this.machine), command })
    const end = (reason: string): void => {
      if (this.failure !== undefined) return
      const remedy = REMEDIES.find(([pattern]) => pattern.test(reason))?.[1]
      this.failure = `ssh ${this.machine.destination}: ${toLine(reason)}${remedy ? `; ${remedy}` : ''}`
      onEnd()
    }
    stream.on('data', onOutput).on('error', (error) => end(messageOf(error)))
    stream.on('close', () => end('the connection has ended')).write(program)
    return { write: (data) => void stream.write(data), close: () => void stream.destroy() }
  }
}

const toLine = (text: string): string => sanitizeText(text.trim().replaceAll(/\s*\n\s*/g, '; ')).replace(/\.$/, '')
