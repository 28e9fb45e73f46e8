/** Writes the steps and the reads of a visit from what a browser has recorded. */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { containsSecret, isSecretField } from '../../base/secret-rule.ts'
import { findOrigin, isDistinctive, isIdentifier, type Place, quote } from './origins.ts'
import { type Exchange, type Fields, isWrite, parseJson } from './read.ts'

export interface VisitCode {
  /** The declarations before the test, and its fields. */
  readonly helpers: string
  readonly fields: string
  /** The environment variables that stand for the secrets. */
  readonly variables: readonly string[]
}

const MAX_READS = 8
/** A shorter secret may equal a harmless value. */
const MIN_SECRET_LENGTH = 6
/** `fetch`, the cookies and the test's own `headers` stand in for these. */
const BROWSER_HEADERS =
  /^(:|sec-|accept-|if-|content-|upgrade-|(host|origin|referer|cookie|connection|user-agent|cache-control|pragma|priority|dnt|te)$)/

const HELPERS = {
  secret: `// The recording had secrets. They come from the environment.
const secret = (name) => {
  if (process.env[name] === undefined) throw new ReferenceError(\`set the variable \${name}\`)
  return process.env[name]
}`,
  multipart: `const multipart = (fields) => {
  const form = new FormData()
  for (const [name, value] of new URLSearchParams(fields)) form.append(name, value)
  return form
}`,
  readPage: `// Returns the text of a page. The first request takes away messages that are shown only once.
const readPage = async (app, path) => {
  await app.get(path)
  return (await app.get(path))?.replace(/<(script|style)\\b.*?<\\/\\1>|<[^>]*>/gs, ' ').replace(/\\s+/g, ' ')
}`,
}

const formatObject = (fields: Fields): string =>
  fields.length === 0
    ? '{}'
    : `{ ${fields.map(([name, code]) => `${isIdentifier(name) ? name : quote(name)}: ${code}`).join(', ')} }`

/** Joins texts and expressions. A text begins with a quote. */
const joinCode = (parts: readonly string[]): string => {
  if (parts.every((part) => part[0] === "'")) return `'${parts.map((part) => part.slice(1, -1)).join('')}'`
  return `\`${parts.map((part) => (part[0] === "'" ? part.slice(1, -1).replaceAll(/[`$]/g, '\\$&') : `\${${part}}`)).join('')}\``
}

const decode = (text: string): string =>
  new URLSearchParams(`x=${text.replaceAll(/[+&]/g, encodeURIComponent)}`).get('x')!

/** What one function needs: the results of steps, and pages that it loads itself, as for the token of a form. */
interface Scope {
  readonly steps: Set<string>
  readonly pages: Map<string, string>
}

class VisitWriter {
  readonly secrets = new Map<string, string>()
  /** The writes, and the reads of JSON from which a later request takes a value. */
  readonly steps: Set<Exchange>
  private readonly names = new Map<Exchange, string>()

  constructor(private readonly exchanges: readonly Exchange[]) {
    this.steps = new Set(exchanges.filter(isWrite))
  }

  formatFunction(exchange: Exchange, isRead = false): string {
    const scope: Scope = { steps: new Set(), pages: new Map() }
    const name = this.name(exchange)
    const call =
      isRead && exchange.isPage ? `readPage(app, ${this.formatUrl(exchange, scope)})` : this.formatCall(exchange, scope)
    const parameters = scope.steps.size > 0 ? `(app, { ${[...scope.steps].join(', ')} })` : '(app)'
    if (scope.pages.size === 0) return `    ${name}: ${parameters} => ${call},`
    const pages = [...scope.pages].map(([load, page]) => `      const ${page} = await ${load}`)
    return [`    async ${name}${parameters} {`, ...pages, `      return ${call}`, '    },'].join('\n')
  }

