/** Builds Kubernetes objects for tests, and plans the system that they make. */
import { writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { stringify } from 'yaml'
import { createTestFolder } from '../../../../results/testing/folders.ts'
import { listPlaceholderSpecs } from '../../../backends/shared/placeholder-specs.ts'
import { loadCatalog } from '../../../base/catalog.ts'
import { UsageError } from '../../../base/errors.ts'
import { type ComposeSystem, createComposeSystem } from '../../compose-system.ts'

/** The suite removes the temporary folder of all tests. */
const folder = createTestFolder()
const catalog = await loadCatalog()

export const plan = (texts: readonly string[], asked: Partial<ComposeSystem> = {}) => {
  const compose = texts.map((text, at) => {
    writeFileSync(join(folder, `${at}.yaml`), text)
    return join(folder, `${at}.yaml`)
  })
  const { system, remarks, source, jobPeriodMs } = createComposeSystem(
    { compose, services: ['*'], client: 'none', ...asked },
    catalog,
    {},
  )
  const specs = Object.fromEntries(listPlaceholderSpecs(system))
  return {
    system,
    specs,
    jobPeriodMs,
    probes: source.data.probes,
    remarks: remarks.map((line) => line.replace(/^.*?\.yaml: /, '')),
  }
}
export const format = (objects: readonly object[]): string => objects.map((one) => stringify(one)).join('---\n')
export const planObjects = (objects: readonly object[], asked?: Partial<ComposeSystem>) =>
  plan([format(objects)], asked)

export const findRefusal = (...texts: readonly string[]): string => {
  try {
    plan(texts)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    return error.message.replace(folder + sep, '')
  }
  return 'accepted'
}

export const object = (kind: string, name: string, fields: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...fields,
})

interface Parts {
  readonly spec?: object
  readonly pod?: object
  readonly container?: object
}
export const workload = (kind: string, name: string, { spec, pod, container }: Parts = {}) => {
  const containers = [{ name: 'main', image: 'own', ...container }]
  return object(kind, name, {
    spec: {
      template: { metadata: { labels: { app: name } }, spec: { containers, ...pod } },
      ...spec,
    },
  })
}
export const web = (parts?: Parts) => workload('Deployment', 'web', parts)
export const service = (name: string, app: string, spec: object = {}) =>
  object('Service', name, { spec: { selector: { app }, ...spec } })
export const hook = (name: string, phase: string, weight = '0') => ({
  ...workload('Job', name),
  metadata: { name, annotations: { 'helm.sh/hook': phase, 'helm.sh/hook-weight': weight } },
})
export const mounting = (volume: object, mount: object = {}): Parts => ({
  pod: { volumes: [{ name: 'one', ...volume }] },
  container: { volumeMounts: [{ name: 'one', mountPath: '/one', ...mount }] },
})
export const cronJob = (name: string, schedule: string, more: object = {}) =>
  object('CronJob', name, { spec: { schedule, jobTemplate: workload('Job', name), ...more } })
