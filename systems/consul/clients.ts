/**
 * Register and set clients for Consul. A register is one key. Compare-and-set reads the key, and then writes it only if
 * it has not changed (Consul's `cas` parameter). A set has one key per element.
 */
import { type Client, type ClientContext, DefiniteError, type RegisterCall, type SetCall } from '../../harness/index.ts'
import { adaptRegisters, adaptSet, createClient, parseInteger, readBeforeWrite } from '../shared/clients.ts'
import { ConsulApi, fromBase64, type KvEntry } from './api.ts'
import { classifyError } from './errors.ts'

export const openRegister = async ({ node, options }: ClientContext): Promise<Client<RegisterCall>> => {
  const api = new ConsulApi(node, options)
  const find = async (key: string, signal: AbortSignal): Promise<KvEntry | undefined> =>
    (await api.read(`register/${key}?`, signal)).found[0]
  const registers = adaptRegisters({
    read: async (key, signal) => parseRegister(await find(key, signal)),
    write: (key, value, signal) => api.put(`/v1/kv/register/${key}`, value, signal),
    compareAndSet: async (key, from, to, signal) => {
      const entry = await readBeforeWrite(find(key, signal))
      const saw = parseRegister(entry)
      if (entry === undefined || saw !== from) return saw
      const path = `/v1/kv/register/${key}?cas=${entry.ModifyIndex}`
      if (!(await api.put<boolean>(path, to, signal)))
        throw new DefiniteError('the register has changed since it was read')
      return from
    },
  })
  return createClient(api, registers, classifyError)
}

export const openSet = async ({ node, options }: ClientContext): Promise<Client<SetCall>> => {
  const api = new ConsulApi(node, options)
  const elements = adaptSet({
    read: async (signal) => {
      const { found } = await api.read<string>('set/?keys', signal)
      return found.map((key) => parseInteger(key.slice('set/'.length)))
    },
    add: (element, signal) => api.put(`/v1/kv/set/${element}`, undefined, signal),
  })
  return createClient(api, elements, classifyError)
}

/** Returns null for a register that was never written. */
const parseRegister = (entry: KvEntry | undefined): number | null =>
  entry === undefined ? null : parseInteger(fromBase64(entry.Value))
