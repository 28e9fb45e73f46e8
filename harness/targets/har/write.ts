/** Writes the setup, the steps and the reads of a visit from recorded requests. */
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import { containsSecret, isSecretField } from '../../base/secret-rule.ts'
import { findFreeName, formatHelpers, formatObject, joinCode, quote } from './code.ts'
import { findOrigin, isDistinctive, type Place } from './origins.ts'
import { decode, type Exchange, isGraphQl, isWrite, listCookies, parseJson } from './read.ts'
import { listVariables, makeUpSecret, SecretVariables } from './secrets.ts'

export interface VisitCode {
  /** The declarations before the test, and its fields. */
  readonly helpers: string
  readonly fields: string
  /** The environment variables that stand for the secrets. */
  readonly variables: readonly string[]
}

export interface WriterOptions {
  /** The origin that a bare path goes to. */
  readonly site: string
  /** The requests in which a later one may find its IDs and tokens, in their order. Each write is a step. */
  readonly exchanges: readonly Exchange[]
  /** Those of them that come before the steps. */
  readonly setup?: readonly Exchange[]
  /** Names the user whose cookies a request has. Undefined for the first user. */
  findUser?(exchange: Exchange): string | undefined
  /** Returns the code that stands for a secret. @param nth the number of other secrets so far */
  formatSecret(value: string, place: Place, exchange: Exchange, nth: number): string
}

const MAX_READS = 8
/** A shorter secret may equal a harmless value. */
const MIN_SECRET_LENGTH = 6
/** `fetch`, the cookies and the test's own `headers` stand in for these. */
const CLIENT_HEADERS =
  /^(:|sec-|accept-|if-|content-|upgrade-|(host|origin|referer|cookie|connection|user-agent|cache-control|pragma|priority|dnt|te|expect|keep-alive|transfer-encoding)$)/
/** Their values are random, and no secrets. */
const HARMLESS_NAMES = /request-id|version|trace|correlation/

const isOwnHeader = ([name, value]: Exchange['headers'][number]): boolean => {
  if (name === 'content-type') return value.includes('+json')
  if (name === 'if-none-match') return value === '*'
  return !CLIENT_HEADERS.test(name) && (name !== 'accept' || !/^(\*|text\/html)/.test(value))
}

/** Without a real password, the name may be the key, and the whole header stays one secret. */
const readBasicLogin = (header: string): Record<'username' | 'password', string> | undefined => {
  const [, encoded = ''] = /^Basic (\S+)$/i.exec(header) ?? []
  const [, username, password] = /^([^:]+):(.{4,})$/s.exec(Buffer.from(encoded, 'base64').toString()) ?? []
  return username && password && !/^(x-oauth-basic|api_token)$/.test(password) ? { username, password } : undefined
}

/** What one function needs. */
export interface Scope {
  readonly steps: Set<string>
  /** The pages that it loads itself, as for the token of a form. */
  readonly pages: Map<string, string>
  /** The requests from whose answers it takes values, and the values that it has of its own. */
  readonly sources: Set<Exchange>
  readonly own: { readonly value: string; readonly place: Place }[]
  readonly isSetup?: true
}

const openScope = (): Scope => ({ steps: new Set(), pages: new Map(), sources: new Set(), own: [] })

const isLoadedPage = (exchange: Exchange): boolean => exchange.isPage && !isWrite(exchange)

/** @example 'postTeamsMembers' */
export const nameExchange = ({ method, url, route = url.pathname }: Exchange): string => {
  const parts = route
    .replace(/^\w+ /, '')
    .split(/[/ ]/)
    .filter((part) => /^[a-z_.-]{1,24}$/i.test(part) && part !== 'api' && !isDistinctive(part))
  const words = parts.slice(-2).flatMap((part) => part.match(/[a-z]+/gi) ?? [])
  return method.toLowerCase() + (words.map((word) => word[0]!.toUpperCase() + word.slice(1)).join('') || 'Home')
}

export class VisitWriter {
  /** The writes, and the reads of JSON from which a later request takes a value. */
  private readonly steps: Set<Exchange>
  /** The code for each secret. */
  private readonly secrets = new Map<string, string>()
  private readonly names = new Map<Exchange, string>()

  /** @param readSteps reads that are steps in any case */
  constructor(
    private readonly options: WriterOptions,
    readSteps: readonly Exchange[] = [],
  ) {
    const { exchanges, setup = [] } = options
    this.steps = new Set([...exchanges.filter((one) => isWrite(one) && !setup.includes(one)), ...readSteps])
  }

  /** Returns what a request needs. */
  inspect(exchange: Exchange): Pick<Scope, 'sources' | 'own'> {
    const scope = openScope()
    this.formatCall(exchange, scope)
    return scope
  }

