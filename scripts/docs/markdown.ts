/** Markdown formatting for the generated documentation. */

/** Formats a Markdown table, and returns its lines. */
export const formatTable = (
  headings: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): readonly string[] => [headings, headings.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`)
