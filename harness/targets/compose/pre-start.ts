/**
 * Runs the steps of `pre_start` as init containers. As in docker compose, they run once and in order, after the
 * service's dependencies and before its first container. They get its variables, network and mounts, but not its user,
 * working folder or entry point.
 */
import { omitUndefined } from '../../../results/defined.ts'
import type { ImageSource, NodeSpec, StartsAfter } from '../../plugin/container.ts'
import type { ComposeProject } from './read.ts'
import type { PreStartHook } from './schema.ts'
import { countReplicas } from './select.ts'
import { resolveImage, resolveReference } from './spec.ts'
import { mountsOf } from './volumes.ts'

export interface PreStart {
  /** The name of its container. */
  readonly name: string
  readonly service: string
  readonly hook: PreStartHook
  readonly image: ImageSource
  /** The container of the step before it. */
  readonly previous: string | undefined
}

export const listPreStarts = (file: ComposeProject, service: string): readonly PreStart[] => {
  const hooks = countReplicas(file, service) === 0 ? [] : (file.service(service).pre_start ?? [])
  const nameOf = (at: number): string => `${service}-pre_start${at + 1}`
  return hooks.map((hook, at) => ({
    name: nameOf(at),
    service,
    hook,
    image:
      hook.image === undefined || hook.image === file.service(service).image
        ? resolveImage(file, service)
        : resolveReference(file, hook.image, ['services', service, 'pre_start', at, 'image']),
    previous: at === 0 ? undefined : nameOf(at - 1),
  }))
}

/** Whether `--nodes` would give the service further volumes, which its steps have not prepared. */
export const needsOwnPreStart = (file: ComposeProject, service: string): boolean =>
  countReplicas(file, service) === 1 &&
  listPreStarts(file, service).length > 0 &&
  mountsOf(file, service).some(({ from, readOnly }) => from !== undefined && !readOnly)

const awaitEnd = (name: string): readonly StartsAfter[] => [{ name, until: 'completed' }]

/** Makes a container of a service wait for the service's last step. */
export const addPreStart = (spec: NodeSpec, last: PreStart | undefined): NodeSpec =>
  last === undefined ? spec : { ...spec, settings: { ...spec.settings, after: awaitEnd(last.name) } }

/** @param owner the service's own specification @param joins its first container */
export const buildPreStartSpec = ({ hook, previous }: PreStart, owner: NodeSpec, joins: string): NodeSpec => {
  const variables = Object.entries({ ...owner.env, ...hook.environment })
  return {
    argv: hook.command ?? [],
    // A variable without a value is removed.
    env: Object.fromEntries(variables.flatMap(([name, value]) => (value === null ? [] : [[name, value]]))),
    ...omitUndefined({ user: hook.user }),
    settings: {
      entryPoint: 'image',
      ...omitUndefined({ workingFolder: hook.working_dir }),
      joins,
      inheritsMounts: true,
      isOneShot: true,
      mayFinish: true,
      restart: 'no',
      ignoresImageHealth: true,
      after: previous === undefined ? (owner.settings?.after ?? []) : awaitEnd(previous),
    },
  }
}
