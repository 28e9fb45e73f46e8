/** Tests how realistic compose files are translated, and that errors give their position. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { listOmittedParts } from './omitted.ts'
import { ComposeProject } from './read.ts'
import { listContainers, selectServices } from './select.ts'
import { buildNodeSpec, findHealthCommand, listTcpPorts, resolveImage } from './spec.ts'
import { reportVolumeDifferences } from './volumes.ts'

const folder = createTestFolder()

let files = 0
const compose = (text: string, environment: Readonly<Record<string, string>> = {}): ComposeProject => {
  const path = writerIn(folder)(`compose-${++files}.yml`, text)
  return new ComposeProject([path], { shell: environment })
}

/** Returns a service's container spec, assuming that all services take part in the test. */
const start = (file: ComposeProject, service: string) =>
  buildNodeSpec(file, { service, node: service, participants: file.names }, (name) => [name])

const refusal = (read: () => unknown): string => {
  try {
    read()
  } catch (error) {
    return (error as Error).message.replace(/^.*compose-\d+\.yml/, 'file')
  }
  return 'accepted'
}

const cluster = `
name: My-Cluster
x-node: &node
  image: registry.example/node:\${TAG:-1.2}
  environment: &env
    SIZE: 3
    VERBOSE: true
  expose: ["7000"]
  restart: always
services:
  seed:
    image: node
    ports: ["127.0.0.1:8000:7000/tcp", "9000-9001:9000-9001", "5353:5353/udp"]
    healthcheck: {test: curl -f localhost, interval: 1s}
  node1:
    <<: *node
    command: ["serve", "--id", "1"]
    environment: {<<: *env, ID: "1"}
    depends_on: {seed: {condition: service_healthy}}
    volumes: ["data1:/var/lib/node", "certs:/certs:ro", "/scratch"]
    networks: {back: {aliases: [one]}}
  node2:
    extends: {service: node1}
    command: serve --id "2 2"
    environment: [ID=2, NOTHING=]
    scale: 2
  web:
    build: {context: ., dockerfile: Web, args: [A=1]}
    entrypoint: /start.sh
    volumes: [certs:/etc/certs]
volumes: {data1: {}, certs: {}}
networks: {back: {}}
`

