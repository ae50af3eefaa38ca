// Sends a queue's dead jobs back to it. Nothing is written to the source topic: the leader of each partition makes the
// offsets available to this one group again.

import { auditChange } from '../../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../../src/lib/access/operations.ts'
import { fault, throwIf, valueOf, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { supports } from '../../../../src/lib/base/features.ts'
import { NODE, type Principal } from '../../../../src/lib/base/principal.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import { mirroredTopicFault } from '../../../../src/lib/metadata/mirror.ts'
import type { RedriveQueueRequest, RedriveQueueResponse } from '../../../../src/lib/rpc/messages.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import { AnsweredSteps } from './answered-steps.ts'
import type { DeadLetterTopic } from './dead-letter-reader.ts'
import { advanceIndexRanges, indexRanges, isIndexRange, offlineLast } from './index-redrive.ts'
import { LetterScan } from './letter-scan.ts'
import { NO_PROGRESS, type QueueStates, type RedriveDependencies, type StepResult } from './redrive-step.ts'
import { LINK_ITEMS_MAX } from './share-links.ts'
import { copiedJobsFault, isWorkerQueue } from './stored-queue.ts'

const BUSY = fault('REQUEST_TIMED_OUT', 'another redrive of this queue is running', 'wait for it, and redrive again')
const NO_TOPIC: DeadLetterTopic = { name: '', id: '', partitionCount: 0 }
const INDEX_RANGES_MAX = 100_000

interface StepContext {
  readonly queue: QueueStates
  readonly topic: DeadLetterTopic
  readonly isBusy: boolean
  readonly mayBeRepeated: boolean
}

/** Runs on the group's coordinator, one step per group at a time. */
export class Redrives {
  readonly #deps: RedriveDependencies
  readonly #running = new StringMap<true>()
  /** The key is an object that is replaced whenever the group is loaded. */
  readonly #answered = new WeakMap<object, AnsweredSteps>()

  constructor(deps: RedriveDependencies) {
    this.#deps = deps
  }

  async step(request: RedriveQueueRequest, { principal, timeoutMs }: BrokerCaller): Promise<RedriveQueueResponse> {
    const { access, groups } = this.#deps
    const { group } = request
    throwIf(access.authorize(principal, actionOf('Queues/RedriveQueue'), group))
    // The counts in the states must not be changed by another step between this read and their use.
    const isBusy = this.#running.has(group)
    this.#running.set(group, true)
    try {
      const stored = { groupId: group, partitions: valueOf(await groups.readShareStates(group, NODE)) }
      const topic = this.#authorizeTopics(stored, principal)
      const queue = this.#withoutCopies(stored)
      checkRequest(request, topic)
      const caller = { principal: NODE, timeoutMs: Math.ceil(timeoutMs / 3) }
      const { cursor } = request
      const redriveId = cursor?.redriveId || this.#deps.random.uint32() + 1
      const sequence = cursor?.sequence ?? 0
      const run = (mayBeRepeated: boolean) => this.#run(request, { queue, topic, isBusy, mayBeRepeated }, caller)
      const isRefused = isBusy && Boolean(cursor)
      // The clients of earlier releases return a cursor without its sequence.
      const isTracked = !isRefused && (!cursor || sequence > 0)
      const { expiredOffsets, ranges, redriven, skipped, status } = await (isTracked
        ? this.#answeredSteps(group).once(redriveId, sequence, run)
        : run(true))
      const omitted = ranges.length === 0 ? this.#omittedJobsFault(stored) : undefined
      if (!cursor) throwIf(omitted)
      if (redriven + skipped.length > 0) {
        const change = { deadLetterTopic: topic.name, redriven, skipped: skipped.length }
        auditChange(access, principal, 'Queues/RedriveQueue', { name: group, request: change, fault: undefined })
      }
      const next = { topicId: topic.id, ranges, redriveId, sequence: sequence + Number(isTracked) }
      return {
        redriven,
        skipped,
        expiredOffsets,
        status: omitted ? statusOf(omitted) : status,
        deadLetterTopic: topic.name,
        cursor: ranges.length === 0 ? null : next
      }
    } finally {
      if (!isBusy) this.#running.delete(group)
    }
  }

  #answeredSteps(group: string): AnsweredSteps {
    const key = valueOf(this.#deps.groups.redrivePositions(group))
    if (!this.#answered.has(key)) this.#answered.set(key, new AnsweredSteps())
    return this.#answered.get(key)!
  }

  get #hasIndex(): boolean {
    return supports(this.#deps.image(), 'jobQueues')
  }

  async #run(
    { cursor, limit }: RedriveQueueRequest,
    { isBusy, mayBeRepeated, queue, topic }: StepContext,
    caller: BrokerCaller
  ): Promise<StepResult> {
    const scan = new LetterScan(this.#deps, queue, topic, caller)
    if (!cursor) {
      const letters = topic === NO_TOPIC ? [] : await scan.begin(!isBusy)
      const indexed = this.#hasIndex ? offlineLast(this.#deps.image(), queue, indexRanges(queue)) : []
      return { ...NO_PROGRESS, ranges: [...letters, ...indexed] }
    }
    const redriveId = cursor.redriveId || undefined
    const waitsIfInDoubt = limit > 0 && redriveId !== undefined
    const next = { ranges: cursor.ranges, limit: limit || LINK_ITEMS_MAX, redriveId, waitsIfInDoubt, mayBeRepeated }
    if (isBusy) return { ...NO_PROGRESS, ranges: next.ranges, status: statusOf(BUSY) }
    return next.ranges.slice(0, 1).some(isIndexRange)
      ? advanceIndexRanges(this.#deps, queue, next, caller)
      : scan.advance(next)
  }

  /** Leaves out the jobs that a mirror still copies. Throws a WeirError if the queue has no others. */
  #withoutCopies({ groupId, partitions }: QueueStates): QueueStates {
    const faults = partitions.map((one) => copiedJobsFault(this.#deps.image(), groupId, one))
    if (!faults.includes(undefined)) throwIf(faults[0])
    return { groupId, partitions: partitions.filter((_, at) => faults[at] === undefined) }
  }

  /** Returns the error with which a redrive ends if it has left out dead jobs. */
  #omittedJobsFault({ groupId, partitions }: QueueStates): Fault | undefined {
    const copies = partitions.filter(({ isCopy, state }) => isCopy === true && (state?.deadLetters ?? 0) > 0)
    const error = copies[0] && mirroredTopicFault(this.#deps.image().topics.get(copies[0].topicId))
    const count = copies.reduce((sum, { state }) => sum + state!.deadLetters, 0)
    return error && { ...error, message: `${count} dead jobs of queue ${groupId} were not redriven: ${error.message}` }
  }

  /** Returns the dead-letter topic, if `principal` may read it and all topics of the queue. */
  #authorizeTopics(queue: QueueStates, principal: Principal): DeadLetterTopic {
    const { groupId, partitions } = queue
    const { deadLetterTopic: name, keepsDeadJobs } = this.#deps.settingsOf(groupId, isWorkerQueue(partitions))
    if (name === '' && !(this.#hasIndex && (keepsDeadJobs || indexRanges(queue).length > 0))) {
      throw weirError(
        'INVALID_CONFIG',
        `queue ${groupId} has no dead-letter topic`,
        'set errors.deadletterqueue.topic.name on the group'
      )
    }
    for (const topic of new Set([name, ...partitions.map((one) => one.topic)])) {
      if (topic === '' || this.#deps.access.authorize(principal, 'fetch', topic) === undefined) continue
      // The caller has not named the topic, and may not be allowed to know its name.
      throw weirError(
        'TOPIC_AUTHORIZATION_FAILED',
        `a redrive of queue ${groupId} needs READ on its dead-letter topic and on all of its topics`,
        'the audit log names the topic'
      )
    }
    if (name === '') return NO_TOPIC
    const topic = topicByName(this.#deps.image(), name)
    if (topic === undefined)
      throw weirError('INVALID_CONFIG', `dead-letter topic ${name} does not exist`, 'create the topic')
    return { name, id: topic.id, partitionCount: topic.partitions.length }
  }
}

function checkRequest({ cursor, limit }: RedriveQueueRequest, topic: DeadLetterTopic): void {
  if (limit < 0 || limit > LINK_ITEMS_MAX)
    throw weirError('INVALID_REQUEST', `invalid limit ${limit}: expected 0 to ${LINK_ITEMS_MAX}`)
  if (!cursor) return
  if (cursor.topicId !== topic.id) {
    throw weirError(
      'INVALID_REQUEST',
      'the dead-letter topic has been changed or re-created since the redrive began',
      'redrive again'
    )
  }
  const { partitionCount } = topic
  if (
    cursor.ranges.length > partitionCount + INDEX_RANGES_MAX ||
    cursor.ranges.some(({ partition }) => partition >= partitionCount)
  ) {
    throw weirError('INVALID_REQUEST', `the cursor does not match the ${partitionCount} partitions of ${topic.name}`)
  }
}
