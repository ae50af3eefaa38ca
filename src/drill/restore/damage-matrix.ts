// Deletes, flips and truncates one object of every kind in the bucket: under a running cluster, and after its loss.

import { listPoints } from '../../archive/backup/point.ts'
import type { Bucket } from '../../archive/bucket.ts'
import { sleep } from '../../base/async.ts'
import { WeirError, weirError } from '../../base/error-code.ts'
import { ObjectStoreError } from '../../ports.ts'
import { RECOVERY_MAX_MS, until } from '../polling.ts'
import {
  costOf,
  damagedBytes,
  DAMAGES,
  failed,
  judgeCost,
  kindOf,
  recordName,
  recordsIn,
  type DamageCase,
  type DamageName,
  type DamageOutcome,
  type ObjectDamage,
  type Piece
} from './damage-checks.ts'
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
const TIERED = { 'remote.storage.enable': 'true', 'segment.bytes': '1024' }
const TOPICS = { plain: {}, tiered: TIERED, cold: { ...TIERED, 'local.retention.ms': '1' } }
const PARTITIONS = [0, 1]
/** Each upload adds one batch to every partition, which fills a segment of a tiered one. */
const BATCH_RECORDS = 10
const VALUE_BYTES = 80
const POLL_MS = 100

export interface MatrixOptions {
  readonly bucket: Bucket
  /** Runs `use` on a new cluster that writes to `url`, and then destroys that cluster. */
  readonly withCluster: <T>(brokers: number, url: string, use: (context: TrialContext) => Promise<T>) => Promise<T>
  readonly onCase: (result: DamageCase) => void
}

export class DamageMatrix {
  readonly #options: MatrixOptions
  readonly #bucket: Bucket
  #archiveId = ''
  #endOffset = 0

  constructor(options: MatrixOptions) {
    this.#options = options
    this.#bucket = options.bucket
  }

