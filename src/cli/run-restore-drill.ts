// Runs the `restore` drill or its damage matrix, on temporary clusters and a new prefix in the bucket.

import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Bucket } from '../lib/archive/bucket.ts'
import { noop, withTimeout } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import { seededRandom } from '../lib/base/seeded-random.ts'
import { REMOTE_KEYS } from '../lib/config/remote-keys.ts'
import type { DamageCase } from '../drill/restore/damage-checks.ts'
import { DAMAGE_BROKER_CONFIG, DamageMatrix, type MatrixOptions } from '../drill/restore/damage-matrix.ts'
import { keysOf } from '../drill/restore/point-inventory.ts'
import { countChangedKeys } from '../drill/restore/restore-checks.ts'
import {
  RESTORE_COUNTS,
  RESTORE_VIOLATIONS,
  restoreReport,
  type RestoreDrillReport,
  type RestoreTrialResult
} from '../drill/restore/restore-report.ts'
import { loadAndDestroy, RESTORE_BROKER_CONFIG, restoreAndCheck } from '../drill/restore/restore-trial.ts'
import type { DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { openObjectStore } from '../lib/os/object-store/threaded-store.ts'
import { readEnv } from '../lib/os/process.ts'
import { systemClock, systemRandom, systemTimers } from '../lib/os/system.ts'
import { ObjectStoreError } from '../lib/ports.ts'
import type { CommandRun } from './command-run.ts'
import { withDrillCluster } from './drill-cluster.ts'
import { keyValueTable, table } from './output/table.ts'
import { parseBucket, parseBucketUrl, type BucketLocation, type BucketOptions } from './parse-bucket.ts'

/** A consumer would wait forever for a missing object. */
const CLUSTER_MAX_MS = 300_000
/** One cluster runs more than half of the cases, and each that fails takes 30 s. */
const DAMAGED_CLUSTER_MAX_MS = 1_200_000

interface Options extends BucketOptions {
  readonly trials: number
  readonly seed: number
  readonly rate: number
}

export interface DamageDrillReport extends Pick<RestoreDrillReport, 'drill' | 'seed' | 'verdict' | 'reason'> {
  readonly cases: readonly DamageCase[]
}

export async function runRestoreDrill(
  run: CommandRun,
  script: DrillScript,
  options: Options
): Promise<RestoreDrillReport> {
  const withCluster = clusterRunner(run, options, RESTORE_BROKER_CONFIG, CLUSTER_MAX_MS)
  const results: RestoreTrialResult[] = []
  for (let trial = 1; trial <= options.trials; trial++) {
    await withPrefix(options, async (bucket) => {
      run.note(`trial ${trial} of ${options.trials} in ${bucket.url}`)
      const { brokers, old } = await withCluster(3, bucket.url, async (context) => ({
        old: await loadAndDestroy(context, options.rate),
        brokers: 1 + context.choose(3)
      }))
      run.note('killed every node and deleted its data')
      const [before, result] = await withCluster(brokers, bucket.url, async (context) => {
        // By now, the store has finished the requests that the killed brokers had sent.
        const checksums = await checksumsOf(bucket, old.archiveId)
        return [checksums, await restoreAndCheck(context, bucket.url, old)] as const
      })
      results.push({ ...result, changedObjects: countChangedKeys(before, await checksumsOf(bucket, old.archiveId)) })
    })
  }
  return restoreReport(script, options.seed, results)
}

export async function runDamageDrill(
  run: CommandRun,
  script: DrillScript,
  options: Options
): Promise<DamageDrillReport> {
  const withCluster = clusterRunner(run, options, DAMAGE_BROKER_CONFIG, DAMAGED_CLUSTER_MAX_MS)
  const cases: DamageCase[] = []
  const textOf = (one: DamageCase) => `${one.damage} ${one.kind} (${one.cluster}): ${one.problem || one.outcome}`
  const onCase = (result: DamageCase) => {
    cases.push(result)
    run.note(textOf(result))
  }
  await withPrefix(options, (bucket) => new DamageMatrix({ bucket, withCluster, onCase }).run())
  const reason = cases
    .filter(({ outcome }) => outcome === 'failed')
    .map(textOf)
    .join('; ')
  return { drill: script.name, seed: options.seed, cases, verdict: reason === '' ? 'green' : 'red', reason }
}

function clusterRunner(
  run: CommandRun,
  options: Options,
  brokerConfig: Readonly<Record<string, string>>,
  limitMs: number
): MatrixOptions['withCluster'] {
  const random = seededRandom(options.seed)
  const choose = (count: number) => random.below(count)
  return (brokers, url, use) => {
    const bucket = { ...parseBucket(options), url }
    return withDrillCluster(run, { controllers: 1, brokers, bucket, brokerConfig }, async (cluster, interrupted) => {
      const aborter = new AbortController()
      const disconnect = () => aborter.abort()
      const weir = await run.io.connect({ bootstrap: cluster.bootstrap, timeoutMs: 30_000, signal: aborter.signal })
      const context = { cluster, weir, choose, disconnect, clock: systemClock(), timers: systemTimers() }
      const timedOut = () => weirError('REQUEST_TIMED_OUT', `the trial did not finish within ${limitMs} ms`)
      const result = Promise.race([use(context), interrupted])
      return await withTimeout(context.timers, result, limitMs, timedOut).finally(disconnect)
    })
  }
}

/** Runs `use` on a new prefix of the bucket, and deletes its objects afterwards. */
async function withPrefix(options: BucketOptions, use: (bucket: Bucket) => Promise<void>): Promise<void> {
  const given = parseBucket(options)
  const temporary = mkdtempSync(join(tmpdir(), 'weir-bucket-'))
  const bucket = openBucket({
    ...given,
    url: `${given?.url ?? parseBucketUrl(temporary)}/drill-${systemRandom().id()}`
  })
  try {
    // This reports an unusable bucket before any node starts.
    await keysOf(bucket)
    try {
      await use(bucket)
    } finally {
      await bucket.delete(await keysOf(bucket))
    }
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    throw weirError('KAFKA_STORAGE_ERROR', error.message, 'check --bucket, --endpoint and the AWS credentials')
  } finally {
    bucket.close()
    rmSync(temporary, { recursive: true, force: true })
  }
}

/** Uses the same settings as the brokers, which inherit the environment. */
function openBucket({ endpoint, url }: BucketLocation): Bucket {
  const env = readEnv()
  const metrics = { count: noop, gauge: noop, observe: noop, onScrape: noop }
  const ports = { clock: systemClock(), timers: systemTimers(), random: systemRandom(), metrics, openObjectStore }
  const config = {
    'remote.storage.endpoint': endpoint ?? env['WEIR_REMOTE_STORAGE_ENDPOINT'] ?? '',
    'remote.storage.region': env['WEIR_REMOTE_STORAGE_REGION'] ?? '',
    'remote.storage.encryption': env['WEIR_REMOTE_STORAGE_ENCRYPTION'] ?? '',
    'remote.storage.kms.key.id': env['WEIR_REMOTE_STORAGE_KMS_KEY_ID'] ?? '',
    'remote.storage.timeout.ms': REMOTE_KEYS['remote.storage.timeout.ms'].default
  }
  return new Bucket(ports, config, url)
}

async function checksumsOf(bucket: Bucket, archiveId: string): Promise<ReadonlyMap<string, string>> {
  const checksums = new Map<string, string>()
  for (const key of await keysOf(bucket, `${archiveId}/`))
    checksums.set(key, await bucket.get(key, (bytes) => createHash('sha256').update(bytes).digest('hex')))
  return checksums
}

export function restoreDrillText(report: RestoreDrillReport): string {
  return keyValueTable([
    ['drill', report.drill],
    ['trials', String(report.trials)],
    ['seed', String(report.seed)],
    ...[...RESTORE_COUNTS, ...RESTORE_VIOLATIONS].map(([key, text]) => [text, String(report[key])] as const),
    ['time to restore, with one kill', formatSpread(report.unavailableMs)],
    ['verdict', report.verdict]
  ])
}

export function damageDrillText({ cases, drill, seed, verdict }: DamageDrillReport): string {
  const rows = cases.map((one) => [one.cluster, one.kind, one.damage, one.outcome, String(one.records)])
  const summary = keyValueTable([
    ['drill', drill],
    ['seed', String(seed)],
    ['verdict', verdict]
  ])
  return `${table(['cluster', 'object', 'damage', 'outcome', 'records lost'], rows)}\n${summary}`
}
