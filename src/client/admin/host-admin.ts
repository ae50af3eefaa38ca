// The admin methods that check, drain, resume and decommission all brokers of a host.

import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { unknownBroker } from '../../lib/base/unknown-node.ts'
import { methods } from '../../lib/rpc/protos.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { call, mutate } from './admin-caller.ts'
import type { HostAdmin } from './maintenance-types.ts'

const NO_BROKER = -1

export function hostAdmin(cluster: ClusterClient): HostAdmin {
  return {
    canStopHost(host, { allowDowntime = false, reserve = false } = {}) {
      const request = { id: NO_BROKER, host, controller: false, allowDowntime }
      return call(cluster, methods.admin[reserve ? 'reserveStop' : 'checkStop'], request)
    },

    drainHost(host, { onlyIfSafe = false, persistent = false } = {}) {
      return mutate(cluster, methods.admin.drainBroker, { id: NO_BROKER, host, onlyIfSafe, persistent }).catch(rethrow)
    },

    async resumeHost(host) {
      await mutate(cluster, methods.admin.resumeBroker, { id: NO_BROKER, host }).catch(rethrow)
    },

    decommissionHost(host, { onlyIfStarted = false } = {}) {
      return mutate(cluster, methods.admin.decommissionBroker, { id: NO_BROKER, host, onlyIfStarted }).catch(rethrow)
    }
  }
}

export function hostsUnsupported(): WeirError {
  return weirError('UNSUPPORTED_VERSION', 'selecting a host needs release 0.4', 'upgrade every node, or use broker ids')
}

/** An earlier release ignores the host, and rejects the broker id. */
function rethrow(error: unknown): never {
  const isIgnored = error instanceof WeirError && error.message.includes(unknownBroker(NO_BROKER).message)
  throw isIgnored ? hostsUnsupported() : error
}
