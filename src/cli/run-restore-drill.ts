// Runs the `restore` drill, with two temporary clusters and a new prefix in the bucket for each trial.

import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { Bucket } from '../archive/bucket.ts'
import { noop, withTimeout } from '../base/async.ts'
import { weirError } from '../base/error-code.ts'
import { seededRandom } from '../base/seeded-random.ts'
import { REMOTE_KEYS } from '../config/remote-keys.ts'
import { countChangedKeys } from '../drill/restore/restore-checks.ts'
import {
  RESTORE_COUNTS,
  RESTORE_VIOLATIONS,
  restoreReport,
  type RestoreDrillReport,
  type RestoreTrialResult
} from '../drill/restore/restore-report.ts'
import {
  loadAndDestroy,
  RESTORE_BROKER_CONFIG,
  restoreAndCheck,
  type TrialContext
} from '../drill/restore/restore-trial.ts'
import type { DrillScript } from '../drill/scripts.ts'
import { formatSpread } from '../drill/statistics.ts'
import { openObjectStore } from '../os/object-store/threaded-store.ts'
import { readEnv } from '../os/process.ts'
import { systemClock, systemRandom, systemTimers } from '../os/system.ts'
import { ObjectStoreError } from '../ports.ts'
import type { CommandRun } from './command-run.ts'
import { withDrillCluster } from './drill-cluster.ts'
import { keyValueTable } from './output/table.ts'
import { parseBucket, parseBucketUrl, type BucketLocation, type BucketOptions } from './parse-bucket.ts'

/** A consumer would wait forever for a missing object. */
const CLUSTER_MAX_MS = 300_000

interface Options extends BucketOptions {
  readonly trials: number
  readonly seed: number
  readonly rate: number
}

export async function runRestoreDrill(
  run: CommandRun,
  script: DrillScript,
  options: Options
): Promise<RestoreDrillReport> {
  const given = parseBucket(options)
  const temporary = mkdtempSync(join(tmpdir(), 'weir-bucket-'))
  const random = seededRandom(options.seed)
  const results = []
  try {
    for (let trial = 1; trial <= options.trials; trial++) {
      const url = `${given?.url ?? parseBucketUrl(temporary)}/drill-${systemRandom().id()}`
      run.note(`trial ${trial} of ${options.trials} in ${url}`)
      results.push(await runTrial(run, { ...given, url }, options.rate, (count) => random.below(count)))
    }
    return restoreReport(script, options.seed, results)
  } catch (error) {
    if (!(error instanceof ObjectStoreError)) throw error
    throw weirError('KAFKA_STORAGE_ERROR', error.message, 'check --bucket, --endpoint and the AWS credentials')
  } finally {
    rmSync(temporary, { recursive: true, force: true })
  }
}

async function runTrial(
  run: CommandRun,
  location: BucketLocation,
  rate: number,
  choose: TrialContext['choose']
): Promise<RestoreTrialResult> {
  const withCluster = <T>(brokers: number, use: (context: TrialContext) => Promise<T>) => {
    const options = { controllers: 1, brokers, bucket: location, brokerConfig: RESTORE_BROKER_CONFIG }
    return withDrillCluster(run, options, async (cluster, interrupted) => {
      const aborter = new AbortController()
      const disconnect = () => aborter.abort()
      const weir = await run.io.connect({ bootstrap: cluster.bootstrap, timeoutMs: 30_000, signal: aborter.signal })
      const context = { cluster, weir, choose, disconnect, clock: systemClock(), timers: systemTimers() }
      const timedOut = () => weirError('REQUEST_TIMED_OUT', `the trial did not finish within ${CLUSTER_MAX_MS} ms`)
      const result = Promise.race([use(context), interrupted])
      return await withTimeout(context.timers, result, CLUSTER_MAX_MS, timedOut).finally(disconnect)
    })
  }
  const bucket = openBucket(location)
  try {
    // This reports an unusable bucket before any node starts.
    await keysOf(bucket)
    try {
      const old = await withCluster(3, (context) => loadAndDestroy(context, rate))
      run.note('killed every node and deleted its data')
      const [before, result] = await withCluster(1 + choose(3), async (context) => {
        // By now, the store has finished the requests that the killed brokers had sent.
        const checksums = await checksumsOf(bucket, old.archiveId)
        return [checksums, await restoreAndCheck(context, location.url, old)] as const
      })
      return { ...result, changedObjects: countChangedKeys(before, await checksumsOf(bucket, old.archiveId)) }
    } finally {
      await bucket.delete(await keysOf(bucket))
    }
  } finally {
    bucket.close()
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
    'remote.storage.timeout.ms': REMOTE_KEYS['remote.storage.timeout.ms'].default
  }
  return new Bucket(ports, config, url)
}

async function keysOf(bucket: Bucket, prefix = ''): Promise<string[]> {
  const keys = []
  for await (const page of bucket.list(prefix)) keys.push(...page)
  return keys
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
