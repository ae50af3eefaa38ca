// The Admin RPC that lists the metadata history, one page at a time.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { SerialQueue, yieldToEventLoop } from '../../src/lib/base/async.ts'
import { throwIf, weirError } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import {
  HISTORY_PAGE_DEFAULT,
  HISTORY_PAGE_MAX,
  HISTORY_TYPES,
  type HistoryType
} from '../../src/lib/base/history-kinds.ts'
import { getOrCreate } from '../../src/lib/base/maps.ts'
import { principalText, type Principal } from '../../src/lib/base/principal.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { HistoryRecord } from '../../src/lib/metadata/records.ts'
import type { Caller, Handler, Timers } from '../../src/lib/ports.ts'
import type {
  HistoryEntry,
  HistoryPartition,
  ListHistoryRequest,
  ListHistoryResponse
} from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import type { HistoryEvent, Transition } from '../history/events.ts'
import { storedTypes } from '../history/loss-events.ts'
import { eventOf } from '../history/metadata-history.ts'
import { select, type Viewer } from '../history/selection.ts'
import { partitionCountOf, sentenceOf, topicsOf } from '../history/sentences.ts'
import type { Forwarder } from './forwarder.ts'

const LISTED_PARTITIONS_MAX = 100
const TOPIC_CHARS_MAX = 249
/** A page ends once its entries have about this size. */
const PAGE_BYTES = 512 * 1024
/** The amount of stored JSON that one slice of a search parses. */
const CHARS_PER_TICK = 128 * 1024
const SEARCHES_MAX = 100

export interface HistoryServiceDependencies {
  readonly access: Access
  readonly controller: Pick<ActiveController, 'read' | 'history'>
  readonly timers: Timers
}

export function historyService(deps: HistoryServiceDependencies, forwarder: Forwarder): readonly Handler[] {
  const searches = new HistorySearches(deps)
  return [forwarder.active(methods.admin.listHistory, (request, caller) => searches.list(request, caller))]
}

type Searcher = Pick<Caller, 'principal' | 'signal'>

/** Runs one slice of one search per event loop iteration, so that even many searches do not delay Raft heartbeats. */
export class HistorySearches {
  readonly #deps: HistoryServiceDependencies
  readonly #turns = new SerialQueue()
  #running = 0

  constructor(deps: HistoryServiceDependencies) {
    this.#deps = deps
  }

  async list(request: ListHistoryRequest, caller: Searcher): Promise<ListHistoryResponse> {
    const { access, controller } = this.#deps
    const { topic } = request
    if (topic !== undefined) throwIf(access.authorize(caller.principal, 'describeTopic', topic))
    checkRequest(request)
    throwIf(checkFeatureLevel(await controller.read(), FEATURE_LEVELS.history, 'the metadata history'))
    if (this.#running >= SEARCHES_MAX) {
      throw weirError('THROTTLING_QUOTA_EXCEEDED', `${SEARCHES_MAX} history queries are already running`, 'retry later')
    }
    this.#running++
    try {
      return await this.#search(request, caller)
    } finally {
      this.#running--
    }
  }

  async #search(request: ListHistoryRequest, caller: Searcher): Promise<ListHistoryResponse> {
    const { access, controller } = this.#deps
    await this.#takeTurn(caller)
    const { limit = HISTORY_PAGE_DEFAULT } = request
    const types = request.types.length === 0 ? HISTORY_TYPES : (request.types as readonly HistoryType[])
    const completeSinceMs = controller.history.completeSinceMs(storedTypes(types))
    const page = { entries: [] as HistoryEntry[], ...(completeSinceMs !== undefined && { completeSinceMs }) }
    const viewer = viewerOf(access, caller.principal)
    const storedFilter = { ...request, types: storedTypes(types) }
    let parsedChars = 0
    let pageBytes = 0
    for (const record of controller.history.records().toReversed()) {
      if (!mayMatch(record, storedFilter)) continue
      if (parsedChars >= CHARS_PER_TICK) {
        await this.#takeTurn(caller)
        parsedChars = 0
      }
      parsedChars += record.json.length
      const event = select(eventOf(record), request, viewer)
      if (event === undefined || !types.includes(event.type)) continue
      if (page.entries.length === limit || pageBytes >= PAGE_BYTES) return { ...page, next: page.entries.at(-1)!.id }
      const entry = toEntry(record, event)
      page.entries.push(entry)
      pageBytes += JSON.stringify(entry).length
    }
    return page
  }

  async #takeTurn({ signal }: Searcher): Promise<void> {
    await this.#turns.run(() => yieldToEventLoop(this.#deps.timers))
    if (signal.aborted) throw weirError('REQUEST_TIMED_OUT', 'the history query was canceled or timed out')
  }
}

