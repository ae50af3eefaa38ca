// Finds the brokers that an admin command applies to: one broker, or all brokers of a host.

import { err, errFrom, ok, type Result } from '../../src/lib/base/error-code.ts'
import { unknownHost } from '../../src/lib/base/unknown-node.ts'
import { hostOfBroker } from '../../src/lib/metadata/broker-host.ts'
import type { BrokerImage, MetadataImage } from '../../src/lib/metadata/image.ts'
import { notRegistered } from './broker-epoch.ts'

export interface BrokerSelection {
  /** Must be -1 if `host` is set. An earlier release ignores the host, and would act on the broker with this id. */
  readonly brokerId: number
  readonly host?: string | undefined
}

/** Returns at least one broker, or an error. */
export function selectBrokers(
  image: MetadataImage,
  { brokerId, host }: BrokerSelection
): Result<readonly BrokerImage[]> {
  if (host === undefined) {
    const broker = image.brokers.get(brokerId)
    return broker === undefined ? notRegistered(brokerId) : ok([broker])
  }
  if (brokerId !== -1)
    return err('INVALID_REQUEST', `the request names a host and broker ${brokerId}`, 'set the id to -1')
  const all = [...image.brokers.values()].sort((a, b) => a.id - b.id)
  const selected = all.filter((broker) => hostOfBroker(broker) === host)
  return selected.length > 0 ? ok(selected) : errFrom(unknownHost(host, all.map(hostOfBroker)))
}
