// The files that make a cluster secure: an authority, a certificate for each node, and ready files for clients.

import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'

import { nodeUri } from '../../os/certificates.ts'
import type { CertificateAuthority } from './certificate-authority.ts'
import { writeClientFiles } from './client-files.ts'

const CLIENTS = 'clients'
/** The client that may do everything. */
export const ADMIN = 'admin'

export interface SecuredNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** Names and IP addresses under which others reach it. */
  readonly hosts: readonly string[]
}

export interface Addresses {
  readonly bootstrap: readonly string[]
  /** The same for Kafka clients. */
  readonly kafkaBootstrap: readonly string[]
}

export type NodeSettings = Readonly<Record<string, string>>

/**
 * Writes the certificate of each node, and returns its settings, by the name of the node as in `broker-1`. Creates the
 * authority if there is none. `onUpgraded` is called with the path of its certificate if that got a key identifier.
 */
export async function secureNodes(
  dir: string,
  clusterId: string,
  nodes: readonly SecuredNode[],
  days: number,
  onUpgraded?: (caFile: string) => void
): Promise<ReadonlyMap<string, NodeSettings>> {
  const authority = await authorityIn(dir, { create: true })
  if (await authority.addKeyIdentifier()) onUpgraded?.(authority.file)
  return new Map(await Promise.all(nodes.map((node) => issueForNode(authority, dir, clusterId, node, days))))
}

/** As `secureNodes`, but the authority must exist, and no file other than that of `node` is written. */
export async function secureNode(
  dir: string,
  clusterId: string,
  node: SecuredNode,
  days: number
): Promise<ReadonlyMap<string, NodeSettings>> {
  return new Map([await issueForNode(await authorityIn(dir, { create: false }), dir, clusterId, node, days)])
}

async function issueForNode(
  authority: CertificateAuthority,
  dir: string,
  clusterId: string,
  { hosts, id, kind }: SecuredNode,
  days: number
): Promise<readonly [name: string, NodeSettings]> {
  const name = `${kind}-${id}`
  const file = resolve(dir, `${name}.pem`)
  await authority.issue(file, { name, hosts, uri: nodeUri(clusterId, kind, id) }, days)
  return [
    name,
    {
      'tls.mode': 'required',
      'tls.cert.file': file,
      'tls.ca.file': authority.file,
      'super.users': `User:${ADMIN}`
    }
  ]
}

/** Writes a certificate for a client, and what its programs need. Returns the path of the client file. */
export async function secureClient(
  dir: string,
  name: string,
  { bootstrap, kafkaBootstrap }: Addresses,
  days: number
): Promise<string> {
  const authority = await authorityIn(dir, { create: false })
  const own = join(dir, CLIENTS)
  mkdirSync(own, { recursive: true, mode: 0o700 })
  const cert = resolve(own, `${name}.pem`)
  await authority.issue(cert, { name, hosts: [] }, days)
  return writeClientFiles(own, name, { bootstrap, kafkaBootstrap, tls: { ca: authority.file, cert } })
}

async function authorityIn(dir: string, { create }: { readonly create: boolean }): Promise<CertificateAuthority> {
  await import('reflect-metadata')
  const library = await import('./certificate-authority.ts')
  if (create) await library.CertificateAuthority.createIfAbsent(dir)
  return library.CertificateAuthority.open(dir)
}
