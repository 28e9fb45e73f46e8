/**
 * Gives a container the files and variables that programs find at Antithesis. `systems/protocols/antithesis/` uses
 * them.
 */
import { posix } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { RunParameters } from '../../../results/contracts/run-parameters.ts'
import { EMPTY_SDK_FILE, TEMPLATE_SDK_FILE } from '../../backends/shared/assertions/sdk-records.ts'
import { SDK_VARIABLE } from '../../backends/shared/node/sdk-writer.ts'
import type { NodeSpec } from '../../plugin/container.ts'
import { VOIDSTAR } from './voidstar.ts'

const OUTPUT_FOLDER = posix.dirname(TEMPLATE_SDK_FILE)
const STOP_FAULTS = `${OUTPUT_FOLDER}/stop-faults`

/** Antithesis runs only x86-64. Elsewhere, the SDKs write to the file in their variable, and draw unseeded numbers. */
export const hasSeededRandomness = process.arch === 'x64'

/** A command may run this long after the time limit, s. It is also the least time that a final check gets. */
const OVERTIME_S = 60

/**
 * Each call starts a process, and may take as long as the run. Antithesis does not kill containers unless a customer
 * asks for it.
 */
export const describeTemplateDefaults = ({ timeLimitS = 30 }: Partial<RunParameters>) =>
  ({
    timeLimitS,
    rate: 10,
    concurrency: 4,
    faults: ['partition', 'slow', 'pause'],
    operationTimeoutMs: Math.min(3_600_000, (timeLimitS + OVERTIME_S) * 1000),
  }) satisfies Partial<RunParameters>

export const withAntithesisFiles = (spec: NodeSpec): NodeSpec => {
  const { env, settings = {} } = spec
  if (settings.readOnly) return spec
  const file = (to: string, text: string | Buffer, mode: number) => ({
    ...EMPTY_SDK_FILE,
    to,
    text,
    mode,
  })
  const library = gunzipSync(Buffer.from(VOIDSTAR, 'base64'))
  const texts = [
    ...(settings.texts ?? []),
    file(TEMPLATE_SDK_FILE, '', 0o666),
    // A container cannot end schism's faults. So this only leaves a mark, and the command's result is then not judged.
    file(STOP_FAULTS, '#!/bin/sh\ntouch "$ANTITHESIS_OUTPUT_DIR/stops-faults" || true\n', 0o755),
    ...(hasSeededRandomness ? [file('/usr/lib/libvoidstar.so', library, 0o755)] : []),
  ]
  const variables = {
    [SDK_VARIABLE]: TEMPLATE_SDK_FILE,
    ANTITHESIS_OUTPUT_DIR: OUTPUT_FOLDER,
    ANTITHESIS_STOP_FAULTS: STOP_FAULTS,
  }
  return { ...spec, env: { ...env, ...variables }, settings: { ...settings, texts } }
}
