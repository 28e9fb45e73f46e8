/** Generates compose projects in which each service is put together from anchors, bases, includes and overrides. */
import * as fc from 'fast-check'
import { concat, entries, envText, pick, quoted, rawEnvText, repeat, serviceFields, type Text } from './fields.ts'

export interface Project {
  /** Texts by their paths. The compose files are `compose.yaml` and `override.yaml`. */
  readonly files: Readonly<Record<string, string>>
  readonly shell: Readonly<Record<string, string>>
}

const LAYERS = [
  'anchor',
  'otherAnchor',
  'far',
  'near',
  'included',
  'main',
  'document',
  'override',
  'lateAnchor',
] as const

/** The layers of a service draw from the same few fields, so that they meet. */
const services = Object.keys(serviceFields).map((_, at, keys) => {
  const chosen = [keys[at]!, keys[(at * 7 + 3) % keys.length]!, ['environment', 'command', 'volumes', 'build'][at % 4]!]
  const layer = entries(Object.fromEntries(chosen.map((key) => [key, serviceFields[key]!])))
  return fc.record({
    layers: fc.record(
      Object.fromEntries(LAYERS.map((name) => [name, layer])) as Record<(typeof LAYERS)[number], typeof layer>,
    ),
    merge: pick('|one|list'),
    base: pick('||near|far|both'),
    isIncluded: fc.boolean(),
    lateMerge: pick('|one|list|alias'),
  })
})

type Service = (typeof services)[number] extends fc.Arbitrary<infer T> ? T : never

const toMap = (...all: readonly (string | false | readonly string[])[]): string =>
  `{${all.flat().filter(Boolean).join(', ')}}`

/** Returns the lines that one service adds to each part of each file. */
const renderService = ({ layers, merge, base, isIncluded, lateMerge }: Service, at: number) => {
  const name = `s${at}`
  const far = `extends: {file: base/base.yaml, service: ${name}-far}`
  const parent = base === 'far' ? far : base !== '' && `extends: ${name}-near`
  const near = ['near', 'both'].includes(base)
    ? `  ${name}-near: ${toMap(`image: ${name}-near`, base === 'both' && far, layers.near)}\n`
    : ''
  const merged = { one: `<<: *${name}a`, list: `<<: [*${name}a, *${name}b]` }[merge] ?? false
  const lateMerged = { one: `<<: *${name}`, list: `<<: [*${name}]` }[lateMerge] ?? false
  return {
    anchors: `x-${name}a: &${name}a ${toMap(layers.anchor)}\nx-${name}b: &${name}b ${toMap(layers.otherAnchor)}\n`,
    main: `${near}  ${name}: ${toMap(`image: "${name}:%{NONE:-1}"`, layers.main, merged, parent)}\n`,
    far: `  ${name}-far: ${toMap(layers.far)}\n`,
    included: isIncluded ? `  ${name}: ${toMap('image: included', layers.included)}\n` : '',
    document: `  ${name}: ${toMap(layers.document)}\n`,
    lateAnchors: `x-${name}: &${name} ${toMap(layers.lateAnchor)}\n`,
    override: `  ${name}: ${lateMerge === 'alias' ? `*${name}` : toMap(lateMerged, layers.override)}\n`,
  }
}

const SHARED = `volumes: {data: {name: shared}, logs: null, same: {name: shared}}
networks: {back: null}
configs: {from_file: {file: ./vars.env}, from_shell: {environment: SHELL_SET}}
secrets: {from_file: {file: sub/vars.env}, from_shell: {environment: SHELL_SET}}
services:
  pulled: {image: pulled}
  built: {build: ./sub}
`

const SHELL = { SHELL_SET: 'shell', SHELL_EMPTY: '', BOTH: 'from the shell' }

const shell = fc.record(
  {
    COMPOSE_PROJECT_NAME: pick('given|'),
    COMPOSE_PROFILES: pick('debug|*|other, tools|'),
    COMPOSE_ENV_FILES: pick('vars.env|vars.env,sub/vars.env|'),
    COMPOSE_DISABLE_ENV_FILE: pick('true|1|false'),
    DOCKER_DEFAULT_PLATFORM: pick('linux/arm64|'),
  },
  { requiredKeys: [] },
)

/** The files to which the fields refer, in each folder that has a compose file. */
const listLocalFiles = (variables: readonly string[], raw: string): Record<string, string> =>
  Object.fromEntries(
    ['.', 'base', 'included'].flatMap((folder, at) =>
      [folder, `${folder}/sub`].flatMap((one, depth) => [
        [`${one}/Dockerfile`, ''],
        [`${one}/Other`, ''],
        [`${one}/vars.env`, variables[(at + depth) % variables.length]!],
        [`${one}/raw.env`, raw],
      ]),
    ),
  )

const withDollars = (files: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(files).map(([path, text]) => [path, text.replaceAll('%', '$')]))

