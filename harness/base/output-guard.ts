/**
 * Filters everything that the process prints, whether it comes from schism, a library, a worker thread or a user's
 * file. Secrets are masked, and only the colour codes that schism uses reach the terminal.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads'
import chalk, { type ColorSupportLevel } from 'chalk'
import { maskOutput } from './secrets.ts'

/** Bold, dim and foreground colours are safe: they cannot hide text or move the cursor. */
const COLOUR = String.raw`\x1b\[(?:1|2|22|3[1-69])m`
const COLOUR_OR_CONTROL = new RegExp(String.raw`(${COLOUR})|(?!\t|\r?\n)\p{Cc}`, 'gu')

/** Escapes control characters as JSON does, so that JSON and EDN keep their meaning. */
const escapeControls = (text: string): string =>
  text.replace(COLOUR_OR_CONTROL, (found, colour: string | undefined) => {
    if (colour !== undefined) return chalk.level > 0 ? colour : ''
    return `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`
  })

type Write = (chunk: string | Uint8Array, ...rest: unknown[]) => boolean

const unguarded = new WeakMap<Write, Write>()

const COLOUR_LEVEL = 'the colours of the main thread'

/**
 * A thread has no terminal, so its reports would have no colours. This gives it those of the thread that prints them.
 */
export const inheritColours = (): void => {
  chalk.level = (getEnvironmentData(COLOUR_LEVEL) as ColorSupportLevel | undefined) ?? chalk.level
}

/**
 * Sets the colours of this process and of its future threads. A helper process has no terminal, and takes its parent's.
 */
export const setColours = (level: ColorSupportLevel): void => {
  chalk.level = level
  setEnvironmentData(COLOUR_LEVEL, level)
}

/** Filters standard output and standard error from now on. */
export const guardOutput = (): void => {
  setColours(chalk.level)
  for (const stream of [process.stdout, process.stderr]) {
    const write = stream.write.bind(stream) as Write
    const guarded: Write = (chunk, ...rest) => {
      const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString()
      return write(escapeControls(maskOutput(text)), ...rest)
    }
    unguarded.set(guarded, write)
    stream.write = guarded
  }
}

/** Bypasses the filter, for schism's own cursor movements and for streams that must arrive byte for byte. */
export const writeUnguarded = (stream: NodeJS.WriteStream, chunk: string | Uint8Array): void => {
  const write = unguarded.get(stream.write as Write) ?? stream.write.bind(stream)
  write(chunk)
}
