// The listeners that `make fuzz` covers. The LISTENER variable selects them by name.

import type { ClientIdentity, Protocol } from './protocol.ts'
import { CONSOLE } from './protocols/console.ts'
import { directProtocol } from './protocols/direct.ts'
import { grpcProtocol } from './protocols/grpc.ts'
import { HTTP } from './protocols/http.ts'
import { KAFKA } from './protocols/kafka.ts'
import { REGISTRY } from './protocols/registry.ts'
import { SASL } from './protocols/sasl.ts'

export interface FuzzListener {
  readonly name: string
  readonly node: 'broker' | 'controller'
  readonly port: 'kafka' | 'grpc' | 'http' | 'registry'
  readonly protocol: Protocol
  /** The client identities to use. Entries are drawn uniformly, so repeating an identity makes it more likely. */
  readonly identities: readonly ClientIdentity[]
}

const CLIENTS: readonly ClientIdentity[] = ['open', 'open', 'open', 'open', 'admin', 'user', 'user', 'anonymous']

export const LISTENERS: readonly FuzzListener[] = [
  { name: 'kafka', node: 'broker', port: 'kafka', protocol: KAFKA, identities: CLIENTS },
  {
    name: 'sasl',
    node: 'broker',
    port: 'kafka',
    protocol: SASL,
    identities: ['anonymous', 'anonymous', 'anonymous', 'anonymous', 'user', 'admin', 'open']
  },
  ...(['broker', 'controller'] as const).flatMap((node): FuzzListener[] => [
    { name: `${node}-grpc`, node, port: 'grpc', protocol: grpcProtocol(node), identities: [...CLIENTS, 'node'] },
    { name: `${node}-direct`, node, port: 'grpc', protocol: directProtocol(node), identities: [...CLIENTS, 'node'] },
    {
      name: `${node}-http`,
      node,
      port: 'http',
      protocol: HTTP,
      identities: ['open', 'user', 'user', 'admin', 'anonymous']
    }
  ]),
  { name: 'console', node: 'broker', port: 'http', protocol: CONSOLE, identities: CLIENTS },
  { name: 'registry', node: 'broker', port: 'registry', protocol: REGISTRY, identities: CLIENTS }
]
