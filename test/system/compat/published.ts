// The Publish call that each sample from format version 5 on has stored. A client may repeat it after an upgrade.

import { grpcNetwork } from '../../../src/lib/rpc/grpc-network.ts'
import type { PublishResponse } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'

export const PUBLISHED_TOPIC = 'published'
/** Starts the line of `data.txt` that has the call's token, in hexadecimal. */
export const TOKEN_LINE = 'token '

const TIMEOUT_MS = 30_000
const RECORDS = ['a', 'b', 'c', 'd'].map((text) => ({
  key: Buffer.from(text),
  value: Buffer.from(text),
  headers: [],
  timestamp: 0,
  offset: 0
}))

/** Sends the sample's records with `token`. Without a token, it only asks for the first one. */
export async function publishSample(address: string, token?: Uint8Array): Promise<PublishResponse> {
  const peer = grpcNetwork().dial(address)
  try {
    const request = { topic: PUBLISHED_TOPIC, records: token ? RECORDS : [], producerToken: token ?? new Uint8Array() }
    return await peer.call(methods.records.publish, request, TIMEOUT_MS)
  } finally {
    peer.close()
  }
}
