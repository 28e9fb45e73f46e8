/**
 * The clients of S3 stores. A register is an object, and compare-and-set is a write with `If-Match` or `If-None-Match`.
 * The options choose how objects are read and written, and how a set is stored.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import {
  type Client,
  type ClusterNode,
  DefiniteError,
  fullMessageOf,
  MalformedAnswer,
  type ObjectCall,
  type ReadWriteCall,
  Refused,
  type RegisterCall,
  type SetCall,
} from '../../../harness/index.ts'
import {
  adaptSet,
  createClient,
  parseInteger,
  parseJson,
  readBeforeWrite,
  type SetOperations,
} from '../../shared/clients.ts'
import { type Access, Bucket, type Condition, type Listed } from './bucket.ts'
import { formatContent, parseContent, parseSize } from './content.ts'
import { classifyError, hasCode, isConditionFalse } from './errors.ts'
import type { S3Options } from './options.ts'

interface Context {
  readonly node: ClusterNode
  readonly options: S3Options
}

/** Returns the clients of a store. @param accessOf says how to reach the node of a client */
export const createClients = <C extends Context>(accessOf: (context: C) => Access) => {
  const object = (context: C) => openObjects(context, accessOf(context))
  return {
    // The calls of registers are a subset of those of objects, and complete in the same way.
    register: object as (context: C) => Promise<Client<RegisterCall>>,
    'read-write': object as (context: C) => Promise<Client<ReadWriteCall>>,
    object,
    set: (context: C) => openSet(context, accessOf(context)),
  }
}

const openObjects = async (context: Context, access: Access): Promise<Client<ObjectCall>> => {
  const objects = new Objects(context, access)
  return createClient(objects.bucket, (call, signal) => objects.perform(call, signal), classifyError)
}

const openSet = async (context: Context, access: Access): Promise<Client<SetCall>> => {
  const objects = new Objects(context, access)
  const elements = sets[context.options.sets](objects, context.options)
  return createClient(objects.bucket, adaptSet(elements), classifyError)
}

/** A listing with wrong marks is malformed if it stays the same this often, with these pauses. */
const RELISTINGS = 2
const RELISTING_MS = 300

class Objects {
  readonly bucket: Bucket
  private readonly options: S3Options
  /**
   * The ETags that this client has seen, by key and value. A compare-and-set uses them without a new read, so that the
   * server also gets conditions that have been false for long.
   */
  private readonly etags = new Map<string, string>()
  /** The value that came with each ETag, by key and ETag. */
  private readonly values = new Map<string, number>()

  constructor({ node, options }: Context, access: Access) {
    const { versioning, reads, sets } = options
    this.options = options
    this.bucket = new Bucket(node, access, versioning === 'on' || [reads, sets].includes('versions'))
  }

  async perform(call: ObjectCall, signal: AbortSignal): Promise<ObjectCall['value']> {
    // The suffix keeps one key from being a prefix of another.
    const key = `objects/${call.key}.txt`
    if (call.f === 'read') return this.read(key, signal)
    if (call.f === 'cas') await this.compareAndSet(key, call.value[0], call.value[1], signal)
    else await this.set(key, call.value, {}, signal)
    return call.value
  }

  private async read(key: string, signal: AbortSignal): Promise<number | null> {
    if (this.options.reads === 'get') return this.get(key, signal)
    const first = await this.list(key, signal)
    let listed = first
    // A listing is no snapshot, so a concurrent write may move the mark while the server lists.
    for (let again = 0; listed.length > 0 && listed.filter(({ isLatest }) => isLatest).length !== 1; again++) {
      if (!isDeepStrictEqual(listed, first)) throw new Error('the mark of the latest version keeps moving')
      if (again === RELISTINGS) throw new MalformedAnswer(listed, 'exactly one version that is marked as the latest')
      await sleep(RELISTING_MS, undefined, { signal })
      listed = await this.list(key, signal)
    }
    const size = listed.find(({ isLatest }) => isLatest)?.size
    return size === undefined ? null : parseSize(size, this.options.bytes)
  }

  private async list(key: string, signal: AbortSignal): Promise<readonly Listed[]> {
    const { reads, 'page-size': pageSize } = this.options
    const listed = await this.bucket.list(reads === 'list' ? 'objects' : 'versions', key, pageSize, signal)
    if (listed.some((one) => one.key !== key) || (reads === 'list' && listed.length > 1))
      throw new MalformedAnswer(listed, `only ${key}`)
    return listed
  }