describe('a compose file', () => {
  const file = compose(cluster)

  test('has a normalized project name and keeps its services in order', () => {
    expect(file.name).toBe('my-cluster')
    expect(file.names).toEqual(['seed', 'node1', 'node2', 'web'])
  })

  test('merges YAML anchors and interpolates variables', () => {
    expect(resolveImage(file, 'node1')).toEqual({ reference: 'registry.example/node:1.2' })
    expect(file.variablesOf('node1')).toEqual({ SIZE: '3', VERBOSE: 'true', ID: '1' })
  })

  test('prefers environment variables to defaults, and records the ones it used', () => {
    const other = compose(cluster, { TAG: '9', UNUSED: '1' })
    expect(resolveImage(other, 'node1')).toEqual({ reference: 'registry.example/node:9' })
    expect(other.variables).toEqual({ TAG: '9' })
  })

  test('merges maps and replaces the command when one service extends another', () => {
    expect(start(file, 'node2').argv).toEqual(['serve', '--id', '2 2'])
    expect(file.variablesOf('node2')).toEqual({
      SIZE: '3',
      VERBOSE: 'true',
      ID: '2',
      NOTHING: '',
    })
  })

  test('uses the image’s entry point unless the service sets its own', () => {
    expect(start(file, 'node1')).toMatchObject({
      argv: ['serve', '--id', '1'],
      settings: {
        entryPoint: 'image',
        aliases: ['my-cluster-node1-1', 'one'],
        after: [{ name: 'seed', until: 'healthy' }],
      },
    })
    expect(start(file, 'web').argv).toEqual(['/start.sh'])
    expect(start(file, 'web').settings?.entryPoint).toBeUndefined()
    writeFileSync(join(folder, 'Dockerfile'), '')
    expect(resolveImage(compose('services: {a: {build: .}}'), 'a')).toMatchObject({
      build: { folder, dockerfile: 'Dockerfile' },
    })
  })

  test('gives each node its own data folder, and shares volumes that several services mount', () => {
    const spec = buildNodeSpec(file, { service: 'node1', node: 'n', participants: ['node1', 'web'] }, () => [])
    expect(spec.dataFolder).toBe('/var/lib/node')
    expect(spec.settings?.volumes).toEqual([
      { name: 'certs', to: '/certs' },
      { name: 'n-2', to: '/scratch' },
    ])
    // node2 extends node1 and so mounts the same volumes.
    expect(start(file, 'node1').dataFolder).toBe('/scratch')
  })

  test('lists all TCP ports of a container, whether or not they are published', () => {
    expect(listTcpPorts(file, 'seed')).toEqual([7000, 9000, 9001])
    expect(listTcpPorts(file, 'node1')).toEqual([7000])
    expect(listTcpPorts(file, 'web')).toEqual([])
  })

  test.each([
    [{ test: 'curl -f localhost' }, ['sh', '-c', 'curl -f localhost']],
    [{ test: ['CMD', 'true'] }, ['true']],
    [{ test: ['CMD-SHELL', 'true && true'] }, ['sh', '-c', 'true && true']],
    [{ test: ['NONE'] }, undefined],
    [{ test: 'true', disable: true }, undefined],
  ])('reads the health check %j', (healthcheck, argv) => {
    const one = compose(JSON.stringify({ services: { a: { healthcheck } } }))
    expect(findHealthCommand(one.service('a'))).toEqual(argv)
  })

  test('passes on how a service stops and how it is checked, and leaves the rest to its image', () => {
    const a = { image: 'a', stop_grace_period: '1m30s', healthcheck: { timeout: '2s', start_period: '2m' } }
    const b = { image: 'a', healthcheck: { disable: true } }
    const one = compose(JSON.stringify({ services: { a, b, c: { ...b, healthcheck: { test: ['NONE'] } } } }))
    const { stopGraceMs, settings } = start(one, 'a')
    expect([stopGraceMs, settings?.healthTimes]).toEqual([90_000, { timeoutMs: 2000, startPeriodMs: 120_000 }])
    expect([...'abc'].map((name) => start(one, name).settings?.ignoresImageHealth)).toEqual([undefined, true, true])
  })

  test('remembers the services and the settings that a run lacks', () => {
    const one = compose('services: {a: {image: a, mem_limit: 1g}, b: {image: a}}')
    selectServices(one, { services: ['a'], helpers: [] })
    expect(one.leftOut.services).toEqual(new Set(['b']))
    expect(one.leftOut.settings).toEqual(new Set(['mem_limit of a']))
  })

  test('selects the matching services and their dependencies', () => {
    const found = selectServices(file, { services: ['node*'], helpers: [] })
    expect(found).toEqual({
      tested: ['node1', 'node2'],
      helpers: ['seed'],
      serving: ['node1', 'node2'],
    })
    expect(file.remarks.at(-1)).toMatch(/not started, .*: web$/)
    expect(listContainers(file, 'node2', found).map(({ name }) => name)).toEqual(['node2-1', 'node2-2'])
    expect(listContainers(file, 'node1', found).map(({ name }) => name)).toEqual(['node1'])
  })

  test('mounts read-only bind mounts, and copies writable bind mounts into the container', () => {
    writeFileSync(join(folder, 'node.conf'), 'a = 1')
    mkdirSync(join(folder, 'content'))
    const one = compose(
      'services: {a: {image: a, volumes: ["./node.conf:/etc/a.conf", "./content:/srv", "./node.conf:/b.conf:ro", "./new:/data"]}}',
    )
    const spec = start(one, 'a')
    expect(spec.settings?.copies?.map(({ to }) => to)).toEqual(['/etc/a.conf', '/srv'])
    expect(spec.settings?.binds).toEqual([{ from: join(folder, 'node.conf'), to: '/b.conf' }])
    // Disk faults act on the folder that starts empty, because the other one holds the user's files.
    expect(spec.dataFolder).toBe('/data')
    expect(spec.settings?.volumes).toEqual([{ name: 'a-2', to: '/srv' }])
  })

  test("the engine's socket and kernel files are left out, even if this machine lacks them", () => {
    const one = compose(
      'services: {a: {image: a, volumes: ["/run/none.sock:/s", "/sys:/sys:ro", "a:/data"]}}\nvolumes: {a: {}}',
    )
    expect(start(one, 'a')).toMatchObject({
      dataFolder: '/data',
      settings: { binds: [], copies: [], volumes: [] },
    })
  })

  test('provides configs and secrets as files', () => {
    const one = compose(`
services: {a: {image: a, configs: [c, {source: c, target: /etc/c, mode: 0400, uid: "100"}], secrets: [s]}}
configs: {c: {content: hello}}
secrets: {s: {file: ./secret.txt}}
`)
    expect(refusal(() => start(one, 'a'))).toMatch(/^file:4:11: secrets\.s: no file at /)
    writeFileSync(join(folder, 'secret.txt'), 'secret')
    const spec = start(one, 'a')
    expect(spec.settings?.texts).toEqual([
      { to: '/c', text: 'hello', mode: 0o444, uid: 0, gid: 0 },
      { to: '/etc/c', text: 'hello', mode: 0o400, uid: 100, gid: 0 },
    ])
    expect(spec.settings?.binds).toEqual([{ from: join(folder, 'secret.txt'), to: '/run/secrets/s' }])
  })

  test('ignored keys are reported once, with the reason', () => {
    const one = compose(
      'services: {a: {image: a, privileged: true, restart: "no", labels: [x], x-own: 1, pull_policy: always}}',
    )
    one.service('a')
    one.service('a')
    expect(one.remarks.map((line) => line.replace(/^.*yml: /, ''))).toEqual([
      'service a: privileged is ignored: schism starts no privileged containers',
      'service a: pull_policy is ignored: schism pulls an image only if the engine lacks it',
    ])
  })
})

