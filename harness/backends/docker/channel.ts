/** Runs commands in containers, either with stdin kept open (for the agent and the tunnel) or to completion. */
import { PassThrough } from 'node:stream'
import type { Channel, ChannelEvents } from '../shared/agent/agent.ts'
import { callEngine, type Engine } from '../shared/engine/engine.ts'

/** Starts a command whose input stays open. */
export const openChannel = async (
  engine: Engine,
  container: string,
  argv: readonly string[],
  events: ChannelEvents,
): Promise<Channel> => {
  const { stream, output, errors } = await callEngine(`run ${argv[0]} in ${container}`, () =>
    execute(engine, container, argv, true),
  )
  output.on('data', events.onOutput)
  errors.setEncoding('utf8').on('data', events.onErrorOutput)
  let hasEnded = false
  const end = (): void => {
    if (!hasEnded) events.onEnd()
    hasEnded = true
  }
  stream.on('error', end).on('end', end).on('close', end)
  return { write: (data) => void stream.write(data), close: () => void stream.destroy() }
}

interface CommandResult {
  readonly exitCode: number
  readonly output: string
  readonly errors: string
}

/** Runs a command to completion. */
export const runCommand = (engine: Engine, container: string, argv: readonly string[]): Promise<CommandResult> =>
  callEngine(`run ${argv[0]} in ${container}`, async () => {
    const { exec, stream, output, errors } = await execute(engine, container, argv, false)
    const texts = Promise.all([readBeginning(output), readBeginning(errors)])
    await new Promise<void>((resolve, reject) => {
      stream.on('end', resolve).on('close', resolve).on('error', reject)
    })
    output.end()
    errors.end()
    const { ExitCode } = await exec.inspect()
    return { exitCode: ExitCode ?? 255, output: (await texts)[0], errors: (await texts)[1] }
  })

/** A command's output is truncated at about this many characters, because a node's program may print forever. */
const MAX_OUTPUT_CHARACTERS = 16 * 2 ** 20

const readBeginning = async (stream: PassThrough): Promise<string> => {
  let text = ''
  for await (const chunk of stream.setEncoding('utf8')) if (text.length < MAX_OUTPUT_CHARACTERS) text += chunk
  return text
}

const execute = async (engine: Engine, container: string, argv: readonly string[], stdin: boolean) => {
  const exec = await engine.getContainer(container).exec({
    Cmd: [...argv],
    AttachStdin: stdin,
    AttachStdout: true,
    AttachStderr: true,
  })
  const stream = await exec.start({ hijack: true, stdin })
  const [output, errors] = [new PassThrough(), new PassThrough()]
  engine.modem.demuxStream(stream, output, errors)
  return { exec, stream, output, errors }
}
