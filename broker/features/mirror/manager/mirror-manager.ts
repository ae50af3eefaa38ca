// The manager of one mirror. It is replaced whenever the mirror's manager epoch, state, source or settings change, so
// no result that it returns rests on an earlier definition.

import type { BackgroundTask } from '../../../../src/lib/base/background-task.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { MirrorImage } from '../../../../src/lib/metadata/mirror.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { compare, type Comparison } from '../compare/comparison.ts'
import type { Sides } from '../compare/difference.ts'
import { GroupCopier } from '../groups/group-copier.ts'
import type { GroupReport } from '../groups/group-report.ts'
import { SchemaFollower } from '../schemas/schema-follower.ts'
import type { AclSync } from './acl-sync.ts'
import { findHidden, readReplicaSizes } from './hidden-names.ts'
import type { ManagedMirror, MirrorDependencies } from './managed-mirror.ts'
import { QuietWatch } from './quiet-watch.ts'
import { createPacedTask } from './paced-task.ts'
import { selectTopics } from './topic-selection.ts'
import { TopicSync, type TopicRound } from './topic-sync.ts'

const TOPIC_PAUSE_MS = 5_000
const GROUP_PAUSE_MS = 1_000
/** The source logs each request that it denies, so the search for hidden names is not repeated sooner. */
const HIDDEN_INTERVAL_MS = 30_000

export class MirrorManager implements ManagedMirror {
  readonly deps: MirrorDependencies
  readonly source: KafkaSource
  readonly topics: TopicSync
  /** Undefined if the mirror is paused, or neither follows nor awaits a registry. */
  readonly schemas: SchemaFollower | undefined
  /** The latest round that found all groups, and its start on the monotonic clock. */
  lastGroups: { readonly report: GroupReport; readonly atMs: number } | undefined
  readonly quiet = new QuietWatch()
  /** The number of problems that the latest rounds have left. */
  readonly problemCounts = { topics: 0, groups: 0 }
  readonly #initial: MirrorImage
  readonly #copier: GroupCopier
  readonly #topicRounds: BackgroundTask<TopicRound>
  readonly #groupRounds: BackgroundTask<GroupReport>
  readonly #quietRounds: BackgroundTask
  readonly #comparisons: BackgroundTask<Comparison>
  readonly #closing = new AbortController()
  /** The groups that have offsets in the copies. */
  #groupTopics = new Map<string, readonly string[]>()
  #hidden: { readonly atMs: number; readonly warnings: Promise<MirrorProblem[]> } | undefined
  /** What the next comparison for a status covers. */
  #sides: Sides | undefined
  #loggedProblem: string | undefined

  constructor(deps: MirrorDependencies, mirror: MirrorImage, acls: AclSync) {
    this.deps = deps
    this.#initial = mirror
    this.source = deps.openSource(mirror)
    this.topics = new TopicSync(this, acls)
    this.#copier = new GroupCopier(deps, mirror.name, mirror.manager.epoch)
    const boundary = new ErrorBoundary(deps, { task: 'mirror manager', mirror: mirror.name })
    this.#topicRounds = createPacedTask(deps.clock, boundary, TOPIC_PAUSE_MS, () => this.#syncTopics())
    this.#groupRounds = createPacedTask(deps.clock, boundary, GROUP_PAUSE_MS, () => this.#copyGroups())
    this.#quietRounds = createPacedTask(deps.clock, boundary, TOPIC_PAUSE_MS, async () => {
      if (this.isCurrent) await this.quiet.sample(this, this.topics.catalog)
    })
    this.#comparisons = createPacedTask(deps.clock, boundary, 0, () => compare(this.#sides!))
    if (mirror.state !== 'active') return
    this.#quietRounds.startNow()
    this.#topicRounds.startNow()
    this.#groupRounds.startNow()
    if (mirror.registry !== undefined || mirror.awaitsSchemas === true)
      this.schemas = new SchemaFollower(this, boundary)
  }

  get isCurrent(): boolean {
    const { manager, name, settings, sourceVersion, state } = this.#initial
    const now = this.deps.image().mirrors.get(name)
    return (
      !this.#closing.signal.aborted &&
      now?.manager.brokerId === manager.brokerId &&
      now.manager.epoch === manager.epoch &&
      now.state === state &&
      now.sourceVersion === sourceVersion &&
      (now.settings === settings || JSON.stringify(now.settings) === JSON.stringify(settings))
    )
  }

  mirror(): MirrorImage {
    const { name } = this.#initial
    if (!this.isCurrent) throw weirError('NOT_COORDINATOR', `mirror ${name} or its manager has changed`, 'retry')
    return this.deps.image().mirrors.get(name)!
  }

  /** Runs a round that reads the source after this call. */
  syncTopics(): Promise<TopicRound> {
    return this.#topicRounds.run()
  }

  /** Copies the offsets that groups have after this call, in the given topics or in all. */
  copyGroups(topics?: ReadonlySet<string>): Promise<GroupReport> {
    return topics === undefined ? this.#groupRounds.run() : this.#copyGroups(topics)
  }

  /** Compares the whole mirror after this call. Concurrent status requests share a comparison, which bounds the load. */
  compareShared(sides: Sides): Promise<Comparison> {
    this.#sides = sides
    return this.#comparisons.run()
  }

  /** Resolves with warnings about the topics and groups that the source hides. */
  findHidden(): Promise<MirrorProblem[]> {
    const { source } = this
    const { catalog } = this.topics
    const mirror = this.mirror()
    const atMs = this.deps.clock.monotonicMs()
    if (catalog === undefined) return Promise.resolve([])
    if (this.#hidden === undefined || atMs - this.#hidden.atMs >= HIDDEN_INTERVAL_MS) {
      const warnings = readReplicaSizes(source, catalog).then((sizes) => findHidden(source, mirror, catalog, sizes))
      this.#hidden = { atMs, warnings }
    }
    return this.#hidden.warnings
  }

  close(): void {
    this.#closing.abort()
    this.#topicRounds.stop()
    this.#groupRounds.stop()
    this.#quietRounds.stop()
    this.schemas?.close()
    this.source.close()
  }

  async #syncTopics(): Promise<TopicRound> {
    const round = await this.topics.run(this.#groupTopics)
    if (!this.isCurrent || this.#initial.state === 'paused') return round
    const uncopied = selectTopics(this.deps.image(), this.mirror(), round.catalog).filter(({ copy }) => !copy)
    const problems = [...round.problems, ...uncopied.flatMap(({ obstacle }) => obstacle ?? [])]
    const reason = problems[0]?.message
    if (reason !== undefined && reason !== this.#loggedProblem) {
      const fields = { mirror: this.#initial.name, problems: problems.length, reason }
      this.deps.logger.warn('mirror cannot follow its source completely, retrying', fields)
    }
    this.#loggedProblem = reason
    this.problemCounts.topics = problems.length
    return round
  }

  async #copyGroups(topics?: ReadonlySet<string>): Promise<GroupReport> {
    const atMs = this.deps.clock.monotonicMs()
    const report = await this.#copier.copy(this.source, { ...(topics && { topics }), signal: this.#closing.signal })
    this.problemCounts.groups = report.groups.filter(({ state }) => state === 'failed').length + (report.fault ? 1 : 0)
    if (topics === undefined && report.fault === undefined) {
      this.lastGroups = { report, atMs }
      this.#groupTopics = new Map()
    }
    for (const { group, topics: used } of report.groups) {
      if (used.length > 0)
        this.#groupTopics.set(group, [...new Set([...used, ...(this.#groupTopics.get(group) ?? [])])])
    }
    return report
  }
}
