/** Tests how Kubernetes manifests become a system. */
import { describe, expect, test } from 'vitest'
import { maskSecrets } from '../../base/secrets.ts'
import {
  cronJob,
  findRefusal,
  format,
  hook,
  mounting,
  object,
  plan,
  planObjects,
  service,
  web,
  workload,
} from './testing/objects.ts'

describe('workloads', () => {
  const all = [
    workload('StatefulSet', 'db', { spec: { replicas: 2 } }),
    web({
      spec: { replicas: 2 },
      container: { env: [{ name: 'URL', value: 'agent://store/agent' }] },
    }),
    workload('DaemonSet', 'agent'),
    workload('Job', 'seed'),
    service('store', 'db'),
    service('agent', 'agent'),
  ]

  test('a workload selects all its pods, which share a role, and all other pods are helpers', () => {
    const { system } = planObjects(all, { services: ['db', 'web'], clientServices: ['web'] })
    expect(system.members(4).map(({ name, role, service }) => `${name} ${role} ${service}`)).toEqual([
      'db-0 db db',
      'db-1 db db',
      'web-0 server web',
      'web-1 server web',
    ])
    expect(system.helpers!.map(({ name }) => name)).toEqual(['agent', 'seed'])
  })

  test.each([
    [{}, 30_000],
    [{ terminationGracePeriodSeconds: 0 }, 0],
  ])('a pod with %j has a grace period of %i ms, and not the health check of its image', (pod, stopGraceMs) => {
    const { system } = planObjects([web({ pod })])
    const peers = system.members(1).map((member) => ({ ...member, address: '10.0.0.1', version: '1' }))
    expect(system.spec(peers[0]!, peers, {})).toMatchObject({ stopGraceMs, settings: { ignoresImageHealth: true } })
  })

  test('a Job takes no faults, and errors list the workloads that do', () => {
    expect(planObjects(all).system.helpers!.map(({ name }) => name)).toEqual(['seed'])
    expect(() => planObjects(all, { services: [] })).toThrow('found the services db, web, agent;')
  })

  test('the only workload is tested by default, and only the manifest sets its size', () => {
    expect(planObjects([web()], { services: [] }).system.sizes).toEqual({
      default: 1,
      allowed: [1],
      isDeclared: true,
    })
  })

  test('a workload depends on the Services that it names as hosts', () => {
    expect(planObjects(all).system.dependencies).toEqual([{ from: 'web', to: 'db' }])
  })

  test('schism restarts tested pods and Jobs, and the engine restarts the other pods', () => {
    const { specs } = planObjects(all, { services: ['web'] })
    expect(specs['web-0']).toMatchObject({ isSupervised: true })
    expect(specs.seed).toMatchObject({ isSupervised: true, settings: { isOneShot: true } })
    expect(specs.agent).toMatchObject({ settings: { restart: 'always' } })
  })

  test('lists, empty documents and several files are read, and a later object replaces an earlier one', () => {
    const list = { apiVersion: 'v1', kind: 'List', items: [web(), workload('ReplicaSet', 'other')] }
    const { specs } = plan([
      `---\n# nothing\n---\n${format([list])}---\n`,
      format([web({ container: { args: ['new'] } })]),
    ])
    expect(Object.keys(specs)).toEqual(['web', 'other'])
    expect(specs.web).toMatchObject({ argv: ['new'], settings: { entryPoint: 'image' } })
  })

  test('ignored objects and fields get a few remarks', () => {
    const monitor = { ...object('ServiceMonitor', 'web'), apiVersion: 'monitoring.coreos.com/v1' }
    const container = { livenessProbe: {}, resources: { limits: { cpu: 1 } } }
    const objects = [web({ container }), object('Ingress', 'a'), object('Ingress', 'b'), monitor, hook('smoke', 'test')]
    expect(planObjects(objects).remarks).toEqual([
      'ignored: Ingress, ServiceMonitor, Job/smoke (Helm hook test)',
      'service web: ignored: livenessProbe, resources',
    ])
  })
})