  private async get(key: string, signal: AbortSignal): Promise<number | null> {
    const found = await this.bucket.get(key, signal)
    if (found === undefined) return null
    const value = parseContent(key, found.content, this.options.bytes)
    this.remember(key, value, found.etag)
    return value
  }

  /**
   * One value may have several ETags.
   * @throws MalformedAnswer if one ETag has two values, because conditions then mean nothing
   */
  private remember(key: string, value: number, etag: string): void {
    const other = this.values.get(`${key} ${etag}`) ?? value
    if (other !== value) throw new MalformedAnswer({ key, value, etag }, `another ETag than that of the value ${other}`)
    this.values.set(`${key} ${etag}`, value)
    this.etags.set(`${key} ${value}`, etag)
  }

  /** Writes a value, or deletes the object if the value is null. */
  async set(key: string, value: number | null, headers: Condition, signal: AbortSignal) {
    if (value === null) return void (await this.bucket.send('DELETE', key, { headers }, signal))
    const content = formatContent(key, value, this.options.bytes)
    this.remember(key, value, await this.write(key, content, headers, signal))
  }

  /** @returns the new ETag */
  async write(key: string, content: string, condition: Condition, signal: AbortSignal) {
    const method = this.options.writes === 'put' ? 'put' : 'upload'
    const { etag, hasVersion } = await this.bucket[method](key, content, condition, signal)
    if (this.bucket.isVersioned && !hasVersion)
      throw new Error('the write has no version id: does this store keep versions?')
    return etag
  }

  private async compareAndSet(key: string, from: number | null, to: number | null, signal: AbortSignal): Promise<void> {
    const refuseOtherValue = async (): Promise<void> => {
      const saw = await readBeforeWrite(this.get(key, signal))
      if (saw !== from) throw new Refused([from, to, saw])
    }
    if (from !== null && !this.etags.has(`${key} ${from}`)) await refuseOtherValue()
    const etag = this.etags.get(`${key} ${from}`)
    try {
      await this.set(key, to, expectEtag(etag), signal)
    } catch (error) {
      if (!isConditionFalse(error)) throw error
      await refuseOtherValue()
      // A store may reject a concurrent write, and a value that was written again may have a new ETag.
      if (hasCode(error, 'ConditionalRequestConflict') || this.etags.get(`${key} ${from}`) !== etag)
        throw new DefiniteError(fullMessageOf(error))
      // The store says that the condition was false. The checker decides whether it can have been.
      throw new Refused([from, to])
    }
  }
}

/** The condition that the object has this ETag, or that it does not exist. */
const expectEtag = (etag: string | undefined): Condition =>
  etag === undefined ? { 'if-none-match': '*' } : { 'if-match': etag }

const ELEMENTS = 'elements/'
const SET = 'set.txt'

const sets: Record<S3Options['sets'], (objects: Objects, options: S3Options) => SetOperations> = {
  objects: (objects, { 'page-size': pageSize }) => ({
    add: (element, signal) => objects.set(`${ELEMENTS}${element}`, 0, {}, signal),
    read: async (signal) => {
      const listed = await objects.bucket.list('objects', ELEMENTS, pageSize, signal)
      return listed.map(({ key }) => parseInteger(key.slice(ELEMENTS.length)))
    },
  }),
  versions: (objects, { 'page-size': pageSize, bytes }) => ({
    add: (element, signal) => objects.set(SET, element, {}, signal),
    read: async (signal) => {
      const listed = await objects.bucket.list('versions', SET, pageSize, signal)
      return listed.map(({ size = 0 }) => parseSize(size, bytes))
    },
  }),
  cas: (objects) => {
    const get = async (signal: AbortSignal) => {
      const found = await objects.bucket.get(SET, signal)
      const elements = parseJson(found?.content ?? '[]')
      if (!Array.isArray(elements)) throw new MalformedAnswer(elements, 'a list of integers')
      return { elements: elements.map(parseInteger), etag: found?.etag }
    }
    return {
      add: async (element, signal) => {
        const { elements, etag } = await readBeforeWrite(get(signal))
        const content = JSON.stringify([...elements, element])
        await objects.write(SET, content, expectEtag(etag), signal).catch((error: unknown) => {
          throw isConditionFalse(error) ? new DefiniteError(fullMessageOf(error)) : error
        })
      },
      read: async (signal) => (await get(signal)).elements,
    }
  },
}
