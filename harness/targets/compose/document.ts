/**
 * The YAML of a compose file, with the line and column of each part for error messages. Resolves anchors and merge
 * keys.
 */

import {
  type Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  LineCounter,
  type Node,
  parseAllDocuments,
} from 'yaml'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { messageOf, UsageError } from '../../base/errors.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'
import { scalarTags } from './scalars.ts'

export type YamlPath = readonly PropertyKey[]

/** A file with more values than this, after its aliases are expanded, is rejected as an alias bomb. */
const MAX_VALUES = 1_000_000

/** The maximum nesting depth. The limit stops the endless recursion of a YAML alias inside its own anchor. */
const MAX_DEPTH = 32

/**
 * Counts the values of a node as if its aliases were expanded, in O(size of the text).
 * @param anchors the counts so far
 */
const countValues = (node: unknown, anchors = new Map<string, number>()): number => {
  if (isAlias(node)) return anchors.get(node.source) ?? 1
  if (isPair(node)) return countValues(node.key, anchors) + countValues(node.value, anchors)
  const items: readonly unknown[] = isCollection(node) ? node.items : []
  const count = items.reduce<number>((sum, item) => sum + countValues(item, anchors), 1)
  if (isNode(node) && node.anchor !== undefined) anchors.set(node.anchor, count)
  return count
}

interface Tagged {
  readonly isReset: boolean
  /** The paths tagged `!reset` or `!override`, relative to the node. */
  readonly cleared: readonly YamlPath[]
}

/**
 * Removes the entries tagged `!reset`. The tags in an anchor apply wherever its alias stands. As in docker compose,
 * those in a list clear no earlier value, not even in `<<: [*a, *b]`.
 * @param anchors the results so far
 */
const applyTags = (node: unknown, anchors = new Map<string, Tagged>()): Tagged => {
  if (isAlias(node)) return anchors.get(node.source) ?? { isReset: false, cleared: [] }
  const { tag, anchor } = isNode(node) ? node : {}
  const items: readonly unknown[] = isCollection(node) ? node.items : []
  const inner = items.map((item) => applyTags(isPair(item) ? item.value : item, anchors))
  const below = items.flatMap((item, at) => {
    if (!isPair(item)) return []
    const key = keyOf(item.key)
    // The parser represents `<<` as a symbol.
    return inner[at]!.cleared.map((path) => (typeof key === 'symbol' ? path : [String(key), ...path]))
  })
  if (isCollection(node)) node.items = items.filter((_, at) => !inner[at]!.isReset)
  const tagged = { isReset: tag === '!reset', cleared: tag === '!reset' || tag === '!override' ? [[]] : below }
  if (anchor !== undefined) anchors.set(anchor, tagged)
  return tagged
}

export class ComposeDocument {
  /** The paths tagged `!reset` or `!override`. Values from earlier files are discarded at these paths. */
  readonly cleared: readonly YamlPath[]
  private readonly value: unknown

  /** Parses a file. Each of its documents overrides the earlier ones. @throws UsageError with line and column */
  static parse(file: string, text: string): readonly ComposeDocument[] {
    const lines = new LineCounter()
    const documents = parseAllDocuments(text, {
      lineCounter: lines,
      merge: true,
      customTags: (tags) => [...scalarTags, ...tags],
      prettyErrors: false,
      logLevel: 'error',
    })
    return documents.map((document) => new ComposeDocument(file, lines, document))
  }

  private constructor(
    private readonly file: string,
    private readonly lines: LineCounter,
    private readonly document: Document,
  ) {
    const [first] = this.document.errors
    if (first !== undefined) throw new UsageError(`${this.positionAt(first.pos[0])}: ${messageOf(first.message)}`)
    try {
      if (countValues(this.document.contents) > MAX_VALUES)
        throw new Error(`its aliases expand to more than ${MAX_VALUES} values: expected fewer`)
      this.cleared = applyTags(this.document.contents).cleared
      // The parser's own limit rejects real files.
      this.value = this.document.toJS({ maxAliasCount: -1 })
    } catch (error) {
      throw new UsageError(`${file}: ${messageOf(error)}`)
    }
  }

  /**
   * Returns the data, or one of its top-level values, with variables interpolated.
   * @throws UsageError with the position of an invalid expression
   */
  interpolated(variables: VariableLookup, only?: string): unknown {
    const fill = (value: unknown, path: YamlPath): unknown => {
      if (typeof value === 'string') {
        try {
          return interpolate(value, variables)
        } catch (error) {
          throw this.errorAt(path, messageOf(error))
        }
      }
      if (typeof value !== 'object' || value === null) return value
      if (path.length === MAX_DEPTH)
        throw this.errorAt(
          path.slice(0, 3),
          `nested more than ${MAX_DEPTH} deep, or an alias contains itself: expected a finite value`,
        )
      if (Array.isArray(value)) return value.map((item, at) => fill(item, [...path, at]))
      // Reject `__proto__`. JavaScript treats this key specially, so merging and validation would silently drop it.
      if (Object.hasOwn(value, '__proto__'))
        throw this.errorAt([...path, '__proto__'], 'this name is reserved: expected another one')
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, fill(item, [...path, key])]))
    }
    return only === undefined ? fill(this.value, []) : fill(fieldsOf(this.value)[only], [only])
  }

  /** Builds a one-line error: `file:line:column: path: message`. */
  errorAt(path: YamlPath, message: string): UsageError {
    const name = path.length === 0 ? '' : `${path.map(String).join('.')}: `
    return new UsageError(`${this.positionOf(path)}: ${name}${message}`)
  }

  /** The length of the longest prefix of `path` that exists in this file. */
  matchedDepth(path: YamlPath): number {
    for (let length = path.length; length > 0; length--)
      if (this.offset(path.slice(0, length)) !== undefined) return length
    return 0
  }

  /** Returns `file:line:column` for a path. If the file lacks the path, uses the path's nearest parent. */
  private positionOf(path: YamlPath): string {
    const offset = this.offset(path.slice(0, this.matchedDepth(path)))
    return offset === undefined ? this.file : this.positionAt(offset)
  }

  private positionAt(offset: number): string {
    const { line, col } = this.lines.linePos(offset)
    return `${this.file}:${line}:${col}`
  }

  /** Returns the character offset of the map key or list item at `path`. */
  private offset(path: YamlPath): number | undefined {
    if (path.length === 0) return undefined
    const around = this.document.getIn(path.slice(0, -1), true)
    const last = path.at(-1)
    if (isMap(around)) {
      const pair = around.items.find((item) => isPair(item) && keyOf(item.key) === last)
      return startOf(pair?.key)
    }
    return startOf(this.document.getIn(path, true))
  }
}

const keyOf = (key: unknown): unknown => (isScalar(key) ? key.value : key)

const startOf = (node: unknown): number | undefined => (node as Node | undefined)?.range?.[0]