  /** Returns the lines of the fields `setup`, `visit` and `reads`. */
  formatFields(reads: readonly Exchange[]): readonly string[] {
    const format = (some: Iterable<Exchange>, isRead = false) =>
      Array.from(some, (one) => this.formatFunction(one, isRead))
    // This first pass finds all steps, and the secrets that an earlier request has under a harmless name.
    this.formatSetup(new Set())
    format(this.steps)
    format(reads, true)
    format(this.steps)
    const steps = this.options.exchanges.filter((one) => this.steps.has(one))
    return [
      ...this.formatSetup(new Set([...steps, ...reads].flatMap((one) => [...this.inspect(one).sources]))),
      '  visit: {',
      ...format(steps),
      '  },',
      '  reads: {',
      ...(reads.length > 0 ? format(reads, true) : ["    home: (app) => readPage(app, '/'),"]),
      '  },',
    ]
  }

  name(exchange: Exchange): string {
    return this.names.getOrInsertComputed(exchange, () => findFreeName(nameExchange(exchange), this.names.values()))
  }

  /** @param wanted the requests whose answers the steps and the reads need */
  private formatSetup(wanted: ReadonlySet<Exchange>): readonly string[] {
    const calls = (this.options.setup ?? []).filter((one) => !isLoadedPage(one))
    if (calls.length === 0) return []
    const used = new Set([...wanted, ...calls.flatMap((one) => [...this.inspect(one).sources])])
    const pageNames: string[] = []
    const lines = calls.flatMap((exchange) => {
      // A login changes the tokens of the pages, so each call loads its own. The names of the others are taken.
      const pages = new Map(pageNames.map((name) => [name, name]))
      const call = this.formatCall(exchange, { ...openScope(), pages, isSetup: true })
      const loads = [...pages].slice(pageNames.length)
      pageNames.push(...loads.map(([, name]) => name))
      const own = used.has(exchange) ? `const ${this.name(exchange)} = await ${call}` : `await ${call}`
      return [...loads.map(([load, name]) => `const ${name} = await ${load}`), own]
    })
    const results = calls.filter((one) => wanted.has(one)).map((one) => this.name(one))
    if (results.length > 0) lines.push(`return { ${results.join(', ')} }`)
    return ['  async setup(app) {', ...lines.map((line) => `    ${line}`), '  },']
  }

  private formatFunction(exchange: Exchange, isRead: boolean): string {
    const scope = openScope()
    const name = this.name(exchange)
    const call =
      exchange.isPage && !isWrite(exchange) && isRead
        ? `readPage(${this.formatApp(exchange)}, ${this.formatUrl(exchange, scope)})`
        : this.formatCall(exchange, scope)
    const parameters = scope.steps.size > 0 ? `(app, { ${[...scope.steps].join(', ')} })` : '(app)'
    if (scope.pages.size === 0) return `    ${name}: ${parameters} => ${call},`
    const pages = [...scope.pages].map(([load, page]) => `      const ${page} = await ${load}`)
    return [`    async ${name}${parameters} {`, ...pages, `      return ${call}`, '    },'].join('\n')
  }

  private formatApp(exchange: Exchange): string {
    const user = this.options.findUser?.(exchange)
    return user === undefined ? 'app' : `app.as(${quote(user)})`
  }

  private formatCall(exchange: Exchange, scope: Scope): string {
    const headers = exchange.headers.filter(isOwnHeader).map(([name, value]) => {
      const login = readBasicLogin(value)
      if (login) {
        const [user, password] = (['username', 'password'] as const).map((name) =>
          this.formatValue(login[name], { name, isHeader: true }, exchange, scope),
        )
        return [name, `basicAuth(${user}, ${password})`] as const
      }
      const [scheme = ''] = /^(Bearer|Basic|Token|JWT) /i.exec(value) ?? []
      const mayBeKey = name !== 'accept' && name !== 'content-type'
      const code = this.formatValue(value.slice(scheme.length), { name, isHeader: true }, exchange, scope, mayBeKey)
      return [name, scheme ? joinCode([quote(scheme), code]) : code] as const
    })
    const body = exchange.method !== 'GET' && (exchange.body || headers[0]) ? [this.formatBody(exchange, scope)] : []
    const all = [this.formatUrl(exchange, scope), ...body, ...(headers[0] ? [formatObject(headers)] : [])]
    const call = `${this.formatApp(exchange)}.${exchange.method.toLowerCase()}(${all.join(', ')})`
    return isGraphQl(exchange) ? `${call}.then(throwErrors)` : call
  }

  private formatUrl(exchange: Exchange, scope: Scope): string {
    const { origin, hostname, port, pathname, searchParams } = exchange.url
    const format = (raw: string, place: Place): string => {
      const value = decode(raw)
      // The author of the application has written the long parts of a route.
      const mayBeKey = raw.length >= 24 && !exchange.route?.split('/').includes(raw)
      const code = this.formatValue(value, place, exchange, scope, mayBeKey)
      if (code === quote(value)) return quote(raw)
      return /^[\w-]+$/.test(raw) ? code : `encodeURIComponent(${code})`
    }
    const parts = pathname.split('/')
    const path = parts
      .slice(1)
      .flatMap((part, nth) => ["'/'", format(part, { name: parts[nth]!, prefix: `/${parts[nth]}/` })])
    const query = [...searchParams].flatMap(([name, value], nth) => [
      quote(`${nth === 0 ? '?' : '&'}${encodeURIComponent(name)}=`),
      format(encodeURIComponent(value), { name }),
    ])
    return joinCode([quote(origin === this.options.site ? '' : `http://${hostname}:${port || 80}`), ...path, ...query])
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
    const form = new Map(fields).size < fields.length ? list : formatObject(fields)
    if (!body.isMultipart) return `new URLSearchParams(${form})`
    const files = (body.files ?? []).map(
      ({ field, name, type }) =>
        [field, `new File(['write the file here'], ${quote(name)}, { type: ${quote(type)} })`] as const,
    )
    return `multipart(${form}${files.length > 0 ? `, ${formatObject(files)}` : ''})`
  }

