/** Starts a deployment in containers, runs the user's own suite against it, and returns the recorded requests. */
import { execa } from 'execa'
import { codeOf } from '../../../checkers/core/js-values.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import type { CommandContext } from '../../commands/execution.ts'
import type { Exchange } from '../../targets/har/read.ts'
import type { Deployment } from '../../targets/suite/deployment.ts'
import { type ServicePort, SuiteRecorder } from '../../targets/suite/recorder.ts'
import { startCluster } from './start.ts'

export interface SuiteRequest {
  readonly command: readonly string[]
  /** The environment variable in which the suite gets the application's address. */
  readonly variable: string | undefined
}

export interface RecordedSuite {
  readonly exchanges: readonly Exchange[]
  /** The ports, such as `db:5432`, at which the suite has spoken something else than plain HTTP/1. */
  readonly unrecorded: readonly string[]
}

const USE_VARIABLE = 'pass --url-variable NAME if the suite can take its address from a variable'

/**
 * Returns the port of the application.
 * @throws UsageError if the suite would not reach it. It might then test another one, such as the developer's
 */
const publish = async (
  recorder: SuiteRecorder,
  { front, ports }: Deployment,
  { variable }: SuiteRequest,
  warn: (line: string) => void,
) => {
  let frontPort: number | undefined
  const isFront = ({ service, port }: ServicePort): boolean => service === front.service && port === front.port
  for (const one of ports)
    try {
      await recorder.listen(one.published, one)
      if (isFront(one)) frontPort = one.published
    } catch (error) {
      const isTaken = codeOf(error) === 'EADDRINUSE'
      const problem = `port ${one.published} of ${one.service} ${isTaken ? 'is in use' : `cannot be opened: ${messageOf(error)}`}`
      if (isFront(one) && variable === undefined)
        throw new UsageError(
          `${problem}; ${isTaken ? 'stop what listens there, as with "docker compose stop", or ' : ''}${USE_VARIABLE}`,
        )
      warn(`${problem}, so calls to it are not recorded`)
    }
  if (variable === undefined && ports.length === 0)
    throw new UsageError(`no service publishes a fixed port; add one under "ports", or ${USE_VARIABLE}`)
  return frontPort ?? recorder.listen(0, front)
}

/** A variable that is set keeps its path, such as `/api`. */
const toAddress = (port: number, old = ''): string =>
  `http://localhost:${port}${/^https?:\/\/[^/]*(\/.*)/.exec(old)?.[1] ?? ''}`

/** @param test a file with a test of the deployment. @throws UsageError, EnvironmentError */
export const recordSuite = async (
  test: string,
  deployment: Deployment,
  request: SuiteRequest,
  { printLine, warn, signal }: CommandContext,
): Promise<RecordedSuite> => {
  using recorder = new SuiteRecorder()
  const port = await publish(recorder, deployment, request, warn)
  printLine('starting the application in containers')
  await using cluster = await startCluster(test, { signal, onProgress: printLine })
  const containers = [...cluster.nodes, ...cluster.helpers]
  for (const one of [deployment.front, ...deployment.ports]) {
    const container = containers.find(({ name, service }) => [name, service].includes(one.service))
    if (container) recorder.route(one, await cluster.forward(container.name, one.port))
  }
  const { command, variable } = request
  const [file = '', ...words] = command
  printLine(`recording ${file}; ${deployment.front.service} is at ${toAddress(port)}`)
  const env = variable === undefined ? {} : { [variable]: toAddress(port, process.env[variable]) }
  // The standard output is for the result.
  const ended = await execa(file, words, {
    env,
    stdio: ['inherit', 2, 2],
    cancelSignal: signal,
    reject: false,
    preferLocal: true,
  })
  signal.throwIfAborted()
  if (ended.exitCode === undefined && ended.signal === undefined)
    throw new UsageError(`${file}: ${ended.code === 'ENOENT' ? 'command not found' : ended.originalMessage}`)
  if (ended.failed)
    warn(
      `${file} has ended with ${ended.signal ?? `exit code ${ended.exitCode}`}; using the requests that have succeeded`,
    )
  return { exchanges: recorder.listExchanges(), unrecorded: [...recorder.unrecorded] }
}
