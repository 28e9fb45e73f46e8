/** The deployment against which a suite is recorded, as its test file declares it. */
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { UsageError } from '../../base/errors.ts'
import { isTest } from '../../judge/own-plug-ins.ts'
import { importFile } from '../../judge/user-file.ts'
import { ComposeProject } from '../compose/read.ts'
import { findEntryService } from '../compose/roles.ts'
import { matchServices } from '../compose/select.ts'
import { listPublishedPorts, listTcpPorts } from '../compose/spec.ts'
import { describeTestServices } from '../test-file.ts'
import type { ServicePort } from './recorder.ts'
import { VISITS_INDEX } from './visit-files.ts'

export interface Deployment {
  /** Where a bare path goes. */
  readonly front: ServicePort
  readonly ports: readonly (ServicePort & { readonly published: number })[]
  /**
   * Writes the test into another folder, and returns its path. A file in the project could change the context of a
   * build, and so cost a new image.
   * @param hasVisits whether that folder has visits, which replace those of the test
   */
  copyTest(folder: string, hasVisits?: boolean): string
}

/** @param file a test whose paths are relative to the working folder. @throws UsageError */
export const loadDeployment = async (file: string): Promise<Deployment> => {
  const { default: test } = await importFile(file)
  if (!isTest(test)) throw new UsageError(`${file}: expected export default defineTest({…})`)
  const services = describeTestServices(test, resolve('test'))
  const { compose, envFiles = [], clientServices = [] } = services
  const project = new ComposeProject(compose, { shell: process.env, envFiles })
  const named = project.names.find((name) => clientServices.includes(project.groupOf(name)))
  const service = named ?? findEntryService(project, matchServices(project, services.services))
  const port = service && listTcpPorts(project, service)[0]
  if (!service || !port)
    throw new UsageError(`${file}: expected clientServices with a service that has "ports" or "expose"`)
  const started = project.names.filter((name) => !project.hasProfile(name))
  return {
    front: { service: project.groupOf(service), port },
    ports: started.flatMap((name) =>
      listPublishedPorts(project, name).map((one) => ({ ...one, service: project.groupOf(name) })),
    ),
    copyTest(folder, hasVisits = false) {
      const path = join(folder, 'draft.js')
      const lines = [
        `import test from ${JSON.stringify(resolve(file))}`,
        ...(hasVisits ? [`import * as visits from './${VISITS_INDEX}'`] : []),
        `export default { ...test${hasVisits ? '.withVisits(visits)' : ''}, services: ${JSON.stringify(services)} }`,
      ]
      writeFileSync(path, lines.join('\n'))
      return path
    },
  }
}
