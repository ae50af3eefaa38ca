// Deletes, flips and truncates one object of every kind in the bucket: under a running cluster, and after its loss.

import { listPoints } from '../../lib/archive/backup/point.ts'
import type { Bucket } from '../../lib/archive/bucket.ts'
import { sleep } from '../../lib/base/async.ts'
import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { groupByKey } from '../../lib/base/maps.ts'
import { ObjectStoreError } from '../../lib/ports.ts'
import { RECOVERY_MAX_MS } from '../polling.ts'
import {
  costOf,
  damagedBytes,
  DAMAGES,
  failed,
  hasRecords,
  judgeCost,
  kindOf,
  recordsIn,
  type DamageCase,
  type DamageName,
  type DamageOutcome,
  type ObjectDamage,
  type Piece
} from './damage-checks.ts'
import { DamageWorkload, isCommitted } from './damage-workload.ts'
import { restoreDamaged } from './damaged-restore.ts'
import { keysOf, readInventory, type Inventory } from './point-inventory.ts'
import { waitForPoint, type TrialContext } from './restore-trial.ts'

export const DAMAGE_BROKER_CONFIG = {
  'remote.upload.interval.ms': '200',
  'log.retention.check.interval.ms': '200',
  // The content of the bucket is verified once per retention period.
  'remote.backup.retention.ms': '1000',
  'remote.verify.requests.per.hour': '3600000'
}
const POLL_MS = 100

export interface MatrixOptions {
  readonly bucket: Bucket
  /** Runs `use` on a new cluster that writes to `url`, and then destroys that cluster. */
  readonly withCluster: <T>(brokers: number, url: string, use: (context: TrialContext) => Promise<T>) => Promise<T>
  readonly onCase: (result: DamageCase) => void
}

interface DamagePlan {
  readonly kinds: readonly string[]
  readonly damage: DamageName
}

export class DamageMatrix {
  readonly #options: MatrixOptions
  readonly #bucket: Bucket
  readonly #workload = new DamageWorkload()
  #archiveId = ''

  constructor(options: MatrixOptions) {
    this.#options = options
    this.#bucket = options.bucket
  }

  async run(): Promise<void> {
    const { bucket, withCluster } = this.#options
    await withCluster(2, bucket.url, (context) => this.#runSource(context))
    const newest = await readInventory(bucket, (await listPoints(bucket, this.#archiveId)).at(-1)!)
    await this.#runCases('destroyed', await this.#listKinds(), (plan) =>
      withCluster(1, `${bucket.url}/restored`, (context) =>
        this.#withDamage(context, newest.pieces, plan, (damages) =>
          restoreDamaged(context.weir, bucket.url, newest, damages)
        )
      )
    )
  }

  async #runSource(context: TrialContext): Promise<void> {
    this.#archiveId = (await waitForPoint(context, 0)).archiveId
    await this.#workload.createTopics(context)
    await this.#workload.addTransactions(context, 3)
    const all = await this.#listKinds()
    await this.#runCases('running', all, (plan) => this.#expectRepair(context, plan, false))
    await this.#runCases('cold', all.filter(isTierKind), (plan) =>
      plan.kinds.some(hasRecords) ? this.#expectReport(context, plan) : this.#expectRepair(context, plan, true)
    )
    await this.#settle(context)
    await context.weir.admin.alterConfigs(
      { scope: 'broker', name: '' },
      { set: { 'remote.backup.retention.ms': '3600000' } }
    )
    await this.#workload.addTransactions(context, 3)
    await this.#settle(context)
  }