function checkRequest({ topic, partition, types, limit }: ListHistoryRequest): void {
  const invalid = (message: string, hint?: string) => weirError('INVALID_REQUEST', message, hint)
  if (limit !== undefined && (limit < 1 || limit > HISTORY_PAGE_MAX)) {
    throw invalid(`the limit is ${limit}, but must be between 1 and ${HISTORY_PAGE_MAX}`)
  }
  if (topic !== undefined && (topic === '' || topic.length > TOPIC_CHARS_MAX)) {
    throw invalid(`the topic name has ${topic.length} characters, but must have 1 to ${TOPIC_CHARS_MAX}`)
  }
  if (partition !== undefined && topic === undefined) throw invalid('a partition filter needs a topic')
  if (types.length > HISTORY_TYPES.length) {
    throw invalid(`the request lists ${types.length} types, but there are only ${HISTORY_TYPES.length}`)
  }
  const unknown = types.find((type) => !(HISTORY_TYPES as readonly string[]).includes(type))
  if (unknown === undefined) return
  throw invalid(`unknown history type ${JSON.stringify(unknown.slice(0, 100))}`, `use ${HISTORY_TYPES.join(', ')}`)
}

/** Applies the filters that need no parsing. A valid topic name appears in JSON as it is. */
function mayMatch({ id, timeMs, type, json }: HistoryRecord, request: ListHistoryRequest): boolean {
  const { before = Infinity, sinceMs = -Infinity, untilMs = Infinity, topic, types } = request
  if (id >= before || timeMs < sinceMs || timeMs > untilMs) return false
  return types.includes(type) && (topic === undefined || json.includes(topic))
}

function viewerOf(access: Access, principal: Principal): Viewer {
  // One failover can name more topics than the authorizer caches decisions for.
  const topics = new Map<string, boolean>()
  return {
    principal: principalText(principal),
    canDescribeCluster: access.isAuthorized(principal, 'describeCluster'),
    canDescribeClusterConfigs: access.isAuthorized(principal, 'describeClusterConfigs'),
    canDescribeTopic: (name) =>
      !access.isEnforced || getOrCreate(topics, name, () => access.isAuthorized(principal, 'describeTopic', name)),
    canDescribeTopicConfigs: (name) => access.isAuthorized(principal, 'describeTopicConfigs', name),
    canDescribeGroupConfigs: (name) => access.isAuthorized(principal, 'describeGroupConfigs', name)
  }
}

function toEntry({ id, timeMs }: HistoryRecord, event: HistoryEvent): HistoryEntry {
  const { type, cause, principal, host, protocol, topicId, broker, controller, group, user } = event
  const { transitions = [], settings = [], losses = [], partitionCount = partitionCountOf(transitions) } = event
  const topics = losses.length > 0 ? new Set(losses.map((loss) => loss.topic)) : topicsOf(transitions)
  const topic = topics.size === 1 ? [...topics][0] : event.topic
  return {
    ...{ id, timeMs, type, cause, message: sentenceOf(event) },
    ...{ principal, host, protocol, topic, topicId, broker, controller, group, user },
    partitions: firstPartitions(transitions),
    partitionCount,
    settings,
    losses: losses.slice(0, LISTED_PARTITIONS_MAX)
  }
}

function firstPartitions(transitions: readonly Transition[]): readonly HistoryPartition[] {
  const listed: HistoryPartition[] = []
  for (const { before, after, unclean = false, eligible = [], topics } of transitions) {
    for (const [topic, ...partitions] of topics.slice(0, LISTED_PARTITIONS_MAX - listed.length)) {
      for (const partition of partitions.slice(0, LISTED_PARTITIONS_MAX - listed.length)) {
        listed.push({ topic, partition, before, after, unclean, eligible })
      }
    }
  }
  return listed.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
}
