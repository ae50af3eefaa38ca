// The schema of Weir's only private Kafka API, which carries one read-only gRPC call. A mirror knows only the Kafka
// address of its source, and uses this API to read the state that the Kafka protocol cannot express.
//
// Other brokers close the connection when they receive it. Send it only after the broker has set `hasTunnel` in a
// Metadata response.

import { api } from '../api.ts'
import { bytes, int16, int32, string, WEIR_TAG } from '../schema.ts'

export const TUNNEL_REQUEST_BYTES_MAX = 1024 * 1024
export const TUNNEL_RESPONSE_BYTES_MAX = 32 * 1024 * 1024

export const tunnel = api({
  name: 'WeirTunnel',
  key: WEIR_TAG,
  isPrivate: true,
  first: 0,
  last: 0,
  flexibleFrom: 0,
  request: {
    /** The gRPC path, such as `/weir.v1.Schemas/GetSchema`. */
    method: string,
    timeoutMs: int32,
    /** The protobuf encoding of the request. */
    message: bytes
  },
  response: {
    throttleTimeMs: int32.or(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    errorHint: string.nullable(),
    message: bytes
  }
})
