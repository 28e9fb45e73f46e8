/**
 * Schemas for the compose fields that schism uses. Where the Compose specification allows several syntaxes for a field,
 * the schema converts them to one.
 */

import { split } from 'shlex'
import { z } from 'zod'
import { messageOf } from '../../base/errors.ts'
import { parseAssignments } from './merge.ts'

const scalar = z.union([z.string(), z.number(), z.bigint(), z.boolean()], {
  error: 'expected text, a number or true or false',
})
const text = scalar.transform(String)

/** A boolean field. It also accepts "true" and "false", because an interpolated variable is always a string. */
const flag = z.union([z.boolean(), z.enum(['true', 'false']).transform((found) => found === 'true')], {
  error: 'expected true or false',
})

/** Makes a field optional. A key without a value (YAML null) counts as absent. */
const optional = <T extends z.ZodType>(type: T) => type.nullish().transform((value) => value ?? undefined)

const oneOrMore = z
  .union([text.transform((one) => [one]), z.array(text)], { error: 'expected text or a list' })
  .transform((list): readonly string[] => list)

/** The text before the first unquoted `;`, `&`, `|`, `<` or `>`, where docker compose ends a command. */
const beforeShellOperator = /^(?:[^\\'";&|<>]|\\[\s\S]|'[^']*'|"(?:[^"\\]|\\[\s\S])*")*/

const splitCommand = (line: string, context: z.RefinementCtx): string[] => {
  try {
    return split(beforeShellOperator.exec(line)![0])
  } catch (error) {
    context.addIssue(`expected a shell command: ${messageOf(error)}`)
    return []
  }
}

/** A command: either a list of arguments, or a string that is split as a shell would split it. */
const command = z.union([z.string().transform(splitCommand), z.array(text)], {
  error: 'expected text or a list of words',
})

/** `NAME: value`, or a list of `NAME=value`. Missing values come from schism's environment. */
const assignments = z
  .union([z.record(z.string(), scalar.nullable()), z.array(text).transform(parseAssignments)], {
    error: 'expected NAME: value or a list of NAME=value',
  })
  .transform((found) =>
    Object.fromEntries(Object.entries(found).map(([name, value]) => [name, value === null ? null : String(value)])),
  )

/** `NAME:ADDRESS` lines for a hosts file. */
const hosts = z.union([
  z.array(z.string()).transform((lines) => lines.map((line) => line.replace('=', ':'))),
  z
    .record(z.string(), z.union([z.string(), z.array(z.string())]))
    .transform((found) => Object.entries(found).flatMap(([name, at]) => [at].flat().map((one) => `${name}:${one}`))),
])

/** A file mode. YAML parses a bare `0440` as octal; a quoted one is parsed as octal here. */
const octal = z
  .union([z.number(), z.string().transform((digits) => Number.parseInt(digits.replace(/^0o/, ''), 8))])
  .refine((mode) => Number.isInteger(mode) && mode >= 0 && mode <= 0o7777, {
    error: 'expected a file mode such as 0440',
  })

const grantDefaults = { target: undefined, mode: undefined, uid: undefined, gid: undefined }

const grant = z.union([
  z.string().transform((source) => ({ source, ...grantDefaults })),
  z.object({
    source: z.string(),
    target: optional(z.string()),
    mode: optional(octal),
    uid: optional(text),
    gid: optional(text),
  }),
])

export const buildSchema = z.object(
  {
    context: z.string(),
    dockerfile: optional(z.string()),
    dockerfile_inline: optional(z.string()),
    args: optional(assignments),
    target: optional(z.string()),
    extra_hosts: optional(hosts),
    secrets: optional(z.array(grant)),
  },
  { error: 'expected a folder, or context, dockerfile, args and target' },
)

const port = z.union([text, z.object({ target: text, protocol: optional(z.string()) })], {
  error: 'expected PORT, HOST:PORT or target: PORT',
})

export const mountSchema = z.object({
  type: z.string(),
  source: optional(z.string()),
  target: z.string(),
  read_only: optional(flag),
  volume: optional(z.object({ subpath: optional(z.string()) })),
  tmpfs: optional(z.object({ size: optional(text), mode: optional(text) })),
})

const volume = z.union([z.string(), mountSchema], {
  error: 'expected SOURCE:TARGET, a folder, or type, source and target',
})

const conditions = {
  service_started: 'started',
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
} as const

const dependencies = z.record(
  z.string(),
  z
    .object({
      condition: z.enum(Object.keys(conditions) as (keyof typeof conditions)[]).default('service_started'),
      required: flag.default(true),
    })
    .transform(({ condition, required }) => ({ until: conditions[condition], required })),
  { error: 'expected a list of services, or a condition for each' },
)

const healthTest = z.union([z.string().transform((line) => ['CMD-SHELL', line]), z.array(z.string()).min(1)], {
  error: 'expected text or a list that begins with CMD, CMD-SHELL or NONE',
})

const membership = z.object({
  aliases: optional(z.array(text)),
  ipv4_address: optional(z.ipv4({ error: 'expected an IPv4 address' })),
  ipv6_address: optional(z.ipv6({ error: 'expected an IPv6 address' })),
})

const networks = z.record(
  z.string(),
  membership.nullable().transform((found): Partial<z.infer<typeof membership>> => found ?? {}),
  { error: 'expected a list of networks' },
)

const integer = z.coerce.number().int()

const UNITS_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  ms: 1,
  s: 1e3,
  m: 6e4,
  h: 3.6e6,
}
const DURATION_PART = /([\d.]+)(ns|us|ms|s|m|h)/g

