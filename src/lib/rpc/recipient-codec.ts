// The wire formats of a call's recipient: gRPC headers, or a suffix in the first frame of a direct connection.

import type { IncomingHttpHeaders } from 'node:http2'

import type { Metadata } from '@grpc/grpc-js'

import type { Recipient } from '../ports.ts'

const CLUSTER_ID = 'weir-cluster-id'
const CLUSTER_UUID = 'weir-cluster-uuid'
const NODE = 'weir-node'

export function writeRecipientHeaders(metadata: Metadata, { clusterId, clusterUuid, node }: Recipient): void {
  if (clusterId) metadata.set(CLUSTER_ID, encode(clusterId))
  if (clusterUuid) metadata.set(CLUSTER_UUID, encode(clusterUuid))
  if (node) metadata.set(NODE, node)
}

export function readRecipientHeaders(headers: IncomingHttpHeaders): Recipient {
  return {
    clusterId: headers[CLUSTER_ID]?.toString(),
    clusterUuid: headers[CLUSTER_UUID]?.toString(),
    node: headers[NODE]?.toString()
  }
}

/**
 * Appends the recipient to the address in a first frame, which earlier releases do not interpret. They would read a
 * further field as a part of the credentials, and would start the handler before a further frame.
 */
export function withRecipient(address: string, recipient: Recipient | undefined): string {
  if (recipient === undefined) return address
  const { clusterId = '', clusterUuid = '', node = '' } = recipient
  return [address, encode(clusterId), encode(clusterUuid), node].join('/')
}

/** The inverse of `withRecipient`. */
export function splitRecipient(text: string): { readonly address: string; readonly recipient: Recipient } {
  const [address = '', clusterId, clusterUuid, node] = text.split('/')
  return { address, recipient: { clusterId, clusterUuid, node } }
}

/** Valid ids are unchanged. The SDK has its ids from a server, which may have sent anything. */
function encode(id: string): string {
  return id.replaceAll(/[^\w-]/g, '?')
}
