/**
 * What the controller does for the runners of a job container, because only it can reach the engine and the terminal.
 */
import { randomUUID } from 'node:crypto'
import { addAbortSignal, type Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type Docker from 'dockerode'
import { EnvironmentError } from '../../../base/errors.ts'
import { writeUnguarded } from '../../../base/output-guard.ts'
import { toContainerPath } from '../../../base/platform.ts'
import type { ImageBuild, ImageSource } from '../../../plugin/container.ts'
import { callEngine, type Engine } from '../../shared/engine/engine.ts'
import { joinFrames } from '../../shared/engine/frames.ts'
import { withScratchContainer } from '../../shared/engine/scratch-container.ts'
import { type ImageRequest, type InspectedImage, prepareInEngine } from '../servers/image-source.ts'
import { type ControllerServices, containerPaths, type ShellCommand } from './protocol.ts'

export interface ServiceContext {
  readonly engine: Engine
  findContainer(): Docker.Container
  /** The user's working folder, as a path in the container. */
  readonly cwd: string
  /** The builds that the container may ask for. */
  readonly builds: readonly ImageBuild[]
  progress(line: string): void
}

export const createServices = (context: ServiceContext): ControllerServices => {
  // All runners test the same images, and wait for the same build.
  const images = new Map<string, Promise<InspectedImage>>()
  return {
    prepareImage: (request, signal) => {
      const key = JSON.stringify(request)
      if (!images.has(key)) {
        const image = prepareInEngine(withOwnBuild(request, context), { ...context, signal })
        images.set(key, image)
        image.catch(() => images.delete(key))
      }
      return images.get(key)!
    },
    copyImage: (id, signal) => copyImage(context, id, signal),
    runShell: (shell, signal) => callEngine('open a shell beside the nodes', () => runShell(context, shell, signal)),
  }
}

const identifyContext = (context: string | ImageSource): unknown => {
  if (typeof context === 'string') return toContainerPath(context)
  return 'build' in context ? identifyBuild(context.build) : context
}

const identifyBuild = ({ folder, dockerfile, text, target, args, platform, contexts = {} }: ImageBuild): string => {
  const further = Object.entries(contexts).map(([name, context]) => [name, identifyContext(context)])
  return JSON.stringify([toContainerPath(folder), toContainerPath(dockerfile), text, target, args, platform, further])
}

/**
 * Replaces a build with the controller's own description of it. Otherwise the container could ask for any folder of
 * this host.
 */
const withOwnBuild = (request: ImageRequest, { builds }: ServiceContext): ImageRequest => {
  const { source } = request
  if (!('build' in source)) return request
  const build = builds.find((one) => identifyBuild(one) === identifyBuild(source.build))
  if (build !== undefined) return { ...request, source: { build } }
  throw new EnvironmentError(
    `virtual time in the engine cannot build ${source.build.folder}, because the system names other builds on this host`,
    'unsupported',
  )
}

const COPIED = 'copied'

/**
 * Archives an image's files from inside a container of it, so that they never cross the link to the engine. Only
 * schism's own busybox runs there.
 */
const copyImage = async (
  { engine, findContainer }: ServiceContext,
  id: string,
  signal: AbortSignal,
): Promise<string> => {
  const what = `copy the files of image ${id}`
  const { transfer } = containerPaths
  const { Mounts } = await callEngine(what, () => findContainer().inspect())
  const volume = Mounts.find(({ Destination }) => Destination === transfer)!.Name
  const file = `${transfer}/${randomUUID()}.tar`
  const skipped = `./dev|./proc|./sys|.${transfer}`
  const script =
    `for name in ./* ./.[!.]*; do case $name in ${skipped}) ;; *) set -- "$@" "$name" ;; esac; done; ` +
    `"$0" tar -cf ${file} "$@" && echo ${COPIED}`
  const busybox = `${transfer}/busybox`
  const options = {
    Image: id,
    Entrypoint: [busybox, 'sh', '-c', script, busybox],
    Cmd: [],
    User: '0',
    WorkingDir: '/',
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      // It ends by itself, so the engine removes it even if schism is killed.
      AutoRemove: true,
      Binds: [`${volume}:${transfer}:nocopy`],
      CapDrop: ['ALL'],
      CapAdd: ['DAC_OVERRIDE'],
      SecurityOpt: ['label=disable'],
    },
  }
  await withScratchContainer(engine, what, options, async (copier) => {
    // The exit code would disappear with the container, so its output tells whether it has succeeded.
    const stream = await copier.attach({ stream: true, stdout: true, stderr: true })
    const [framed] = await Promise.all([buffer(addAbortSignal(signal, stream as Duplex)), copier.start()])
    const lines = joinFrames(framed).toString().split('\n')
    if (!lines.includes(COPIED)) throw new EnvironmentError(`cannot ${what}: ${lines[0]}`)
  })
  return file
}

const runShell = async (
  context: ServiceContext,
  { command, cwd }: ShellCommand,
  signal: AbortSignal,
): Promise<number> => {
  const isInteractive = command === undefined
  const exec = await context.findContainer().exec({
    // The container's user has no name, which Debian's prompt would complain about.
    Cmd: isInteractive ? ['env', 'PS1=\\W\\$ ', 'bash', '--norc', '-i'] : ['sh', '-c', command],
    WorkingDir: cwd,
    Env: [`SCHISM_CWD=${context.cwd}`, `TERM=${process.env.TERM ?? 'xterm'}`],
    Tty: isInteractive,
    AttachStdin: isInteractive,
    AttachStdout: true,
    AttachStderr: true,
  })
  const stream = await exec.start({ hijack: true, stdin: isInteractive, Tty: isInteractive })
  // As on this host, the shell's output is not filtered.
  const toWriter = (output: NodeJS.WriteStream) =>
    ({ write: (bytes: Buffer) => writeUnguarded(output, bytes) }) as NodeJS.WritableStream
  if (!isInteractive) context.engine.modem.demuxStream(stream, toWriter(process.stdout), toWriter(process.stderr))
  const detach = isInteractive ? attachTerminal(exec, stream) : undefined
  const hangUp = (): void => void stream.destroy()
  signal.addEventListener('abort', hangUp)
  await new Promise((resolve) => stream.on('end', resolve).on('close', resolve).on('error', resolve))
  signal.removeEventListener('abort', hangUp)
  detach?.()
  return (await exec.inspect()).ExitCode ?? 1
}

/** Connects the user's terminal to a shell. Returns the function that gives it back. */
const attachTerminal = (exec: Docker.Exec, stream: Duplex): (() => void) => {
  const { stdin, stdout } = process
  // The shell may have ended meanwhile.
  const resize = (): void => void exec.resize({ h: stdout.rows, w: stdout.columns }).catch(() => {})
  resize()
  stdout.on('resize', resize)
  stream.on('data', (bytes: Buffer) => writeUnguarded(stdout, bytes))
  stdin.setRawMode(true).pipe(stream)
  return () => {
    stdout.off('resize', resize)
    stdin.unpipe(stream).setRawMode(false).pause()
  }
}