test('sidecars share the network of their pod, start in order, and take no faults of their own', () => {
  const side = (name: string, more = {}) => ({ name, image: 'own', ...more })
  const ports = [{ name: 'front', containerPort: 8443 }]
  const proxy = side('proxy', { ports, readinessProbe: { tcpSocket: { port: 'front' } } })
  const initContainers = [side('log', { restartPolicy: 'Always' }), side('prepare')]
  const { system, specs, probes } = planObjects([
    web({ pod: { initContainers, containers: [side('main'), proxy] } }),
    service('web', 'web', { ports: [{ port: 443, targetPort: 'front' }] }),
  ])
  expect(system.members(1).map(({ name }) => name)).toEqual(['web'])
  const { web: main, 'web-log': log, 'web-init2': init, 'web-proxy': last } = specs
  expect([log, init, main, last].map((spec) => spec!.settings)).toMatchObject([
    { joins: 'web', restart: 'always' },
    { joins: 'web', isOneShot: true, after: [{ name: 'web-log', until: 'started' }] },
    { portRedirects: [{ from: 443, to: 8443 }], after: [{ until: 'completed' }] },
    { joins: 'web', restart: 'always', after: [{ name: 'web', until: 'started' }] },
  ])
  expect(probes).toEqual({ 'web-proxy': { kind: 'tcp', port: 8443, pod: 'web' } })
})

test('a CronJob runs on its schedule, and a test waits only for a frequent one', () => {
  const { specs, jobPeriodMs, remarks } = planObjects([
    web(),
    cronJob('mail', '*/2 * * * *'),
    cronJob('bill', '@daily', { timeZone: 'Asia/Tokyo' }),
    cronJob('off', '* * * * *', { suspend: true }),
  ])
  expect([Object.keys(specs), jobPeriodMs]).toEqual([['web', 'mail', 'bill'], 120_000])
  expect(specs.bill!.settings).toMatchObject({
    schedule: { cron: '@daily', timeZone: 'Asia/Tokyo' },
    restart: 'on-failure',
    maxRestarts: 6,
  })
  expect(remarks).toContain('service bill: runs only at "@daily", which a short run may not reach')
})

test('a hook that does not run, and a worker that only KEDA would start, count as left out', () => {
  const scale = (name: string) => ({
    ...object('ScaledObject', name, { spec: { scaleTargetRef: { name } } }),
    apiVersion: 'keda.sh/v1alpha1',
  })
  const { system } = planObjects([
    web({ container: { lifecycle: { postStart: {} } } }),
    workload('Deployment', 'worker', { spec: { replicas: 0 } }),
    ...['web', 'worker'].map(scale),
  ])
  expect(system.omitted).toEqual(['ScaledObject/worker', 'postStart of web'])
})

describe('the start order', () => {
  const listWaits = (objects: readonly object[]) =>
    Object.entries(planObjects(objects).specs).flatMap(([name, { settings }]) =>
      settings!.after!.map((other) => `${name} after ${other.name} ${other.until}`),
    )
  const container = { readinessProbe: { exec: { command: ['true'] } } }

  test('init containers run one by one, once the previous pod of a StatefulSet is ready', () => {
    const pod = { initContainers: ['a', 'b'].map((name) => ({ name, image: 'own' })) }
    expect(listWaits([workload('StatefulSet', 'db', { spec: { replicas: 2 }, pod, container })]).toSorted()).toEqual([
      'db-0 after db-0-init2 completed',
      'db-0-init2 after db-0-init1 completed',
      'db-1 after db-1-init2 completed',
      'db-1-init1 after db-0 healthy',
      'db-1-init2 after db-1-init1 completed',
    ])
  })

  test('parallel pods do not wait', () => {
    const spec = { replicas: 2, podManagementPolicy: 'Parallel' }
    expect(listWaits([workload('StatefulSet', 'db', { spec, container })])).toEqual([])
  })

  test("Helm's pre-install hooks complete first, by weight", () => {
    expect(
      listWaits([web(), hook('late', 'pre-install', '1'), hook('early', 'pre-upgrade, pre-install', '-1')]),
    ).toEqual(['web after late completed', 'web after early completed', 'late after early completed'])
  })

  test('the probes of helpers count too, with named ports', () => {
    const probed = {
      ports: [{ name: 'admin', containerPort: 81 }],
      startupProbe: { httpGet: { port: 'admin', path: 'up' } },
    }
    const { probes } = planObjects([web({ container: probed }), workload('Deployment', 'db', { container })], {
      services: ['web'],
    })
    expect(probes).toEqual({
      web: { kind: 'http', port: 81, path: '/up', headers: {} },
      db: { kind: 'exec', argv: ['true'] },
    })
  })
})

