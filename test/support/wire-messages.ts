// Passes messages through the protobuf codec, for tests that call gRPC handlers directly.

import type { Method } from '../../src/lib/ports.ts'
import type { WireRecord } from '../../src/lib/rpc/messages.ts'
import { methods, withIndexedRecords } from '../../src/lib/rpc/protos.ts'
import type { Indexed, RecordIndex } from '../../src/lib/rpc/record-index.ts'

/** Returns a request as a handler with indexed records receives it. */
export function indexedRequest<Req, Res>(method: Method<Req, Res>, request: Req): Indexed<Req> {
  return withIndexedRecords(method).decodeRequest(method.encodeRequest(request))
}

/** Returns a response as a client receives it. */
export function receivedResponse<Req, Res>(method: Method<Req, Res>, response: Res): Res {
  return method.decodeResponse(method.encodeResponse(response))
}

export function indexRecords(records: readonly WireRecord[]): RecordIndex {
  const partitions = [{ topic: '', partition: 0, records: { records, compression: '' } }]
  return indexedRequest(methods.data.produce, { acks: 1, timeoutMs: 0, partitions }).partitions[0]!.records!.records
}
