// Starts a standby's following of its source's registry. Clients can write to this cluster's registry while it is being
// compared, so the decision counts only if it still holds once the registry is locked.

import { sleep } from '../../../src/base/async.ts'
import { weirError } from '../../../src/base/error-code.ts'
import { CONTROLLER_CALL, type ManagedMirror, type MirrorDependencies } from '../manager/managed-mirror.ts'
import { planStandby } from './preview-schemas.ts'
import { readSummary } from './source-registry.ts'

const LOCK_POLL_MS = 50
const LOCK_WAIT_MS = 2_000

export interface Standby extends ManagedMirror {
  /** Runs a round that copies topics and ACLs. */
  syncTopics(): Promise<unknown>
}

/** Resolves with true if the mirror follows now. It continues the start of an earlier manager. Rejects with a WeirError. */
export async function startFollowing(managed: Standby): Promise<boolean> {
  const { deps, source } = managed
  const { manager, name, registry } = managed.mirror()
  const change = (step: string) =>
    deps.calls.followSchemas(name, { managerEpoch: manager.epoch, step }, CONTROLLER_CALL)
  if (registry === undefined) {
    if ((await planStandby(deps, source, name)).registry === undefined) return false
    await change('lock')
  }
  await awaitLock(deps)
  const plan = await planStandby(deps, source, name)
  const canFollow = plan.registry !== undefined
  await change(canFollow ? 'follow' : 'unlock')
  // The subjects get their ACLs before they get any schema.
  if (canFollow && managed.mirror().settings.copyAcls) await managed.syncTopics()
  for (const { message } of canFollow ? [] : plan.findings.warnings)
    deps.logger.warn('mirror is not following the schema registry after all', { mirror: name, reason: message })
  return canFollow
}

/** The registry's coordinator rejects changes once its own metadata has the lock. */
async function awaitLock({ callRegistry, timers }: MirrorDependencies): Promise<void> {
  for (let waitedMs = 0; waitedMs < LOCK_WAIT_MS; waitedMs += LOCK_POLL_MS) {
    if (((await readSummary(callRegistry))?.followedClusterId ?? '') !== '') return
    await sleep(timers, LOCK_POLL_MS)
  }
  throw weirError(
    'COORDINATOR_NOT_AVAILABLE',
    `this cluster's registry was not locked within ${LOCK_WAIT_MS} ms`,
    'retry'
  )
}
