// The admin operations for mirrors. A request can go to any broker, which forwards it to the mirror's manager.

import { weirError } from '../../lib/base/error-code.ts'
import { shellWord } from '../../lib/base/shell-word.ts'
import { addPatterns } from '../../lib/metadata/mirror-patch.ts'
import type { Method } from '../../lib/ports.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { isRetriableError } from '../errors.ts'
import { callBroker, deadlineOf } from './admin-caller.ts'
import { toConnection, toFilter, toMirrorListing, toMirrorStatus, toRegistry } from './mirror-messages.ts'
import type {
  DescribeMirrorOptions,
  MirrorAdmin,
  MirrorFilter,
  MirrorProblem,
  MirrorPromotion,
  MirrorStatus,
  MirrorUpdate,
  PromoteMirrorOptions,
  WaitForMirrorOptions
} from './mirror-types.ts'
import { verifyMirror } from './mirror-verification.ts'
import { attempts, durationOption } from './polling.ts'

/** The timeout of one attempt of a call for which the broker contacts the source. */
const SOURCE_ATTEMPT_MS = 25_000

export function mirrorAdmin(cluster: ClusterClient): MirrorAdmin {
  const { mirrors } = methods
  return {
    createMirror: (mirror) =>
      callWithSource(cluster, mirrors.createMirror, {
        name: mirror.name,
        ...toConnection(mirror.source),
        ...(mirror.schemaRegistry && { registry: toRegistry(mirror.schemaRegistry) }),
        ...(mirror.schemaRegistry === false && { skipSchemas: true }),
        settings: {
          topics: toFilter(mirror.topics),
          groups: toFilter(mirror.groups),
          copyAcls: mirror.copyAcls ?? false,
          bytesPerSecond: mirror.bytesPerSecond ?? 0,
          replicationFactor: mirror.replicationFactor ?? 0
        },
        dryRun: mirror.validateOnly ?? false,
        requestId: cluster.ports.random.id()
      }),
    updateMirror: async (name, change) => {
      const { bytesPerSecond, copyAcls, replicationFactor, schemaRegistry, source } = change
      await callWithSource(cluster, mirrors.updateMirror, {
        name,
        ...(source ? toConnection(source) : { source: null, secrets: null }),
        ...(schemaRegistry && { registry: toRegistry(schemaRegistry) }),
        ...(schemaRegistry === false && { registry: toRegistry({ url: '' }) }),
        ...(await filterChanges(cluster, name, change)),
        copyAcls,
        bytesPerSecond,
        replicationFactor
      })
    },
    listMirrors: async () => (await callBroker(cluster, mirrors.listMirrors, {})).mirrors.map(toMirrorListing),
    describeMirror: (name, options = {}) => describeMirror(cluster, name, options),
    waitForMirror: (name, options = {}) => waitForMirror(cluster, name, options),
    verifyMirror: async (name, options = {}) =>
      verifyMirror(await describeMirror(cluster, name, {}), options, (request) =>
        callWithSource(cluster, mirrors.verifyMirror, request)
      ).catch((error: unknown) => rethrowWithCause(cluster, name, error)),
    pauseMirror: async (name) => {
      await callBroker(cluster, mirrors.pauseMirror, { name })
    },
    resumeMirror: (name, { acceptGap = false, topics } = {}) =>
      callWithSource(cluster, mirrors.resumeMirror, { name, topics: topics ?? [], acceptGap }),
    promoteMirror: (name, options = {}) => promoteMirror(cluster, name, options),
    deleteMirror: async (name, { deleteTopics = false } = {}) => {
      await callBroker(cluster, mirrors.deleteMirror, { name, deleteTopics, requestId: cluster.ports.random.id() })
    }
  }
}

