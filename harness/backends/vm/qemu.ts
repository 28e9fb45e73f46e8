/**
 * Runs QEMU deterministically: one emulated CPU whose clock counts instructions (`-icount`), a seeded source of randomness,
 * and no device whose response time depends on the host. All disks are persistent memory.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { execa } from 'execa'
import { catchMessages, EnvironmentError, messageOf } from '../../base/errors.ts'
import { processGroupOptions, whyNotLinuxOnX64 } from '../../base/platform.ts'
import type { SupportCheck } from '../cluster.ts'
import type { Mailbox } from './mailbox.ts'
import { mailboxLayout } from './protocol.ts'

const PROGRAM = 'qemu-system-x86_64'
const INSTALL = 'apt-get install --no-install-recommends qemu-system-x86'

/**
 * The emulated CPU: x86-64-v2, without AVX and fast string instructions, which are slow to emulate. The model is pinned,
 * because `max` differs between QEMU versions.
 */
export const CPU_MODEL = 'Nehalem-v1,+rdrand,+arat,+pdpe1gb'
/** The guest's RAM, enough for three JVMs. Only the pages that the guest touches take memory or disk space on the host. */
export const MEMORY_BYTES = 6 * 2 ** 30
export const DATA_BYTES = 8 * 2 ** 30

const kernelOptions = [
  'console=ttyS0',
  'quiet',
  'panic=-1',
  'tsc=reliable',
  'no_timer_check',
  'nokaslr',
  // Turn off hardening and self-tests, which only cost time here.
  'mitigations=off',
  'norandmaps',
  'audit=0',
  'init_on_alloc=0',
  'apparmor=0',
  'nowatchdog',
  'cryptomgr.notests',
  'lsm=capability',
  'randomize_kstack_offset=off',
  'psi=0',
  'clearcpuid=rep_good',
  'transparent_hugepage=never',
  'i8042.nokbd',
  'i8042.noaux',
  'tsc_early_khz=1000000',
]

/**
 * The recording is discarded. Record mode is on only because it makes QEMU's CPU thread and its main loop mutually
 * exclusive. Otherwise the main loop can see a halted CPU whose last instructions are not counted yet, and warp too far
 * towards the next timer (`icount_start_warp_timer`). On an overloaded host, replays differed by a few nanoseconds.
 */
const CLOCK = 'shift=0,sleep=off,rr=record,rrfile=/dev/null'

/**
 * The address of the guest's `hold` program, where a breakpoint halts the machine for a snapshot. No other program has code
 * there.
 */
export const HOLD_ADDRESS = 0x5000_0000_0000

/** The arguments that are the same for all machines. */
export const hardwareArguments: readonly string[] = [
  '-accel',
  'tcg,thread=single,tb-size=512',
  '-icount',
  CLOCK,
  '-seed',
  '1',
  '-rtc',
  'base=2027-01-01T00:00:00,clock=vm',
  '-cpu',
  `${CPU_MODEL},enforce`,
  '-smp',
  '1',
  '-machine',
  'pc-i440fx-7.2,nvdimm=on,memory-backend=ram,smm=off,vmport=off',
  '-m',
  `${MEMORY_BYTES}B,slots=32,maxmem=128G`,
  '-nodefaults',
  '-no-user-config',
  '-display',
  'none',
  '-no-reboot',
  '-append',
  kernelOptions.join(' '),
]

/** Returns the version of QEMU. @throws EnvironmentError with what to install */
export const requireQemu = async (): Promise<string> => {
  const obstacle = whyNotLinuxOnX64()
  if (obstacle !== undefined)
    throw new EnvironmentError(`--cluster vm ${obstacle}; --cluster docker works here`)
  const { stdout = '', stderr, exitCode } = await execa(PROGRAM, ['--version'], { reject: false })
  if (exitCode) throw new EnvironmentError(`${PROGRAM} does not start: ${messageOf(stderr)}`)
  const [version, major, minor] = /(\d+)\.(\d+)\.\d+/.exec(stdout) ?? []
  if (version === undefined)
    throw new EnvironmentError(
      `--cluster vm needs QEMU, but ${PROGRAM} is not installed: ${INSTALL}`,
    )
  if (Number(major) * 100 + Number(minor) < 702)
    throw new EnvironmentError(
      `--cluster vm needs QEMU 7.2 or later, found ${version}; on Debian 12: ${INSTALL}`,
    )
  return version
}