describe('Services', () => {
  test('pods get the names of their namespace, even if only one object states it', () => {
    const headless = {
      ...service('peers', 'db', { clusterIP: 'None' }),
      metadata: { name: 'peers', namespace: 'shop' },
    }
    const { specs } = planObjects([workload('StatefulSet', 'db', { spec: { serviceName: 'peers' } }), headless])
    expect(specs['db-0']!.settings!.aliases).toEqual(
      expect.arrayContaining([
        'peers',
        'peers.shop',
        'peers.shop.svc',
        'db-0.peers',
        'db-0.peers.shop.svc.cluster.local',
      ]),
    )
  })

  test('a port is redirected to its target port, unless the Service is headless', () => {
    const direct = service('direct', 'web', {
      clusterIP: 'None',
      ports: [{ port: 81, targetPort: 8080 }],
    })
    const { specs } = planObjects([web(), direct, service('web', 'web', { ports: [{ port: 80, targetPort: 8080 }] })])
    expect(specs.web!.settings!.portRedirects).toEqual([{ protocol: 'tcp', from: 80, to: 8080 }])
    expect(specs.web!.env).toEqual({ WEB_SERVICE_HOST: 'web', WEB_SERVICE_PORT: '80' })
  })
})

describe('variables', () => {
  const readEnv = (env: readonly object[], more: object = {}) => {
    const secret = object('Secret', 'keys', {
      data: { word: btoa('Open-Sesame-41') },
      stringData: { other: 'x' },
    })
    const config = object('ConfigMap', 'settings', { data: { A: 'from map', B: '$(A)' } })
    return planObjects([web({ container: { env, ...more } }), secret, config]).specs.web!
  }

  test('are expanded as in Kubernetes, and never as in a compose file', () => {
    const shell = ['$', '{HOME}'].join('')
    const env = [
      { name: 'A', value: '$(P_A)!' },
      { name: 'C', value: `$(A) $$(A) $(LATER) ${shell}` },
      { name: 'LATER' },
    ]
    const spec = readEnv(env, {
      envFrom: [{ prefix: 'P_', configMapRef: { name: 'settings' } }],
      command: ['run'],
      args: ['$(A)'],
    })
    expect(spec.env).toEqual({
      P_A: 'from map',
      P_B: '$(A)',
      A: 'from map!',
      C: `from map! $(A) $(LATER) ${shell}`,
      LATER: '',
    })
    expect(spec.argv).toEqual(['run', 'from map!'])
  })

  test('from a Secret are decoded and masked, and optional ones may be missing', () => {
    const { env } = readEnv([
      { name: 'WORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'word' } } },
      {
        name: 'NONE',
        valueFrom: { secretKeyRef: { name: 'absent', key: 'word', optional: true } },
      },
    ])
    expect(env).toEqual({ WORD: 'Open-Sesame-41' })
    expect(maskSecrets('say Open-Sesame-41')).toBe('say ***')
  })

  test.each([
    [{ fieldRef: { fieldPath: 'status.podIP' } }, '192.0.2.1'],
    [{ fieldRef: { fieldPath: "metadata.labels['app']" } }, 'web'],
    [{ resourceFieldRef: { resource: 'limits.cpu' } }, '1'],
    [{ resourceFieldRef: { resource: 'requests.cpu', divisor: '1m' } }, '300'],
    [{ resourceFieldRef: { resource: 'limits.memory', divisor: '1Mi' } }, '1536'],
  ])('read %j as %s', (valueFrom, value) => {
    const resources = { limits: { cpu: 0.3, memory: '1.5Gi' } }
    expect(readEnv([{ name: 'V', valueFrom }], { resources }).env).toEqual({ V: value })
  })
})

describe('volumes', () => {
  test('a projected volume has the chosen items with their modes', () => {
    const sources = [
      { configMap: { name: 'settings', items: [{ key: 'a', path: 'in/a', mode: 0o700 }] } },
      { downwardAPI: { items: [{ path: 'name', fieldRef: { fieldPath: 'metadata.name' } }] } },
    ]
    const { specs } = planObjects([
      web(mounting({ projected: { sources } })),
      object('ConfigMap', 'settings', { data: { a: '1', b: '2' } }),
    ])
    expect(specs.web!.settings!.texts).toMatchObject([
      { to: '/one/in/a', text: '1', mode: 0o700 },
      { to: '/one/name', text: 'web', mode: 0o644 },
    ])
  })

  test('a claim is the data folder, unless several pods share it', () => {
    const parts = mounting({ persistentVolumeClaim: { claimName: 'files' } })
    const claim = object('PersistentVolumeClaim', 'files')
    expect(planObjects([web(parts), claim]).specs.web!.dataFolder).toBe('/one')
    const { specs } = planObjects([web({ ...parts, spec: { replicas: 2 } }), claim])
    expect(specs['web-0']!.dataFolder).toBeUndefined()
    expect(specs['web-0']!.settings!.volumes).toHaveLength(1)
    expect(specs['web-0']!.settings!.volumes).toEqual(specs['web-1']!.settings!.volumes)
  })
})

describe('refusals', () => {
  const role = (verb: string) => [
    object('Role', 'peers', { rules: [{ verbs: [verb], resources: ['pods'] }] }),
    object('RoleBinding', 'peers', {
      roleRef: { kind: 'Role', name: 'peers' },
      subjects: [{ kind: 'ServiceAccount', name: 'default' }],
    }),
  ]
  const side = { name: 'side', image: 'own' }
  const parts = mounting({ emptyDir: {} }, { subPath: 'part' })
  const initContainers = [{ ...side, volumeMounts: [{ name: 'one', mountPath: '/all' }] }]
  const ports = [
    { port: 80, targetPort: 81 },
    { port: 81, targetPort: 82 },
  ]

  test.each<[string, readonly object[]]>([
    [
      'Cluster/db: a custom resource of db.example needs its operator',
      [{ ...object('Cluster', 'db'), apiVersion: 'db.example/v1' }],
    ],
    ['APIService/a: needs the Kubernetes API server', [object('APIService', 'a')]],
    ['RoleBinding/peers lets it list pods', [web(), ...role('list')]],
    ['spec.schedule: found "61 * * * *", expected five', [web(), cronJob('mail', '61 * * * *')]],
    ['hostNetwork: containers are isolated', [web({ pod: { hostNetwork: true } })]],
    ['hostPath: containers are isolated', [web(mounting({ hostPath: { path: '/' } }))]],
    ['no privileged containers', [web({ container: { securityContext: { privileged: true } } })]],
    [
      'add --allow-capability SYS_ADMIN',
      [web({ container: { securityContext: { capabilities: { add: ['SYS_ADMIN'] } } } })],
    ],
    ['the manifests have no Secret "tls"', [web(mounting({ secret: { secretName: 'tls' } }))]],
    [
      'k of Secret/tls is binary',
      [web(mounting({ secret: { secretName: 'tls' } })), object('Secret', 'tls', { data: { k: '/w==' } })],
    ],
    ['cannot mount part of the volume one while /all', [web({ ...parts, pod: { ...parts.pod, initContainers } })]],
    ['expected a relative path without ".."', [web(mounting({ emptyDir: {} }, { subPath: '../up' }))]],
    ['found "../up", expected lower-case letters', [workload('Deployment', '../up')]],
    ['port 81 leads to port 82 of web, which uses 81', [web(), service('web', 'web', { ports })]],
    ['Deployment/web also has a container called web', [web(), workload('DaemonSet', 'web')]],
    ['found no pod that keeps running', [workload('Job', 'seed')]],
  ])('say: %s', (reason, objects) => {
    expect(findRefusal(format(objects))).toContain(reason)
  })

  test('spare a pod that cannot call the API server', () => {
    expect(findRefusal(format([web(), ...role('use')]))).toBe('accepted')
    expect(findRefusal(format([web({ pod: { automountServiceAccountToken: false } }), ...role('list')]))).toBe(
      'accepted',
    )
  })

  test('name the file, line, column, object and field', () => {
    const text = format([object('ConfigMap', 'first'), web({ container: { ports: [{ containerPort: 'http' }] } })])
    const line = text.split('\n').findIndex((one) => one.includes('containerPort')) + 1
    expect(findRefusal(text)).toBe(
      `0.yaml:${line}:15: Deployment/web: spec.template.spec.containers.0.ports.0.containerPort: ` +
        'expected number, found string (read as a Kubernetes manifest)',
    )
  })

  test('cover a compose file among manifests, and broken YAML', () => {
    expect(findRefusal(format([web()]), 'services: {}')).toMatch(
      /^1.yaml:1:1: apiVersion: expected a Kubernetes object/,
    )
    expect(findRefusal(`${format([web()])}---\na: [`)).toMatch(/^0.yaml:\d+:\d+: /)
  })
})
