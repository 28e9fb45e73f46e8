/** What the decoders of SQL databases share. */

export const SECRET_COLUMN = /password|passwd|secret|_pass\b|authentication_string/i

/**
 * Finds the column of each parameter in `column = $1` and in `INSERT INTO t (column) VALUES ($1)`, by the parameter's
 * index.
 */
export const findParameterColumns = (sql: string): readonly (string | undefined)[] => {
  const columns: string[] = []
  for (const [, column, number] of sql.matchAll(/\b(\w+)["`]? ?= ?\$(\d{1,6})/g)) columns[Number(number) - 1] = column!
  const [, list = '', rows = ''] = /\(([^()]*)\) ?VALUES ?(.*)/i.exec(sql) ?? []
  const names = list.split(',')
  for (const row of rows.split(/\) ?, ?\(/))
    for (const [at, value] of row.split(',', names.length).entries()) {
      const [, number] = /\$(\d{1,6})/.exec(value) ?? []
      if (number !== undefined) columns[Number(number) - 1] = names[at]!
    }
  return columns
}

export const toLine = (sql = ''): string => sql.replaceAll(/\s+/g, ' ').trim()
