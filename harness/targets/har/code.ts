/** The pieces of JavaScript from which a visit is written. A recorded text never becomes code. */

export const quote = (text: string): string =>
  `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`

export const isIdentifier = (name: string): boolean => /^[a-z_$][\w$]*$/i.test(name) && name !== '__proto__'

export const formatObject = (fields: readonly (readonly [name: string, code: string])[]): string =>
  fields.length === 0
    ? '{}'
    : `{ ${fields.map(([name, code]) => `${isIdentifier(name) ? name : quote(name)}: ${code}`).join(', ')} }`

/** Joins texts and expressions. A text begins with a quote. */
export const joinCode = (parts: readonly string[]): string => {
  if (parts.every((part) => part[0] === "'")) return `'${parts.map((part) => part.slice(1, -1)).join('')}'`
  return `\`${parts.map((part) => (part[0] === "'" ? part.slice(1, -1).replaceAll(/[`$]/g, '\\$&') : `\${${part}}`)).join('')}\``
}

/** The name may become that of a file, so its case does not count. */
export const findFreeName = (stem: string, names: Iterable<string>): string => {
  const taken = new Set(Array.from(names, (name) => name.toLowerCase()))
  for (let nth = 1; ; nth++) {
    const name = nth === 1 ? stem : `${stem}${nth}`
    if (!taken.has(name.toLowerCase())) return name
  }
}

const HELPERS = {
  secret: `// The recording had secrets. They come from the environment.
const secret = (name) => {
  if (process.env[name] === undefined) throw new ReferenceError(\`set the variable \${name}\`)
  return process.env[name]
}`,
  basicAuth: `const basicAuth = (user, password) => \`Basic \${Buffer.from(\`\${user}:\${password}\`).toString('base64')}\``,
  multipart: `const multipart = (fields, files = {}) => {
  const form = new FormData()
  for (const [name, value] of [...new URLSearchParams(fields), ...Object.entries(files)]) form.append(name, value)
  return form
}`,
  readPage: `// Returns the text of a page. The first request takes away messages that are shown only once.
const readPage = async (app, path) => {
  await app.get(path)
  return (await app.get(path))?.replace(/<(script|style)\\b.*?<\\/\\1>|<[^>]*>/gs, ' ').replace(/\\s+/g, ' ')
}`,
  throwErrors: `// GraphQL reports errors with the status 200.
const throwErrors = (answer) => {
  if (answer?.errors?.length) throw new Error(answer.errors[0].message)
  return answer
}`,
}

/** The declarations that some code needs before it. */
export const formatHelpers = (code: string): string =>
  Object.entries(HELPERS)
    .flatMap(([name, helper]) => (new RegExp(`\\b${name}[()]`).test(code) ? `${helper}\n\n` : []))
    .join('')
