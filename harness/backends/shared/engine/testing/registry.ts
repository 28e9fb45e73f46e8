/** A stand-in registry on loopback. Each name is an image of one file, `/name`, which has the name as its text. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import { packEntries } from '../archive.ts'

export const LOGIN = btoa('tester:made-up')
const OCI = 'application/vnd.oci.image'

export interface Registry extends Disposable {
  readonly address: string
}

/**
 * Words in a name choose its behaviour. `limited` answers 429, `slow` waits 11 s before its layer,
 * `foreign` exists only for s390x, and `both` for s390x and this processor.
 */
export const startRegistry = async (access: 'public' | 'private'): Promise<Registry> => {
  const blobs = new Map<string, { readonly mediaType: string; readonly bytes: Buffer }>()
  const add = (type: string, content: object) => {
    const mediaType = `${OCI}.${type}`
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
    const digest = `sha256:${hash('sha256', bytes)}`
    blobs.set(digest, { mediaType, bytes })
    return { mediaType, digest, size: bytes.length }
  }
  const addList = (type: string, fields: object) =>
    add(type, { schemaVersion: 2, mediaType: `${OCI}.${type}`, ...fields })
  const addImage = async (name: string): Promise<string> => {
    const tar = await buffer(packEntries([{ header: { name: 'name', mtime: new Date(0) }, text: name }]))
    const own = process.arch === 'x64' ? 'amd64' : process.arch
    const processors = [...(/foreign|both/.test(name) ? ['s390x'] : []), ...(name.includes('foreign') ? [] : [own])]
    const manifests = processors.map((architecture) => {
      const platform = { architecture, os: 'linux' }
      const rootfs = { type: 'layers', diff_ids: [`sha256:${hash('sha256', tar)}`] }
      const config = add('config.v1+json', { ...platform, config: {}, rootfs, history: [{}] })
      return { ...addList('manifest.v1+json', { config, layers: [add('layer.v1.tar+gzip', gzipSync(tar))] }), platform }
    })
    return addList('index.v1+json', { manifests }).digest
  }
  const server = createServer(async ({ url = '', headers }, answer) => {
    const [, name = '', wanted = ''] = /^\/v2\/(.+)\/(?:manifests|blobs)\/(.+)$/.exec(url) ?? []
    const refuse = (status: number, code: string): void => {
      answer.writeHead(status, { 'content-type': 'application/json', 'www-authenticate': 'Basic realm="stand-in"' })
      answer.end(JSON.stringify({ errors: [{ code, message: code.toLowerCase() }] }))
    }
    if (access === 'private' && headers.authorization !== `Basic ${LOGIN}`) return refuse(401, 'UNAUTHORIZED')
    if (name.includes('limited')) return refuse(429, 'TOOMANYREQUESTS')
    const digest = wanted.startsWith('sha256:') ? wanted : await addImage(name)
    const { mediaType = '', bytes } = blobs.get(digest) ?? {}
    if (bytes === undefined) return refuse(404, 'BLOB_UNKNOWN')
    if (name.includes('slow') && mediaType.includes('layer')) await setTimeout(11_000)
    const fields = { 'content-type': mediaType, 'content-length': bytes.length, 'docker-content-digest': digest }
    answer.writeHead(200, fields).end(bytes)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, [Symbol.dispose]: () => void server.close() }
}
