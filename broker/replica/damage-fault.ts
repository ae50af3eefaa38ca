// What a reader is told about damaged records.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { CorruptRangeError } from '../log/segment/corruption.ts'

/** Clients retry the error that they get during a repair, and hand the other one to their application. */
export function damageFault(topic: string, partition: number, { range, message }: CorruptRangeError): Fault {
  const what = `${topic}-${partition}: ${message}`
  return range.hasNoCopy === true
    ? fault(
        'CORRUPT_MESSAGE',
        `${what}, and no replica has a good copy`,
        `to go on without them, read from offset ${range.to.offset}`
      )
    : fault('KAFKA_STORAGE_ERROR', `${what}, and are being fetched from another replica`, 'retry')
}
