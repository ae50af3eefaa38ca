// Runs the leader reconciler against a cluster's metadata, on virtual time.

import { LeaderReconciler } from '../../../controller/failover/leader-reconciler.ts'
import { NO_FAULTS, type Observations } from '../../../controller/state/leaders/facts.ts'
import { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import { failOnInternalError, FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import type { StateCluster } from './state/cluster.ts'

export function startReconciler(cluster: StateCluster, observe: () => Partial<Observations>, time = new FakeTime()) {
  const run = { time, logger: new FakeLogger(), causes: [] as string[], commits: true }
  new LeaderReconciler({
    boundary: new ErrorBoundary({ timers: time, onInternalError: failOnInternalError }, {}),
    logger: run.logger,
    image: () => cluster.image,
    observe: () => (cluster.observed = { ...NO_FAULTS, ...observe() }),
    submit: (command) => {
      run.causes.push(command.cause)
      if (run.commits) cluster.run(command)
      return Promise.resolve(run.commits)
    }
  }).start()
  return run
}
