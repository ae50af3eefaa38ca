// One `Records.Subscribe` stream through any broker. Its client is sometimes slow, and may cancel it at any moment.
// Half of the streams use only the fields of release 0.5, and the others a random choice of the later ones.

import type { ErrorName, WeirError } from '../../../../../src/lib/base/error-code.ts'
import type { MessageStream, NetworkError } from '../../../../../src/lib/ports.ts'
import type { SubscribeOpen, SubscribeRequest, SubscribeResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import type { ReadRecord } from '../../checkers/reader-checker.ts'
import { StreamAssignment } from '../../checkers/stream-assignment.ts'
import type { Delivery } from '../../checkers/subscription-history.ts'
import { contentOf } from '../records.ts'
import { pick } from '../swarm-plan.ts'
import type { ThinClient } from './thin-client.ts'

const POLL_MS = 100
const ACK_TIMEOUT_MS = 3_000
/** An idle stream gets a heartbeat every 5 seconds. */
const SILENCE_MS_MAX = 7_000
const HEARTBEAT_MS = 1_000
/** The broker ends a stream with `heartbeats` after 10 seconds without a request. */
const FREEZE_MS_MAX = 14_000

export type Acknowledgment = Omit<SubscribeRequest, 'open'>

export interface Received extends Delivery {
  readonly number: number
  readonly records: readonly ReadRecord[]
}

export class Subscription {
  readonly options: Partial<SubscribeOpen>
  /** The number of the latest response. */
  number = 0
  /** The member id in the latest assignment. */
  memberId: string | undefined
  /** The number of the latest response with `revoked`. */
  revokedBy = 0
  readonly #stream: MessageStream<SubscribeRequest, SubscribeResponse>
  readonly #assignment = new StreamAssignment()
  readonly #client: ThinClient
  readonly #maxRecords: number
  readonly #leavesAtMs: number
  #sent: Acknowledgment = { ack: 0 }
  #sentAtMs: number
  #isHalfClosed = false
  #receivedAtMs: number
  #end: NetworkError | 'OK' | undefined

  constructor(client: ThinClient, given: Partial<SubscribeOpen>, receive: (response: Received) => void) {
    const { random, swarm } = client
    const options = { ...given, ...drawLaterFields(client) }
    this.options = options
    this.#sentAtMs = swarm.world.nowMs
    const broker = client.pickBroker()
    this.#client = client
    this.#maxRecords = swarm.isRunning ? pick(random, [2, 10, 500]) : 500
    this.#receivedAtMs = swarm.world.nowMs
    this.#leavesAtMs = swarm.world.nowMs + random.below(pick(random, [100, 3_000, 8_000, 30_000]))
    client.trace(`subscribes through ${broker.address}: ${JSON.stringify(options)}`)
    this.#stream = broker.open(methods.records.subscribe)
    this.#stream.handle({
      message: (response) => this.#receive(response, receive),
      close: (error) => {
        this.#end = error ?? 'OK'
      }
    })
    const limits = { maxRecords: this.#maxRecords, ackTimeoutMs: ACK_TIMEOUT_MS }
    const open = { topics: swarm.topics, group: '', offsets: [], readUncommitted: false, ...limits, ...options }
    this.#stream.send({ open, ack: 0 })
  }

  /** True if the stream has ended with the status OK. */
  get isOk(): boolean {
    return this.#end === 'OK'
  }
  get #isOpen(): boolean {
    return this.#end === undefined && this.#client.swarm.world.nowMs < this.#receivedAtMs + SILENCE_MS_MAX
  }

  /** Waits briefly, or stalls. Returns false if the stream has ended or the client leaves. */
  async wait(): Promise<boolean> {
    const client = this.#client
    const { random, swarm } = client
    if (this.options.heartbeats === true) {
      if (client.isOnceIn(300)) await swarm.world.sleep(random.below(FREEZE_MS_MAX))
      if (swarm.world.nowMs - this.#sentAtMs >= HEARTBEAT_MS) this.send(this.#sent)
    }
    const isStalled = client.isOnceIn(25)
    if (isStalled && client.isOnceIn(2)) this.#stream.pause()
    await swarm.world.sleep(isStalled ? random.below(pick(random, [500, 500, 1.5 * ACK_TIMEOUT_MS])) : POLL_MS)
    this.#stream.resume()
    return this.#isOpen && !swarm.isStopping && !(swarm.isRunning && swarm.world.nowMs >= this.#leavesAtMs)
  }

  send(request: Acknowledgment): void {
    if (this.#isHalfClosed) return
    this.#client.trace(`sends ${JSON.stringify(request)}`)
    this.#sent = request
    this.#sentAtMs = this.#client.swarm.world.nowMs
    this.#assignment.answered(Math.max(request.ack, request.discard ?? 0))
    this.#stream.send({ open: null, ...request })
  }

  halfClose(): void {
    this.#client.trace('half-closes')
    this.#isHalfClosed = true
    this.#stream.end()
  }

  /** Closes the request stream, and waits for the status. */
  async leave(): Promise<void> {
    this.halfClose()
    await this.#client.swarm.world.until(() => !this.#isOpen, Infinity, POLL_MS)
  }

  /** Cancels the stream unless it has ended. Returns its status, or undefined if it was canceled or is retriable. */
  async close(hasCause: (error: WeirError) => boolean = () => false): Promise<ErrorName | 'OK' | undefined> {
    const client = this.#client
    const end = this.#end
    this.#stream.destroy('the client cancels')
    client.trace(end === undefined ? 'cancels' : 'the stream has ended')
    const isExplained = (error: WeirError) => error.message.includes('ack_timeout_ms') || hasCause(error)
    const result = typeof end === 'object' ? client.checkFailure(end, isExplained) : end
    await client.swarm.world.sleep(client.random.below(client.isOnceIn(8) ? 5_000 : 400))
    return result
  }

  #receive(response: SubscribeResponse, receive: (response: Received) => void): void {
    const { name, swarm } = this.#client
    const { assignment, nextOffset, notice, number, partition, topic } = response
    const fail = (what: string) => swarm.fail(`N5: a response is malformed: number ${number} of ${name} ${what}`)
    this.#receivedAtMs = swarm.world.nowMs
    if (topic !== '' || (assignment && assignment.lost.length === 0)) this.number++
    if (number !== this.number) return fail(`should be number ${this.number}`)
    if (topic === '' && !assignment) return
    if (assignment) this.#client.trace(`gets ${number}: ${JSON.stringify(assignment)}`)
    if (this.options.assignments === true && this.options.group !== undefined) {
      const problem = this.#assignment.check(response)
      if (problem !== undefined) return fail(problem)
    } else if (assignment) return fail('has an assignment that was not requested')
    if (assignment) {
      this.memberId = assignment.memberId
      if (assignment.revoked.length > 0) this.revokedBy = number
      return
    }
    const log = swarm.recorder.logOf(response)
    const records = response.records.map((one) => ({ ...contentOf(one), offset: one.offset, partition, topic }))
    const offsets = records.map(({ offset }) => offset)
    this.#client.trace(`gets ${number}: ${log?.name} [${offsets.join()}] next ${nextOffset} ${notice?.message ?? ''}`)
    if (log === undefined || records.some(({ id, offset }) => log.records.get(offset)?.id !== id)) {
      return fail(`has records that are not in ${topic}-${partition} of topic id "${response.topicId}"`)
    }
    if (records.length > this.#maxRecords) return fail(`has more than ${this.#maxRecords} records`)
    if (offsets.some((offset, at) => offset >= (offsets[at + 1] ?? nextOffset))) return fail('is out of order')
    swarm.reads += records.length
    receive({ log, nextOffset, notice, number, records })
  }
}

function drawLaterFields({ name, random }: ThinClient): Partial<SubscribeOpen> {
  if (random.below(2) === 0) return {}
  const isSet = () => random.below(4) > 0
  return {
    paced: isSet(),
    assignments: isSet(),
    heartbeats: isSet(),
    ...(isSet() && { clientId: name })
  }
}
