/** The arrows of a sequence diagram. Each row draws its own part of it, so that its text can wrap. */
import './sequence.css'
import { isClient } from '../../message-lines.ts'
import { printableLine } from '../../text.ts'
import { shorten } from '../canvas.ts'

export const CLIENTS = 'clients'
export const columnOf = (name: string): string => (isClient(name) ? CLIENTS : name)

interface Columns {
  readonly columns: readonly string[]
}

/** The width of a column, px. */
const widthOf = (columns: readonly string[]): number => Math.max(14, Math.min(28, 140 / columns.length))
/** The width of a character of a column's name, px. */
const CHARACTER = 6
const xOf = (columns: readonly string[], name: string): number =>
  (columns.indexOf(columnOf(name)) + 0.5) * widthOf(columns)

/** The names stand on two lines in turn, so each has the room of two columns. */
export const Heads = ({ columns }: Columns) => (
  <div class="message heads">
    <span />
    <svg width={columns.length * widthOf(columns)} aria-hidden="true">
      {columns.map((name, nth) => (
        <text key={name} x={xOf(columns, name)} y={nth % 2 === 0 ? 10 : 20}>
          {shorten(printableLine(name, 40), Math.floor((2 * widthOf(columns)) / CHARACTER))}
        </text>
      ))}
    </svg>
  </div>
)

interface ArrowProps extends Columns {
  readonly from: string
  /** Undefined for an event within a node. */
  readonly to: string | undefined
  readonly isLost: boolean
  readonly isAnswered?: boolean
}

export const Arrow = ({ columns, from, to, isLost, isAnswered }: ArrowProps) => {
  const [start, end] = [xOf(columns, from), xOf(columns, to ?? from)]
  const back = end < start ? 7 : -7
  const tip = (length: number): string => `l${length} -3v6l${-length} -3`
  const head = isLost ? 'm-4 -4l8 8m0 -8l-8 8' : tip(back)
  const y = isAnswered ? 6 : 9
  return (
    <svg width={columns.length * widthOf(columns)} aria-hidden="true">
      <path class="lifelines" d={columns.map((name) => `M${xOf(columns, name)} 0v999`).join('')} />
      <path d={to === undefined ? `M${start - 2} 7h4v4h-4z` : `M${start} ${y}H${end}${head}`} />
      {isAnswered ? <path class="answer" d={`M${end} 14H${start}${tip(-back)}`} /> : null}
    </svg>
  )
}
