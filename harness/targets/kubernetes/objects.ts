/** Reads the objects in Kubernetes manifests, and remembers where each one is, for error messages. */
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type Document, isMap, isNode, isScalar, LineCounter, parseAllDocuments } from 'yaml'
import type { z } from 'zod'
import { isRecord } from '../../../checkers/core/js-values.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { findBestIssue, rewordIssue } from '../../run/schedule/check.ts'
import type { YamlPath } from '../compose/document.ts'
import { readProjectFile } from '../compose/environment.ts'
import { integerTag } from '../compose/scalars.ts'
import { headerSchema } from './schema.ts'

interface Source {
  readonly file: string
  readonly lines: LineCounter
  readonly document: Document
}

/** A value in a manifest. */
export class ManifestValue {
  /**
   * @param title the kind and name of the object
   * @param root the path of the object in its document, which is not empty for the items of a list
   */
  constructor(
    private readonly source: Source,
    private readonly title: string,
    private readonly root: YamlPath,
    private readonly path: YamlPath = [],
  ) {}

  at(...path: YamlPath): ManifestValue {
    return new ManifestValue(this.source, this.title, this.root, [...this.path, ...path])
  }

  /** Builds a one-line error: `file:line:column: Kind/name: path: message`. */
  error(message: string): UsageError {
    const position = formatPosition(this.source, findOffset(this.source, [...this.root, ...this.path]))
    const parts = [position, this.title, this.path.map(String).join('.'), message]
    return new UsageError(parts.filter((part) => part !== '').join(': '))
  }

  /** Validates the value that is at this place. @throws UsageError */
  parse<T extends z.ZodType>(type: T, value: unknown): z.output<T> {
    const result = type.safeParse(value)
    if (result.success) return result.data
    const { path, message } = findBestIssue(result.error.issues)
    throw this.at(...path).error(`${rewordIssue(message)} (read as a Kubernetes manifest)`)
  }
}

const formatPosition = ({ file, lines }: Source, offset: number): string => {
  const { line, col } = lines.linePos(offset)
  return `${file}:${line}:${col}`
}

/** Returns the offset of the map key or list item at a path, or else that of its nearest parent. */
const findOffset = (source: Source, path: YamlPath): number => {
  const { document } = source
  if (path.length === 0) return document.contents?.range?.[0] ?? 0
  const around = document.getIn(path.slice(0, -1), true)
  const node = isMap(around)
    ? around.items.findLast(({ key }) => isScalar(key) && key.value === path.at(-1))?.key
    : document.getIn(path, true)
  return (isNode(node) ? node.range?.[0] : undefined) ?? findOffset(source, path.slice(0, -1))
}

export interface ManifestObject {
  /** The API group, such as `apps`. It is empty for the core group. */
  readonly group: string
  readonly kind: string
  readonly name: string
  readonly namespace: string
  readonly annotations: Readonly<Record<string, string>>
  readonly place: ManifestValue
  readonly value: unknown
}

/**
 * Reads the objects of all files. An object replaces an earlier one with the same kind and name.
 * @returns undefined if no file has a Kubernetes object
 * @throws UsageError with line and column
 */
export const readObjects = (files: readonly string[]): readonly ManifestObject[] | undefined => {
  for (const file of files) refuseChart(file)
  const sources = files.flatMap(parseFile)
  const isObject = ({ document }: Source) => document.has('apiVersion') && document.has('kind')
  if (!sources.some((source) => isMap(source.document.contents) && isObject(source))) return undefined
  const found = sources.flatMap(listObjects)
  // Many charts leave the namespace of some objects to `helm install`, which gives them that of the others.
  const [first = 'default', second] = new Set(found.flatMap(({ namespace }) => namespace ?? []))
  const fallback = second === undefined ? first : 'default'
  const objects = found.map((object) => ({ ...object, namespace: object.namespace ?? fallback }))
  const identify = ({ group, kind, namespace, name }: ManifestObject) => [group, kind, namespace, name].join('/')
  return [...new Map(objects.map((object) => [identify(object), object])).values()]
}

/** @throws UsageError if the path is a Helm chart, or its `Chart.yaml` */
export const refuseChart = (path: string): void => {
  const folder = basename(path) === CHART_FILE ? dirname(path) : path
  if (existsSync(join(folder, CHART_FILE)))
    throw new UsageError(
      `${folder}: found a Helm chart; expected the file that this command writes: helm template app ${folder} > manifests.yaml`,
    )
}

const CHART_FILE = 'Chart.yaml'

const parseFile = (file: string): readonly Source[] => {
  const lines = new LineCounter()
  const documents = parseAllDocuments(readProjectFile(file, 'required')!, {
    lineCounter: lines,
    merge: true,
    // Helm accepts a repeated key, and published charts have some. The last one wins.
    uniqueKeys: false,
    customTags: (tags) => [integerTag, ...tags],
    prettyErrors: false,
    logLevel: 'error',
  })
  return documents.map((document) => ({ file, lines, document }))
}

const readValue = (source: Source): unknown => {
  const [error] = source.document.errors
  if (error !== undefined) throw new UsageError(`${formatPosition(source, error.pos[0])}: ${messageOf(error.message)}`)
  try {
    return source.document.toJS()
  } catch (cause) {
    throw new ManifestValue(source, '', []).error(messageOf(cause))
  }
}

const listObjects = (source: Source) => {
  const describe = (value: unknown, root: YamlPath) => {
    const { apiVersion, kind, metadata } = new ManifestValue(source, '', root).parse(headerSchema, value)
    const group = apiVersion.includes('/') ? apiVersion.split('/')[0]! : ''
    const place = new ManifestValue(source, `${kind}/${metadata.name}`, root)
    return { group, kind, ...metadata, place, value }
  }
  const value = readValue(source)
  if (value === null) return []
  if (isRecord(value) && String(value.kind).endsWith('List') && Array.isArray(value.items))
    return value.items.map((item, at) => describe(item, ['items', at]))
  return [describe(value, [])]
}