  private name(exchange: Exchange): string {
    const parts = exchange.url.pathname
      .split('/')
      .filter((part) => /^[a-z_.-]{1,24}$/i.test(part) && part !== 'api' && !isDistinctive(part))
    const words = parts.slice(-2).flatMap((part) => part.match(/[a-z]+/gi) ?? [])
    const stem =
      exchange.method.toLowerCase() + (words.map((word) => word[0]!.toUpperCase() + word.slice(1)).join('') || 'Home')
    return this.names.getOrInsertComputed(exchange, () => findFreeName(stem, this.names.values()))
  }

  private formatCall(exchange: Exchange, scope: Scope): string {
    const own = exchange.headers.filter(
      ([name, value]) => !BROWSER_HEADERS.test(name) && (name !== 'accept' || !/^(\*|text\/html)/.test(value)),
    )
    const headers = own.map(([name, value]) => {
      const [scheme = ''] = /^(Bearer|Basic|Token|JWT) /i.exec(value) ?? []
      const code = this.formatValue(value.slice(scheme.length), { name }, exchange, scope, name !== 'accept')
      return [name, scheme ? joinCode([quote(scheme), code]) : code] as const
    })
    const body = exchange.method !== 'GET' && (exchange.body || headers[0]) ? [this.formatBody(exchange, scope)] : []
    const all = [this.formatUrl(exchange, scope), ...body, ...(headers[0] ? [formatObject(headers)] : [])]
    return `app.${exchange.method.toLowerCase()}(${all.join(', ')})`
  }

  private formatUrl(exchange: Exchange, scope: Scope): string {
    const { pathname, searchParams } = exchange.url
    const format = (raw: string, place: Place): string => {
      const code = this.formatValue(decode(raw), place, exchange, scope, raw.length >= 24)
      return code[0] === "'" ? quote(raw) : /^[\w-]+$/.test(raw) ? code : `encodeURIComponent(${code})`
    }
    const parts = pathname.split('/')
    const path = parts
      .slice(1)
      .flatMap((part, nth) => ["'/'", format(part, { name: parts[nth]!, prefix: `/${parts[nth]}/` })])
    const query = [...searchParams].flatMap(([name, value], nth) => [
      quote(`${nth === 0 ? '?' : '&'}${encodeURIComponent(name)}=`),
      format(encodeURIComponent(value), { name }),
    ])
    return joinCode([...path, ...query])
  }

