/**
 * Docker Compose is the oracle of the reader: for generated projects, containers must get what its model says, and a
 * project that it refuses must be refused. `SCHISM_RUNS=500` searches longer.
 */
import { realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertyRuns } from '../../../checkers/testing/runs.ts'
import { createTestFolder, writerIn } from '../../../results/testing/folders.ts'
import { UsageError } from '../../base/errors.ts'
import { requireToolchain } from '../../testing/toolchains.ts'
import { ComposeProject } from './read.ts'
import { describeModel, describeRead } from './testing/containers.ts'
import { doubtfulFields, INVALID_FIELDS, type Project, projectWith, validProject } from './testing/projects.ts'

const HAS_COMPOSE = 'docker-compose config --help | grep -- --format'
const FILES = ['compose.yaml', 'override.yaml']

const folder = join(realpathSync.native(createTestFolder()), 'My.Project')

/** Writes the project. @returns its environment, with absolute paths */
const write = ({ files, shell }: Project): Project['shell'] => {
  rmSync(folder, { recursive: true, force: true })
  for (const [path, text] of Object.entries(files)) writerIn(folder)(path, text)
  const envFiles = shell.COMPOSE_ENV_FILES?.replaceAll(/[^,]+/g, (path) => join(folder, path))
  return { ...shell, ...(envFiles && { COMPOSE_ENV_FILES: envFiles }) }
}

const read = (shell: Project['shell']): object | UsageError => {
  try {
    return describeRead(
      new ComposeProject(
        FILES.map((name) => join(folder, name)),
        { shell },
      ),
    )
  } catch (error) {
    if (error instanceof UsageError) return error
    throw error
  }
}

const compare = async (project: Project, { isValid }: { readonly isValid: boolean }): Promise<void> => {
  const shell = write(project)
  const argv = [...FILES.flatMap((name) => ['-f', name]), 'config', '--format', 'json']
  const env = { ...shell, PATH: process.env.PATH, HOME: process.env.HOME }
  const { stdout, stderr, failed } = await execa('docker-compose', argv, {
    cwd: folder,
    env,
    extendEnv: false,
    reject: false,
  })
  const refusal = stderr.replaceAll(/^time=.*\n/gm, '')
  // docker compose fails on its own result if `!reset` removes the last of the hosts that a service has inherited.
  if (isValid) fc.pre(!refusal.includes('extra_hosts must be a mapping'))
  if (isValid) expect(failed, refusal).toBe(false)
  if (failed) expect(read(shell), refusal).toBeInstanceOf(UsageError)
  else expect(read(shell)).toEqual(describeModel(stdout, shell))
}

test('the containers of a generated project get what docker compose gives them', async (context) => {
  await requireToolchain(context, HAS_COMPOSE)
  const property = fc.asyncProperty(validProject, (project) => compare(project, { isValid: true }))
  await fc.assert(property, { numRuns: propertyRuns(12) })
})

test('the last mount at a path counts, also if the first file has it in its short form', async (context) => {
  await requireToolchain(context, HAS_COMPOSE)
  const toFile = (volumes: string): string => `services: {pulled: {image: web, volumes: [${volumes}]}}`
  const later = toFile('{type: tmpfs, target: /srv/www}, {type: volume, target: /srv/www}')
  await compare({ shell: {}, files: { 'compose.yaml': toFile('/srv/www'), 'override.yaml': later } }, { isValid: true })
})

test('a doubtful service is refused exactly if docker compose refuses it', async (context) => {
  await requireToolchain(context, HAS_COMPOSE)
  const property = fc.asyncProperty(doubtfulFields, (fields) => compare(projectWith(fields), { isValid: false }))
  await fc.assert(property, { numRuns: propertyRuns(25) })
})

test.each(INVALID_FIELDS)('a service with %s is refused in one line that names the file', (fields) => {
  expect(read(write(projectWith(fields)))).toMatchObject({
    message: expect.stringMatching(/^.*\.env\b.*$|^.*\bsub\b.*$|^.*\.yaml:\d+:\d+: .*$/),
  })
})
