/** For tests: an in-memory watch server, either correct or with a bug seen in a real system. */
import type { WatchCall, WatchedChange, WatchNotice } from '../../harness/index.ts'
import type { SimulatedResponse } from '../../harness/run/simulate-calls.ts'

export type WatchBug =
  'rewinds' | 'ignores-future' | 'forgets-deletes' | 'goes-silent' | 'early-progress' | 'stale-reads' | 'drops'

export class WatchServer {
  private readonly log: (readonly [revision: number, changes: readonly WatchedChange[]])[] = []
  private readonly keys = new Set<string>()
  private revision = 1
  private compacted = 0
  /** The open watch of each client. `next` is the next revision to report. */
  private readonly watches = new Map<number, { start: number; next: number; calls: number }>()

  constructor(private readonly bug?: WatchBug) {}

  readonly invoke = (call: WatchCall, client: number): SimulatedResponse<WatchCall> => {
    switch (call.f) {
      case 'write': {
        const changes = call.value.changes.filter(([key, to]) => to !== null || this.keys.has(key))
        for (const [key, to] of changes) this.keys[to === null ? 'delete' : 'add'](key)
        if (changes.length === 0) return { afterMs: 1, value: { changes } }
        this.log.push([++this.revision, changes])
        return { afterMs: 1, value: { changes, revision: this.revision } }
      }
      case 'read':
        return { afterMs: 1, value: this.bug === 'stale-reads' ? 1 : this.revision }
      case 'compact':
        this.compacted = call.value
        return { afterMs: 1 }
      case 'load':
        this.revision += 100
        return { afterMs: call.value }
      case 'watch':
        return { afterMs: call.value.forMs, value: this.watch(call.value, client) }
    }
  }

  private watch(request: (WatchCall & { f: 'watch' })['value'], client: number) {
    const { bug, compacted } = this
    if (request.from !== undefined) {
      const start = request.from ?? this.revision + 1
      this.watches.set(client, { start, next: start, calls: 0 })
    }
    const watch = this.watches.get(client)!
    const from = watch.next
    if (from < compacted) return { ...request, from, notices: [], compacted }
    const isFifthCall = ++watch.calls === 5
    const isSilent = bug === 'goes-silent' && watch.calls > 1
    const start =
      (bug === 'rewinds' && isFifthCall) || (bug === 'ignores-future' && from > this.revision + 1) ? compacted : from
    const notices: WatchNotice[] = this.log
      .filter(([revision]) => revision >= start && !isSilent)
      .filter(([revision]) => bug !== 'drops' || revision % 7 !== 0)
      .map(([revision, changes]) => [
        revision,
        bug === 'forgets-deletes' && revision === compacted ? changes.filter(([, to]) => to !== null) : changes,
      ])
    const last = notices.at(-1)?.[0] ?? 0
    watch.next = Math.max(from, last + 1)
    if (request.progress) notices.splice(bug === 'early-progress' ? 0 : notices.length, 0, [last])
    return { ...request, start: watch.start, from, notices }
  }
}
