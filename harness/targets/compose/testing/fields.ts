/** Generates the fields of services as YAML text, in each form that docker compose accepts. `%` stands for `$`. */
import * as fc from 'fast-check'

export type Text = fc.Arbitrary<string>

/** One of the choices, which `|` separates. */
export const pick = (choices: string): Text => fc.constantFrom(...choices.split('|'))

export const concat = (...parts: readonly (Text | string)[]): Text =>
  fc.tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part))).map((all) => all.join(''))

export const repeat = (part: Text, maxLength: number, separator = ''): Text =>
  fc.array(part, { maxLength }).map((all) => all.join(separator))

export const quoted = (text: Text): Text => text.map((one) => JSON.stringify(one))

const list = (item: Text, keyOf = (one: string): string => one): Text =>
  fc.uniqueArray(item, { maxLength: 3, selector: keyOf }).map((items) => `[${items.join(', ')}]`)

/** Sometimes tags a value. A tag inside a tagged value has no meaning. */
const tagged = (value: Text): Text =>
  fc.tuple(fc.nat(11), value).map(([draw, text]) => {
    if (draw === 11) return '!reset null'
    // A tagged scalar is a text, which only some fields accept.
    if (draw < 9 || !/^[[{"]/.test(text) || /!(reset|override)/.test(text)) return text
    return `${draw === 9 ? '!reset' : '!override'} ${text}`
  })

/** The entries of a map with some of these fields, without its braces. */
export const entries = (fields: Readonly<Record<string, Text>>, maxLength = 3, mark = tagged): fc.Arbitrary<string[]> =>
  fc.uniqueArray(fc.oneof(...Object.entries(fields).map(([key, value]) => concat(`${key}: `, mark(value)))), {
    maxLength,
    size: 'max',
    selector: (entry) => entry.split(':')[0],
  })

const map = (fields: Readonly<Record<string, Text>>, mark = tagged): Text =>
  entries(fields, 3, mark).map((all) => `{${all.join(', ')}}`)

const named = (names: string, value: Text): Text => map(Object.fromEntries(names.split('|').map((one) => [one, value])))

/** A map in a list. It has its first entries, and some of the others. */
const item = (first: Text | string, fields: Readonly<Record<string, Text>>): Text =>
  concat(
    '{',
    first,
    entries(fields, 3, (value) => value).map((all) => all.map((one) => `, ${one}`).join('')),
    '}',
  )

export const variable = pick('SHELL_SET|SHELL_EMPTY|FILE_SET|BOTH|NONE|A|B|COMPOSE_PROJECT_NAME')

/** A text with variables, defaults and escaped dollars. */
export const { template } = fc.letrec<{ template: string; piece: string }>((tie) => ({
  piece: fc.oneof(
    { maxDepth: 2 },
    pick('a|x y|/|:|-|=|é|%%|%%A|% |%1|%%{A}|{1..4}|#'),
    concat('%', variable),
    concat('%{', variable, '}'),
    concat('%{', variable, pick(':-|-|:+|+'), tie('template'), '}'),
    concat('%{SHELL_SET', pick(':?|?'), 'needed}'),
  ),
  template: repeat(tie('piece'), 3),
}))

const number = concat(
  pick('||-|+'),
  pick('0|1|7|0x|0b|0o|0O|.|1.|1_|0.0000|1000|123456789012'),
  repeat(pick('0|1|7|9|00|_'), 4),
  pick('||||.5|.50|e3|E-7|F'),
)

const date = concat(
  pick('2001-01-02|2024-2-29|2023-02-29|2001-13-01'),
  pick('||T03:04:05Z|t3:4:5.120+02:00| 03:04:05|T03:04:05|T23:00:00.0-00:00'),
)

const scalar = fc.oneof(
  quoted(template),
  number,
  date,
  pick(String.raw`true|False|TRUE|yes|off|~|null|""|12:30|'it''s \n'|"\t\x41\u00e9\\"|!!str 010|a#b`),
)

const assignments = fc.oneof(
  named('A|B|BOTH|FILE_SET', scalar),
  list(
    quoted(concat(pick('A|B|BOTH|FILE_SET'), fc.oneof(pick('|=|=1|=2|==a=b'), concat('=', template)))),
    (one) => one.split(/[="]/)[1]!,
  ),
)

const flag = pick('true|false|True|FALSE|yes|No|on|OFF|y|n|"true"|"%{NONE:-True}"|"%{NONE:-off}"')

const size = fc.oneof(
  pick('0|1024|010|1_000|0x1000'),
  quoted(concat(pick('1|64|1.5|.5|010|%{NONE:-2}'), pick('| '), pick('b|B|k|K|kb|KiB|m|M|MB|mib|g|Gb|GiB|t'))),
)

const duration = quoted(
  fc.oneof(
    pick('0|%{NONE:-5s}'),
    fc
      .array(concat(pick('0|1|30|1.5|.25|2.|1.1'), pick('us|µs|ms|s|m|h|d|w')), { minLength: 1, maxLength: 2 })
      .map((all) => all.join('')),
  ),
)

const inQuotes = repeat(pick(String.raw`a| |;|&&|(|%%A|\%%A|\\|\n|\t|\d|#|é`), 4)

const commandLine = repeat(
  fc.oneof(
    pick(String.raw`run|-c| | |  |2|#|\ |\"|\'|\n|\%%|%%A|=%%(a "b")|%{NONE:-a b}|%NONE`),
    fc.constantFrom('\n', '\t', '\\\n', '`a b`', ' && ', ';', '|', ' 2>&1', '>', '"it\'s \\"so\\""', "'\"'"),
    concat('"', inQuotes, '"'),
    concat("'", inQuotes, "'"),
  ),
  7,
)

const command = fc.oneof(quoted(commandLine), quoted(commandLine), list(quoted(template)), pick('null|[]|""|[""]'))

/** docker compose fails to merge two empty lists of hosts. */
const hosts = fc
  .oneof(
    list(quoted(concat(pick('one|two'), pick(':|='), pick('10.0.0.1|10.0.0.2,10.0.0.3|[::1]|::2|host-gateway')))),
    named('one|two', pick('10.0.0.1|"[::1]"|[10.0.0.4, "::3"]')),
  )
  .filter((text) => /[\d:]"|\d[,}]/.test(text))

const target = pick('/data|/logs|/srv/www')
const folder = pick('.|./sub|sub/../sub')
const mode = pick('0440|0o600|01777|511|0')

const mount = fc.oneof(
  quoted(
    concat(
      pick('data|logs|same|./sub|../sub|.|~|/none|./vars.env'),
      ':',
      target,
      pick('|/|/.'),
      pick('|:ro|:rw|:ro,z|:cached|:ro,rw'),
    ),
  ),
  target,
  item(concat('type: volume, target: ', target), { source: pick('data|logs'), read_only: flag }),
  item(concat('type: bind, source: ', folder, ', target: ', target), { read_only: flag, consistency: pick('cached') }),
  item(concat('type: tmpfs, target: ', target), { read_only: flag, tmpfs: map({ size, mode }, (value) => value) }),
)

const grants = list(
  fc.oneof(
    pick('from_file|from_shell'),
    item(concat('source: ', pick('from_file|from_shell')), {
      target: pick('/etc/a|/from_file|from_shell|/run/secrets/from_file'),
      mode: fc.oneof(mode, pick('"0440"|"600"')),
      uid: pick('"1"|"010"'),
      gid: pick('"2"'),
    }),
  ),
)

const envFile = pick('vars.env|./sub/vars.env')
const user = pick('root|"1000"|"1:2"|"%NONE"')
const context = pick('./sub|..|docker-image://other:1|service:built|https://example.org/a.git')

export const serviceFields: Readonly<Record<string, Text>> = {
  command,
  entrypoint: command,
  environment: assignments,
  env_file: fc.oneof(
    envFile,
    list(
      fc.oneof(
        envFile,
        pick('{path: none.env, required: false}|{path: none.env, required: "no"}|{path: raw.env, format: raw}'),
      ),
    ),
  ),
  build: fc.oneof(
    folder,
    map({
      context: folder,
      dockerfile: pick('Dockerfile|Other'),
      args: assignments,
      target: pick('test|"%NONE"'),
      extra_hosts: hosts,
      platforms: pick('[linux/arm64]|[linux/arm64, linux/amd64]'),
      additional_contexts: fc.oneof(
        named('one|two', quoted(context)),
        list(quoted(concat(pick('one=|two='), context))),
      ),
    }),
  ),
  platform: pick('linux/arm64|"%NONE"'),
  user,
  working_dir: pick('/srv|"%NONE"'),
  hostname: pick('host|"%NONE"'),
  domainname: pick('example.org|""'),
  volumes: list(mount),
  tmpfs: fc.oneof(pick('/run|"/tmp:size=1m,mode=1777"'), list(pick('/run|"/tmp:size=2m"|"/var/tmp:noexec"'))),
  ports: list(
    fc.oneof(
      pick('80|"81"|8080:80|22:22|"127.0.0.1::82"|"[::1]:1:83"|"90-91:92-93"|"53:53/udp"|84/TCP|"%{NONE:-1}:85"|":86"'),
      item(pick('target: 87|target: "88"'), { protocol: pick('tcp|udp'), published: pick('1|"2-3"') }),
    ),
  ),
  expose: list(pick('70|"71"|72-73|74/udp|75/tcp')),
  networks: fc.oneof(
    list(pick('default|back')),
    named('default|back', fc.oneof(pick('null'), map({ aliases: list(pick('one|two')) }))),
  ),
  links: list(pick('pulled|"built:alias"')),
  depends_on: fc.oneof(
    list(pick('pulled|built')),
    named(
      'pulled|built',
      item(concat('condition: service_', pick('started|healthy|completed_successfully')), {
        required: flag,
        restart: flag,
      }),
    ),
  ),
  pid: pick('"service:pulled"|host'),
  volumes_from: list(pick('built|"pulled:ro"|"container:other"')),
  profiles: list(pick('debug|tools')),
  healthcheck: map({
    test: fc.oneof(quoted(commandLine), pick('[CMD, a, b]|[CMD-SHELL, a b]|[CMD-SHELL, a, b]|[NONE]|[]')),
    disable: flag,
    interval: duration,
    timeout: duration,
    start_period: duration,
    start_interval: duration,
    retries: pick('0|3|010|"%{NONE:-010}"'),
  }),
  deploy: map({
    replicas: pick('0|1|2|"%{NONE:-3}"'),
    restart_policy: map({ condition: pick('none|any|on-failure'), max_attempts: pick('0|2|"3"') }),
  }),
  restart: pick('no|"no"|always|unless-stopped|on-failure|on-failure:3|"%NONE"'),
  stop_signal: pick('SIGQUIT|"%NONE"'),
  stop_grace_period: duration,
  cap_add: list(pick('CHOWN|KILL')),
  cap_drop: list(pick('ALL|MKNOD')),
  group_add: list(pick('mail|20|"30"|010')),
  stdin_open: flag,
  tty: flag,
  init: flag,
  read_only: flag,
  sysctls: fc.oneof(named('net.a|net.b', pick('1|"1 2"|010')), list(pick('net.a=2|net.a=3|net.b=4'))),
  ulimits: named('nofile|core', pick('1024|-1|0|"%{NONE:-5}"|{soft: 1, hard: 2}|{soft: "3", hard: -1}')),
  shm_size: size,
  extra_hosts: hosts,
  configs: grants,
  secrets: grants,
  pre_start: list(
    item(concat('command: ', command), {
      image: pick('tool:1'),
      user,
      working_dir: pick('/tmp'),
      environment: assignments.filter((one) => !one.includes('!')),
    }),
  ),
}

const envValue = fc.oneof(
  concat(template, pick('| # note|  |\\n')),
  concat(
    '"',
    repeat(fc.oneof(template, pick(String.raw`\n|\t|\"|\\|\%A|\d|\0101|\01|'| #`), fc.constant('\n')), 3),
    '"',
    pick('| # note'),
  ),
  concat("'", repeat(pick(String.raw`%A|\n|\'|\\|"| #|a`), 3), "'"),
)

const envName = pick('A|B|BOTH|FILE_SET|a.b-c|É')

export const envText = fc
  .tuple(
    pick('||\uFEFF'),
    repeat(
      fc.oneof(concat(pick('|export |  '), envName, pick('=|=| = |: '), envValue), envName, pick('|# note|SHELL_SET')),
      5,
      '\n',
    ),
    fc.constantFrom('\n', '\r\n'),
  )
  .map(([mark, lines, end]) => `${mark}${lines}\n`.replaceAll('\n', end))

export const rawEnvText = repeat(concat(pick('| '), pick('A="%B"|B= a #b |BOTH|NONE|# note|'), pick('\n|\r\n')), 3)
