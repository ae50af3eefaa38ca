// Forwards a large admin request to the controller in parts. Kafka clients put everything into one request, whereas the
// controller runs each request in a single event loop iteration and therefore limits its size.

import { ErrorCode, WeirError, type Fault } from '../../src/lib/base/error-code.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { COMMAND_ITEMS_MAX, PARTITIONS_MAX } from '../../src/lib/metadata/item-limit.ts'
import type { Random } from '../../src/lib/ports.ts'
import type { Status } from '../../src/lib/rpc/messages.ts'
import { statusOf } from '../../src/lib/rpc/status-codec.ts'
import { resultOf, type AdminCaller, type AdminCalls } from './admin-calls.ts'

/** The number of partitions in one part. A topic that has more is a part by itself. */
const PART_PARTITIONS = 2_000
/** The size of one part, as measured by `sizeOf`. */
const PART_SIZE = 512 * 1024
const FIELD_SIZE = 16
/** The minimum timeout of each part, so that a short client timeout does not leave a request half applied. */
const PART_TIMEOUT_MS = 30_000

interface SplitDependencies {
  readonly calls: AdminCalls
  readonly image: () => MetadataImage
  readonly random: Random
}

interface RequestPart<Item> {
  readonly items: readonly Item[]
  readonly requestId: string
  readonly hasMore: boolean
}

interface SplitRequest<Item, Out> {
  readonly items: readonly Item[]
  /** The fraction of a part's partitions that the item takes. */
  readonly shareOf?: (item: Item) => number
  /** Returns one result for each item of the part. */
  readonly send: (part: RequestPart<Item>, caller: AdminCaller) => Promise<readonly Out[]>
  readonly failed: (status: Status, item: Item) => Out
}

/** Returns `deps.calls` without the limits on the number of items in a change. Each part gets a new request id. */
export function splitCalls(deps: SplitDependencies): AdminCalls {
  const { calls, image } = deps
  return {
    ...calls,
    createTopics: (request, caller) => createTopics(deps, request, caller),
    deleteTopics: async (request, caller) => ({
      topics: await sendInParts(deps, caller, {
        items: request.names,
        send: async ({ items: names, requestId }, by) => (await calls.deleteTopics({ names, requestId }, by)).topics,
        failed: (status, name) => ({ name, status })
      })
    }),
    addPartitions: async (request, caller) => ({
      topics: await sendInParts(deps, caller, {
        items: request.topics,
        shareOf: ({ name, total }) =>
          partitionShare(total - (topicByName(image(), name)?.partitions.length ?? 0), request.validateOnly),
        send: async ({ items: topics, requestId }, by) =>
          (await calls.addPartitions({ ...request, topics, requestId }, by)).topics,
        failed: (status, { name }) => ({ name, status })
      })
    }),
    alterConfigs: async (request, caller) => ({
      resources: await sendInParts(deps, caller, {
        items: request.resources,
        send: async ({ items: resources, requestId }, by) =>
          (await calls.alterConfigs({ ...request, resources, requestId }, by)).resources,
        failed: (status, { resource }) => ({ resource, status })
      })
    }),
    movePartitions: async (request, caller) => ({
      partitions: await sendInParts(deps, caller, {
        items: request.partitions,
        send: async ({ items: partitions, requestId }, by) =>
          (await calls.movePartitions({ ...request, partitions, requestId }, by)).partitions,
        failed: (status, { topic, partition }) => ({ topic, partition, status })
      })
    }),
    createAcls: async (request, caller) => ({
      acls: await sendInParts(deps, caller, {
        items: request.acls,
        send: async ({ items: acls, requestId }, by) => (await calls.createAcls({ acls, requestId }, by)).acls,
        failed: (status) => status
      })
    }),
    deleteAcls: async (request, caller) => ({
      filters: await sendInParts(deps, caller, {
        items: request.filters,
        send: async ({ items: filters, requestId }, by) =>
          (await calls.deleteAcls({ ...request, filters, requestId }, by)).filters,
        failed: (status) => ({ status, acls: [] })
      })
    }),
    alterQuotas: async (request, caller) => ({
      quotas: await sendInParts(deps, caller, {
        items: request.quotas,
        send: async ({ items: quotas, requestId }, by) =>
          (await calls.alterQuotas({ ...request, quotas, requestId }, by)).quotas,
        failed: (status) => status
      })
    }),
    alterUsers: async (request, caller) => ({
      users: await sendInParts(deps, caller, {
        items: request.users,
        send: async ({ items: users, requestId }, by) =>
          (await calls.alterUsers({ ...request, users, requestId }, by)).users,
        failed: (status, { user }) => ({ user, status })
      })
    })
  }
}

