// Makes gRPC calls to brokers, including this one. The caller specifies either a broker ID, or a list of
// partitions whose leaders should be called.

import { fault, weirError, WeirError, type Fault } from '../../src/base/error-code.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'
import { topicByName, type MetadataImage } from '../../src/metadata/image.ts'
import { NetworkError, type Caller, type MessageStream, type Method, type Network, type Peer } from '../../src/ports.ts'
import type { BrokerIdentity } from './admin-calls.ts'

/** The margin subtracted from the client's timeout, so that the response arrives before the client's deadline. */
const MARGIN_MS = 50

export interface BrokerCallsDependencies extends BrokerIdentity {
  readonly network: Network
  image(): MetadataImage
}

/** The timeout of a call, and the principal on whose behalf the call is made. */
export type BrokerCaller = Pick<Caller, 'principal' | 'timeoutMs'>

export class BrokerCalls {
  readonly #deps: BrokerCallsDependencies
  readonly #peers = new Map<number, Peer>()

  constructor(deps: BrokerCallsDependencies) {
    this.#deps = deps
  }

  /** Rejects with a WeirError. After NETWORK_EXCEPTION or REQUEST_TIMED_OUT, the outcome is unknown. */
  async call<Req, Res>(
    brokerId: number,
    method: Method<Req, Res>,
    request: Req,
    { principal, timeoutMs }: BrokerCaller
  ): Promise<Res> {
    const address = this.#deps.image().brokers.get(brokerId)?.address ?? ''
    if (address === '') throw weirError('NETWORK_EXCEPTION', `the address of broker ${brokerId} is unknown`, 'retry')
    const brokerEpoch = this.#deps.brokerEpoch()
    try {
      return await this.#peer(brokerId, address).call(method, request, Math.max(timeoutMs - MARGIN_MS, MARGIN_MS), {
        principal,
        brokerId: this.#deps.brokerId,
        brokerEpoch
      })
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      throw weirError(
        error.code === 'TIMEOUT' ? 'REQUEST_TIMED_OUT' : 'NETWORK_EXCEPTION',
        `request to broker ${brokerId} at ${address} failed: ${error.message}`,
        'retry'
      )
    }
  }

  /** Opens a stream as this broker. If the address of `brokerId` is unknown, the stream closes with an error. */
  open<Req, Res>(brokerId: number, method: Method<Req, Res>): MessageStream<Req, Res> {
    return this.#peer(brokerId, this.#deps.image().brokers.get(brokerId)?.address ?? '').open(method)
  }

  /** Calls `method` on the leader of each partition. Resolves with one result or error per partition, in order. */
  async callLeaders<P extends TopicPartition, R>(
    method: Method<{ readonly partitions: readonly P[] }, { readonly partitions: readonly R[] }>,
    topicPartitions: readonly P[],
    caller: BrokerCaller
  ): Promise<readonly (R | Fault)[]> {
    const results: (R | Fault)[] = topicPartitions.map(({ partition, topic }) => {
      const partitions = topicByName(this.#deps.image(), topic)?.partitions
      if (partitions?.[partition] !== undefined) {
        return fault('LEADER_NOT_AVAILABLE', `${topic}-${partition} currently has no leader`, 'retry')
      }
      const missing = partitions === undefined ? `topic ${topic.slice(0, 249)}` : `partition ${topic}-${partition}`
      return fault('UNKNOWN_TOPIC_OR_PARTITION', `${missing} does not exist`)
    })
    await Promise.all(
      [...this.#byLeader(topicPartitions)].map(async ([leader, indices]) => {
        try {
          const { partitions } = await this.call(
            leader,
            method,
            { partitions: indices.map((at) => topicPartitions[at]!) },
            caller
          )
          for (const [at, index] of indices.entries()) results[index] = partitions[at]!
        } catch (error) {
          if (!(error instanceof WeirError)) throw error
          for (const index of indices) results[index] = error.fault()
        }
      })
    )
    return results
  }

  close(): void {
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
  }

  /** Groups the indices of `topicPartitions` by the ID of the leader. */
  #byLeader(topicPartitions: readonly TopicPartition[]): ReadonlyMap<number, readonly number[]> {
    const leaders = new Map<number, number[]>()
    for (const [index, { partition, topic }] of topicPartitions.entries()) {
      const leader = topicByName(this.#deps.image(), topic)?.partitions[partition]?.leader ?? -1
      if (leader < 0) continue
      const indices = leaders.get(leader)
      if (indices === undefined) leaders.set(leader, [index])
      else indices.push(index)
    }
    return leaders
  }

  #peer(brokerId: number, address: string): Peer {
    const known = this.#peers.get(brokerId)
    if (known?.address === address) return known
    known?.close()
    const peer = this.#deps.network.dial(address)
    this.#peers.set(brokerId, peer)
    return peer
  }
}
