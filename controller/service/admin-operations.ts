// Declares the permission, audit entries and history cause of each Admin method. The forwarder applies them.

import type { ActionName } from '../../src/lib/access/actions.ts'
import { LIST_ITEMS_MAX } from '../../src/lib/access/audit.ts'
import type { HistoryCause } from '../../src/lib/base/history-kinds.ts'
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

interface AdminOperation<Req, Res> {
  /** The forwarder authorizes a single action on the cluster. In any other case, the handler authorizes each resource. */
  readonly actions: readonly [ActionName, ...ActionName[]]
  /** Required unless the actions only describe. */
  readonly audit?: SplitChanges<Req, Res>
  /** Default: 'admin-request', unless the command has its own cause because the controller also submits it. */
  readonly cause?: HistoryCause
}

type AdminMethods = typeof methods.admin
type OperationOf<M> = M extends Method<infer Req, infer Res> ? AdminOperation<Req, Res> : never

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

const OPERATIONS: { readonly [Name in keyof AdminMethods]: OperationOf<AdminMethods[Name]> } = {
  describeTopics: { actions: ['describeTopic'] },
  listTopics: { actions: ['describeTopic'] },
  listDeletedTopics: { actions: ['describeTopic'] },
  listPartitions: { actions: ['describeTopic'] },
  listJobLosses: { actions: ['describeJobs'] },
  listDataLosses: { actions: ['describeTopic'] },
  listHistory: { actions: ['describeTopic'] },
  describeConfigs: { actions: ['describeTopicConfigs', 'describeGroupConfigs', 'describeClusterConfigs'] },
  describeCluster: { actions: ['describeCluster'] },
  describeQuorum: { actions: ['describeCluster'] },
  checkStop: { actions: ['describeCluster'] },
  listMoves: { actions: ['describeCluster'] },
  planBalance: { actions: ['describeCluster'] },
  describeAcls: { actions: ['describeCluster'] },
  explainAccess: { actions: ['describeCluster'] },
  listUsers: { actions: ['describeCluster'] },
  listConfigResources: { actions: ['describeClusterConfigs'] },
  describeQuotas: { actions: ['describeClusterConfigs'] },
  createTopics: {
    actions: ['createTopic'],
    audit: ({ topics }, response) =>
      topics.map(({ name, ...request }, index) => ({
        original: { topics: [topics[index]] },
        resource: `TOPIC:${name}`,
        request,
        status: response?.topics[index]?.status
      }))
  },
  deleteTopics: {
    actions: ['deleteTopic'],
    audit: ({ names, purge }, response) =>
      names.map((name, index) => ({
        original: { names: [names[index]] },
        ...(purge === true && { request: { purge } }),
        resource: `TOPIC:${name}`,
        status: response?.topics[index]?.status
      }))
  },
  undeleteTopic: {
    actions: ['undeleteTopic'],
    audit: ({ force, name, topicId }) => [{ resource: `TOPIC:${name}`, request: { topicId, force } }]
  },
  purgeDeletedTopic: {
    actions: ['deleteTopic'],
    audit: ({ name, topicId }) => [{ resource: `TOPIC:${name}`, request: { topicId } }]
  },
  addPartitions: {
    actions: ['addPartitions'],
    audit: ({ topics }, response) =>
      topics.map(({ name, ...request }, index) => ({
        original: { topics: [topics[index]] },
        resource: `TOPIC:${name}`,
        request,
        status: response?.topics[index]?.status
      }))
  },
  alterConfigs: {
    actions: ['alterTopicConfigs', 'alterGroupConfigs', 'alterClusterConfigs'],
    audit: ({ resources }, response) =>
      resources.map(({ resource, ...request }, index) => ({
        original: { resources: [resources[index]] },
        resource: `${adminResource(resource).scope.toUpperCase()}:${resource?.name || '*'}`,
        request,
        status: response?.resources[index]?.status
      }))
  },
  movePartitions: {
    actions: ['alterCluster'],
    cause: 'move',
    audit: ({ partitions }, response) =>
      partitions.map(({ topic, ...request }, index) => ({
        original: { partitions: [partitions[index]] },
        resource: `TOPIC:${topic}`,
        request,
        status: response?.partitions[index]?.status
      }))
  },
  executeBalance: {
    actions: ['alterCluster'],
    audit: (_request, plan) =>
      plan?.moveCount === 0
        ? []
        : [{ resource: 'CLUSTER', request: plan && { moves: plan.moveCount, copyBytes: plan.copyBytes } }]
  },
  alterReplicationFactor: {
    actions: ['alterCluster'],
    audit: ({ topic, replicationFactor }, plan) =>
      plan?.moveCount === 0 ? [] : [{ resource: `TOPIC:${topic}`, request: { replicationFactor } }]
  },
  electLeaders: {
    actions: ['alterCluster'],
    audit: ({ partitions, unclean }, response) =>
      partitions.map(({ partition, topic }, index) => ({
        original: { partitions: [partitions[index]] },
        resource: `TOPIC:${topic}`,
        request: { partition, unclean },
        status: response?.partitions[index]?.status
      }))
  },
  electUncleanLeader: {
    actions: ['alterCluster'],
    cause: 'unclean-election',
    audit: ({ broker, partition, topic }, response) => [
      { resource: `TOPIC:${topic}`, request: { partition, broker: response?.leader ?? broker } }
    ]
  },
  finalizeUpgrade: {
    actions: ['alterCluster'],
    audit: ({ level }, response) => [{ resource: 'FEATURE:weir.version', request: { level: response?.level ?? level } }]
  },
  acknowledgeDataLosses: {
    actions: ['alterCluster'],
    audit: ({ topic, partition, leaderEpoch }, response) =>
      response?.acknowledged === 0
        ? []
        : [
            {
              resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`,
              request: { partition, leaderEpoch, losses: response?.acknowledged }
            }
          ]
  },
  acknowledgeJobLosses: {
    actions: ['alterCluster'],
    audit: ({ topic, partition, group }, response) => {
      const request = { partition, group, losses: response?.acknowledged }
      return request.losses === 0 ? [] : [{ resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`, request }]
    }
  },
  reserveStop: {
    actions: ['alterCluster'],
    audit: ({ controller, host, id }, response) =>
      response?.safe === false
        ? []
        : [{ resource: host === undefined ? `${controller ? 'CONTROLLER' : 'BROKER'}:${id}` : `HOST:${host}` }]
  },
  drainBroker: { actions: ['alterCluster'], cause: 'drain', audit: ofBroker },
  resumeBroker: { actions: ['alterCluster'], audit: ofBroker },
  decommissionBroker: {
    actions: ['alterCluster'],
    audit: ({ host, id, togetherWith }, response) =>
      [{ host, id }, ...((response && togetherWith?.ids) ?? []).map((one) => ({ id: one }))].flatMap(ofBroker)
  },
  unregisterBroker: { actions: ['alterCluster'], audit: ofBroker },
  addController: {
    actions: ['alterCluster'],
    audit: ({ id, address }, response) =>
      response?.changed === false
        ? []
        : [{ resource: `CONTROLLER:${id}`, request: { address, voter: response?.voter } }]
  },
  removeController: {
    actions: ['alterCluster'],
    audit: ({ id }, response) => (response?.changed === false ? [] : [{ resource: `CONTROLLER:${id}` }])
  },
  transferLeadership: {
    actions: ['alterCluster'],
    audit: ({ to }, _response, { activeControllerId }) =>
      to === activeControllerId ? [] : [{ resource: `CONTROLLER:${to}`, original: { to } }]
  },
  // A backup changes nothing, but it discloses credentials. Only its first page is logged.
  backupQuorum: {
    actions: ['backUpCluster'],
    audit: ({ backupId }) => (backupId === '' ? [{ resource: 'CLUSTER' }] : [])
  },
  alterUsers: {
    actions: ['alterCluster'],
    audit: ({ users }, response) =>
      users.map(({ user, ...request }, index) => ({
        original: { users: [users[index]] },
        resource: `USER:${user}`,
        request,
        status: response?.users[index]?.status
      }))
  },
  createAcls: {
    actions: ['alterCluster'],
    audit: ({ acls }, response, { image }) =>
      acls.flatMap((acl, index) => (exists(acl, image) ? [] : [ofAcl(acl, response?.acls[index], { acls: [acl] })]))
  },
  deleteAcls: {
    actions: ['alterCluster'],
    audit: ({ filters }, response) =>
      filters.flatMap((filter, index) => {
        const result = response?.filters[index]
        return result?.status?.code === 0
          ? result.acls.map((acl) => ofAcl(acl, result.status, { filters: [filter] }))
          : [ofAcl(filter, result?.status, { filters: [filter] })]
      })
  },
  alterQuotas: {
    actions: ['alterClusterConfigs'],
    audit: ({ quotas }, response) =>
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
}

/** Returns the declaration of the Admin method at `path`, for example `/weir.v1.Admin/DrainBroker`. */
export function operationOf(path: string): AdminOperation<unknown, unknown> {
  const name = path.slice(path.lastIndexOf('/') + 1).replace(/^./, (first) => first.toLowerCase())
  return OPERATIONS[name as keyof AdminMethods] as AdminOperation<unknown, unknown>
}
