/**
 * The requests of S3 for one bucket, on one connection and without retries. Amazon's SDK is not used: it retries and
 * redirects by default, and these few requests are all that the clients need.
 */
import { stringify } from 'node:querystring'
import { type ClusterNode, DefiniteError, fullMessageOf, MalformedAnswer } from '../../../harness/index.ts'
import { parseInteger } from '../../shared/clients.ts'
import { type HttpAnswer, HttpConnection } from '../../shared/http.ts'
import { hasCode, isConditionFalse, S3Error } from './errors.ts'
import { type Login, signRequest } from './signature.ts'
import { type Element, findRoot, findText, listElements, requireRoot, requireText } from './xml.ts'

/** How to reach the S3 API of a node. */
export interface Access {
  readonly port: number
  /** Absent: requests are not signed. */
  readonly login?: Login
  /** The name of the bucket without versions. The name of the other one begins with it. */
  readonly bucket: string
}

export type Condition = { readonly 'if-match'?: string; readonly 'if-none-match'?: '*' }

/** An object, a version or a delete marker in a listing. A delete marker has no size. */
export interface Listed {
  readonly key: string
  readonly size?: number
  readonly version?: string | undefined
  readonly isLatest: boolean
}

/** The result of a write. */
export interface Written {
  readonly etag: string
  readonly hasVersion: boolean
}

interface Request {
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
}

/** S3 demands this size of all parts except the last. */
const PART_BYTES = 5 * 2 ** 20

export class Bucket {
  private readonly http: HttpConnection
  private readonly host: string
  private readonly name: string

  constructor(
    node: Pick<ClusterNode, 'endpoint'>,
    private readonly access: Access,
    readonly isVersioned: boolean,
  ) {
    const endpoint = node.endpoint(access.port)
    this.http = new HttpConnection(endpoint)
    this.host = `${endpoint.host}:${endpoint.port}`
    this.name = isVersioned ? `${access.bucket}-versions` : access.bucket
  }

  /**
   * Sends one request for an object, or for the bucket if `key` is empty.
   * @throws S3Error, or the connection's error
   */
  async send(
    method: 'GET' | 'PUT' | 'POST' | 'DELETE',
    key: string,
    { query, headers: given, body = '' }: Request,
    signal: AbortSignal,
  ): Promise<HttpAnswer> {
    const { login } = this.access
    const resource = key === '' ? `/${this.name}` : `/${this.name}/${key}`
    const path = query === undefined ? resource : `${resource}?${stringify(query)}`
    // Without a content type, the signer declares the body to be a form.
    const headers = { ...given, host: this.host, 'content-type': 'text/plain' }
    const request = { method, path, headers, body }
    const answer = await this.http.send({
      ...request,
      ...(login && { headers: await signRequest(request, login) }),
      // MinIO closes the connection soon after it has rejected a condition, which would break the next request.
      reset: Object.keys(given ?? {}).length > 0,
      signal,
    })
    // The completion of an upload may report an error after it has sent the status 200.
    const mayBeError = method === 'POST' || answer.status >= 300
    const error = mayBeError ? findRoot(answer.body, 'Error') : undefined
    if (answer.status < 300 && error === undefined) return answer
    const code = findText(error ?? {}, 'Code') ?? `HTTP ${answer.status}`
    throw new S3Error(code, findText(error ?? {}, 'Message') ?? answer.body.slice(0, 200))
  }

  /** Returns undefined only if the server says that this key is missing. A missing bucket is an error. */
  async get(key: string, signal: AbortSignal) {
    try {
      const answer = await this.send('GET', key, {}, signal)
      return { content: answer.body, etag: requireEtag(answer) }
    } catch (error) {
      if (hasCode(error, 'NoSuchKey')) return undefined
      throw error
    }
  }

  async put(key: string, body: string, headers: Condition, signal: AbortSignal): Promise<Written> {
    const answer = await this.send('PUT', key, { headers, body }, signal)
    return { etag: requireEtag(answer), hasVersion: hasVersion(answer) }
  }

