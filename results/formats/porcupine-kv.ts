/**
 * Porcupine's key-value histories: one EDN map per line, such as `{:process 9, :type :invoke, :f :append, :key "0",
 * :value "x 9 0 y"}`. The invocation of a get has `:value nil`. Events have no times.
 */
import { edn } from './edn.ts'
import type { HistoryFormat } from './format.ts'

export const porcupineKv: HistoryFormat = {
  name: 'porcupine-kv',
  summary: "Porcupine's key-value histories: {:process …} lines with get, put and append",
  jepsen: false,
  recognises: (head) => /^\s*\{:process \d+, :type :\w+, :f :\S+, :key "/.test(head),
  read: edn.read,
}
