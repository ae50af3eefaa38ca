// The gRPC Mirrors service: authorization, auditing and routing.

import { NO_METADATA, type Access } from '../../../src/lib/access/authorizer.ts'
import { authorizedUnary } from '../../../src/lib/access/cluster-methods.ts'
import { auditChange, hasAuditedResource } from '../../../src/lib/access/operation-audit.ts'
import { operationNameOf } from '../../../src/lib/access/operations.ts'
import { assert } from '../../../src/lib/base/assert.ts'
import { forEachYielding } from '../../../src/lib/base/async.ts'
import { fault, isRetriable, throwIf, valueOf, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { WILDCARD } from '../../../src/lib/metadata/acl.ts'
import { checkFeatureLevel } from '../../../src/lib/metadata/feature-level.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { mirroredTopics } from '../../../src/lib/metadata/mirror.ts'
import type { Handler, Method } from '../../../src/lib/ports.ts'
import type {
  CreateMirrorRequest,
  DescribeMirrorRequest,
  DescribeMirrorResponse,
  PromoteMirrorRequest,
  PromoteMirrorResponse,
  VerifyMirrorRequest,
  VerifyMirrorResponse
} from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { RoutedCaller } from '../../cluster/coordinator-routing.ts'
import { MetadataBarrier } from '../../cluster/metadata-barrier.ts'
import { createMirror, mirrorOf, resumeMirror, secretWarnings, sourceWaitMs, updateMirror } from './admin/definition.ts'
import { findLateRecords } from './admin/late-records.ts'
import { atManager } from './admin/manager-routing.ts'
import { promote, repeatedPromotion, unknownCopy } from './admin/promotion.ts'
import { listingOf, NOTHING_TO_COPY, observe, statusOf } from './admin/status.ts'
import type { MirrorDependencies } from './manager/managed-mirror.ts'
import type { MirrorManagers } from './manager/mirror-managers.ts'
import { problem } from './manager/problems.ts'
import { verifyPartition } from './verify/verify-partition.ts'

const SUBJECT_ACTIONS = ['readSubject', 'writeSubject', 'deleteSubject', 'alterSubjectConfigs'] as const
const NO_CONTROLLER = problem('controller', 'no active controller responds, so this status may be outdated')

export interface MirrorServiceDependencies extends MirrorDependencies {
  readonly access: Access
  readonly managers: MirrorManagers
}

type Handle<Req, Res> = (request: Req, caller: RoutedCaller) => Promise<Res>
type Change = { readonly name: string } & Partial<
  Pick<CreateMirrorRequest, 'dryRun' | 'registry' | 'secrets' | 'source'>
>

export function mirrorService(deps: MirrorServiceDependencies): readonly Handler[] {
  const { access, calls, image } = deps
  const { mirrors } = methods
  const barrier = new MetadataBarrier({ ...deps, calls: deps.adminCalls })
  const serve = <Req, Res>(method: Method<Req, Res>, handle: Handle<Req, Res>) =>
    authorizedUnary(access, method, async (request, { forwarded, principal, signal, timeoutMs }) => {
      if (image().offset < 0) throwIf(NO_METADATA)
      // The transport's caller has accessors, which spreading would drop.
      return await handle(request, { forwarded, principal, signal, timeoutMs })
    })
  const audited = <Req extends Change, Res>(
    { path }: Method<Req, Res>,
    handle: Handle<Req, Res>,
    refusalOf?: (response: Res) => Fault | undefined
  ): Handle<Req, Res> => {
    const operation = operationNameOf(path)
    assert(hasAuditedResource(operation), () => `${operation} declares no audit`)
    return async (request, caller) => {
      await barrier.catchUp(NODE)
      throwIf(checkFeatureLevel(image(), FEATURE_LEVELS.mirrors, 'a mirror'))
      const result = await resultOf(handle(request, caller))
      const { dryRun, name, registry, secrets: _secrets, source, ...rest } = request
      if (dryRun === true) return valueOf(result)
      auditChange(access, caller.principal, operation, {
        name: name.slice(0, 100),
        // An invalid address could be a URL with a password.
        request: {
          ...rest,
          ...(source && result.ok && { addresses: source.addresses }),
          ...(registry && result.ok && { schemaRegistry: registry.url || 'none' })
        },
        fault: result.ok ? refusalOf?.(result.value) : result.fault
      })
      return valueOf(result)
    }
  }
  const change = <Req extends Change, Res>(method: Method<Req, Res>, handle: Handle<Req, Res>) =>
    serve(method, audited(method, handle))
  const promoteHere = audited(
    mirrors.promoteMirror,
    (request, caller) => promoteMirror(deps, request, caller),
    ({ blockers: [first] }) => first && fault('POLICY_VIOLATION', first.message)
  )
  const describe = atManager(deps, mirrors.describeMirror, (request, caller) =>
    describeMirror(deps, barrier, request, caller)
  )
  const verify = atManager(deps, mirrors.verifyMirror, (request) => verifyMirror(deps, request))
  return [
    serve(mirrors.listMirrors, () => {
      const listings = [...image().mirrors.values()].map((mirror) => listingOf(image(), mirror))
      return Promise.resolve({ mirrors: listings.sort((a, b) => (a.name < b.name ? -1 : 1)) })
    }),
    serve(mirrors.describeMirror, describe),
    serve(mirrors.verifyMirror, verify),
    serve(mirrors.promoteMirror, atManager(deps, mirrors.promoteMirror, promoteHere)),
    change(mirrors.createMirror, async (request, caller) => {
      authorizeFollowing(access, request, caller)
      const skipSchemas = request.skipSchemas === true || !canFollow(access, caller)
      return await createMirror(deps, { ...request, skipSchemas }, caller)
    }),
    change(mirrors.resumeMirror, async (request, caller) => {
      for (const topic of request.acceptGap ? request.topics : [])
        throwIf(access.authorize(caller.principal, 'deleteRecords', topic))
      return await resumeMirror(deps, request, caller)
    }),
    change(mirrors.updateMirror, async (request, caller) => {
      authorizeFollowing(access, request, caller)
      await updateMirror(deps, request, caller)
      return {}
    }),
    change(mirrors.pauseMirror, async ({ name }, caller) => {
      await calls.setPaused(name, { paused: true }, caller)
      return {}
    }),
    change(mirrors.deleteMirror, async ({ deleteTopics, name, requestId }, { principal, timeoutMs }) => {
      for (const copy of deleteTopics ? mirroredTopics(image(), name) : [])
        throwIf(access.authorize(principal, 'deleteTopic', copy.name))
      await calls.remove(name, { deleteTopics }, { principal, timeoutMs, requestId })
      return {}
    })
  ]
}

/** The mirror acts as a node, so its operator needs what an import of any subject would need. */
function authorizeFollowing(access: Access, { registry }: Change, { principal }: RoutedCaller): void {
  if (!registry) return
  throwIf(access.authorize(principal, 'alterRegistry'))
  for (const action of SUBJECT_ACTIONS) throwIf(access.authorize(principal, action, WILDCARD))
}

function canFollow(access: Access, { principal }: RoutedCaller): boolean {
  return (
    access.isAuthorized(principal, 'alterRegistry') &&
    SUBJECT_ACTIONS.every((action) => access.isAuthorized(principal, action, WILDCARD))
  )
}

async function describeMirror(
  deps: MirrorServiceDependencies,
  barrier: MetadataBarrier,
  { name, partitionsOf }: DescribeMirrorRequest,
  caller: RoutedCaller
): Promise<DescribeMirrorResponse> {
  const { access, clock, image, managers } = deps
  const deadlineMs = clock.monotonicMs() + sourceWaitMs(caller)
  const viewer = { access, principal: caller.principal, partitionsOf: new Set<string>() }
  await forEachYielding(deps.timers, partitionsOf, 1, (topic) => {
    viewer.partitionsOf.add(topic)
  })
  const isCurrent = await barrier.catchUp(NODE)
  const mirror = mirrorOf(image(), name)
  if (mirror.state === 'promoted') {
    const warnings = [...(await findLateRecords(deps, mirror, caller)), ...secretWarnings(deps, mirror)]
    return statusOf(image(), mirror, { ...NOTHING_TO_COPY, warnings }, viewer)
  }
  const manager = managers.get(name)
  const [observed, late] = await Promise.all([
    observe({ manager, names: undefined, deadlineMs }),
    findLateRecords(deps, mirror, caller)
  ])
  const problems = isCurrent ? observed.problems : [...observed.problems, NO_CONTROLLER]
  const warnings = [...late, ...secretWarnings(deps, mirror), ...observed.warnings]
  return statusOf(image(), manager.mirror(), { ...observed, problems, warnings }, viewer)
}

async function promoteMirror(
  { clock, image, managers }: MirrorServiceDependencies,
  request: PromoteMirrorRequest,
  caller: RoutedCaller
): Promise<PromoteMirrorResponse> {
  return (
    repeatedPromotion(image(), mirrorOf(image(), request.name), request) ??
    (await promote(managers.get(request.name), request, caller, clock.monotonicMs() + sourceWaitMs(caller)))
  )
}

async function verifyMirror(
  deps: MirrorServiceDependencies,
  request: VerifyMirrorRequest
): Promise<VerifyMirrorResponse> {
  const { checkKeys = false, endOffset = -1, name, offset, partition, topic } = request
  if (mirrorOf(deps.image(), name).state === 'promoted') {
    throw weirError('INVALID_REQUEST', `mirror ${name} has been promoted and no longer connects to its source`)
  }
  if (topicByName(deps.image(), topic)?.mirror?.name !== name) throw unknownCopy(name, topic)
  const { source } = deps.managers.get(name)
  const page = await resultOf(verifyPartition(deps, source, { topic, partition, offset, endOffset, checkKeys }))
  // The error code is replaced, or the client would mistake the source's authentication failure for its own.
  if (!page.ok && !isRetriable(page.fault.code)) throw weirError('INVALID_CONFIG', page.fault.message, page.fault.hint)
  const { difference = null, ...counts } = valueOf(page)
  return { ...counts, difference }
}
