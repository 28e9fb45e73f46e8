/**
 * Translates Dockerfiles for old builders, such as that of Docker 20.10: here-documents become plain commands and
 * files, and `--link`, which only improves caching, is dropped.
 */
import { EnvironmentError } from '../../../base/errors.ts'

interface Translated {
  readonly text: string
  /** Files that the Dockerfile needs in the context `HERE_DOCUMENTS`: path → text. */
  readonly files: Readonly<Record<string, string>>
}

/** The name of the further context that holds the files made from here-documents. */
export const HERE_DOCUMENTS = 'schism-here-documents'

/** Removes the `# syntax=…` line, which would make the builder pull a parser from a registry. */
export const withoutSyntaxLine = (text: string): string =>
  text.replace(/^((?:\s*#\s*\w+\s*=.*\r?\n)*?)\s*#\s*syntax\s*=.*\r?\n/i, '$1')

interface HereDocument {
  readonly name: string
  /** Whether the delimiter is quoted, which turns off variable expansion. */
  readonly isLiteral: boolean
  readonly text: string
}

/** Rewrites a Dockerfile without here-documents and `--link`. @throws EnvironmentError if that is not possible */
export const translateDockerfile = (dockerfile: string): Translated => {
  const lines = dockerfile.replaceAll('\r\n', '\n').split('\n')
  const files: Record<string, string> = {}
  const out: string[] = []
  let shell = ['/bin/sh', '-c']
  while (lines.length > 0) {
    const instruction = nextInstruction(lines)
    const [, name = '', rest = ''] = /^\s*(\w+)\s+([\s\S]*)$/.exec(instruction) ?? []
    if (/^from$/i.test(name)) shell = ['/bin/sh', '-c']
    if (/^shell$/i.test(name)) shell = JSON.parse(rest.replaceAll(/\\\n/g, '')) as string[]
    const here = /^(run|copy|add)$/i.test(name) ? takeHereDocuments(rest, lines) : []
    if (here.length === 0) out.push(/^(copy|add)$/i.test(name) ? withoutLink(instruction) : instruction)
    else if (/^run$/i.test(name)) out.push(`${name} ${translateRun(rest, here, shell)}`)
    else out.push(`COPY --from=${HERE_DOCUMENTS} ${translateCopy(withoutLink(rest), here, files)}`)
  }
  return { text: out.join('\n'), files }
}

/** Removes and returns the first instruction in `lines`, including its continuation lines. */
const nextInstruction = (lines: string[]): string => {
  const taken = [lines.shift()!]
  if (/^\s*#/.test(taken[0]!)) return taken[0]!
  while (/\\\s*$/.test(taken.at(-1)!) && lines.length > 0) {
    do taken.push(lines.shift()!)
    while (/^\s*#/.test(taken.at(-1)!) && lines.length > 0)
  }
  return taken.join('\n')
}

const hereDocumentMarkers = /<<-?(["']?)([A-Za-z0-9_][\w.-]*)\1/g

/** Consumes the instruction's here-documents, one for each `<<NAME`, from the start of `lines`. */
const takeHereDocuments = (rest: string, lines: string[]): readonly HereDocument[] =>
  [...rest.matchAll(hereDocumentMarkers)].map(([mark, quote = '', name = '']) => {
    const isIndented = mark.startsWith('<<-')
    const end = lines.findIndex((line) => (isIndented ? line.replace(/^\t+/, '') : line) === name)
    if (end < 0) throw new EnvironmentError(`Dockerfile: here-document ${name} does not end`)
    const taken = lines.splice(0, end + 1).slice(0, -1)
    const text = taken.map((line) => `${isIndented ? line.replace(/^\t+/, '') : line}\n`).join('')
    return { name, isLiteral: quote !== '', text }
  })

const splitFlags = (rest: string): readonly [flags: string, command: string] => {
  const [flags = ''] = /^(--\S+(\s|\\\n)+)*/.exec(rest) ?? []
  return [flags, rest.slice(flags.length)]
}

/** `RUN <<EOF` alone runs the document as a script. With a command, the shell gets it as an ordinary here-document. */
const translateRun = (rest: string, here: readonly HereDocument[], shell: readonly string[]): string => {
  const [flags, command] = splitFlags(rest)
  const [first] = here
  const isAlone = command.trim().replace(hereDocumentMarkers, '') === ''
  if (isAlone && first!.text.startsWith('#!'))
    throw new EnvironmentError(`Dockerfile: here-document ${first!.name} begins with #!, which this builder cannot run`)
  const documents = here.map(({ name, text }) => `${text}${name}`).join('\n')
  return `${flags}${JSON.stringify([...shell, isAlone ? first!.text : `${command}\n${documents}`])}`
}

const translateCopy = (rest: string, here: readonly HereDocument[], files: Record<string, string>): string => {
  let nth = 0
  return rest.replace(hereDocumentMarkers, () => {
    const { name, isLiteral, text } = here[nth++]!
    if (!isLiteral && /\$[\w{]/.test(text))
      throw new EnvironmentError(`Dockerfile: here-document ${name} has variables, which this builder cannot fill in`)
    const path = `${Object.keys(files).length + 1}/${name}`
    files[path] = text
    return path
  })
}

const withoutLink = (text: string): string => text.replace(/\s--link(=\w+)?(?=\s)/, '').replace(/^--link(=\w+)?\s+/, '')
