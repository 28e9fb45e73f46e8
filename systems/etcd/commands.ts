/**
 * A client that sends raw requests from a plan file, such as `{"to": "kv/put", "body": {"key": "a", "value": "1"}}`.
 * Requests follow etcd's JSON API (api_reference_v3), except that keys and values are plain text.
 */
import { setTimeout } from 'node:timers/promises'
import type { CommandCall, OpenClient } from '../../harness/index.ts'
import { createCommandClient } from '../shared/commands.ts'
import { EtcdGateway, fromBase64, toBase64 } from './gateway.ts'

interface Request {
  readonly to: string
  readonly body?: object
  /** How many times to send the request. Only the last response is returned. */
  readonly times?: number
  /** Pause after each request, ms. */
  readonly pauseMs?: number
}

export const openCommands: OpenClient<CommandCall> = async (context) => {
  const gateway = new EtcdGateway(context.node)
  return createCommandClient(context, gateway, async (command, signal) => {
    const { to, body = {}, times = 1, pauseMs = 0 } = command as unknown as Request
    const request = convertBase64Fields(body, toBase64) as object
    let answer: unknown
    for (let nth = 0; nth < times; nth++) {
      answer = await gateway.call(`/v3/${to}`, request, signal)
      await setTimeout(pauseMs, undefined, { signal })
    }
    return convertBase64Fields(answer, fromBase64) as CommandCall['value']['send']
  })
}

/** The fields that etcd wants in base64. */
const base64Fields: ReadonlySet<string> = new Set(['key', 'value', 'range_end'])

const convertBase64Fields = (value: unknown, convert: (text: string) => string): unknown => {
  if (Array.isArray(value)) return value.map((one) => convertBase64Fields(one, convert))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [
      name,
      typeof one === 'string' && base64Fields.has(name) ? convert(one) : convertBase64Fields(one, convert),
    ]),
  )
}
