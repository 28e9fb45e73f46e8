/**
 * Rejoins a storage node whose disk is empty. The node may have lost promises and records that it had acknowledged, so
 * it counts toward no quorum until every database has discarded its earlier acknowledgements and it has caught up with
 * every other storage node. Aurora instead replaces such a segment by a membership change (SIGMOD 2018, section 4),
 * while writes continue.
 */
import type { World } from '../../../harness/index.ts'
import type { QuorumCalls } from '../shared/quorum-calls.ts'
import { randomRequestId } from '../shared/world.ts'
import { type AnnulledRange, type EpochPromise, lastValidLsn, latestVolume, type SegmentStatus } from './volume.ts'

const INCARNATION = 'incarnation'
/** A joining node that has not caught up after this time surveys its peers again, ms. */
const RETRY_MS = 1000

export interface JoiningOptions {
  readonly databases: readonly string[]
  readonly peers: readonly string[]
  readonly scl: () => number
  readonly adopt: (survey: SegmentStatus & { readonly promised: EpochPromise }) => void
}

export class JoinProtocol {
  readonly incarnation: string
  isMember: boolean
  /** The LSN that this node must reach before it becomes a member. */
  private goal: number | undefined

  constructor(
    private readonly world: World,
    private readonly calls: QuorumCalls,
    private readonly options: JoiningOptions,
  ) {
    const kept = world.storage.get(INCARNATION) as string | undefined
    this.incarnation = kept ?? randomRequestId(world).toString(36)
    this.isMember = kept !== undefined
    if (this.isMember) return
    const { databases } = options
    calls.start({
      targets: databases,
      body: () => ({ type: 'reborn', incarnation: this.incarnation }),
      quorum: databases.length,
      done: () => this.surveyPeers(),
    })
  }

  /** Call this after the node receives records. The node becomes a member once it has reached the goal. */
  checkProgress(truncations: readonly AnnulledRange[]): void {
    if (this.goal === undefined || this.options.scl() < lastValidLsn(this.goal, truncations)) return
    this.goal = undefined
    this.world.storage.put(INCARNATION, this.incarnation)
    this.world.storage.sync(() => {
      this.isMember = true
      this.world.log('is a member')
    })
  }

  private surveyPeers(): void {
    const { peers, adopt } = this.options
    this.calls.start({
      targets: peers,
      body: () => ({ type: 'survey' }),
      quorum: peers.length,
      done: (replies) => {
        const surveys = [...replies.values()] as unknown as Parameters<typeof adopt>[0][]
        for (const survey of surveys) adopt(survey)
        const { truncations } = latestVolume(surveys)
        this.goal = Math.max(...surveys.map(({ scl }) => lastValidLsn(scl, truncations)))
        this.checkProgress(truncations)
        this.world.after(RETRY_MS, () => {
          if (this.goal !== undefined) this.surveyPeers()
        })
      },
    })
  }
}
