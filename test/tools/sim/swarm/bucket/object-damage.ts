// Damages stored objects, to check the verification of a restore point (O11) and the repairs of a cluster (O12).

import { partKey } from '../../../../../src/lib/archive/keys.ts'
import type { BackupVerification } from '../../../../../src/client/types.ts'
import { damagedBytes, DAMAGES, kindOf } from '../../../../../src/drill/restore/damage-checks.ts'
import { tierHeadOf } from '../../../../../src/lib/metadata/remote.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import { BUCKET_URL } from '../../features/bucket/bucket-scenario.ts'
import { ignoring, type Operator } from '../operator.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'
import { BucketContents, keyOf } from './bucket-contents.ts'
import type { CheckedPoint } from './point-observer.ts'

const DAMAGED_OBJECTS = 6
const VERIFIED_WITHIN_MS = 60_000
const REPAIRED_WITHIN_MS = 120_000
const HOUR_MS = 3_600_000

/**
 * Damages some objects in turn, and puts back only those that fail verification. The checks of the following restore
 * thus show that verification overlooks nothing that a restore of `topics` needs.
 */
export async function damageUnnoticed(
  operator: Operator,
  point: CheckedPoint,
  topics: readonly string[] | undefined
): Promise<void> {
  const { swarm } = operator
  const { cluster, plan, world } = swarm
  const store = cluster.network.objectStore
  if (!(await passes(operator, point, topics))) swarm.fail(`O11: the intact point ${point.sequence} fails verification`)
  for (let round = 0; round < DAMAGED_OBJECTS; round++) {
    const step = `damage ${round}`
    if (!plan.script.take(step)) continue
    const random = plan.script.randomFor(step)
    const keys = random.below(3) === 0 ? store.urls(`${BUCKET_URL}/${point.archiveId}/`).map(keyOf) : [...point.keys]
    const url = `${BUCKET_URL}/${pickByKind(random, keys)}`
    if (store.damaged.has(url)) continue
    const bytes = store.objects.get(url)!
    const damage = pick(random, DAMAGES)
    const undo = store.damage(url, damagedBytes(bytes, damage, random.below(bytes.length)))
    const isKept = await passes(operator, point, topics)
    if (!isKept) undo()
    world.note('nemesis', step, `${damage} ${url}: ${isKept ? 'kept' : 'undone'}`)
    world.coverage.reached(`bucket: damage ${isKept ? 'passes' : 'fails'} verification`)
  }
}

async function passes(
  operator: Operator,
  point: CheckedPoint,
  topics: readonly string[] | undefined
): Promise<boolean> {
  const { admin, swarm } = operator
  const query = { from: BUCKET_URL, archiveId: point.archiveId, atMs: point.timeMs, topics }
  let result: BackupVerification | undefined
  await operator.retryUntilSuccess(async () => {
    // Without its marker, the point is not found, or an earlier one that may lack the topics.
    result = await admin
      .verifyBackup({ ...query, depth: 'content', timeoutMs: VERIFIED_WITHIN_MS })
      .catch(ignoring('RESOURCE_NOT_FOUND', 'UNKNOWN_TOPIC_OR_PARTITION'))
  })
  if (result?.point.sequence !== point.sequence) return false
  const intact = result.damage.find(({ key }) => !swarm.cluster.network.objectStore.damaged.has(`${BUCKET_URL}/${key}`))
  if (intact !== undefined) swarm.fail(`O11: verification reports the intact object ${intact.key} as ${intact.code}`)
  return result.intact
}

/** Removes an object whose records the leader has. The cluster must be idle and without faults. */
export async function expectRepair(
  swarm: Swarm,
  random: Random,
  newest: () => CheckedPoint | undefined
): Promise<void> {
  const { cluster, world } = swarm
  const store = cluster.network.objectStore
  const repairable = (point: CheckedPoint) => [
    ...[...point.keys].filter((key) => !kindOf(key).startsWith('tier/')),
    ...localTierKeys(swarm)
  ]
  const before = newest()
  if (before === undefined) return
  const key = pickByKind(random, repairable(before))
  const url = `${BUCKET_URL}/${key}`
  world.note('nemesis', 'repair', `delete ${url}`)
  const undo = store.damage(url)
  await swarm.expectNo('O12: a lost object is repaired', passIntervalMs(swarm) + REPAIRED_WITHIN_MS, () => {
    const point = newest()
    const isReplaced = point !== undefined && !point.keys.has(key) && !localTierKeys(swarm).includes(key)
    return isReplaced || store.objects.has(url) ? undefined : key
  })
  world.coverage.reached(`bucket: a lost object is ${store.objects.has(url) ? 'uploaded again' : 'replaced'}`)
  undo()
}

/**
 * Returns the longest wait for the verification pass that finds a loss. These passes have a quarter of the request
 * budget, which a long run uses up, and one pass makes about one request for each object.
 */
function passIntervalMs({ cluster, plan }: Swarm): number {
  const requestsPerHour = Number(plan.brokerConfig['remote.verify.requests.per.hour']) / 4
  return Math.ceil((cluster.network.objectStore.objects.size / requestsPerHour) * HOUR_MS)
}

/** Returns the indexes and first parts of the tiered segments that are also on their leader's disk. */
function localTierKeys(swarm: Swarm): string[] {
  const contents = new BucketContents(swarm.cluster.network.objectStore)
  return swarm.recorder.liveLogs.flatMap((log) =>
    contents
      .segments(tierHeadOf(swarm.cluster.image!, log.identity.topicId, log.identity.partition).root)
      .filter(({ startOffset }) => startOffset >= (swarm.leaderOf(log)?.log.localLogStartOffset ?? Infinity))
      .flatMap(({ key }) => [key, partKey(key, 0)])
  )
}

/** Gives a rare kind of object the same chance as a frequent one. */
function pickByKind(random: Random, keys: readonly string[]): string {
  const kind = pick(random, [...new Set(keys.map(kindOf))])
  return pick(
    random,
    keys.filter((key) => kindOf(key) === kind)
  )
}
