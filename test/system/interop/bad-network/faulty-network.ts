// A proxy between the members of one group and a broker. It injects each fault when the fault's trigger message passes
// through.

import { readResponse, type RequestHeader } from '../../../../src/lib/kafka/api.ts'
import { consumerGroupHeartbeat } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { kafkaFilter, replaceAddress } from '../../../support/kafka-filter.ts'
import type { TcpProxy } from '../../../support/tcp-proxy.ts'
import { GroupWatcher } from './group-watcher.ts'
import { ROUND_TRIP_MS, STALL_MS, TRIGGERS, type NetworkFault } from './script.ts'

export class FaultyNetwork {
  readonly group = new GroupWatcher()
  /** The next fault to inject, or undefined once it has been injected. */
  pending: NetworkFault | undefined
  /**
   * The record value that triggers a `fetch` fault. The fault is injected when a fetch response contains this value.
   */
  awaitedValue: string | undefined
  readonly #proxy: TcpProxy

  constructor(proxy: TcpProxy, broker: string, brokerName: string) {
    const { address } = proxy
    this.#proxy = proxy
    proxy.target = broker
    proxy.latencyMs = ROUND_TRIP_MS / 2
    proxy.newFilter = () =>
      kafkaFilter({
        broker: brokerName,
        onRequest: (header, frame) => {
          this.group.observe(header, frame)
          this.#injectAt('request', header, frame)
          return true
        },
        onResponse: (header, frame) => {
          replaceAddress(frame, broker, address)
          this.#injectAt('response', header, frame)
          return true
        }
      })
  }

  #injectAt(direction: NetworkFault['before'], header: RequestHeader, frame: Buffer): void {
    const fault = this.pending
    if (fault?.before !== direction || !this.#matches(fault, header, frame)) return
    this.pending = undefined
    this.group.forgetMembers()
    if (fault.kind === 'reset') this.#proxy.resetConnections()
    else this.#proxy.stall(STALL_MS)
  }

  #matches({ trigger }: NetworkFault, { apiKey, version }: RequestHeader, frame: Buffer): boolean {
    if (!TRIGGERS[trigger].some((key) => key === apiKey)) return false
    if (trigger === 'fetch') return this.awaitedValue !== undefined && frame.includes(this.awaitedValue)
    if (trigger !== 'assignment' || apiKey !== consumerGroupHeartbeat.key) return true
    const { assignment } = readResponse(consumerGroupHeartbeat, version, frame).response
    return (assignment?.topicPartitions.length ?? 0) > 0
  }
}
