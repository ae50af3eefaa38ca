// Resolves the brokers that a command applies to, which are given by id or with --host.

import { WeirError } from '../lib/base/error-code.ts'
import { unknownHost } from '../lib/base/unknown-node.ts'
import { hostsUnsupported } from '../client/admin/host-admin.ts'
import type { Admin } from '../client/types.ts'
import { UsageError } from './parse.ts'

export interface HostOption {
  readonly host?: string
}

export type BrokerTarget<Id> = { readonly id: Id } | { readonly host: string }

export function brokerTarget<Id>(id: Id | undefined, host: string | undefined): BrokerTarget<Id> {
  if (id !== undefined && host === undefined) return { id }
  if (id === undefined && host !== undefined) return { host }
  throw new UsageError('specify either an id or --host')
}

export function targetName(target: BrokerTarget<number>): string {
  return 'host' in target ? `host ${target.host}` : `broker ${target.id}`
}

/** Rejects if the target is a host without brokers. */
export async function targetIds(admin: Admin, target: BrokerTarget<number | readonly number[]>): Promise<number[]> {
  if ('id' in target) return [target.id].flat()
  const { brokers } = await admin.describeCluster()
  const hosts = brokers.flatMap(({ host }) => host ?? [])
  if (hosts.length < brokers.length) throw hostsUnsupported()
  if (!hosts.includes(target.host)) throw new WeirError(unknownHost(target.host, hosts))
  return brokers.filter(({ host }) => host === target.host).map(({ id }) => id)
}