/** A duration as Go writes it, in ms. */
const durationMs = text
  .refine((found) => /^0?$/.test(found.replaceAll(DURATION_PART, '')), {
    error: 'expected a duration such as 5s or 1m30s',
  })
  .transform((found) =>
    Math.ceil(
      [...found.matchAll(DURATION_PART)].reduce((sum, [, count, unit]) => sum + Number(count) * UNITS_MS[unit!]!, 0),
    ),
  )

/** A service's number of replicas. It has the same maximum as `--nodes`. */
const replicas = integer.min(0).max(99)

const limit = z.union([
  integer.transform((both) => ({ soft: both, hard: both })),
  z.object({ soft: integer, hard: integer }),
])

/** One service, with `extends` resolved. */
export const serviceSchema = z.object({
  image: optional(z.string().min(1)),
  build: optional(buildSchema),
  command: optional(command),
  entrypoint: optional(command),
  environment: optional(assignments),
  env_file: optional(
    z.array(
      z.union([
        z.string().transform((path) => ({ path, required: true, format: undefined })),
        z.object({
          path: z.string(),
          required: flag.default(true),
          format: optional(z.enum(['raw'])),
        }),
      ]),
      { error: 'expected files of variables' },
    ),
  ),
  volumes: optional(z.array(volume)),
  tmpfs: optional(oneOrMore),
  ports: optional(z.array(port)),
  expose: optional(z.array(text)),
  user: optional(text),
  working_dir: optional(z.string()),
  hostname: optional(z.string()),
  domainname: optional(z.string()),
  container_name: optional(z.string()),
  networks: optional(networks),
  links: optional(z.array(z.string())),
  depends_on: optional(dependencies),
  healthcheck: optional(
    z.object({
      test: optional(healthTest),
      disable: optional(flag),
      interval: optional(durationMs),
      timeout: optional(durationMs),
      retries: optional(integer),
      start_period: optional(durationMs),
      start_interval: optional(durationMs),
    }),
  ),
  deploy: optional(
    z.object({
      replicas: optional(replicas),
      restart_policy: optional(z.object({ condition: optional(z.string()), max_attempts: optional(text) })),
    }),
  ),
  scale: optional(replicas),
  stop_signal: optional(z.string()),
  stop_grace_period: optional(durationMs),
  cap_add: optional(z.array(z.string())),
  cap_drop: optional(z.array(z.string())),
  group_add: optional(z.array(text)),
  stdin_open: optional(flag),
  tty: optional(flag),
  sysctls: optional(assignments),
  ulimits: optional(z.record(z.string(), limit)),
  shm_size: optional(text),
  restart: optional(text),
  init: optional(flag),
  read_only: optional(flag),
  extra_hosts: optional(hosts),
  configs: optional(z.array(grant)),
  secrets: optional(z.array(grant)),
})
export type ComposeService = z.infer<typeof serviceSchema>

/** The source of a config or a secret. */
export const configSourceSchema = z.object({
  file: optional(z.string()),
  content: optional(z.string()),
  environment: optional(z.string()),
})
export type ConfigSource = z.infer<typeof configSourceSchema>

const subnet = z.object({ subnet: optional(z.string()), gateway: optional(z.string()) })

export const networkSchema = z.object({
  enable_ipv6: optional(flag),
  ipam: optional(z.object({ config: optional(z.array(subnet)) })),
})
export type ComposeNetwork = z.infer<typeof networkSchema>
