/** Text for terminals: wrapped lines and aligned columns. Wide characters take two columns. */
import { createRequire } from 'node:module';
import chalk from 'chalk';
const require = createRequire(import.meta.url);
/** Matches text that has only single-width characters. Such text avoids the Unicode width libraries, which are slow to load. */
const NARROW = /^[ -~…→←×µ–—]*$/;
const stringWidth = (text) => NARROW.test(text)
    ? text.length
    : require('string-width').default(text);
/** Breaks text into lines of at most `width` columns at spaces; longer words stay whole. */
export const wrap = (text, width) => {
    if (!NARROW.test(text) || /^ | {2}| $/.test(text))
        return require('wrap-ansi').default(text, width).split('\n');
    const [first, ...words] = text.split(' ');
    const lines = [first];
    for (const word of words)
        if (lines.at(-1).length + 1 + word.length > width)
            lines.push(word);
        else
            lines[lines.length - 1] += ` ${word}`;
    return lines;
};
/** Joins the non-empty blocks with a blank line. */
export const joinBlocks = (blocks) => blocks
    .filter((block) => block.length > 0)
    .map((block) => block.join('\n'))
    .join('\n\n');
/** Columns are not truncated further once they are this narrow. */
const COLUMN_MIN = 6;
/**
 * Formats a table, indented by two spaces. Omits empty columns, then truncates the widest column until the table fits
 * `width`. The first `whole` columns are never truncated.
 */
export const textTable = (heads, rows, { width, whole = 0 }) => {
    const used = heads.flatMap((_, at) => (rows.some((row) => row[at] !== '') ? [at] : []));
    const widths = used.map((at) => Math.max(...[heads, ...rows].map((row) => stringWidth(row[at]))));
    const spare = () => width - 2 - widths.reduce((sum, one) => sum + one + 2, 0);
    while (spare() < 0) {
        const cuttable = widths.map((one, place) => (used[place] < whole ? 0 : one));
        const widest = cuttable.indexOf(Math.max(...cuttable));
        if (cuttable[widest] <= COLUMN_MIN)
            break;
        widths[widest] = widths[widest] - Math.min(-spare(), Math.max(1, widths[widest] >> 3));
    }
    const row = (cells) => `  ${used.map((at, column) => padded(cells[at], widths[column])).join('  ')}`.trimEnd();
    return [chalk.dim(row(heads)), ...rows.map(row)];
};
const padded = (text, width) => {
    if (stringWidth(text) <= width)
        return text + ' '.repeat(width - stringWidth(text));
    let part = '';
    for (const character of text) {
        if (stringWidth(part + character) > width - 1)
            break;
        part += character;
    }
    return padded(`${part}…`, width);
};
