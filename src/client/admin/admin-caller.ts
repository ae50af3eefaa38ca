// Sends the requests of the admin API.

import { throwIf, weirError } from '../../lib/base/error-code.ts'
import type { Method } from '../../lib/ports.ts'
import type { Status } from '../../lib/rpc/messages.ts'
import { faultOf } from '../../lib/rpc/status-codec.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { Admin } from '../types.ts'

/** Some of the admin methods. They take their signatures from `Admin`, and reach the other methods through `this`. */
export type AdminPart = Partial<Admin> & ThisType<Admin>

export function deadlineOf(cluster: ClusterClient): number {
  return cluster.nowMs + cluster.timeoutMs
}

export function callBroker<Req, Res>(cluster: ClusterClient, method: Method<Req, Res>, request: Req): Promise<Res> {
  return cluster.callBroker(method, request, deadlineOf(cluster))
}

/** Sends a request to the Admin service through any node. */
export function call<Req, Res>(cluster: ClusterClient, method: Method<Req, Res>, request: Req): Promise<Res> {
  return cluster.callAny(method, request, deadlineOf(cluster))
}

/** Sends a mutating request. Every attempt carries the same request id, so the cluster applies the change once. */
export function mutate<Req extends { readonly requestId: string }, Res>(
  cluster: ClusterClient,
  method: Method<Req, Res>,
  request: Omit<Req, 'requestId'>
): Promise<Res> {
  return call(cluster, method, { ...request, requestId: cluster.ports.random.id() } as Req)
}

export function throwIfFailed(status: Status | null | undefined): void {
  throwIf(faultOf(status))
}

export function singleResult<T>(items: readonly T[]): T {
  const [item] = items
  if (item === undefined) throw weirError('UNKNOWN_SERVER_ERROR', 'the response contains no results')
  return item
}