  async #listKinds(): Promise<string[]> {
    return [...new Set((await keysOf(this.#bucket, `${this.#archiveId}/`)).map(kindOf))].sort()
  }

  async #runCases(
    cluster: DamageCase['cluster'],
    kinds: readonly string[],
    runCase: (plan: DamagePlan) => Promise<DamageOutcome>
  ): Promise<void> {
    for (const group of groupByKey(kinds, (kind) => groupOf(cluster, kind)).values()) {
      for (const damage of DAMAGES) {
        const plan = { kinds: group, damage }
        // A running cluster can replace and sweep the chosen object before it is damaged.
        const result = (await runCase(plan).catch(ignoreDamage)) ?? (await runCase(plan))
        for (const kind of group) this.#options.onCase({ cluster, kind, damage, ...result })
      }
    }
  }

  /** The cluster is idle and gets no hint, so only its background verification can lead to the repair. */
  async #expectRepair(context: TrialContext, plan: DamagePlan, isCold: boolean): Promise<DamageOutcome> {
    await poll(context, 'the backup to become idle', async () => {
      const { newest, oldest } = await context.weir.admin.describeBackup()
      return newest?.sequence === oldest?.sequence ? newest : undefined
    })
    const before = await this.#settle(context)
    const pieces = before.pieces.filter(({ records }) => (records?.topic === 'cold') === isCold)
    return this.#withDamage(context, pieces, plan, async () => {
      await this.#settle(
        context,
        (now) =>
          now.point.sequence >= before.point.sequence && plan.kinds.every((kind) => ofKind(now.pieces, kind).length > 0)
      )
      return { outcome: 'repaired', records: 0, problem: '' }
    })
  }

  async #expectReport(context: TrialContext, plan: DamagePlan): Promise<DamageOutcome> {
    const pieces = (await this.#settle(context)).pieces.filter(({ records }) => records?.topic === 'cold')
    return this.#withDamage(context, pieces, plan, async (damages) => {
      const damage = damages[0]!
      const reported = await poll(context, 'the status to report the damage', async () => {
        const status = await context.weir.admin.describeBackup()
        return !status.current && status.damage.some(({ key }) => key === damage.key) ? status.damage : undefined
      })
      const cost = costOf(pieces, damage)
      const judged = judgeCost(recordsIn(cost), { 'the status reports': recordsIn(reported) })
      return { ...judged, records: recordsIn(cost, isCommitted).size }
    })
  }

  /** Waits until the status reports no damage, and the newest point is readable and has every record. */
  #settle(context: TrialContext, isWanted: (newest: Inventory) => boolean = () => true): Promise<Inventory> {
    return poll(context, 'an intact restore point', async () => {
      const { current, damage } = await context.weir.admin.describeBackup()
      const point = (await listPoints(this.#bucket, this.#archiveId)).at(-1)
      if (!current || damage.length > 0 || point === undefined) return undefined
      const newest = await readInventory(this.#bucket, point).catch(ignoreDamage)
      const written = recordsIn(this.#workload.written).size
      return newest && recordsIn(newest.partitions).size === written && isWanted(newest) ? newest : undefined
    })
  }

  /** Damages a random byte of one piece of each kind, and puts the objects back after `check`. */
  async #withDamage(
    { choose }: TrialContext,
    pieces: readonly Piece[],
    { damage, kinds }: DamagePlan,
    check: (damages: readonly ObjectDamage[]) => Promise<DamageOutcome>
  ): Promise<DamageOutcome> {
    const targets: (ObjectDamage & { readonly original: Uint8Array })[] = []
    for (const kind of kinds) {
      const byTopic = [...groupByKey(ofKind(pieces, kind), ({ records }) => records?.topic).values()]
      if (byTopic.length === 0) return failed(`the drill does not know what needs an object of the kind ${kind}`)
      const ofTopic = byTopic[choose(byTopic.length)]!
      const { key, span } = ofTopic[choose(ofTopic.length)]!
      const original = await this.#bucket.get(key, (bytes) => bytes)
      targets.push({ damage, key, original, position: (span?.position ?? 0) + choose(span?.bytes ?? original.length) })
    }
    for (const { key, original, position } of targets) {
      const damaged = damagedBytes(original, damage, position)
      await (damaged === undefined ? this.#bucket.delete([key]) : this.#bucket.put(key, damaged))
    }
    try {
      return await check(targets)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return failed(error.message)
    } finally {
      for (const { key, original } of targets) await this.#bucket.put(key, original)
    }
  }
}

/** The kinds of a group are damaged at once, which saves clusters. The repair of the identity needs the round. */
function groupOf(cluster: DamageCase['cluster'], kind: string): string {
  if (hasRecords(kind) || (cluster === 'running' && (kind === 'identity' || kind === 'backup/round'))) return kind
  return kind.endsWith('.copy') ? 'copies' : 'originals'
}

function ofKind(pieces: readonly Piece[], kind: string): readonly Piece[] {
  return pieces.filter(({ key }) => kindOf(key) === kind)
}

function isTierKind(kind: string): boolean {
  return kind.startsWith('tier/')
}

function ignoreDamage(error: unknown): undefined {
  if (!(error instanceof ObjectStoreError) || (error.code !== 'missing' && error.code !== 'corrupt')) throw error
}

async function poll<T>(context: TrialContext, what: string, find: () => Promise<T | undefined>): Promise<T> {
  const { clock, timers, weir } = context
  for (const endMs = clock.monotonicMs() + RECOVERY_MAX_MS; clock.monotonicMs() < endMs; await sleep(timers, POLL_MS)) {
    const found = await find()
    if (found !== undefined) return found
  }
  const problem = (await weir.admin.describeBackup()).problems[0]?.message ?? 'the status has no problem'
  throw weirError('REQUEST_TIMED_OUT', `timed out after ${RECOVERY_MAX_MS} ms waiting for ${what}: ${problem}`)
}
