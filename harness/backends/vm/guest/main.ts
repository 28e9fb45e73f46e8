/**
 * The controller inside the machine. It starts the cluster and halts the machine for the snapshot. Each time the snapshot is
 * resumed, it reads a job, runs it like any run in containers, and sends the history to the host.
 */
import { execFileSync } from 'node:child_process'
import { openSync, readdirSync, readFileSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import type { Catalog } from '../../../base/catalog.ts'
import { classifyError } from '../../../base/classify-error.ts'
import { realClock } from '../../../base/clock.ts'
import type { System } from '../../../plugin/system.ts'
import { TestRun } from '../../../run/test-run.ts'
import { type RunningCluster, realEnvironment } from '../../cluster.ts'
import { type GuestJob, type GuestMessage, type GuestSetup, mailboxLayout } from '../protocol.ts'
import { type Disturber, startDisturber } from './disturber.ts'
import { completeSystem, startGuestCluster } from './start-cluster.ts'

/** A run counts as stuck once it exceeds its time limit by this many virtual seconds. */
const OVERTIME_S = 300

class GuestMailbox {
  private readonly file = openSync('/dev/disk0', 'rs+')
  private unsent = ''
  position: number = mailboxLayout.bootMessages

  append(message: GuestMessage): void {
    this.unsent += `${JSON.stringify(message)}\n`
  }

  flush(): void {
    this.position += writeSync(this.file, this.unsent, this.position)
    this.unsent = ''
  }

  send(message: GuestMessage): void {
    this.append(message)
    this.flush()
  }

  /**
   * Reads a 32-bit integer. Unlike `Buffer.readInt32LE`, this runs the same instructions for any value, so timing is
   * unaffected.
   */
  readInteger(position: number): number {
    const numbers = new Int32Array(1)
    readSync(this.file, numbers, 0, 4, position)
    return numbers[0]!
  }

  readJob(): GuestJob {
    const bytes = Buffer.alloc(this.readInteger(mailboxLayout.job))
    readSync(this.file, bytes, 0, bytes.length, mailboxLayout.job + 4)
    return JSON.parse(bytes.toString())
  }
}

/** The guest's main function: starts the cluster, waits for the snapshot, runs one job, and powers the machine off. */
export const runGuest = async (given: System, plugIns: Catalog): Promise<void> => {
  const mailbox = new GuestMailbox()
  try {
    const setup = JSON.parse(readFileSync('/schism/setup.json', 'utf8')) as GuestSetup
    const system = completeSystem(given, setup)
    const cluster = await startGuestCluster(system, setup, (line) => mailbox.send({ line }))
    const disturber = await startDisturber(cluster)
    globalThis.gc?.()
    execFileSync('hold')
    mailbox.position = mailboxLayout.runMessages
    const catalog = { ...plugIns, systems: new Map([[setup.systemName, system]]) }
    await runJob(mailbox, { cluster, disturber, catalog })
  } catch (error) {
    mailbox.send({ problem: classifyError(error, 'infrastructure') })
  }
  switchOff()
}

const switchOff = (): void => void execFileSync('busybox', ['poweroff', '-f', '-n'])

const readBusyS = (): number => {
  const [upS, idleS] = readFileSync('/proc/uptime', 'utf8').split(' ').map(Number)
  return upS! - idleS!
}

interface Prepared {
  readonly cluster: RunningCluster
  readonly disturber: Disturber
  readonly catalog: Catalog
}

const runJob = async (mailbox: GuestMailbox, prepared: Prepared): Promise<void> => {
  const { cluster, disturber, catalog } = prepared
  const busyBeforeS = readBusyS()
  const { run, disturbance } = mailbox.readJob()
  const stopEvent = mailbox.readInteger(mailboxLayout.requests)
  const giveUp = (): void => {
    const message = `the run had not ended ${OVERTIME_S} s after its time limit`
    mailbox.send({ problem: { code: 'run-timeout', message } })
    switchOff()
  }
  setTimeout(giveUp, (run.timeLimitS + OVERTIME_S) * 1000)
  let hasBegun = false
  const awaitReady: RunningCluster['awaitReady'] = (deadlineMs, signal) =>
    hasBegun ? cluster.awaitReady(deadlineMs, signal) : disturber.resumeNodes(disturbance)
  const clock = realClock('without polling')
  const testRun = new TestRun({
    run,
    catalog,
    signal: new AbortController().signal,
    environment: realEnvironment({ up: async () => ({ ...cluster, awaitReady }) }, clock),
    log: {
      append: (event) => mailbox.append({ event }),
      flush: () => mailbox.flush(),
      close: () => {},
    },
    onReady: ({ clockOrigin, environment }) => {
      hasBegun = true
      disturber.begin(clock, disturbance)
      mailbox.append({ ready: { clockOrigin, environment } })
    },
    onEvent: ({ index }) => {
      if (index !== stopEvent) return
      mailbox.flush()
      disturber.stopMachine()
    },
    printLine: () => {},
  })
  await testRun.executeAndHeal((problem) => mailbox.send({ problem }))
  testRun.close()
  await testRun.saveLogs('/logs')
  for (const log of readdirSync('/logs'))
    mailbox.append({ log, text: readFileSync(join('/logs', log), 'latin1') })
  mailbox.send({ executed: testRun.executedSchedule().executed, busyS: readBusyS() - busyBeforeS })
}