  /**
   * Writes an object as a multipart upload. Only the completion changes the object, so all earlier errors are definite.
   */
  async upload(key: string, content: string, headers: Condition, signal: AbortSignal): Promise<Written> {
    const { query, body } = await this.uploadParts(key, content, signal).catch((cause: unknown) => {
      throw new DefiniteError(`before the completion: ${fullMessageOf(cause)}`, { cause })
    })
    try {
      const answer = await this.send('POST', key, { query, headers, body }, signal)
      const result = requireRoot(answer.body, 'CompleteMultipartUploadResult')
      return { etag: requireText(result, 'ETag'), hasVersion: hasVersion(answer) }
    } catch (error) {
      // The abort only frees the parts, so its own failure does not change the outcome.
      if (isConditionFalse(error)) await this.send('DELETE', key, { query }, signal).catch(() => {})
      throw error
    }
  }

  /** Starts an upload and sends its parts. @returns the request that completes it */
  private async uploadParts(key: string, content: string, signal: AbortSignal) {
    const started = await this.send('POST', key, { query: { uploads: '' } }, signal)
    const uploadId = requireText(requireRoot(started.body, 'InitiateMultipartUploadResult'), 'UploadId')
    const parts: string[] = []
    for (let at = 0; at < content.length; at += PART_BYTES) {
      const partNumber = String(parts.length + 1)
      const request = { query: { uploadId, partNumber }, body: content.slice(at, at + PART_BYTES) }
      const etag = requireEtag(await this.send('PUT', key, request, signal))
      parts.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`)
    }
    const body = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`
    return { query: { uploadId }, body }
  }

  /** Lists the objects whose keys begin with `prefix`, or all their versions and delete markers. */
  async list(
    what: keyof typeof listings,
    prefix: string,
    pageSize: number,
    signal: AbortSignal,
  ): Promise<readonly Listed[]> {
    const { parameters, root, entries, findNextPage } = listings[what]
    const all: Listed[] = []
    const pages = new Set<string>()
    for (let page = {}; ;) {
      const query = { ...parameters, ...page, prefix, 'max-keys': String(pageSize) }
      const { body } = await this.send('GET', '', { query }, signal)
      const listing = requireRoot(body, root)
      const before = all.length
      for (const name of entries)
        for (const entry of listElements(listing, name))
          all.push({
            key: requireText(entry, 'Key'),
            version: findText(entry, 'VersionId'),
            isLatest: name === 'Contents' || findText(entry, 'IsLatest') === 'true',
            ...(name !== 'DeleteMarker' && { size: parseInteger(findText(entry, 'Size')) }),
          })
      if (findText(listing, 'IsTruncated') !== 'true') return all
      page = findNextPage(listing)
      // An endless listing repeats its token, or its entries under new tokens.
      const marks = [page, ...(all.length > before ? [all.slice(before)] : [])].map((one) => JSON.stringify(one))
      if (marks.some((mark) => pages.has(mark)))
        throw new MalformedAnswer(page, 'a token for a page that was not listed yet')
      for (const mark of marks) pages.add(mark)
    }
  }

  close(): Promise<void> {
    return this.http.close()
  }
}

const listings = {
  objects: {
    parameters: { 'list-type': '2' },
    root: 'ListBucketResult',
    entries: ['Contents'],
    findNextPage: (xml: Element) => ({
      'continuation-token': requireText(xml, 'NextContinuationToken'),
    }),
  },
  versions: {
    parameters: { versions: '' },
    root: 'ListVersionsResult',
    entries: ['Version', 'DeleteMarker'],
    findNextPage: (xml: Element) => ({
      'key-marker': requireText(xml, 'NextKeyMarker'),
      'version-id-marker': findText(xml, 'NextVersionIdMarker') ?? '',
    }),
  },
}

const requireEtag = ({ headers: { etag } }: HttpAnswer): string => {
  if (typeof etag !== 'string') throw new MalformedAnswer(etag ?? null, 'an ETag header')
  return etag
}

const hasVersion = ({ headers }: HttpAnswer): boolean => (headers['x-amz-version-id'] ?? 'null') !== 'null'