  /** @param mayBeKey whether a random text of unknown origin is a secret here, whatever its name */
  private formatValue(
    value: string | number,
    place: Place,
    exchange: Exchange,
    scope: Scope,
    mayBeKey = false,
  ): string {
    const { exchanges, findUser, formatSecret } = this.options
    const text = `${value}`
    const [cookie] = listCookies(exchange).find(([, one]) => isDistinctive(text) && decode(one) === text) ?? []
    const earlier = exchanges.includes(exchange) ? exchanges.slice(0, exchanges.indexOf(exchange)) : exchanges
    const origin = findOrigin(text, place, earlier)
    const hasSecret = (whole: string) =>
      this.secrets.keys().some((one) => one.length >= MIN_SECRET_LENGTH && whole.includes(one))
    if (origin && !hasSecret(origin.access)) {
      const code = this.refer(origin.exchange, scope) + origin.access
      return typeof value === origin.type || place.prefix
        ? code
        : `${typeof value === 'number' ? 'Number' : 'String'}(${code})`
    }
    if (cookie) {
      const maySet = (one: Exchange): boolean => one.isPage || one.newCookies.some(([name]) => name === cookie)
      const read = earlier.findLast((one) => !isWrite(one) && maySet(one) && findUser?.(one) === findUser?.(exchange))
      if (read) this.refer(read, scope)
      return `${this.formatApp(exchange)}.cookie(${quote(cookie)})`
    }
    scope.own.push({ value: text, place })
    const isNamed = place.prefix === undefined && isSecretField(place.name) && text !== ''
    const isKey =
      (mayBeKey && isDistinctive(text) && !HARMLESS_NAMES.test(place.name)) || containsSecret(text) || hasSecret(text)
    const isRandomKey = /idempoten/i.test(place.name) && isDistinctive(text)
    if (!isNamed && !isKey && !isRandomKey) return typeof value === 'number' ? text : quote(text)
    const { size } = this.secrets
    const code = this.secrets.getOrInsertComputed(text, () =>
      isRandomKey ? makeUpSecret(text, place.name, size) : formatSecret(text, place, exchange, size),
    )
    return typeof value === 'number' ? `+${code}` : code
  }

  /** Returns the variable that has the answer of an exchange. */
  private refer(source: Exchange, scope: Scope): string {
    scope.sources.add(source)
    if (isLoadedPage(source)) {
      const load = this.formatCall(source, scope)
      return scope.pages.getOrInsertComputed(load, () => findFreeName('page', scope.pages.values()))
    }
    if (this.options.setup?.includes(source)) return `${scope.isSetup ? '' : 'app.setup.'}${this.name(source)}`
    this.steps.add(source)
    scope.steps.add(this.name(source))
    return this.name(source)
  }
}

/** Whether the user has opened a page only in order to send it. It shows no effect then. */
const isForm = (page: Exchange, all: readonly Exchange[]): boolean => {
  const [before, after] = [-1, 1].map((step) => all[all.indexOf(page) + step])
  return page.isPage && after !== undefined && isWrite(after) && !isWrite(before!)
}

/** The lines that give all requests the headers of the recording, such as the address that its client has used. */
export const formatSharedHeaders = (headers: Exchange['headers']): readonly string[] => [
  '  // The application sees the address that was recorded.',
  `  headers: ${formatObject(headers.map(([name, value]) => [name, quote(value)]))},`,
]

export const toVisitCode = (lines: readonly string[]): VisitCode => {
  const fields = lines.join('\n')
  return { helpers: formatHelpers(fields), fields, variables: listVariables(fields) }
}

/** Writes all that a browser has recorded as one visit. */
export const writeVisit = (exchanges: readonly Exchange[]): VisitCode => {
  const { host, origin } = exchanges[0]!.url
  const variables = new SecretVariables()
  const writer = new VisitWriter({
    site: origin,
    exchanges,
    formatSecret: (value, { name }) => variables.format(value, name),
  })
  const later = exchanges.slice(exchanges.findIndex(isWrite)).filter((one) => !isWrite(one) && !isForm(one, exchanges))
  const reads = later.filter((one) => one === later.findLast(({ url }) => url.href === one.url.href)).slice(-MAX_READS)
  return toVisitCode([...formatSharedHeaders(Object.entries({ host, origin })), ...writer.formatFields(reads)])
}