test('numbers, sizes and addresses are parsed as in docker compose', () => {
  const file = compose(`
services:
  one:
    image: one
    command: serve --say "a && b" && echo done
    shm_size: 256m
    extra_hosts: ["six=[::1]", "four:127.0.0.1"]
    environment: {ID: 123456789012345678, UMASK: 0022, LIMIT: 1_000, PART: 1.5}
    volumes: ["conf:/conf:ro"]
volumes: {conf: {}}`)
  const { argv, env, settings } = start(file, 'one')
  expect(argv).toEqual(['serve', '--say', 'a && b'])
  expect(env).toEqual({ ID: '123456789012345678', UMASK: '18', LIMIT: '1000', PART: '1.5' })
  expect(settings).toMatchObject({
    sharedMemoryBytes: 256 * 2 ** 20,
    hosts: ['six:::1', 'four:127.0.0.1'],
  })
  reportVolumeDifferences(file, { service: 'one', node: 'one', participants: ['one'] })
  expect(file.remarks.join()).toMatch(/containers can write to \/conf/)
})

test('a service that names an image of the project gets its build, with the platform and the contexts', () => {
  writeFileSync(join(folder, 'Dockerfile'), '')
  const file = compose(
    `
name: shop
services:
  base: {build: {tags: [tagged], platforms: [linux/arm64]}}
  app: {build: {additional_contexts: {base: "service:base", docs: docs}}}
  byTag: {image: tagged}
  byName: {image: shop-base}
  loop: {build: {additional_contexts: [self=service:loop]}}`,
  )
  const base = { build: { folder, dockerfile: 'Dockerfile', args: {}, platform: 'linux/arm64' } }
  expect([resolveImage(file, 'byTag'), resolveImage(file, 'byName')]).toEqual([base, base])
  expect(resolveImage(file, 'app')).toMatchObject({ build: { contexts: { base, docs: join(folder, 'docs') } } })
  expect(refusal(() => resolveImage(file, 'loop'))).toMatch(/loop is built from itself/)
})

test("a Dockerfile that names another service's image gets the present build of it", () => {
  const file = compose(`services:
  base: {image: shop/base, build: {dockerfile_inline: FROM shop/base}}
  app: {build: {dockerfile_inline: "ARG B\\nFROM $$B", args: {B: "shop/base:latest"}}}`)
  const base = resolveImage(file, 'base')
  expect(base.build.contexts).toBeUndefined()
  expect(resolveImage(file, 'app').build.contexts).toEqual({ 'shop/base': base })
})

test('with COMPOSE_COMPATIBILITY, the name of a container has underscores', () => {
  const file = compose('name: shop\nservices: {web: {image: a}}', { COMPOSE_COMPATIBILITY: 'true' })
  expect(start(file, 'web').settings?.aliases).toEqual(['shop_web_1'])
})

test('reports each volume that the run mounts differently than the file says', () => {
  writeFileSync(join(folder, 'some.conf'), '')
  const file = compose(
    `services: {a: {image: a, volumes: ["d:/d", "e:/e", "/dev/null:/s", "./some.conf:/c"]}, b: {volumes: ["e:/e"]}}
volumes: {d: {}, e: {}}`,
  )
  reportVolumeDifferences(file, { service: 'a', node: 'a', participants: ['a', 'b'] })
  expect(file.remarks.map((line) => line.replace(/^.*yml: service a: /, ''))).toEqual([
    expect.stringMatching(/^containers use a copy of .*some\.conf, so changes to \/c are lost/),
    'disk faults do not affect /e, only /d',
    '/dev/null is not mounted, because containers get no sockets, devices or kernel files of the host',
  ])
})

