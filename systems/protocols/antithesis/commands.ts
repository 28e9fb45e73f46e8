/** Runs the commands of a test template inside their containers. It needs only `sh` and a few POSIX tools there. */
import {
  type Cluster,
  type CommandResult,
  DefiniteError,
  fieldsOf,
  type TemplateCommand,
  UsageError,
} from '../../../harness/index.ts'

const TEMPLATES = '/opt/antithesis/test/v1'
const OUTPUT_BYTES = 2000

/** Prints the executables of all templates. */
const LIST = `for file in ${TEMPLATES}/*/*; do if [ -f "$file" ] && [ -x "$file" ]; then echo "$file"; fi; done`

/**
 * Arguments: a folder, the seed, the command, and `quiet` if there are no faults. Each command gets its own files for
 * records, because most SDKs empty theirs when they start. Prints the exit code, whether to judge it, and the end of
 * the output. `dd` appends a file with one write, so the records of two commands do not mix.
 */
const RUN = `
collect() { if [ -s "$1" ]; then dd if="$1" bs=16777216 2>/dev/null >>"$ANTITHESIS_SDK_LOCAL_OUTPUT"; fi; }
mkdir "$1" || exit
ANTITHESIS_OUTPUT_DIR="$1" ANTITHESIS_SDK_LOCAL_OUTPUT="$1/local.jsonl" SCHISM_RANDOM_SEED="$2" \\
  $(command -v setsid) "$3" >"$1/output" 2>&1 </dev/null &
echo $! >"$1/pid"
wait $!
echo $?
if [ -e "$1/stops-faults" ] && [ "$4" != quiet ]; then echo unjudged
else echo judged; collect "$1/local.jsonl"; collect "$1/sdk.jsonl"; fi
tail -c ${OUTPUT_BYTES} "$1/output"
rm -rf "$1"`

const KILL = 'read pid <"$1/pid" && { kill -s KILL -- "-$pid" || kill -s KILL "$pid"; }'

/**
 * Without a shell, only the error for executing the folder of templates tells whether it exists.
 * @throws UsageError if it does, because its commands could neither run nor fail
 */
const refuseWithoutShell = async (cluster: Cluster, node: string): Promise<string> => {
  const error = await cluster.exec(node, [TEMPLATES]).catch((thrown: unknown) => thrown)
  if (!/permission denied|is a directory/i.test(String(fieldsOf(error).message))) return ''
  throw new UsageError(`--client antithesis: ${node} has ${TEMPLATES}, but no sh; expected an image with sh`)
}

/** Lists the executables in all containers, each with its template. A container that has ended has none. */
export const listExecutables = async (cluster: Cluster, nodes: readonly string[]) => {
  const outputs = await Promise.all(
    nodes.map((node) => cluster.exec(node, ['sh', '-c', LIST]).catch(() => refuseWithoutShell(cluster, node))),
  )
  return nodes.flatMap((node, at) =>
    outputs[at]!.split('\n')
      .filter((line) => line.startsWith(TEMPLATES))
      .map((path) => {
        const [template = '', name = ''] = path.split('/').slice(-2)
        return [template, { node, name }] as const
      }),
  )
}

export interface CommandRequest extends TemplateCommand {
  readonly template: string
  readonly seed: number
  /** Whether no fault can be active. */
  readonly isQuiet: boolean
}

/** What the engine and the supervisor say if a container cannot start a command. */
const NEVER_STARTED = /\bis (paused|not running|restarting)\b|in a paused (state|container)/

let started = 0

/** Runs a command to its end. If the signal aborts, it is killed with its children. @throws if its container ends */
export const runCommand = async (
  cluster: Cluster,
  { node, name, template, seed, isQuiet }: CommandRequest,
  signal: AbortSignal,
): Promise<CommandResult> => {
  const folder = `/tmp/schism-command-${++started}`
  const kill = (): void => void cluster.exec(node, ['sh', '-c', KILL, 'sh', folder]).catch(() => {})
  const words = [folder, String(seed), `${TEMPLATES}/${template}/${name}`, isQuiet ? 'quiet' : '']
  signal.addEventListener('abort', kill)
  try {
    const printed = await cluster.exec(node, ['sh', '-c', RUN, 'sh', ...words])
    const [code = '', mark, ...output] = printed.split('\n')
    if (!/^\d+$/.test(code)) throw new Error('it printed no exit code')
    const result = { exitCode: Number(code), output: output.join('\n').trim() }
    return mark === 'unjudged' ? { ...result, stopsFaults: true } : result
  } catch (cause) {
    const reason = String(fieldsOf(cause).message).replace(/^.*ended with/s, 'its shell ended with')
    if (NEVER_STARTED.test(reason)) throw new DefiniteError(`${name} did not start, because ${node} is paused or down`)
    throw new Error(`${name} did not run to its end on ${node}: ${reason}`)
  } finally {
    signal.removeEventListener('abort', kill)
  }
}
