/**
 * Named schedules: `--template NAME[:key=value,…]`. A template is data and a pure function. Its schedule is validated
 * like one from a file.
 */

import type { Schedule } from '../../../results/contracts/schedule.ts'
import { requirePlugIn } from '../../base/catalog.ts'
import { UsageError } from '../../base/errors.ts'
import { parseOptions } from '../../base/options.ts'
import type { OptionTexts } from '../../plugin/options.ts'
import type { Random } from '../../plugin/random.ts'
import type { Template } from '../../plugin/template.ts'
import type { Topology } from '../../plugin/topology.ts'
import { checkSchedule, type ScheduleContext } from './check.ts'

export interface TemplateRequest extends ScheduleContext {
  /** `NAME` or `NAME:key=value,…`. */
  readonly asked: string
  readonly templates: ReadonlyMap<string, Template>
  readonly random: Random
}

/** The schedule of a template. @throws UsageError for an unknown template or parameter, or a value out of range */
export const expandTemplate = (request: TemplateRequest): Schedule => {
  const { asked, templates, topology, random } = request
  const [name = '', ...rest] = asked.split(':')
  const template = requirePlugIn('template', templates, name)
  const given = splitParameters(rest.join(':'))
  const values = parseOptions(template.parameters, given, `--template ${name}:`)
  checkTopology(name, template, topology)
  const source = `--template ${asked}`
  return checkSchedule(source, template.schedule(values, { topology, random }), request)
}

/** Splits `key=value,…`. A key without a value gets an empty text, which no parameter allows. */
const splitParameters = (text: string): OptionTexts => {
  const pairs = text.split(',').filter((pair) => pair !== '')
  return Object.fromEntries(
    pairs.map((pair) => {
      const [key, ...value] = pair.split('=')
      return [key, value.join('=')]
    }),
  )
}

const checkTopology = (
  name: string,
  { needs }: Template,
  { members, hasPrimaries, canInferLeader, hasMembership }: Topology,
): void => {
  if (members.length < (needs.nodes ?? 1))
    throw new UsageError(
      `--template ${name}: needs at least ${needs.nodes} nodes, but the cluster has ${members.length} (--nodes)`,
    )
  if (needs.primaries === true && !hasPrimaries && !canInferLeader)
    throw new UsageError(`--template ${name}: needs a leader, but this system does not report its leader`)
  if (needs.membership === true && hasMembership !== true)
    throw new UsageError(`--template ${name}: needs membership changes, which the system does not support at run time`)
}