  private formatBody(exchange: Exchange, scope: Scope): string {
    const { body } = exchange
    const format = (value: unknown, name: string): string => {
      if (Array.isArray(value)) return `[${value.map((item) => format(item, name)).join(', ')}]`
      const inner = typeof value === 'string' && /^[[{]/.test(value) && parseJson(value)
      if (inner) return `JSON.stringify(${format(inner, name)})`
      if (typeof value === 'string' || typeof value === 'number')
        return this.formatValue(value, { name }, exchange, scope)
      if (typeof value !== 'object' || value === null) return `${value}`
      return formatObject(
        Object.entries(value).map(([field, part]) => [
          field,
          format(
            part,
            isSecretField(name) ? name : field === 'value' ? `${fieldsOf(value).name ?? fieldsOf(value).key}` : field,
          ),
        ]),
      )
    }
    if (body === undefined) return 'undefined'
    if ('json' in body) return format(body.json, '')
    // Nothing tells where such a body has its secrets.
    if ('type' in body) return `new Blob(['write the body here'], { type: ${quote(body.type)} })`
    const fields = body.form.map(([name, value]) => [name, format(value, name)] as const)
    const list = `[${fields.map(([name, code]) => `[${quote(name)}, ${code}]`).join(', ')}]`
    const create = body.isMultipart ? 'multipart' : 'new URLSearchParams'
    return `${create}(${new Map(fields).size < fields.length ? list : formatObject(fields)})`
  }

  /** @param mayBeKey whether a random text of unknown origin is a secret here, whatever its name */
  private formatValue(
    value: string | number,
    place: Place,
    exchange: Exchange,
    scope: Scope,
    mayBeKey = false,
  ): string {
    const text = `${value}`
    const cookies = (new Map(exchange.headers).get('cookie') ?? '').split('; ').map((pair) => pair.split(/=(.*)/))
    const [cookie] = cookies.find(([, one = '']) => isDistinctive(text) && decode(one) === text) ?? []
    const origin = findOrigin(text, place, this.exchanges.slice(0, this.exchanges.indexOf(exchange)))
    const hasSecret = (whole: string) =>
      [...this.secrets.keys()].some((one) => one.length >= MIN_SECRET_LENGTH && whole.includes(one))
    if (origin && !hasSecret(origin.access)) {
      const code = this.refer(origin.exchange, scope) + origin.access
      return typeof value === origin.type || place.prefix
        ? code
        : `${typeof value === 'number' ? 'Number' : 'String'}(${code})`
    }
    if (cookie) {
      const page = this.exchanges
        .slice(0, this.exchanges.indexOf(exchange))
        .findLast((one) => one.isPage && !isWrite(one))
      if (page) this.refer(page, scope)
      return `app.cookie(${quote(cookie)})`
    }
    const isNamed = place.prefix === undefined && isSecretField(place.name) && text !== ''
    const isKey =
      (mayBeKey && isDistinctive(text) && !/idempotency|request-id|version/.test(place.name)) ||
      containsSecret(text) ||
      hasSecret(text)
    if (!this.secrets.has(text) && (isNamed || isKey)) {
      const stem = `VISIT_${place.name.match(/[a-z]+/gi)?.at(-1) ?? ''}_SECRET`
        .toUpperCase()
        .replace('PASSWORD_SECRET', 'PASSWORD')
      this.secrets.set(text, findFreeName(stem, this.secrets.values()))
    }
    if (isNamed || isKey) return `${typeof value === 'number' ? '+' : ''}secret('${this.secrets.get(text)}')`
    return typeof value === 'number' ? text : quote(text)
  }

  /** Returns the variable that has the answer of an exchange. */
  private refer(source: Exchange, scope: Scope): string {
    if (source.isPage && !isWrite(source)) {
      const load = this.formatCall(source, scope)
      return scope.pages.getOrInsertComputed(load, () => findFreeName('page', scope.pages.values()))
    }
    this.steps.add(source)
    scope.steps.add(this.name(source))
    return this.name(source)
  }
}

const findFreeName = (stem: string, taken: Iterable<string>): string => {
  const count = [...taken].filter((name) => name.replace(/\d+$/, '') === stem).length
  return count === 0 ? stem : `${stem}${count + 1}`
}

/** Whether the user has opened a page only in order to send it. It shows no effect then. */
const isForm = (page: Exchange, all: readonly Exchange[]): boolean => {
  const [before, after] = [-1, 1].map((step) => all[all.indexOf(page) + step])
  return page.isPage && after !== undefined && isWrite(after) && !isWrite(before!)
}

export const writeVisit = (exchanges: readonly Exchange[]): VisitCode => {
  const writer = new VisitWriter(exchanges)
  const later = exchanges.slice(exchanges.findIndex(isWrite)).filter((one) => !isWrite(one) && !isForm(one, exchanges))
  const reads = later.filter((one) => one === later.findLast(({ url }) => url.href === one.url.href)).slice(-MAX_READS)
  const format = (some: Iterable<Exchange>, isRead = false) =>
    Array.from(some, (one) => writer.formatFunction(one, isRead))
  // This first pass finds all steps, and the secrets that an earlier request has under a harmless name.
  format(reads, true)
  format(writer.steps)
  const { host, origin } = exchanges[0]!.url
  const fields = [
    '  // The application sees the address that the browser has used.',
    `  headers: { host: ${quote(host)}, origin: ${quote(origin)} },`,
    '  visit: {',
    ...format(exchanges.filter((one) => writer.steps.has(one))),
    '  },',
    '  reads: {',
    ...(reads.length > 0 ? format(reads, true) : ["    home: (app) => readPage(app, '/'),"]),
    '  },',
  ].join('\n')
  const helpers = Object.entries(HELPERS).flatMap(([name, code]) => (fields.includes(`${name}(`) ? `${code}\n\n` : []))
  return { helpers: helpers.join(''), fields, variables: [...writer.secrets.values()] }
}
