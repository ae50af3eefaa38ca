// The gRPC Schemas service. The registry itself validates, authorizes and audits each request.

import type { Principal } from '../../../src/lib/base/principal.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { unary, type Caller, type Handler } from '../../../src/lib/ports.ts'
import { OPERATIONS } from './operations.ts'
import type { RegistryRouter } from './registry-router.ts'

export function schemaService(router: RegistryRouter, image: () => MetadataImage): readonly Handler[] {
  return Array.from(OPERATIONS.values(), ({ method }) =>
    unary(method, (request, caller) => {
      const { forwarded, signal, timeoutMs } = caller
      return router.call(method, request, { forwarded, principal: principalOf(caller, image()), signal, timeoutMs })
    })
  )
}

/** If nodes have no certificates, a registered broker is trusted to name the original caller, as on a controller. */
function principalOf({ forwarded, node, principal }: Caller, { brokers }: MetadataImage): Principal {
  // A client with a node's certificate must not pass for the mirror, which calls as `NODE`.
  if (forwarded === undefined && principal.type === 'Node') return { ...principal, name: node ?? '' }
  if (node !== undefined || forwarded === undefined) return principal
  return brokers.get(forwarded.brokerId)?.epoch === forwarded.brokerEpoch ? forwarded.principal : principal
}
