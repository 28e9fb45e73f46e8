/**
 * All that a runner reaches of the world, as one HTTP server: a registry with Debian's base image, and a proxy that
 * leads only to this machine's npm registry and Debian mirrors.
 */
import { createHash } from 'node:crypto'
import { createServer, type IncomingMessage, request, type Server, type ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { execa } from 'execa'
import { ensureBaseImage } from '../../../harness/backends/shared/engine/base-image.ts'
import { openEngine } from '../../../harness/backends/shared/engine/engine.ts'
import { findArchitecture } from '../../../harness/backends/shared/engine/processor.ts'
import { withScratchContainer } from '../../../harness/backends/shared/engine/scratch-container.ts'

export const PORT = 5000
export const ADDRESS = `localhost:${PORT}`

interface Blob {
  readonly mediaType: string
  readonly bytes: Buffer
}

const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`

/** Makes the registry's image from the base image of this machine's engine. @returns its blobs by digest and by tag */
const packBaseImage = async (): Promise<ReadonlyMap<string, Blob>> => {
  const engine = openEngine()
  const Image = await ensureBaseImage(engine, 'bookworm', () => {}, new AbortController().signal)
  let files = Buffer.alloc(0)
  await withScratchContainer(engine, 'copy the base image', { Image, Cmd: ['true'] }, async (source) => {
    files = await buffer(await source.export())
  })
  const blobs = new Map<string, Blob>()
  const add = (kind: string, content: object) => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
    const mediaType = `application/vnd.oci.image.${kind}`
    blobs.set(digestOf(bytes), { mediaType, bytes })
    return { mediaType, digest: digestOf(bytes), size: bytes.length }
  }
  const { digest } = add('manifest.v1+json', {
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config: add('config.v1+json', {
      architecture: await findArchitecture(engine),
      os: 'linux',
      config: { Env: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'], Cmd: ['bash'] },
      rootfs: { type: 'layers', diff_ids: [digestOf(files)] },
    }),
    layers: [add('layer.v1.tar+gzip', gzipSync(files, { level: 1 }))],
  })
  return blobs.set('bookworm-slim', blobs.get(digest)!)
}

const listPackageHosts = async (): Promise<readonly string[]> => {
  const npm = await execa('npm', ['config', 'get', 'registry'])
  const apt = await execa('apt-get', ['indextargets', '--no-release-info', '--format', '$(SITE)'], { lines: true })
  return [npm.stdout, ...apt.stdout].map((url) => new URL(url).hostname)
}

/** Returns the server, which does not listen. It gets its connections from the loopback of each runner. */
export const createOutside = async (): Promise<Server> => {
  const [blobs, hosts] = await Promise.all([packBaseImage(), listPackageHosts()])
  const serveImage = (path: string, answer: ServerResponse): void => {
    const blob = blobs.get(/^\/v2\/library\/debian\/(?:manifests|blobs)\/([^?]+)/.exec(path)?.[1] ?? '')
    if (blob === undefined) return void answer.writeHead(path === '/v2/' ? 200 : 404).end()
    const { mediaType, bytes } = blob
    answer.setHeader('docker-content-digest', digestOf(bytes))
    answer.writeHead(200, { 'content-type': mediaType, 'content-length': bytes.length }).end(bytes)
  }
  const serve = ({ url = '', method, headers }: IncomingMessage, answer: ServerResponse): void => {
    if (url.startsWith('/')) serveImage(url, answer)
    else if (!hosts.includes(new URL(url).hostname)) answer.writeHead(403).end()
    else
      request(url, { method, headers }, (found) => found.pipe(answer.writeHead(found.statusCode!, found.headers)))
        .on('error', () => answer.destroy())
        .end()
  }
  const tunnel = ({ url }: IncomingMessage, client: Duplex): void => {
    const { hostname, port } = new URL(`tcp://${url}`)
    if (!hosts.includes(hostname)) return void client.on('error', () => {}).end('HTTP/1.1 403 Forbidden\r\n\r\n')
    client.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(client, connect(Number(port), hostname), client, () => {})
  }
  return createServer(serve).on('connect', tunnel)
}
