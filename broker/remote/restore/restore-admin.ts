// Handles the requests that start and describe a restore. The caller has authorized them.

import type { Access } from '../../../src/access/authorizer.ts'
import { readPoint, type RestorePoint } from '../../../src/archive/backup/point.ts'
import { yieldToEventLoop } from '../../../src/base/async.ts'
import { bucketUrlFault } from '../../../src/base/bucket-url.ts'
import { throwIf, weirError } from '../../../src/base/error-code.ts'
import { principalText, type Principal } from '../../../src/base/principal.ts'
import { checkFeatureLevel } from '../../../src/metadata/feature-level.ts'
import { checkItemCount } from '../../../src/metadata/item-limit.ts'
import { REMOTE_LEVEL } from '../../../src/metadata/remote.ts'
import { epochCeiling, isRestoring } from '../../../src/metadata/restore.ts'
import { topicNameFault } from '../../../src/metadata/topic-name.ts'
import { ObjectStoreError } from '../../../src/ports.ts'
import type {
  BackupProblem,
  DescribeRestoreResponse,
  RestoreClusterRequest,
  RestoreClusterResponse,
  RestoredArchive
} from '../../../src/rpc/messages.ts'
import { alterRestore, measureProgress, type RestoreDependencies } from './restore-calls.ts'
import { planRestore } from './restore-plan.ts'
import { selectPoint } from './select-point.ts'

/** Each search opens a bucket, and holds the metadata of a whole cluster in memory. */
const SEARCHES_MAX = 2

export class RestoreAdmin {
  readonly #deps: RestoreDependencies
  readonly #access: Access
  #searches = 0

  constructor(deps: RestoreDependencies, access: Access) {
    this.#deps = deps
    this.#access = access
  }

  async start(
    request: RestoreClusterRequest,
    { principal }: { readonly principal: Principal }
  ): Promise<RestoreClusterResponse> {
    const deps = this.#deps
    checkItemCount(request.topics)
    throwIf(
      bucketUrlFault(request.url) ??
        request.topics.map(topicNameFault).find(Boolean) ??
        checkFeatureLevel(deps.image(), REMOTE_LEVEL, 'a restore')
    )
    const url = request.url.replace(/\/$/, '')
    const topics = [...new Set(request.topics)].sort()
    const { point, warnings } = await this.#findPoint({ ...request, url })
    const plan = planRestore(point, topics, { image: deps.image(), enforcesAcls: this.#access.isEnforced })
    await alterRestore(deps, {
      begin: {
        url,
        archiveId: point.archiveId,
        pointSequence: point.sequence,
        pointTimeMs: point.timeMs,
        topics,
        archives: archivesOf(point, url),
        epochCeiling: epochCeiling(point.image),
        partitions: plan.topics.reduce((sum, { partitions }) => sum + partitions, 0),
        replicas: plan.topics.reduce(
          (sum, { partitions, replicationFactor }) => sum + partitions * replicationFactor,
          0
        ),
        validateOnly: request.dryRun,
        principal: principalText(principal),
        host: principal.host
      }
    })
    return { ...plan, warnings: [...warnings, ...plan.warnings] }
  }

  async describe(): Promise<DescribeRestoreResponse> {
    const image = this.#deps.image()
    if (image.restore === undefined) {
      return { state: 'none', url: '', archiveId: '', point: null, partitions: 0, restoredPartitions: 0, problems: [] }
    }
    const { archiveId, pointSequence: sequence, pointTimeMs: timeMs, url } = image.restore
    const state = isRestoring(image) ? 'running' : 'done'
    return { state, url, archiveId, point: { sequence, timeMs }, ...(await measureProgress(this.#deps, image)) }
  }

  async #findPoint({
    archiveId,
    atMs,
    url
  }: RestoreClusterRequest): Promise<{ readonly point: RestorePoint; readonly warnings: readonly BackupProblem[] }> {
    if (this.#searches === SEARCHES_MAX) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `${SEARCHES_MAX} earlier restore requests are still waiting for a bucket`,
        'retry'
      )
    }
    const { archives, timers } = this.#deps
    const image = this.#deps.image()
    // A repeated command means the running restore, even if the old cluster has published a newer point since.
    const running = isRestoring(image) && image.restore?.url === url ? image.restore : undefined
    const query = {
      archiveId: archiveId || (running?.archiveId ?? ''),
      atMs: atMs ?? running?.pointTimeMs,
      ownIds: [...image.remote.archives.values()].filter(({ state }) => state !== 'foreign').map(({ id }) => id)
    }
    const pause = () => yieldToEventLoop(timers)
    this.#searches++
    try {
      return await archives.withBucket(url, async (bucket) => {
        const { point, warnings } = await selectPoint(bucket, query, pause)
        return { point: await readPoint(bucket, point.key, pause), warnings }
      })
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      const isDamaged = error.code === 'missing' || error.code === 'corrupt'
      const hint = isDamaged
        ? 'choose another point with --at or --archive'
        : "check the URL, and the brokers' remote.storage.endpoint and credentials"
      // A retriable code would hide the cause until the client's timeout.
      throw weirError('INVALID_REQUEST', error.message, hint)
    } finally {
      this.#searches--
    }
  }
}

/** The bucket may be a copy, so the archives that were beside the point's are read from `url` too. */
function archivesOf({ archiveId, image }: RestorePoint, url: string): readonly RestoredArchive[] {
  const { archives } = image.remote
  const oldUrl = archives.get(archiveId)?.url
  return [...archives.values()].map((archive) => ({ id: archive.id, url: archive.url === oldUrl ? url : archive.url }))
}
