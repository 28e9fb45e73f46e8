/**
 * The YAML of a compose file, with the line and column of each part for error messages. Resolves anchors and merge
 * keys.
 */
import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  LineCounter,
  type Node,
  parseDocument,
  type ScalarTag,
  visit,
} from 'yaml'
import { messageOf, UsageError } from '../../base/errors.ts'
import { interpolate, type VariableLookup } from './interpolate.ts'

/** Parses integers as docker compose does: they may have underscores and any length, and a leading 0 means octal. */
export const integerTag: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: /^[-+]?\d[\d_]*$/,
  resolve: (written) => {
    const digits = written.replaceAll('_', '')
    const value = /^[-+]?0[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : Number(digits)
    return Number.isSafeInteger(value) ? value : BigInt(digits)
  },
}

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

export class ComposeDocument {
  /** The paths tagged `!reset` or `!override`. Values from earlier files are discarded at these paths. */
  readonly cleared: readonly YamlPath[]
  private readonly value: unknown
  private readonly lines = new LineCounter()
  private readonly document: ReturnType<typeof parseDocument>

  /** @throws UsageError with line and column */
  constructor(
    private readonly file: string,
    text: string,
  ) {
    this.document = parseDocument(text, {
      lineCounter: this.lines,
      merge: true,
      customTags: (tags) => [integerTag, ...tags],
      prettyErrors: false,
      logLevel: 'error',
    })
    const [first] = this.document.errors
    if (first !== undefined) {
      const isSecond = first.code === 'MULTIPLE_DOCS'
      const what = isSecond ? 'expected one YAML document, found several: put each into its own file' : first.message
      throw new UsageError(`${this.positionAt(first.pos[0])}: ${messageOf(what)}`)
    }
    try {
      this.cleared = this.removeReset()
      if (countValues(this.document.contents) > MAX_VALUES)
        throw new Error(`its aliases expand to more than ${MAX_VALUES} values: expected fewer`)
      // The parser's own limit rejects real files.
      this.value = this.document.toJS({ maxAliasCount: -1 })
    } catch (error) {
      throw new UsageError(`${file}: ${messageOf(error)}`)
    }
  }

  /** Returns the data with variables interpolated. @throws UsageError with the position of an invalid expression */
  interpolated(variables: VariableLookup): unknown {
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
    return fill(this.value, [])
  }

  /** Removes the entries tagged `!reset`. @returns the paths tagged `!reset` or `!override` */
  private removeReset(): readonly YamlPath[] {
    const cleared: YamlPath[] = []
    visit(this.document, {
      Pair: (_, { key, value }, around) => {
        const tag = (value as Node | null)?.tag
        if (tag !== '!reset' && tag !== '!override') return undefined
        const keys = around.flatMap((one) => (isPair(one) ? [keyOf(one.key)] : []))
        cleared.push([...keys, keyOf(key)] as YamlPath)
        return tag === '!reset' ? visit.REMOVE : undefined
      },
    })
    return cleared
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
