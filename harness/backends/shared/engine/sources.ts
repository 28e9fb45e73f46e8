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

/** Returns a function that fills in the arguments which are declared before the first stage. */
const readArguments = (dockerfile: string, args: Values): ((text: string) => string) => {
  const values = new Map<string, string>()
  const fill = (text: string): string =>
    text.replaceAll(/\$(?:(\w+)|\{(\w+)\})/g, (all, bare, braced) => values.get(bare ?? braced) ?? all)
  for (const line of listInstructions(dockerfile)) {
    if (/^FROM\s/i.test(line)) break
    for (const word of /^ARG\s/i.test(line) ? line.split(/\s+/).slice(1) : []) {
      const [, name = '', standard] = /^([^=]*)(?:="?(.*?)"?)?$/.exec(word)!
      const value = args[name] ?? (standard && fill(standard))
      if (value !== undefined) values.set(name, value)
    }
  }
  return fill
}

/** The form by which a builder looks for a named context. */
export const shortenName = (name: string): string => name.replaceAll(/^docker\.io\/(library\/)?|:latest$/g, '')

/** The names that are no stages of the file. An argument without a value stays in its name. */
export const listNamedSources = (dockerfile: string, args: Values): readonly string[] => {
  const fill = readArguments(dockerfile, args)
  const stages = new Set(['scratch'])
  const sources = new Set<string>()
  for (const line of listInstructions(dockerfile)) {
    for (const [name] of line.matchAll(SOURCE)) if (!stages.has(fill(name).toLowerCase())) sources.add(fill(name))
    const stage = /^FROM\s.*\sAS\s+(\S+)$/i.exec(line)?.[1]
    if (stage !== undefined) stages.add(stage.toLowerCase())
  }
  return [...sources].filter((name) => !/^\d+$/.test(name))
}

/**
 * @returns the names that are no stages of the file; undefined if they cannot all be known, or if the build downloads
 * something that the builder checks for changes
 */
export const listSources = (dockerfile: string, args: Values): readonly string[] | undefined => {
  if (/^\s*#\s*escape\s*=/im.test(dockerfile)) return undefined
  if (listInstructions(dockerfile).some((line) => /^ADD\s.*(:\/\/|git@|\$)/i.test(line))) return undefined
  const names = listNamedSources(dockerfile, args)
  return names.every((name) => /^\w[\w./:@-]*$/.test(name)) ? names : undefined
}

/** Puts other images in the place of named sources. */
export const replaceSources = (dockerfile: string, args: Values, images: Values): string => {
  const fill = readArguments(dockerfile, args)
  const byName = new Map(Object.entries(images).map(([name, image]) => [shortenName(name), image]))
  return dockerfile
    .replaceAll(/\\[ \t]*\r?\n(?=\s*--)/g, '')
    .replaceAll(/^([ \t]*)(.*)/gm, (_, indent: string, line: string) =>
      indent.concat(line.replaceAll(SOURCE, (name) => byName.get(shortenName(fill(name))) ?? name)),
    )
}
