// Splits an Admin request into the changes that the audit log records, one per resource.

import { LIST_ITEMS_MAX } from '../../src/lib/access/audit.ts'
import { hasAuditedResource, loggedResourceOf } from '../../src/lib/access/operation-audit.ts'
import type { OperationName, OperationWith } from '../../src/lib/access/operations.ts'
import { assert } from '../../src/lib/base/assert.ts'
import { adminResource } from '../../src/lib/config/admin-resources.ts'
import { aclKey, aclOf } from '../../src/lib/metadata/acl.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { Method } from '../../src/lib/ports.ts'
import type { Acl, Status } from '../../src/lib/rpc/messages.ts'
import type { methods } from '../../src/lib/rpc/protos.ts'

export interface ResourceChange {
  readonly resource: string
  readonly request?: object | undefined
  /** The request in its own structure, reduced to this resource. Release 0.2 logged only these fields. */
  readonly original?: object
  /** Absent if the response has no per-resource status. */
  readonly status?: Status | null | undefined
}

export interface ChangeContext {
  /** The metadata at the time the request arrived. */
  readonly image: MetadataImage
  readonly activeControllerId: number
}

/** Returns the changes that a request makes. `response` is undefined if the entire request failed. */
export type SplitChanges<Req, Res> = (
  request: Req,
  response: Res | undefined,
  before: ChangeContext
) => readonly ResourceChange[]

type AdminMethods = typeof methods.admin
type SplitterOf<M> = M extends Method<infer Req, infer Res> ? SplitChanges<Req, Res> : never
/** Has a function for exactly the methods that declare `audit: 'split'`. */
type Splitters = {
  readonly [Name in keyof AdminMethods as `Admin/${Capitalize<Name>}` & OperationWith<{ audit: 'split' }>]: SplitterOf<
    AdminMethods[Name]
  >
}

const ofBroker = ({ host, id }: { readonly host?: string | undefined; readonly id: number }) => [
  host === undefined ? { resource: `BROKER:${id}`, original: { id } } : { resource: `HOST:${host}` }
]

function ofAcl(
  { resourceName, resourceType, ...request }: Acl,
  status: ResourceChange['status'],
  original: object
): ResourceChange {
  return { resource: `${resourceType}:${resourceName}`, request, original, status }
}

function exists(acl: Acl, { acls }: MetadataImage): boolean {
  const parsed = aclOf(acl)
  return parsed.ok && acls.has(aclKey(parsed.value))
}

