// Encodes the standard details of a gRPC status, which client libraries read from the `grpc-status-details-bin` trailer.

import protobuf from 'protobufjs'

export const DETAILS_TRAILER = 'grpc-status-details-bin'
const ERROR_INFO_TYPE = 'type.googleapis.com/google.rpc.ErrorInfo'
const DOMAIN = 'weir'

const varintTag = (field: number) => field << 3
const lengthTag = (field: number) => (field << 3) | 2

/** Returns a `google.rpc.Status` that holds one `google.rpc.ErrorInfo`. */
export function encodeErrorDetails(
  code: number,
  message: string,
  reason: string,
  metadata: Readonly<Record<string, string>> = {}
): Buffer {
  const info = protobuf.Writer.create()
  info.uint32(lengthTag(1)).string(reason)
  info.uint32(lengthTag(2)).string(DOMAIN)
  for (const [key, value] of Object.entries(metadata)) {
    info.uint32(lengthTag(3)).fork().uint32(lengthTag(1)).string(key).uint32(lengthTag(2)).string(value).ldelim()
  }
  const any = protobuf.Writer.create()
  any.uint32(lengthTag(1)).string(ERROR_INFO_TYPE)
  any.uint32(lengthTag(2)).bytes(info.finish())
  const status = protobuf.Writer.create()
  status.uint32(varintTag(1)).int32(code)
  status.uint32(lengthTag(2)).string(message)
  status.uint32(lengthTag(3)).bytes(any.finish())
  return Buffer.from(status.finish())
}