/** Valid projects with many services, so that one call of docker compose judges them all. */
export const validProject: fc.Arbitrary<Project> = fc
  .record({
    all: fc.array(fc.oneof(...services), { maxLength: 60, size: 'max' }),
    name: pick('|name: Own.Name\n|name: "_%{SHELL_SET}"\n'),
    hasDocuments: fc.boolean(),
    dotEnv: pick('.env|.env|.env/pyvenv.cfg'),
    variables: fc.tuple(envText, envText, envText, envText, envText),
    raw: rawEnvText,
    shell,
  })
  .map(({ all, name, hasDocuments, dotEnv, variables: [outer, inner, ...variables], raw, shell }) => {
    const parts = all.map(renderService)
    const join = (part: keyof (typeof parts)[number]): string => parts.map((one) => one[part]).join('')
    const section = (part: keyof (typeof parts)[number]): string =>
      `services:\n  pulled: {image: pulled}\n${join(part)}`
    const second = hasDocuments ? `---\n${section('document')}` : ''
    return {
      shell: { ...SHELL, ...shell },
      files: withDollars({
        ...listLocalFiles(variables, raw),
        [dotEnv]: outer,
        'included/.env': inner,
        'compose.yaml': `${name}include: [included/compose.yaml]\n${join('anchors')}${SHARED}${join('main')}${second}`,
        'override.yaml': `${join('lateAnchors')}${section('override')}`,
        'base/base.yaml': section('far'),
        'included/compose.yaml': section('included'),
      }),
    }
  })

/** A project in which one service has these fields. */
export const projectWith = (fields: string): Project => ({
  shell: SHELL,
  files: withDollars({
    ...listLocalFiles(['A=1\n'], 'A B=1\n'),
    'open.env': 'A="open\n',
    'compose.yaml': `${SHARED}  one: {image: one, ${fields}}\n`,
    'override.yaml': 'services: {}\n',
  }),
})

/** docker compose refuses a service with any of these lines. */
export const INVALID_FIELDS = `enviroment: {A: 1}
environment: null
environment: [1]
environment: ["A =1"]
environment: {A: [1]}
environment: {A: "%{NONE:?needed}"}
environment: {A: "%{A"}
environment: {A: "%{A:1}"}
environment: {A: 1, A: 2}
env_file: none.env
env_file: open.env
env_file: sub
env_file: [{path: vars.env, format: json}]
env_file: [{path: raw.env, format: raw}]
env_file: [{path: vars.env, optional: true}]
command: [chmod, 0755]
command: echo "open
command: echo (a)
user: 1000
tty: maybe
tty: 1
restart: false
shm_size: 1 gigabyte
shm_size: 1Gi
shm_size: "%NONE"
stop_grace_period: 10
stop_grace_period: 1.2.3s
healthcheck: {test: [curl, localhost]}
healthcheck: {test: a, intervall: 1s}
healthcheck: {retries: "%NONE"}
healthcheck: {retries: -1}
ports: ["abc:80"]
ports: ["80/http"]
ports: [70000]
ports: [{target: 80, publish: 80}]
volumes: ["none:/data"]
volumes: ["data:/data:ro:z"]
volumes: ["data::ro"]
volumes: [{type: bind, target: /data}]
volumes: [{type: tmpfs, target: /data, tmpfs: {sise: 1}}]
volumes: ["data:/data"], tmpfs: /data
networks: [none]
networks: [back], network_mode: host
depends_on: [none]
depends_on: [one]
depends_on: {pulled: {}}
depends_on: {pulled: {condition: service_started, requird: false}}
links: [none]
volumes_from: [none]
extra_hosts: [host]
secrets: [none]
secrets: [{source: from_shell, mode: "0999"}]
secrets: [{source: from_shell, uid: 1}]
scale: 2, deploy: {replicas: 3}
scale: 2, container_name: fixed
scale: 1.5
deploy: {restart_policy: {attempts: 1}}
ulimits: {nofile: {soft: 1}}
profiles: debug
extends: none
build: {dockerfile: Other, dockerfile_inline: FROM a}
build: {platforms: [linux/amd64]}, platform: linux/arm64
build: {additional_contexts: [one]}
build: {additional_contexts: {one: "service:none"}}
build: {additional_contexts: {one: "service:pulled"}}
pre_start: [{comand: a}]
pre_start: a`.split('\n')

const soup = (pieces: readonly string[], maxLength: number): Text =>
  quoted(repeat(fc.constantFrom(...pieces), maxLength))

/** Fields that may or may not be valid. */
export const doubtfulFields: Text = fc.oneof(
  fc.constantFrom(...INVALID_FIELDS),
  concat('command: ', soup([...'a2 \n\\"\'`();&>#', '%%', '%%('], 8)),
  concat('shm_size: ', soup([...'1.5 kKiBbx'], 4)),
  concat('stop_grace_period: ', soup([...'10.smhdn '], 5)),
  concat('scale: ', pick('0|1|2'), pick('|, container_name: fixed|, deploy: {replicas: 1}')),
)
