/** The folder with the recorded visits. schism only adds to it, so the user's edits stay. */
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, parse } from 'node:path'
import { withFileError } from '../../../results/store.ts'
import { findFreeName } from '../har/code.ts'
import { listVariables } from '../har/secrets.ts'

export const VISITS_FOLDER = 'schism-visits'
export const VISITS_INDEX = `${VISITS_FOLDER}/index.js`

const HEADER = `// The visits that "schism init -- COMMAND" has recorded, each with the routes that it covers.
// Recording again adds the routes that this file does not name. To drop a visit for good, put // before its line.
`

export interface NewVisit {
  /** Its name, if that is free. */
  readonly stem: string
  readonly text: string
  readonly routes: readonly string[]
}

export class VisitFiles {
  private readonly folder: string
  private readonly index: string

  constructor(project: string) {
    this.folder = join(project, VISITS_FOLDER)
    this.index = join(project, VISITS_INDEX)
  }

  /** The routes that the index names: true if a visit covers one, and false if the user has dropped it. */
  readRoutes(): ReadonlyMap<string, boolean> {
    const lines = [...this.read(this.index).matchAll(/^\s*(\/\/)?\s*export .*? \/\/ (.*?)\s*$/gm)]
    // Of two lines with the same route, the one that is in use counts.
    lines.sort(([, a = ''], [, b = '']) => b.length - a.length)
    return new Map(
      lines.flatMap(([, comment, routes]) => routes!.split('; ').map((route) => [route, !comment] as const)),
    )
  }

  readVariables(): readonly string[] {
    const texts = this.listFiles().flatMap((name) => (name.endsWith('.js') ? this.read(join(this.folder, name)) : []))
    return listVariables(texts.join('\n'))
  }

  /** Returns the names of the visits. */
  add(visits: readonly NewVisit[]): readonly string[] {
    const old = this.read(this.index)
    const taken = [...this.listFiles().map((name) => parse(name).name), ...(old.match(/(?<=\bas )\w+/g) ?? [])]
    return withFileError(VISITS_FOLDER, 'cannot be written', () => {
      mkdirSync(this.folder, { recursive: true })
      appendFileSync(this.index, old === '' ? HEADER : old.endsWith('\n') ? '' : '\n')
      return visits.map(({ stem, text, routes }) => {
        const name = findFreeName(stem, taken)
        taken.push(name)
        writeFileSync(join(this.folder, `${name}.js`), text, { flag: 'wx' })
        appendFileSync(this.index, `export { default as ${name} } from './${name}.js' // ${routes.join('; ')}\n`)
        return name
      })
    })
  }

  private listFiles(): readonly string[] {
    return existsSync(this.folder) ? withFileError(VISITS_FOLDER, 'cannot be read', () => readdirSync(this.folder)) : []
  }

  private read(file: string): string {
    return existsSync(file) ? withFileError(file, 'cannot be read', () => readFileSync(file, 'utf8')) : ''
  }
}
