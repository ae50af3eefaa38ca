// Keeps a call from being executed by the wrong node, for example when DNS still returns an address that another pod
// has taken over. The caller states the recipient with every call, because a gRPC channel reconnects unnoticed. The
// listener rejects a misdirected call before authentication, and the caller then reconnects. A node of release 0.5
// neither states nor checks a recipient.

import { printable } from '../base/printable.ts'
import { isError } from '../base/realms.ts'
import { NetworkError, type Method, type Network, type NodeIdentity, type Peer, type Recipient } from '../ports.ts'

/** Stands for the UUID of a cluster that was formed below feature level 5. */
export const NO_CLUSTER_UUID = 'none'
const QUOTED_CHARS_MAX = 80
/**
 * The public services that only brokers have. A plain gRPC client names no recipient, and would give up after a
 * controller's UNIMPLEMENTED. `Data` is absent, because the SDK recognizes a controller by that status.
 */
const BROKER_PATHS = /^\/weir\.v1\.(Groups|Queues|Records|Schemas|Transactions)\/\w+$/

type NodeKind = 'broker' | 'controller'

export function nodeName(kind: NodeKind, id: number): string {
  return `${kind}-${id}`
}

/** `image` has an empty cluster id until the node has loaded its metadata. */
export function nodeIdentity(
  kind: NodeKind,
  config: { readonly 'cluster.id': string; readonly 'node.id': number },
  image: { readonly clusterId: string; readonly clusterUuid?: string | undefined }
): NodeIdentity {
  return {
    clusterId: config['cluster.id'],
    clusterUuid: image.clusterId === '' ? undefined : (image.clusterUuid ?? NO_CLUSTER_UUID),
    node: nodeName(kind, config['node.id'])
  }
}

/** The difference between a call's recipient and the node that it has reached. */
export interface Mismatch {
  readonly isOtherCluster: boolean
  readonly reason: string
}

export function findMismatch(recipient: Recipient, path: string, own: NodeIdentity): Mismatch | undefined {
  const { clusterId, clusterUuid } = recipient
  const node = recipient.node || (BROKER_PATHS.test(path) ? 'broker' : '')
  if (clusterId && clusterId !== own.clusterId) {
    const reason = `the address belongs to cluster ${own.clusterId}, not to cluster ${quoted(clusterId)}`
    return { isOtherCluster: true, reason }
  }
  if (clusterUuid && clusterUuid !== own.clusterUuid) {
    if (own.clusterUuid === undefined)
      return { isOtherCluster: false, reason: `${nodeText(own.node)} has not loaded its metadata yet` }
    const reason =
      `the address belongs to cluster ${own.clusterId} with the UUID ${own.clusterUuid}, not ${quoted(clusterUuid)}: ` +
      'if it was restored or re-created, restart this client; otherwise two clusters have the same cluster.id'
    return { isOtherCluster: true, reason }
  }
  if (node && node !== own.node && !own.node.startsWith(`${node}-`)) {
    const expected = node.includes('-') ? nodeText(quoted(node)) : `a ${quoted(node)}`
    return { isOtherCluster: false, reason: `the address belongs to ${nodeText(own.node)}, not to ${expected}` }
  }
  return undefined
}

function quoted(text: string): string {
  return printable(text.slice(0, QUOTED_CHARS_MAX))
}

function nodeText(name: string): string {
  return name.replace('-', ' ')
}

/** The error of a call that has reached the wrong node. It was not executed, so it can always be retried. */
export function misdirectedError(path: string, mismatch: Mismatch): NetworkError {
  return Object.assign(new NetworkError('UNAVAILABLE', `${path}: ${mismatch.reason}`), { mismatch })
}

/** Returns the mismatch that `error`, or one of its causes, reports. */
export function mismatchOf(error: unknown): Mismatch | undefined {
  if (!isError(error)) return undefined
  return (error as { readonly mismatch?: Mismatch }).mismatch ?? mismatchOf(error.cause)
}

/** Returns a method whose calls only `recipient` executes. */
export function addressedTo<Req, Res>(recipient: Recipient, method: Method<Req, Res>): Method<Req, Res> {
  return { ...method, recipient }
}

/** Returns a client whose calls only `recipient` executes. A function is invoked for each call. */
export function dialNode(network: Network, address: string, recipient: Recipient | (() => Recipient)): Peer {
  const peer = network.dial(address)
  const current = () => (typeof recipient === 'function' ? recipient() : recipient)
  return {
    address,
    call: (method, request, timeoutMs, forwarded) =>
      peer.call(addressedTo(current(), method), request, timeoutMs, forwarded),
    open: (method) => peer.open(addressedTo(current(), method)),
    close: () => peer.close()
  }
}

/** Returns a client for a registered broker. If `id` is not registered, its calls fail. */
export function dialBroker(
  network: Network,
  image: { readonly clusterId: string; readonly brokers: ReadonlyMap<number, { readonly address: string }> },
  id: number
): Peer {
  const recipient = { clusterId: image.clusterId, node: nodeName('broker', id) }
  return dialNode(network, image.brokers.get(id)?.address ?? '', recipient)
}
