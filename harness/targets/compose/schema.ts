/**
 * Schemas for the compose fields that schism uses, after `toLongForms`. They refuse the values that docker compose
 * refuses.
 */

import { z } from 'zod'
import { cleanPath } from './long-forms.ts'
import {
  assignments,
  command,
  durationMs,
  fileMode,
  flag,
  hosts,
  integer,
  setting,
  sizeBytes,
  text,
  textOrNumber,
} from './values.ts'

const texts = z.array(text)

const owner = text.regex(/^\d*$/, { error: 'expected a numeric ID' }).transform(Number)

export const grantSchema = z.object({
  source: text,
  target: setting,
  mode: fileMode.optional(),
  uid: owner.optional(),
  gid: owner.optional(),
})

const grants = z.array(z.preprocess((one) => (typeof one === 'string' ? { source: one } : one), grantSchema))

export const buildSchema = z.object(
  {
    context: text,
    dockerfile: setting,
    dockerfile_inline: setting,
    args: assignments.optional(),
    target: setting,
    extra_hosts: hosts.optional(),
    secrets: grants.optional(),
    platforms: texts.optional(),
    tags: texts.optional(),
    additional_contexts: z.record(z.string(), z.string({ error: 'expected NAME=CONTEXT' })).optional(),
  },
  { error: 'expected a folder, or context, dockerfile, args and target' },
)

export const portSchema = z.object({ target: integer, protocol: setting, published: textOrNumber.nullish() })

export const mountSchema = z.object(
  {
    type: text,
    source: setting,
    target: text.min(1).transform(cleanPath),
    read_only: flag.optional(),
    volume: z.object({ subpath: setting }).nullish(),
    tmpfs: z.strictObject({ size: sizeBytes.optional(), mode: fileMode.optional() }).optional(),
  },
  { error: 'expected SOURCE:TARGET, a folder, or type, source and target' },
)

const conditions = {
  service_started: 'started',
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
} as const

export const dependencySchema = z.object({
  condition: z.enum(Object.keys(conditions) as (keyof typeof conditions)[]),
  required: flag.default(true),
})

const dependencies = z.record(
  z.string(),
  dependencySchema.transform(({ condition, required }) => ({ until: conditions[condition], required })),
  { error: 'expected a list of services, or a condition for each' },
)

const HEALTH_TEST = { error: 'expected text or a list that begins with CMD, CMD-SHELL or NONE' }

export const healthSchema = z.object({
  test: z
    .union([z.string().transform((line) => ['CMD-SHELL', line]), texts], HEALTH_TEST)
    .refine(([kind = 'NONE']) => ['CMD', 'CMD-SHELL', 'NONE'].includes(kind), HEALTH_TEST)
    .optional(),
  disable: flag.optional(),
  interval: durationMs.optional(),
  timeout: durationMs.optional(),
  retries: integer.pipe(z.number().min(0)).optional(),
  start_period: durationMs.optional(),
  start_interval: durationMs.optional(),
})

const membership = z.object({
  aliases: texts.optional(),
  ipv4_address: setting.pipe(z.ipv4({ error: 'expected an IPv4 address' }).optional()),
  ipv6_address: setting.pipe(z.ipv6({ error: 'expected an IPv6 address' }).optional()),
})

const networks = z.record(
  z.string(),
  membership.nullable().transform((found): Partial<z.infer<typeof membership>> => found ?? {}),
  { error: 'expected a list of networks' },
)

/** A service's number of replicas. It has the same maximum as `--nodes`. */
const replicas = integer.pipe(z.number().min(0).max(99))

const limit = z.union([
  integer.transform((both) => ({ soft: both, hard: both })),
  z.object({ soft: integer, hard: integer }),
])

const restartPolicy = text
  .regex(/^(|no|none|always|any|unless-stopped|on-failure(:\d+)?)$/, {
    error: 'expected no, always, unless-stopped or on-failure',
  })
  .optional()

export const restartSchema = z.object({ condition: restartPolicy, max_attempts: integer.optional() })

export const envFileSchema = z.object({
  path: text,
  required: flag.default(true),
  format: z.enum(['raw', '']).optional(),
})

export const preStartSchema = z.object({
  command,
  image: setting,
  user: setting,
  working_dir: setting,
  environment: assignments.optional(),
  per_replica: flag
    .refine((is) => !is, { error: 'expected false, because docker compose does not support it' })
    .optional(),
})
export type PreStartHook = z.infer<typeof preStartSchema>

/** One service, with `extends` resolved. */
export const serviceSchema = z.object({
  image: setting,
  build: buildSchema.optional(),
  platform: setting,
  command,
  // As in Docker, a single empty word removes the image's entry point.
  entrypoint: command.transform((words) => (words?.length === 1 && words[0] === '' ? [] : words)).optional(),
  environment: assignments.optional(),
  env_file: z.array(envFileSchema, { error: 'expected files of variables' }).optional(),
  volumes: z.array(mountSchema).optional(),
  tmpfs: z.union([z.string().transform((one) => [one]), texts], { error: 'expected text or a list' }).optional(),
  ports: z.array(z.union([textOrNumber, portSchema], { error: 'expected PORT, HOST:PORT or target: PORT' })).optional(),
  expose: z.array(textOrNumber).optional(),
  user: setting,
  working_dir: setting,
  hostname: setting,
  domainname: setting,
  container_name: text.regex(/[a-z\d][\w.-]/i, { error: 'expected a name of at least two characters' }).optional(),
  networks: networks.optional(),
  links: texts.optional(),
  depends_on: dependencies.optional(),
  profiles: texts.optional(),
  pre_start: z.array(preStartSchema).optional(),
  healthcheck: healthSchema.optional(),
  deploy: z.object({ replicas: replicas.optional(), restart_policy: restartSchema.optional() }).nullish(),
  scale: replicas.optional(),
  stop_signal: setting,
  // Docker counts it in whole seconds.
  stop_grace_period: durationMs.transform((ms) => ms - (ms % 1000)).optional(),
  cap_add: texts.optional(),
  cap_drop: texts.optional(),
  group_add: z.array(textOrNumber).optional(),
  stdin_open: flag.optional(),
  tty: flag.optional(),
  sysctls: assignments.optional(),
  ulimits: z.record(z.string(), limit).optional(),
  shm_size: sizeBytes.optional(),
  restart: restartPolicy,
  init: flag.optional(),
  read_only: flag.optional(),
  extra_hosts: hosts.optional(),
  configs: grants.optional(),
  secrets: grants.optional(),
})
export type ComposeService = z.infer<typeof serviceSchema>

/** The source of a config or a secret. */
export const configSourceSchema = z
  .object({ file: text.optional(), content: text.optional(), environment: text.optional() })
  .refine((source) => Object.keys(source).length <= 1, { error: 'expected only one of file, content and environment' })
export type ConfigSource = z.infer<typeof configSourceSchema>

export const subnetSchema = z.object({ subnet: setting, gateway: setting })

export const networkSchema = z.object({
  enable_ipv6: flag.optional(),
  ipam: z.object({ config: z.array(subnetSchema).optional() }).optional(),
})
export type ComposeNetwork = z.infer<typeof networkSchema>
