/** Lets a runner in a job container call the controller, through the relay. */
import { connect } from 'node:net'
import type { Rpc } from '../servers/rpc.ts'
import { type ControllerServices, connectRpc } from './protocol.ts'

/** An abstract socket belongs to a network namespace, so no process under the supervisor can reach it. */
export const SERVICES_SOCKET = '\0schism-controller'

/** Only a job container sets this variable. */
export const JOB_CONTAINER_VARIABLE = 'SCHISM_JOB_CONTAINER'

export const isInJobContainer = (): boolean => JOB_CONTAINER_VARIABLE in process.env

let controller: Rpc<ControllerServices> | undefined

export const connectToController = (): Rpc<ControllerServices> => {
  if (controller !== undefined) return controller
  const socket = connect(SERVICES_SOCKET)
  controller = connectRpc({}, socket, socket)
  return controller
}

/** Tells a runner which files of the project its container lacks, as a list in JSON. */
export const WITHHELD_VARIABLE = 'SCHISM_WITHHELD_FILES'

export const listWithheldFiles = (): readonly string[] => JSON.parse(process.env[WITHHELD_VARIABLE] ?? '[]')
