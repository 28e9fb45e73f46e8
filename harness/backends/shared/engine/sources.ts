/** Finds the images and the further contexts that a Dockerfile reads, without building it. */

type Values = Readonly<Record<string, string>>

/** The instructions, each on one line. The lines of here-documents count too, which can only add sources. */
const listInstructions = (dockerfile: string): readonly string[] =>
  dockerfile
    .replaceAll(/^\s*#.*\n?/gm, '')
    .replaceAll(/\\[ \t]*\r?\n/g, '')
    .split('\n')
    .map((line) => line.trim())

/** Matches the name in `FROM NAME`, `--from=NAME` and `--mount=from=NAME`. */
const SOURCE = /(?<=^FROM\s+(?:--\S+\s+)*|^(?:COPY|RUN)\s+(?:--\S+\s+)*--(?:mount=(?:\S*,)?)?from=)(?!--)[^\s,]+/gi

/**
 * @returns the names that are no stages of the file; undefined if they cannot all be known, or if the build downloads
 * something that the builder checks for changes
 */
export const listSources = (dockerfile: string, args: Values): readonly string[] | undefined => {
  if (/^\s*#\s*escape\s*=/im.test(dockerfile)) return undefined
  const values = new Map<string, string>()
  const fill = (text: string): string =>
    text.replaceAll(/\$(?:(\w+)|\{(\w+)\})/g, (all, bare, braced) => values.get(bare ?? braced) ?? all)
  const stages = new Set(['scratch'])
  const sources = new Set<string>()
  let isBeforeStages = true
  for (const line of listInstructions(dockerfile)) {
    if (/^ADD\s.*(:\/\/|git@|\$)/i.test(line)) return undefined
    isBeforeStages &&= !/^FROM\s/i.test(line)
    for (const word of isBeforeStages && /^ARG\s/i.test(line) ? line.split(/\s+/).slice(1) : []) {
      const [, name = '', standard] = /^([^=]*)(?:="?(.*?)"?)?$/.exec(word)!
      const value = args[name] ?? (standard && fill(standard))
      if (value !== undefined) values.set(name, value)
    }
    for (const [name] of line.matchAll(SOURCE)) if (!stages.has(fill(name).toLowerCase())) sources.add(fill(name))
    const stage = /^FROM\s.*\sAS\s+(\S+)$/i.exec(line)?.[1]
    if (stage !== undefined) stages.add(stage.toLowerCase())
  }
  const names = [...sources].filter((name) => !/^\d+$/.test(name))
  return names.every((name) => /^\w[\w./:@-]*$/.test(name)) ? names : undefined
}

/** Puts other images in the place of named sources. */
export const replaceSources = (dockerfile: string, images: Values): string =>
  dockerfile
    .replaceAll(/\\[ \t]*\r?\n(?=\s*--)/g, '')
    .replaceAll(/^([ \t]*)(.*)/gm, (_, indent: string, line: string) =>
      indent.concat(line.replaceAll(SOURCE, (name) => (Object.hasOwn(images, name) ? images[name]! : name))),
    )