const SPLITTERS: Splitters = {
  'Admin/CreateTopics': ({ topics }, response) =>
    topics.map(({ name, ...request }, index) => ({
      original: { topics: [topics[index]] },
      resource: `TOPIC:${name}`,
      request,
      status: response?.topics[index]?.status
    })),
  'Admin/DeleteTopics': ({ names, purge }, response) =>
    names.map((name, index) => ({
      original: { names: [names[index]] },
      ...(purge === true && { request: { purge } }),
      resource: `TOPIC:${name}`,
      status: response?.topics[index]?.status
    })),
  'Admin/AddPartitions': ({ topics }, response) =>
    topics.map(({ name, ...request }, index) => ({
      original: { topics: [topics[index]] },
      resource: `TOPIC:${name}`,
      request,
      status: response?.topics[index]?.status
    })),
  'Admin/AlterConfigs': ({ resources }, response) =>
    resources.map(({ resource, ...request }, index) => ({
      original: { resources: [resources[index]] },
      resource: `${adminResource(resource).scope.toUpperCase()}:${resource?.name || '*'}`,
      request,
      status: response?.resources[index]?.status
    })),
  'Admin/MovePartitions': ({ partitions }, response) =>
    partitions.map(({ topic, ...request }, index) => ({
      original: { partitions: [partitions[index]] },
      resource: `TOPIC:${topic}`,
      request,
      status: response?.partitions[index]?.status
    })),
  'Admin/ExecuteBalance': (_request, plan) =>
    plan?.moveCount === 0
      ? []
      : [{ resource: 'CLUSTER', request: plan && { moves: plan.moveCount, copyBytes: plan.copyBytes } }],
  'Admin/AlterReplicationFactor': ({ topic, replicationFactor }, plan) =>
    plan?.moveCount === 0 ? [] : [{ resource: `TOPIC:${topic}`, request: { replicationFactor } }],
  'Admin/ElectLeaders': ({ partitions, unclean }, response) =>
    partitions.map(({ partition, topic }, index) => ({
      original: { partitions: [partitions[index]] },
      resource: `TOPIC:${topic}`,
      request: { partition, unclean },
      status: response?.partitions[index]?.status
    })),
  'Admin/ElectUncleanLeader': ({ broker, partition, topic }, response) => [
    { resource: `TOPIC:${topic}`, request: { partition, broker: response?.leader ?? broker } }
  ],
  'Admin/FinalizeUpgrade': ({ level }, response) => [
    { resource: 'FEATURE:weir.version', request: { level: response?.level ?? level } }
  ],
  'Admin/AcknowledgeDataLosses': ({ topic, partition, leaderEpoch }, response) =>
    response?.acknowledged === 0
      ? []
      : [
          {
            resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`,
            request: { partition, leaderEpoch, losses: response?.acknowledged }
          }
        ],
  'Admin/AcknowledgeJobLosses': ({ topic, partition, group }, response) => {
    const request = { partition, group, losses: response?.acknowledged }
    return request.losses === 0 ? [] : [{ resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`, request }]
  },
  'Admin/ReserveStop': ({ controller, host, id }, response) =>
    response?.safe === false
      ? []
      : [{ resource: host === undefined ? `${controller ? 'CONTROLLER' : 'BROKER'}:${id}` : `HOST:${host}` }],
  'Admin/DrainBroker': ofBroker,
  'Admin/ResumeBroker': ofBroker,
  'Admin/DecommissionBroker': ({ host, id, togetherWith }, response) =>
    [{ host, id }, ...((response && togetherWith?.ids) ?? []).map((one) => ({ id: one }))].flatMap(ofBroker),
  'Admin/UnregisterBroker': ofBroker,
  'Admin/AddController': ({ id, address }, response) =>
    response?.changed === false ? [] : [{ resource: `CONTROLLER:${id}`, request: { address, voter: response?.voter } }],
  'Admin/RemoveController': ({ id }, response) =>
    response?.changed === false ? [] : [{ resource: `CONTROLLER:${id}` }],
  'Admin/TransferLeadership': ({ to }, _response, { activeControllerId }) =>
    to === activeControllerId ? [] : [{ resource: `CONTROLLER:${to}`, original: { to } }],
  // A backup changes nothing, but it discloses credentials. Only its first page is logged.
  'Admin/BackupQuorum': ({ backupId }) => (backupId === '' ? [{ resource: 'CLUSTER' }] : []),
  'Admin/AlterUsers': ({ users }, response) =>
    users.map(({ user, ...request }, index) => ({
      original: { users: [users[index]] },
      resource: `USER:${user}`,
      request,
      status: response?.users[index]?.status
    })),
  'Admin/CreateAcls': ({ acls }, response, { image }) =>
    acls.flatMap((acl, index) => (exists(acl, image) ? [] : [ofAcl(acl, response?.acls[index], { acls: [acl] })])),
  'Admin/DeleteAcls': ({ filters }, response) =>
    filters.flatMap((filter, index) => {
      const result = response?.filters[index]
      return result?.status?.code === 0
        ? result.acls.map((acl) => ofAcl(acl, result.status, { filters: [filter] }))
        : [ofAcl(filter, result?.status, { filters: [filter] })]
    }),
  'Admin/AlterQuotas': ({ quotas }, response) =>
    quotas.map(({ entity, ...request }, index) => ({
      original: { quotas: [quotas[index]] },
      resource: `QUOTA:${entity
        .slice(0, LIST_ITEMS_MAX)
        .map(({ name, type }) => `${type}=${name ?? '*'}`)
        .join()}`,
      request,
      status: response?.quotas[index]
    }))
}

/** A method that declares a resource type makes one change: to the resource `name`, with the request's other fields. */
export function splitterOf(operation: OperationName): SplitChanges<unknown, unknown> {
  if (hasAuditedResource(operation)) {
    return (whole) => {
      const { name, requestId: _requestId, ...request } = whole as { name?: string; requestId?: string }
      return [{ resource: loggedResourceOf(operation, name), request }]
    }
  }
  assert(operation in SPLITTERS, () => `${operation} declares no audit in src/lib/access/operations.ts`)
  return SPLITTERS[operation as keyof Splitters] as SplitChanges<unknown, unknown>
}