/**
 * Only the controller knows the default partition count, so a part may exceed its limit on partitions. The topics that
 * did not fit are sent again, with the count that the other topics reveal.
 */
async function createTopics(deps: SplitDependencies, ...[request, caller]: Parameters<AdminCalls['createTopics']>) {
  const counts = request.topics.map(({ assignment, partitions }) => assignment.length || partitions)
  const failed = (status: Status, { name }: { readonly name: string }) => ({
    name,
    status,
    topicId: '',
    partitions: 0,
    replicationFactor: 0
  })
  const create = (items: typeof request.topics, defaultCount: number) =>
    sendInParts(deps, caller, {
      items,
      shareOf: ({ assignment, partitions }) =>
        partitionShare(assignment.length || partitions || defaultCount, request.validateOnly),
      send: async ({ items: topics, requestId, hasMore }, by) =>
        (await deps.calls.createTopics({ ...request, topics, requestId, ...(hasMore && { hasMore }) }, by)).topics,
      failed
    })
  const topics = await create(request.topics, 1)
  if (!counts.includes(0)) return { topics }
  const left = [...counts.keys()].filter(
    (at) => counts[at]! <= PARTITIONS_MAX && topics[at]!.status?.code === ErrorCode.INVALID_PARTITIONS
  )
  if (left.length === 0) return { topics }
  const withDefault = topics.find(({ partitions }, at) => counts[at] === 0 && partitions > 0)
  const items = left.map((at) => request.topics[at]!)
  const again = await resultOf(create(items, withDefault?.partitions ?? PARTITIONS_MAX))
  for (const [index, at] of left.entries()) {
    topics[at] = again.ok ? again.value[index]! : failed(statusOf(again.fault), items[index]!)
  }
  return { topics }
}

/** Validation uses the largest possible parts, because it checks each part against the cluster's capacity separately. */
function partitionShare(count: number, validateOnly: boolean | undefined): number {
  if (count < 0 || count > PARTITIONS_MAX) return 0
  return count / (validateOnly === true ? PARTITIONS_MAX : PART_PARTITIONS)
}

/**
 * Sends the parts one after another, and returns the results in the order of the items. Rejects if the first part
 * fails. If a later part fails, the earlier results are kept and all remaining items get the error.
 */
async function sendInParts<Item, Out>(
  { random }: SplitDependencies,
  caller: AdminCaller,
  request: SplitRequest<Item, Out>
): Promise<Out[]> {
  const { items, send, failed } = request
  const results: Out[] = []
  const failRemaining = (error: Fault) => {
    if (results.length === 0) throw new WeirError(error)
    const status = statusOf(error)
    return results.concat(items.slice(results.length).map((item) => failed(status, item)))
  }
  for (let start = 0; ;) {
    const end = endOfPart(request, start)
    const hasMore = end < items.length
    const timeoutMs = start === 0 && !hasMore ? caller.timeoutMs : Math.max(caller.timeoutMs, PART_TIMEOUT_MS)
    const part = { items: items.slice(start, end), requestId: random.id(), hasMore }
    const sent = await resultOf(send(part, { ...caller, timeoutMs }))
    if (!sent.ok) return failRemaining(sent.fault)
    results.push(...sent.value)
    if (!hasMore) return results
    start = end
  }
}

function endOfPart<Item>({ items, shareOf }: SplitRequest<Item, unknown>, start: number): number {
  const last = Math.min(items.length, start + COMMAND_ITEMS_MAX)
  let size = 0
  let share = 0
  for (let end = start; end < last; end++) {
    size += sizeOf(items[end])
    share += shareOf?.(items[end]!) ?? 0
    // Rounding discards the error that the sum of the fractions accumulates.
    if (end > start && (size > PART_SIZE || Math.fround(share) > 1)) return end
  }
  return last
}

/** Returns the length of all text and bytes in a value, plus `FIELD_SIZE` for each field and list element. */
function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return FIELD_SIZE + value.length
  if (typeof value !== 'object' || value === null) return FIELD_SIZE
  return Object.values(value).reduce<number>((sum, field) => sum + sizeOf(field), FIELD_SIZE)
}