  async run(): Promise<void> {
    const { bucket, withCluster } = this.#options
    const firstKept = await withCluster(2, bucket.url, (context) => this.#runSource(context))
    const points: Inventory[] = []
    for (const point of await listPoints(bucket, this.#archiveId))
      if (point.sequence >= firstKept) points.push(await readInventory(bucket, point))
    const newest = points.at(-1)!
    await this.#runCases('destroyed', await this.#listKinds(), (kind, name) =>
      withCluster(1, `${bucket.url}/restored`, (context) =>
        this.#withDamage(context, piecesOf(newest, kind), name, (damage) =>
          restoreDamaged(context.weir, bucket.url, points, damage)
        )
      )
    )
  }

  /** Resolves with the sequence of a point from which on none has expired. */
  async #runSource(context: TrialContext): Promise<number> {
    const { admin } = context.weir
    this.#archiveId = (await waitForPoint(context, 0)).archiveId
    for (const [name, configs] of Object.entries(TOPICS))
      await admin.createTopic({ name, partitions: PARTITIONS.length, replicationFactor: 2, configs })
    await this.#upload(context, 3)
    const kinds = await this.#listKinds()
    await this.#runCases('running', kinds, (kind, name) => this.#expectRepair(context, kind, name))
    await this.#runCases('cold', kinds.filter(isTierKind), (kind, name) => this.#expectReport(context, kind, name))
    await this.#settle(context)
    await admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'remote.backup.retention.ms': '3600000' } })
    await this.#upload(context, 1)
    const { point } = await this.#settle(context)
    await this.#upload(context, 1)
    await this.#settle(context)
    return point.sequence
  }

  async #upload(context: TrialContext, times: number): Promise<void> {
    const { clock, weir } = context
    const producer = weir.producer({ acks: 'all', lingerMs: 20 })
    const targets = Object.keys(TOPICS).flatMap((topic) => PARTITIONS.map((partition) => ({ topic, partition })))
    for (let left = times; left > 0; left--) {
      const sealedEnd = this.#endOffset
      const offsets = Array.from({ length: BATCH_RECORDS }, () => this.#endOffset++)
      const records = targets.flatMap((to) => offsets.map((at) => ({ ...to, value: recordName(to, at) })))
      await Promise.all(records.map((one) => producer.send({ ...one, value: one.value.padEnd(VALUE_BYTES) })))
      await until(context, 'the sealed segments to be tiered', async () => {
        const [tiered, cold] = await Promise.all([weir.admin.describeTier('tiered'), weir.admin.describeTier('cold')])
        const ends = [...tiered.map((one) => one.remoteEndOffset), ...cold.map((one) => one.localStartOffset)]
        return ends.every((end) => Math.max(end, 0) >= sealedEnd)
      })
      await waitForPoint(context, clock.wallMs())
    }
    await producer.close()
  }

  async #listKinds(): Promise<string[]> {
    return [...new Set((await keysOf(this.#bucket, `${this.#archiveId}/`)).map(kindOf))].sort()
  }

  async #runCases(
    cluster: DamageCase['cluster'],
    kinds: readonly string[],
    runCase: (kind: string, name: DamageName) => Promise<DamageOutcome>
  ): Promise<void> {
    for (const kind of kinds) {
      for (const damage of DAMAGES) {
        // A running cluster can replace and sweep the chosen object before it is damaged.
        const result = (await runCase(kind, damage).catch(ignoreDamage)) ?? (await runCase(kind, damage))
        this.#options.onCase({ cluster, kind, damage, ...result })
      }
    }
  }

  /** The cluster is idle and gets no hint, so only its background verification can lead to the repair. */
  async #expectRepair(context: TrialContext, kind: string, name: DamageName): Promise<DamageOutcome> {
    await poll(context, 'the backup to become idle', async () => {
      const { newest, oldest } = await context.weir.admin.describeBackup()
      return newest?.sequence === oldest?.sequence ? newest : undefined
    })
    const before = await this.#settle(context)
    const pieces = piecesOf(before, kind).filter(({ records }) => records?.topic !== 'cold')
    return this.#withDamage(context, pieces, name, async () => {
      await this.#settle(
        context,
        (now) => now.point.sequence >= before.point.sequence && piecesOf(now, kind).length > 0
      )
      return { outcome: 'repaired', records: 0, problem: '' }
    })
  }

  async #expectReport(context: TrialContext, kind: string, name: DamageName): Promise<DamageOutcome> {
    const pieces = piecesOf(await this.#settle(context), kind).filter(({ records }) => records?.topic === 'cold')
    return this.#withDamage(context, pieces, name, async (damage) => {
      const reported = await poll(context, 'the status to report the damage', async () => {
        const status = await context.weir.admin.describeBackup()
        return !status.current && status.damage.some(({ key }) => key === damage.key) ? status.damage : undefined
      })
      return judgeCost(recordsIn(costOf(pieces, damage)), { 'the status reports': recordsIn(reported) })
    })
  }

  /** Waits until the status reports no damage, and the newest point is readable and has every record. */
  #settle(context: TrialContext, isWanted: (newest: Inventory) => boolean = () => true): Promise<Inventory> {
    return poll(context, 'an intact restore point', async () => {
      const { current, damage } = await context.weir.admin.describeBackup()
      const point = (await listPoints(this.#bucket, this.#archiveId)).at(-1)
      if (!current || damage.length > 0 || point === undefined) return undefined
      const newest = await readInventory(this.#bucket, point).catch(ignoreDamage)
      const written = Object.keys(TOPICS).length * PARTITIONS.length * this.#endOffset
      return newest && recordsIn(newest.partitions).size === written && isWanted(newest) ? newest : undefined
    })
  }

  /** Damages a random byte of one of the pieces, and puts the object back after `check`. */
  async #withDamage(
    { choose }: TrialContext,
    pieces: readonly Piece[],
    damage: DamageName,
    check: (damage: ObjectDamage) => Promise<DamageOutcome>
  ): Promise<DamageOutcome> {
    if (pieces.length === 0) return failed('the drill does not know what needs this kind of object')
    const { key, span } = pieces[choose(pieces.length)]!
    const original = await this.#bucket.get(key, (bytes) => bytes)
    const position = (span?.position ?? 0) + choose(span?.bytes ?? original.length)
    const damaged = damagedBytes(original, damage, position)
    await (damaged === undefined ? this.#bucket.delete([key]) : this.#bucket.put(key, damaged))
    try {
      return await check({ damage, key, position })
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      return failed(error.message)
    } finally {
      await this.#bucket.put(key, original)
    }
  }
}

function piecesOf({ pieces }: Inventory, kind: string): readonly Piece[] {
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