describe('an invalid compose file is rejected with a precise message', () => {
  test.each([
    ['services:\n  a:\n    image: [\n', /^file:4:1: .*flow sequence/i],
    ['services:\n  a: {image: x}\n  a: {image: y}\n', /^file:3:3: Map keys must be unique/],
    ['services:\n  a: {image: x}\n  ports: [80]', /services\.ports: .*check the indentation/],
    ['services: [a]', /^file:1:1: services: expected a map from names to services/],
    ['service: {a: {image: x}}', /^file:1:1: service: unknown key; did you mean "services"/],
    ['version: "3"\n', /^file: services: expected at least one service/],
    ['', /^file: .*found an empty file/],
    [`services:\n  a:\n    image: "\${NONE:?say which}"\n`, /^file:3:5: services\.a\.image: .*say which/],
  ])('the file %j is rejected', (text, message) => {
    expect(refusal(() => compose(text))).toMatch(message)
  })

  test.each([
    ['command: {a: 1}', /^file:3:5: services\.a\.command: expected text or a list of words/],
    ['gpu: all', /^file:3:5: services\.a\.gpu: unknown key; did you mean "gpus"/],
    ['restart: sometimes', /^file:3:5: services\.a\.restart: expected no, always/],
    ['pre_start: [{per_replica: true}]', /^file:3:18: services\.a\.pre_start\.0\.per_replica: expected false/],
    ['ports: [[1]]', /^file:3:13: services\.a\.ports\.0: expected PORT/],
    ['depends_on: {b: {condition: soon}}', /^file:3:22: services\.a\.depends_on\.b\.condition: /],
    ['extends: {file: other.yml, service: x}', /^file:3:5: services\.a\.extends: no file at /],
    ['extends: b', /unknown service "b"/],
    ['extends: a', /a extends itself/],
  ])('a service with the line %j is rejected', (line, message) => {
    expect(refusal(() => compose(`services:\n  a:\n    ${line}\n`).service('a'))).toMatch(message)
  })

  test.each([
    ['depends_on: [bb]', /^file:3:5: services\.a\.depends_on: unknown service "bb"/],
    ['links: ["c:cc"]', /services\.a\.links: unknown service "c"/],
  ])('a service with the line %j is rejected', (line, message) => {
    const file = compose(`services:\n  a:\n    ${line}\n`)
    expect(refusal(() => selectServices(file, { services: ['a'], helpers: [] }))).toMatch(message)
  })

  test('a glob that matches nothing suggests a similar service', () => {
    const file = compose('services: {redis: {image: a}, web: {image: b}}')
    expect(refusal(() => selectServices(file, { services: ['rediz'], helpers: [] }))).toMatch(
      /^file: no service matches "rediz"; did you mean "redis"\?/,
    )
  })

  test('without a glob, the only service is tested, and several are listed', () => {
    const one = compose('services: {redis: {image: a}}')
    expect(selectServices(one, { services: [] }).tested).toEqual(['redis'])
    const two = compose('services: {redis: {image: a}, web: {image: b}}')
    expect(refusal(() => selectServices(two, { services: [] }))).toMatch(
      /^file: found the services redis, web; expected --service/,
    )
  })

  test('a dependency cycle is reported with its path', () => {
    const file = compose('services: {a: {image: a, depends_on: [b]}, b: {image: b, depends_on: [a]}}')
    expect(refusal(() => selectServices(file, { services: ['a'], helpers: [] }))).toMatch(
      /services\.b\.depends_on: a depends on itself: a -> b -> a/,
    )
  })

  test('a service needs an image, or a build folder with a Dockerfile', () => {
    const file = compose('services:\n  a: {command: x}\n  b: {build: ./none}\n')
    expect(refusal(() => resolveImage(file, 'a'))).toMatch(/^file:2:3: services\.a: expected image or build/)
    expect(refusal(() => resolveImage(file, 'b'))).toMatch(/^file:3:7: services\.b\.build: .*no Dockerfile/)
  })

  test('a file whose YAML aliases expand exponentially is rejected', () => {
    const level = (n: number): string => `l${n}: &l${n} [${Array.from({ length: 9 }, () => `*l${n - 1}`).join(', ')}]`
    const text = ['l0: &l0 [x]', ...[1, 2, 3, 4, 5, 6].map(level), 'services: {}'].join('\n')
    expect(refusal(() => compose(text))).toMatch(/^file: .*alias/i)
  })
})

test('only the ignored keys and mounts that may bring an effect count as left out', () => {
  const file = compose(`
services:
  a: {image: a, post_start: [{command: ls}], cpus: 1, network_mode: bridge}
  b: {image: a, volumes: ["/var/run/docker.sock:/run/docker.sock", "/proc:/host"]}
  c: {image: a, volumes: [{type: volume, source: v, target: /v, volume: {subpath: q}}]}
volumes: {v: {}}`)
  expect(listOmittedParts(file, ['a', 'b', 'c'])).toEqual([
    'post_start of a',
    '/run/docker.sock of b',
    'the subpath q of c',
  ])
})
