/** Markdown formatting for the generated documentation. */

/** The lines of a table in Markdown. */
export const formatTable = (
  headings: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): readonly string[] =>
  [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`)