/** Reports to `schism doctor` whether QEMU is usable. */
export const checkQemu = (): Promise<SupportCheck> =>
  requireQemu().then(
    (version) => ({
      name: 'vm',
      state: 'ok',
      says: `QEMU ${version} replays runs exactly (--cluster vm)`,
    }),
    (error) => ({ name: 'vm', state: 'limited', says: messageOf(error) }),
  )

export interface MachineFiles {
  /** The snapshot's folder, which contains the files `memory`, `data` and `state`. */
  readonly folder: string
  /** The paths of the disk images. The first is the guest's operating system, whose kernel is in the same folder. */
  readonly disks: readonly string[]
}

/**
 * `boot` and `continue` write to the snapshot's files. `resume` gets private copies of the pages that it changes, so many
 * can run at once.
 */
export type StartMode = 'boot' | 'continue' | 'resume'

const listArguments = ({ disks }: MachineFiles, start: StartMode): readonly string[] => {
  const share = start === 'resume' ? 'off' : 'on'
  const memory = (id: string, path: string, size: number, shared = share) => [
    '-object',
    `memory-backend-file,id=${id},mem-path=${path.replaceAll(',', ',,')},size=${size},share=${shared}`,
  ]
  const all = [
    memory('disk0', '/proc/self/fd/3', mailboxLayout.size, 'on'),
    memory('disk1', 'data', DATA_BYTES),
    ...disks.map((path, nth) => memory(`disk${nth + 2}`, path, statSync(path).size)),
  ]
  return [
    ...hardwareArguments.with(-1, `${hardwareArguments.at(-1)} disks=${all.length}`),
    ...memory('ram', 'memory', MEMORY_BYTES),
    ...all.flatMap((args, nth) => [...args, '-device', `nvdimm,memdev=disk${nth}`]),
    ...['bios', 'kernel', 'initrd'].flatMap((file) => [`-${file}`, join(disks[0]!, '..', file)]),
    '-serial',
    'file:/proc/self/fd/4',
    // Attach the shell's serial port with `-device`. With `-serial`, record mode would queue its input.
    '-chardev',
    'socket,id=shell,fd=5',
    '-device',
    'isa-serial,chardev=shell,index=1',
    ...(start === 'resume' ? [] : ['-chardev', 'socket,id=stub,fd=6', '-gdb', 'chardev:stub']),
    // Do not expect the configuration and description sections, which `saveSnapshot` does not write.
    '-global',
    'migration.send-configuration=off',
    '-machine',
    'suppress-vmdesc=on',
    '-qmp',
    'stdio',
    '-S',
    ...(start === 'boot' ? [] : ['-incoming', 'defer']),
  ]
}

interface QmpMessage {
  readonly event?: string
  readonly return?: unknown
  readonly error?: { readonly desc: string }
}

/** One QEMU process, controlled through its machine protocol (QMP). */
export class Qemu {
  state: 'running' | 'held' | 'ended' = 'running'
  /** The serial line of the shell. */
  readonly shell: Duplex
  private readonly stub: Duplex
  private readonly child: ChildProcess
  private readonly ended: Promise<void>
  private readonly waiting: ((answer: QmpMessage) => void)[] = []
  private errors = ''
  private processorS = 0

  constructor(
    files: MachineFiles,
    private readonly start: StartMode,
    private readonly mailbox: Mailbox,
  ) {
    // `--pdeathsig` kills QEMU when schism dies. QEMU gets its own process group, so that only schism receives Ctrl-C.
    this.child = spawn(
      'setpriv',
      ['--pdeathsig', 'KILL', PROGRAM, ...listArguments(files, start)],
      {
        ...processGroupOptions,
        cwd: files.folder,
        stdio: ['pipe', 'pipe', 'pipe', mailbox.file, mailbox.console, 'pipe', 'pipe'],
      },
    )
    // Pass our nice value on. Linux gives a detached process its own scheduling group, which would undo `nice schism …`.
    if (getPriority() > 0)
      catchMessages(() => writeFileSync(`/proc/${this.child.pid}/autogroup`, `${getPriority()}`))
    this.shell = this.child.stdio.at(5) as Duplex
    this.stub = this.child.stdio.at(6) as Duplex
    const addError = (text: unknown): void => {
      this.errors += String(text)
    }
    this.child.on('error', addError).stderr!.on('data', addError)
    for (const stream of [this.child.stdin!, this.shell, this.stub]) stream.on('error', () => {})
    createInterface(this.child.stdout!).on('line', (line) => {
      // Ignore parse errors, because a killed QEMU may leave half a line.
      catchMessages(() => this.handleMessage(JSON.parse(line)))
    })
    this.ended = new Promise((resolve) => this.child.on('close', resolve)).then(() => {
      this.state = 'ended'
    })
  }

