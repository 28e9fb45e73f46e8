/** Extracts login details from a container's command and environment. */

import { split } from 'shlex'
import { getOwnValue } from '../../checkers/core/maps.ts'
import type { Target } from '../plugin/protocol.ts'
import { interpolate } from './compose/interpolate.ts'

type Values = Readonly<Record<string, string>>

/**
 * Flattens a command. An argument that contains whitespace is split like a shell script, and its variables are
 * expanded.
 */
export const expandArgv = (argv: readonly string[], environment: Values): readonly string[] =>
  argv.flatMap((word) => {
    if (!/\s/.test(word)) return [word]
    try {
      const value = (name: string): string | undefined => getOwnValue(environment, name)
      return split(word).map((one) => interpolate(one, { value, unset: () => {} }))
    } catch {
      // The script uses shell syntax that we cannot parse, so split it at whitespace.
      return word.split(/\s+/)
    }
  })

/** The port in a server's command: `--port 1`, `--port=1`, `-p 1`, `-c port=1`. */
export const findPortInCommand = (words: readonly string[]): number | undefined => {
  const [, port] = /(?:^|\s)(?:--port[= ]|-p ?|-c port=|-cport=)(\d+)(?=\s|$)/.exec(words.join(' ')) ?? []
  return port === undefined ? undefined : Number(port)
}

/** Reads variables whose values are in files of the container, such as `POSTGRES_PASSWORD_FILE`. */
export const readFileVariables = async ({ cluster, node, environment }: Target): Promise<Values> => {
  const named = Object.entries(environment).flatMap(([variable, path]) => {
    const [, name] = /^(\w+(?:PASSWORD|USER|USERNAME|DB|DATABASE))_FILE$/.exec(variable) ?? []
    return name === undefined || name in environment || path === '' ? [] : [{ name, path }]
  })
  const read = async ({ name, path }: { name: string; path: string }) =>
    [name, (await cluster.exec(node.name, ['cat', path])).trimEnd()] as const
  return Object.fromEntries(await Promise.all(named.map(read)))
}
