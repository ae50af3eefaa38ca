// Creates the files of a secure cluster: a CA, a certificate for each node, and client configuration files.

import { join, resolve } from 'node:path'

import { nodeUri } from '../../lib/os/certificates.ts'
import type { CertificateAuthority } from './certificate-authority.ts'
import { writeClientFiles } from './client-files.ts'

const CLIENTS = 'clients'
/** The name of the client that is configured as a super user. */
export const ADMIN = 'admin'

export interface SecuredNode {
  readonly kind: 'controller' | 'broker'
  readonly id: number
  /** The host names and IP addresses that other nodes and clients use to reach this node. */
  readonly hosts: readonly string[]
}

export interface BootstrapAddresses {
  readonly bootstrap: readonly string[]
  /** The Kafka listener addresses of the brokers. */
  readonly kafkaBootstrap: readonly string[]
}

export type NodeSettings = Readonly<Record<string, string>>

/**
 * Issues a certificate for each node, creating the CA if necessary. Returns the TLS settings of each node, keyed by
 * node name, such as `broker-1`. If an existing CA certificate lacks the key identifier that strict verifiers require,
 * this function adds one and calls `onUpgraded` with the path of the certificate.
 */
export async function secureNodes(
  dir: string,
  clusterId: string,
  nodes: readonly SecuredNode[],
  days: number,
  onUpgraded?: (caFile: string) => void
): Promise<ReadonlyMap<string, NodeSettings>> {
  const authority = await openCa(dir, { create: true })
  if (await authority.addKeyIdentifier()) onUpgraded?.(authority.file)
  return new Map(await Promise.all(nodes.map((node) => issueForNode(authority, dir, clusterId, node, days))))
}

/**
 * Issues a certificate for a single node. Unlike `secureNodes`, it requires an existing CA and writes only that node's
 * file.
 */
export async function secureNode(
  dir: string,
  clusterId: string,
  node: SecuredNode,
  days: number
): Promise<ReadonlyMap<string, NodeSettings>> {
  return new Map([await issueForNode(await openCa(dir, { create: false }), dir, clusterId, node, days)])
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

/** Issues a client certificate and writes the client's configuration files. Returns the path of the JSON file. */
export async function secureClient(
  dir: string,
  name: string,
  { bootstrap, kafkaBootstrap }: BootstrapAddresses,
  days: number
): Promise<string> {
  const authority = await openCa(dir, { create: false })
  const clientsDir = join(dir, CLIENTS)
  const cert = resolve(clientsDir, `${name}.pem`)
  await authority.issue(cert, { name, hosts: [] }, days)
  return writeClientFiles(clientsDir, name, { bootstrap, kafkaBootstrap, tls: { ca: authority.file, cert } })
}

async function openCa(dir: string, { create }: { readonly create: boolean }): Promise<CertificateAuthority> {
  const library = await import('./certificate-authority.ts')
  if (create) await library.CertificateAuthority.createIfAbsent(dir)
  return library.CertificateAuthority.open(dir)
}
