// Checks that a request comes from a registered broker and carries its current broker epoch.

import { errFrom, fault, type Err, type Fault } from '../../src/lib/base/error-code.ts'
import { unknownBroker } from '../../src/lib/base/unknown-node.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'

export function checkBrokerEpoch(image: MetadataImage, brokerId: number, brokerEpoch: number): Fault | undefined {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) {
    return fault('BROKER_ID_NOT_REGISTERED', `broker ${brokerId} is not registered`, 'register the broker first')
  }
  if (broker.epoch !== brokerEpoch) {
    return fault(
      'STALE_BROKER_EPOCH',
      `broker epoch ${brokerEpoch} of broker ${brokerId} does not match the current epoch ${broker.epoch}`,
      'another process has registered with this id; register again'
    )
  }
  return undefined
}

/** Returns the error for an admin command that refers to an unregistered broker. */
export function notRegistered(brokerId: number): Err {
  return errFrom(unknownBroker(brokerId))
}
