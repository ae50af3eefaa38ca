// Creates the components that restore the cluster or a topic. They are idle unless the metadata has a running restore.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { MemoryBudget } from '../../../../src/lib/base/memory/memory-budget.ts'
import { unary, type Handler, type Ports } from '../../../../src/lib/ports.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { LogManager } from '../../../log/log-manager.ts'
import type { Archives } from '../archives.ts'
import { LogRestorer } from './log-restorer.ts'
import { RestoreAdmin } from './restore-admin.ts'
import { isRunning, restoreIdOf, WHOLE_CLUSTER } from './restore-calls.ts'
import { restoredEnd, RunningRestore } from './running-restore.ts'
import type { ReplicaManager } from '../../../replica/replica-manager.ts'
import type { ClusterMembership } from '../../../wiring/membership.ts'

export interface Restore {
  readonly admin: RestoreAdmin
  readonly forBrokers: readonly Handler[]
  problems(): readonly string[]
  close(): void
}

interface RestoreBackends {
  readonly access: Access
  readonly archives: Archives
  readonly logs: LogManager
  readonly memory: MemoryBudget
  readonly replicas: ReplicaManager
}

export function createRestore(
  { clock, logger, onInternalError, random, timers }: Ports,
  { brokerCalls, brokerEpoch, brokerId, image, link, metadata }: ClusterMembership,
  { access, archives, logs, memory, replicas }: RestoreBackends
): Restore {
  const deps = {
    clock,
    logger,
    onInternalError,
    random,
    timers,
    archives,
    brokerCalls,
    brokerEpoch,
    brokerId,
    image,
    link
  }
  const restorer = new LogRestorer(deps, memory.remoteTransferBytes / 4)
  const running = new Map<string, RunningRestore>()
  let isClosed = false
  const start = (id: string) => getOrCreate(running, id, () => new RunningRestore(deps, replicas, id))
  const refresh = () => {
    for (const [id, restore] of running) {
      if (isRunning(image(), id) && !isClosed) continue
      restore.close()
      running.delete(id)
    }
    if (isClosed) return
    if (isRunning(image(), WHOLE_CLUSTER)) start(WHOLE_CLUSTER)
    for (const { id, source } of image().topics.values()) if (source?.isDone === false) start(id)
  }
  const idOf = (topicId: string) => restoreIdOf(image().topics.get(topicId))
  metadata.subscribe(() => {
    refresh()
    return Promise.resolve()
  })
  replicas.preparations.all.push({
    isNeeded: (partition) =>
      isRunning(image(), idOf(partition.topicId)) && restoredEnd(image(), partition) !== undefined,
    // The replicas learn of a metadata change before the subscription above does.
    prepare: (run) =>
      isClosed
        ? Promise.reject(new Error('shutting down'))
        : restorer.restore(run, start(idOf(run.partition.topicId)!), restoredEnd(image(), run.partition)!)
  })
  return {
    admin: new RestoreAdmin(deps, access, logs),
    forBrokers: [
      unary(methods.replica.inspectRestore, ({ topicId = WHOLE_CLUSTER }) =>
        Promise.resolve(running.get(topicId)?.inspect() ?? { restored: [], problems: [] })
      )
    ],
    problems: () =>
      [...running.values()].flatMap(({ problem }) => (problem ? `the restore cannot continue: ${problem}` : [])),
    close: () => {
      isClosed = true
      refresh()
    }
  }
}
