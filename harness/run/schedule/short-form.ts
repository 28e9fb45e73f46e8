/**
 * The short form of a fault: `FAULT[:KIND][:WHERE][:SETTING]…`, such as `slow:api-db:100ms`, `damage:bitflip:n1` or
 * `loss:percent=30`. `WHERE` is a target, a link `A-B`, or one direction of it, `A-to-B`. A setting without a name is
 * the fault's main one.
 */
import { isDeepStrictEqual } from 'node:util'
import { fieldsOf } from '../../../checkers/core/js-values.ts'
import type { Json } from '../../../checkers/shared/fault-events.ts'
import { type Catalog, requirePlugIn } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { random } from '../../base/random.ts'
import { formatDidYouMean } from '../../base/suggestion.ts'
import { CLIENTS } from '../../plugin/capabilities/traffic.ts'
import type { Fault, FaultPlace } from '../../plugin/fault.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkPlan, listKindNames, resolveFaultAlias } from './check.ts'
import { listEndpoints, unknownEndpoints } from './targets.ts'

type Fields = Readonly<Record<string, Json>>

/** A fault that the user has asked for. */
export interface FaultChoice {
  /** Its name in the catalog. */
  readonly name: string
  /** The place and the settings; empty if the user gave only the name. */
  readonly parts: readonly string[]
}

/**
 * Parses the names and short forms that a user has written. A family without a kind stands for all its kinds.
 * @throws UsageError for an unknown fault or kind
 */
export const parseFaults = (texts: readonly string[], faults: Catalog['faults']): readonly FaultChoice[] =>
  texts.flatMap((text) => {
    const [written = '', ...parts] = text.split(':')
    const name = resolveFaultAlias(written, faults)
    const [kind = '', ...rest] = parts
    if (faults.has(`${name}:${kind}`)) return [{ name: `${name}:${kind}`, parts: rest }]
    const kinds = listKindNames(name, faults)
    if (kinds.length === 0) requirePlugIn('fault', faults, name)
    if (faults.has(name)) return [{ name, parts }]
    if (parts.length > 0) throw new UsageError(`fault ${text}: unknown kind "${kind}"${formatDidYouMean(kind, kinds)}`)
    return kinds.map((one) => ({ name: `${name}:${one}`, parts }))
  })

export const formatFault = ({ name, parts }: FaultChoice): string => [name, ...parts].join(':')

const QUANTITY = /^(-?[\d.]+)(ms|s|%)?$/

const parseValue = (text: string): Json => {
  const [, digits, unit] = QUANTITY.exec(text) ?? []
  if (digits !== undefined) return Number(digits) * (unit === 's' ? 1000 : 1)
  return text === 'true' || text
}

/** A bare quantity sets the first field that has its unit. */
const findMainField = (text: string, example: Fields): string | undefined => {
  const unit = QUANTITY.exec(text)![2]
  const fits = (name: string): boolean =>
    unit === '%' ? name === 'percent' : (unit !== undefined) === /^ms$|Ms$/.test(name)
  return Object.keys(example).find((name) => name !== 'seed' && typeof example[name] === 'number' && fits(name))
}

/** Names may contain dashes, so every dash is tried as the middle of a link. */
const parsePlace = (text: string, topology: Topology, place: string): FaultPlace => {
  const isEnd = (name: string): boolean => name === CLIENTS || unknownEndpoints([name], topology).length === 0
  const isNode = topology.members.some(({ name, service }) => name === text && service !== text)
  if (isEnd(text) || !text.includes('-')) return { name: text, targets: isNode ? [text] : text }
  const links = [...text.matchAll(/-(to-)?/g)].map(({ 0: middle, 1: isOneWay, index }) => ({
    from: text.slice(0, index),
    to: text.slice(index + middle.length),
    isOneWay: isOneWay !== undefined,
  }))
  const link = links.find(({ from, to }) => isEnd(from) && isEnd(to))
  if (link !== undefined) return link
  const known = [...new Set(listEndpoints(topology).map(({ name, service = name }) => service))]
  const wrong = links.flatMap(({ from, to }) => (isEnd(from) ? [to] : isEnd(to) ? [from] : []))
  const name = wrong[0] ?? text
  throw new UsageError(`${place}: unknown node or service "${name}"${formatDidYouMean(name, known)}`)
}

const describePlace = (fault: Fault, where: FaultPlace, topology: Topology, place: string) => {
  if (fault.planAt !== undefined) return fault.planAt(where, topology)
  if ('targets' in where) return { targets: where.targets }
  throw new UsageError(`${place}: found a link, expected a node or a service`)
}

/**
 * Returns a fault whose plans have the place and the settings of a short form. Settings that are left out have their
 * defaults. A place that is left out, and settings without a default, are drawn as usual.
 * @throws UsageError that begins with the short form
 */
export const applyShortForm = (choice: FaultChoice, faults: Catalog['faults'], topology: Topology): Fault => {
  const { name } = choice
  const parts = [...choice.parts]
  const fault = requirePlugIn('fault', faults, name)
  if (parts.length === 0) return fault
  const place = `fault ${formatFault(choice)}`
  const example = fieldsOf(fault.plan(topology, random(0), 0)) as Fields
  const isPlace = !QUANTITY.test(parts[0]!) && !parts[0]!.includes('=')
  const where = isPlace && describePlace(fault, parsePlace(parts.shift()!, topology, place), topology, place)
  const settings = parts.map((part) => {
    const [, field = QUANTITY.test(part) ? findMainField(part, example) : undefined, value = ''] =
      /^(?:(\w+)=)?(.*)$/s.exec(part)!
    if (field !== undefined) return [field, parseValue(value)] as const
    const known = Object.keys(example).filter((one) => !PLACE_FIELDS.includes(one))
    const expected = known.length === 0 ? 'no setting' : `NAME=VALUE with ${known.join(' or ')}`
    throw new UsageError(
      `${place}: found "${part}", expected ${expected}${'ms' in example ? ', or a time such as 100ms' : ''}`,
    )
  })
  const plan: Fault['plan'] = (...draws) => {
    const drawn = Object.entries(fieldsOf(fault.plan(...draws)) as Fields)
    const isOfPlace = ([field]: readonly [string, Json]) => PLACE_FIELDS.includes(field)
    const given = {
      ...(where || Object.fromEntries(settings.some(isOfPlace) ? [] : drawn.filter(isOfPlace))),
      ...Object.fromEntries(settings),
    }
    const issues = fault.schema.safeParse(given).error?.issues ?? []
    const isUnion = issues.some(({ code }) => code === 'invalid_union')
    const missing = drawn.filter(([field]) => isUnion || issues.some(({ path }) => path[0] === field))
    const whole = { ...Object.fromEntries(missing), ...given }
    return checkPlan(place, { fault: name, plan: whole }, { faults, topology })
  }
  // Report a wrong form now, even if the schedule never uses it.
  plan(topology, random(0), 0)
  // A schedule may move a fault to the nodes of another one, but not away from the place that the user has named.
  const isInPlace = (planned: Json): boolean =>
    Object.entries(where || {}).every(([field, value]) => isDeepStrictEqual(fieldsOf(planned)[field], value))
  return {
    ...fault,
    plan,
    refuses: (planned, cluster) => (isInPlace(planned) ? fault.refuses?.(planned, cluster) : 'it has another place'),
  }
}

/** The fields by which the plans of built-in faults say where they act. */
const PLACE_FIELDS = ['targets', 'links', 'shape', 'from', 'to', 'way', 'left', 'right', 'middle']
