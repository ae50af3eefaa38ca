// Creates the components that restore the cluster from a bucket. They are idle unless the metadata has a running restore.

import type { Access } from '../../src/access/authorizer.ts'
import { isRestoring } from '../../src/metadata/restore.ts'
import { unary, type Handler, type Ports } from '../../src/ports.ts'
import { methods } from '../../src/rpc/protos.ts'
import type { Archives } from '../remote/archives.ts'
import { RestoreAdmin } from '../remote/restore/restore-admin.ts'
import { restoredEnd, RunningRestore } from '../remote/restore/running-restore.ts'
import type { ReplicaManager } from '../replica/replica-manager.ts'
import type { ClusterMembership } from './membership.ts'

export interface Restore {
  readonly admin: RestoreAdmin
  readonly forBrokers: readonly Handler[]
  problems(): readonly string[]
  close(): void
}

interface RestoreBackends {
  readonly access: Access
  readonly archives: Archives
  readonly replicas: ReplicaManager
}

export function createRestore(
  { clock, logger, onInternalError, timers }: Ports,
  { brokerCalls, brokerEpoch, brokerId, image, link, metadata }: ClusterMembership,
  { access, archives, replicas }: RestoreBackends
): Restore {
  const deps = { clock, logger, onInternalError, timers, archives, brokerCalls, brokerEpoch, brokerId, image, link }
  let running: RunningRestore | undefined
  let isClosed = false
  const refresh = () => {
    if (isRestoring(image()) && !isClosed) running ??= new RunningRestore(deps, image().restore!)
    else {
      running?.close()
      running = undefined
    }
    return running
  }
  metadata.subscribe(() => {
    refresh()
    return Promise.resolve()
  })
  replicas.preparations.all.push({
    isNeeded: (partition) => isRestoring(image()) && restoredEnd(image(), partition) !== undefined,
    // The replicas learn of a metadata change before the subscription above does.
    prepare: (run) =>
      refresh()?.logs.restore(run, restoredEnd(image(), run.partition)!) ?? Promise.reject(new Error('shutting down'))
  })
  return {
    admin: new RestoreAdmin(deps, access),
    forBrokers: [
      unary(methods.replica.inspectRestore, () =>
        Promise.resolve(running?.inspect(replicas) ?? { restored: [], problems: [] })
      )
    ],
    problems: () => (running?.problem === undefined ? [] : [`the restore cannot continue: ${running.problem}`]),
    close: () => {
      isClosed = true
      refresh()
    }
  }
}
