// Starts a mirror's following of a schema registry. Clients can write to this cluster's registry while it is being
// compared, so the decision counts only if it still holds once the registry is locked.

import { sleep } from '../../../../src/lib/base/async.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { printable } from '../../../../src/lib/base/printable.ts'
import { command } from '../../../../src/lib/base/shell-word.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { CONTROLLER_CALL, type ManagedMirror, type MirrorDependencies } from '../manager/managed-mirror.ts'
import { clashOf, compareNamed, planStandby } from './preview-schemas.ts'
import { schemaProblem } from './schema-findings.ts'
import { readSummary, type SourceRegistry } from './source-registry.ts'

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

/** Confirms a registry that the operator has named, or resolves with the obstacle. This cluster's then stays locked. */
export async function confirmFollowing(managed: Standby, opened: SourceRegistry): Promise<MirrorProblem | undefined> {
  const { deps } = managed
  const { manager, name, settings, sourceVersion } = managed.mirror()
  await awaitLock(deps)
  const clash = clashOf(deps, await compareNamed(deps, opened))
  if (clash !== undefined) {
    const remedy = `to make this registry writable again, run ${command('mirror update', name, '--no-schema-registry')}`
    return schemaProblem(`not followed, because this cluster has other schemas: ${printable(clash)}; ${remedy}`, true)
  }
  await deps.calls.followSchemas(name, { managerEpoch: manager.epoch, sourceVersion, step: 'confirm' }, CONTROLLER_CALL)
  if (settings.copyAcls) await managed.syncTopics()
  return undefined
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