  private handleMessage(message: QmpMessage): void {
    if (message.event === 'STOP' && this.start !== 'resume') this.state = 'held'
    if ('return' in message || 'error' in message) this.waiting.shift()?.(message)
  }

  /** Sends a QMP command and returns its result. @throws EnvironmentError if QEMU refuses the command or exits */
  async execute(command: string, parameters: object = {}): Promise<unknown> {
    this.child.stdin!.write(`${JSON.stringify({ execute: command, arguments: parameters })}\n`)
    const answered = new Promise<QmpMessage>((resolve) => this.waiting.push(resolve))
    const answer = await Promise.race([answered, this.ended])
    if (answer === undefined) throw this.explainEnd()
    if (answer.error) throw new EnvironmentError(`QEMU refused ${command}: ${answer.error.desc}`)
    return answer.return
  }

  /** Boots the machine, or resumes it from its snapshot. */
  async run(): Promise<void> {
    await this.execute('qmp_capabilities')
    if (this.start !== 'boot') await this.loadSnapshot()
    if (this.start !== 'resume') await this.breakAtHold()
    await this.execute('cont')
  }

  /**
   * Sets the breakpoint that halts the guest for a snapshot, through QEMU's gdb stub (packet `Z1`). QEMU advances the clock
   * to the next timer when the CPU stops. After a breakpoint, it does so exactly once. After a stop by a device such as
   * pvpanic, it does so only sometimes, so snapshots of the same inputs would differ.
   */
  private async breakAtHold(): Promise<void> {
    // At boot, break on the second instruction of `hold`. Later, break on the first, which only the next call of `hold` reaches.
    const packet = `Z1,${(HOLD_ADDRESS + (this.start === 'boot' ? 1 : 0)).toString(16)},1`
    const checksum = Buffer.from(packet).reduce((sum, byte) => sum + byte, 0)
    this.stub.write(`$${packet}#${Buffer.of(checksum).toString('hex')}`)
    let answer = ''
    for await (const chunk of this.stub.iterator({ destroyOnReturn: false })) {
      answer += chunk
      if (answer.includes('$OK#')) return
      if (answer.includes('#')) throw new EnvironmentError(`QEMU refused a breakpoint: ${answer}`)
    }
    await this.ended
    throw this.explainEnd()
  }

  /**
   * Saves the state of the devices; memory and disks are already files. The command works without Xen. The usual `migrate`
   * would abort QEMU in record mode.
   */
  async saveSnapshot(): Promise<void> {
    await this.execute('xen-save-devices-state', { filename: 'state', live: false })
  }

  private async loadSnapshot(): Promise<void> {
    await this.execute('migrate-incoming', { uri: 'exec:cat state' })
    for (;;) {
      const { status } = (await this.execute('query-migrate')) as { readonly status?: string }
      if (status === 'completed') return
      if (status === 'failed') throw this.explainEnd()
      await setTimeout(5)
    }
  }

  /** The host CPU time that QEMU has used, in seconds. After QEMU has exited, returns the last value measured. */
  measureProcessorS(): number {
    catchMessages(() => {
      const fields = readFileSync(`/proc/${this.child.pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
      this.processorS = (Number(fields[11]) + Number(fields[12])) / 100
    })
    return this.processorS
  }

  explainEnd(): EnvironmentError {
    const { pid, signalCode } = this.child
    if (pid === undefined)
      return new EnvironmentError(`--cluster vm needs setpriv of util-linux: ${this.errors}`)
    // A write to a memory-mapped file on a full disk raises SIGBUS.
    if (signalCode === 'SIGBUS')
      return new EnvironmentError('the machine stopped because the disk is full', 'disk-full')
    const output = this.errors || signalCode || this.mailbox.readConsole()
    const why = messageOf(
      output
        .trim()
        .split('\n')
        .filter(
          (line) => /\w/.test(line) && line.length < 300 && !/^\s+at |reboot:|^Node/.test(line),
        )
        .slice(-5)
        .join('\n'),
    )
    const advice =
      this.start !== 'boot' && this.errors ? '; "schism clean" removes damaged snapshots' : ''
    return new EnvironmentError(`the machine ended early: ${why}${advice}`)
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL')
    await this.ended
  }
}
