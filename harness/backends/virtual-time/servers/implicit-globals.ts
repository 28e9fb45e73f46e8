/**
 * The bundle of the clients is a module, and so in strict mode. An old driver may assign to a variable that it never
 * declares, which only works there if the global variable exists.
 */

import type { Plugin } from 'rolldown'
import { fieldsOf } from '../../../../checkers/core/js-values.ts'
import { collectErrorMessages } from '../../../base/errors.ts'

type Node = { readonly type?: string; readonly name?: string; readonly [field: string]: unknown }

const visit = (node: unknown, see: (node: Node) => void): void => {
  if (typeof node !== 'object' || node === null) return
  see(node as Node)
  for (const child of Object.values(node)) visit(child, see)
}

/** Lists the variables that a syntax tree assigns to, and declares in no scope. */
const listImplicitGlobals = (program: unknown): readonly string[] => {
  const assigned = new Set<string>()
  const declared = new Set(['exports', 'module'])
  visit(program, ({ type, left, id, params, param }) => {
    visit([id, params, param], ({ name }) => name !== undefined && declared.add(name))
    const { name } = fieldsOf(left)
    if (typeof name === 'string' && /^(AssignmentExpression|For(In|Of)Statement)$/.test(type!)) assigned.add(name)
  })
  return [...assigned].filter((name) => !declared.has(name))
}

export const implicitGlobals: Plugin = {
  name: 'implicit globals',
  transform: {
    filter: {
      id: /\/node_modules\/.*\.c?js$/,
      code: { exclude: /["']use strict["']|^(ex|im)port /m },
    },
    handler(code) {
      let names: readonly string[] = []
      // A file that does not parse as a module is left to the bundler.
      collectErrorMessages(() => (names = listImplicitGlobals(this.parse(code))))
      const declarations = names.map((name) => `globalThis.${name} ??= undefined;`).join('')
      return names.length === 0 ? null : declarations + code
    },
  },
}