/** A broker of release 0.4 ignores added patterns, so the request also has the filters that would result now. */
async function filterChanges(
  cluster: ClusterClient,
  name: string,
  { addGroups, addTopics, groups, topics }: MirrorUpdate
) {
  const listed = (addTopics ?? addGroups) && (await callBroker(cluster, methods.mirrors.listMirrors, {}))
  const current = listed?.mirrors.find((mirror) => mirror.name === name)?.settings
  const resulting = (given?: MirrorFilter, added?: MirrorFilter, old?: MirrorFilter | null) => {
    const base = added ? (given ?? old) : given
    if (!base) return null
    return added ? addPatterns(toFilter(base), toFilter(added)) : toFilter(base)
  }
  return {
    topics: resulting(topics, addTopics, current?.topics),
    groups: resulting(groups, addGroups, current?.groups),
    ...(addTopics && !topics && { addTopics: toFilter(addTopics) }),
    ...(addGroups && !groups && { addGroups: toFilter(addGroups) })
  }
}

function callWithSource<Req, Res>(cluster: ClusterClient, method: Method<Req, Res>, request: Req): Promise<Res> {
  return cluster.callBroker(method, request, deadlineOf(cluster), SOURCE_ATTEMPT_MS)
}

async function describeMirror(cluster: ClusterClient, name: string, options: DescribeMirrorOptions) {
  const request = { name, partitionsOf: [...(options.partitionsOf ?? [])] }
  return toMirrorStatus(await callWithSource(cluster, methods.mirrors.describeMirror, request))
}

/** A timeout does not tell which cluster is unavailable, but the status of the mirror does. */
async function rethrowWithCause(cluster: ClusterClient, name: string, error: unknown): Promise<never> {
  if (!isRetriableError(error)) throw error
  const cause = (await describeMirror(cluster, name, {})).problems.find(({ code }) => code === 'source')
  if (cause === undefined) throw error
  throw weirError('REQUEST_TIMED_OUT', `mirror ${name} cannot read its source: ${cause.message}`)
}

async function waitForMirror(
  cluster: ClusterClient,
  name: string,
  options: WaitForMirrorOptions
): Promise<MirrorStatus> {
  const timeoutMs = durationOption(cluster, 'timeoutMs', options.timeoutMs)
  let failure: unknown
  for await (const _ of attempts(cluster, timeoutMs)) {
    const status = await describeMirror(cluster, name, options).catch((error: unknown) => {
      if (!isRetriableError(error)) throw error
      failure = error
    })
    if (status === undefined) continue
    options.onProgress?.(status)
    if (status.caughtUp) return status
    const problem = status.problems.find(({ needsAction }) => needsAction)
    if (problem !== undefined) throw weirError('POLICY_VIOLATION', `mirror ${name} cannot catch up: ${problem.message}`)
    failure = weirError('REQUEST_TIMED_OUT', `mirror ${name} did not catch up within ${timeoutMs} ms: ${status.reason}`)
  }
  throw failure
}

async function promoteMirror(
  cluster: ClusterClient,
  name: string,
  { accept = [], force = false, onBlocked, topics, validateOnly = false, waitMs }: PromoteMirrorOptions
): Promise<MirrorPromotion> {
  const request = { name, topics: topics ?? [], force, dryRun: validateOnly, accept: [...accept] }
  let blockers: readonly MirrorProblem[] = []
  for await (const _ of attempts(cluster, durationOption(cluster, 'waitMs', waitMs))) {
    const promotion = await callWithSource(cluster, methods.mirrors.promoteMirror, request)
    if (promotion.promoted || validateOnly) return promotion
    blockers = promotion.blockers
    onBlocked?.(blockers)
    if (blockers.some(({ needsAction }) => needsAction)) break
  }
  const blocker = blockers.find(({ needsAction }) => needsAction) ?? blockers[0]
  throw weirError(
    'POLICY_VIOLATION',
    `mirror ${name} was not promoted: ${blocker?.message}`,
    blocker?.name === undefined
      ? 'resolve this and try again; force the promotion only if the source is lost'
      : `resolve this and try again, or accept it with --accept ${shellWord(blocker.name)}`
  )
}
