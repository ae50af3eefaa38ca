// Creates the components that copy from other clusters. They are idle until the metadata has a mirror.

import { parseSuperUsers } from '../../../src/lib/access/access.ts'
import { NODE } from '../../../src/lib/base/principal.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { openKafkaSource } from '../../../src/lib/kafka-client/source-client.ts'
import { unary } from '../../../src/lib/ports.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { mirrorCalls } from './mirror-calls.ts'
import { mirrorService } from './mirror-service.ts'
import type { Queues } from '../queue/exports.ts'
import type { Schemas } from '../schema/exports.ts'
import { copyGroups, copyShareStates } from './groups/group-copy-service.ts'
import { listMirroredOffsets } from './groups/mirrored-offset-list.ts'
import { MirrorFetchers } from './fetch/mirror-fetchers.ts'
import type { MirrorDependencies } from './manager/managed-mirror.ts'
import { MirrorManagers } from './manager/mirror-managers.ts'
import { REGISTRY_TIMEOUT_MS } from './schemas/source-registry.ts'
import type { BrokerCore, Feature } from '../../core.ts'

export function createMirrors(
  core: BrokerCore,
  { queues, schemas }: { readonly queues: Queues; readonly schemas: Schemas }
): Feature {
  const { config, groups } = core
  const calls = mirrorCalls(core)
  const closing = new AbortController()
  const asNode = { principal: NODE, forwarded: undefined, signal: closing.signal, timeoutMs: REGISTRY_TIMEOUT_MS }
  const deps: MirrorDependencies = {
    ...core,
    calls,
    letters: queues.shares.letters,
    accessSettings: {
      superUsers: parseSuperUsers(config['super.users']),
      allowsIfNoAclFound: config['allow.everyone.if.no.acl.found'],
      mappingRules: config['ssl.principal.mapping.rules'],
      acceptsCertificates: config['tls.mode'] !== 'off'
    },
    protectsSecrets: config['tls.mode'] === 'required',
    openSource: (source) => openKafkaSource(core, source),
    callRegistry: (method, request) => schemas.router.call(method, request, asNode)
  }
  const fetchers = new MirrorFetchers({ ...core, ports: core, calls, openSource: deps.openSource })
  const managers = new MirrorManagers(deps)
  const boundary = new ErrorBoundary(core, { task: 'mirrors' })
  core.metrics.onScrape((samples) => managers.sample(samples))
  return {
    forClients: mirrorService({ ...deps, access: core.access, managers }),
    forBrokers: [
      unary(methods.replica.inspectCopies, async ({ mirror }) => ({ partitions: await fetchers.inspect(mirror) })),
      unary(methods.replica.copyGroups, async (request) => {
        const response = await copyGroups(groups, request)
        if (request.groups.some(({ isQueue }) => isQueue)) queues.marks.checkSoon()
        return response
      }),
      unary(methods.replica.copyShareStates, (request) => copyShareStates(groups, request)),
      unary(methods.replica.listMirroredOffsets, (request) => listMirroredOffsets(core, request))
    ],
    metadataChanged: (_change, _previous, next) => {
      boundary.run(() => fetchers.apply(next))
      boundary.run(() => managers.refresh())
    },
    close: () => {
      managers.close()
      closing.abort()
      fetchers.close()
    }
  }
}
