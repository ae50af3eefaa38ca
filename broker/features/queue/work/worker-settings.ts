// Applies the group settings that a starting worker asks for. It runs on the group's coordinator, which checks, alters
// and joins for one worker at a time, so that two workers that start together each see the other's values.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { SerialQueue } from '../../../../src/lib/base/async.ts'
import { ErrorCode, fault, throwIf, valueOf, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { quoteValue } from '../../../../src/lib/base/secrets.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import { wireResource } from '../../../../src/lib/config/admin-resources.ts'
import { groupConfig } from '../../../../src/lib/config/group-config.ts'
import {
  DEAD_LETTER_TOPIC_KEY,
  GROUP_KEYS,
  lookup,
  parseValue,
  WORKER_OPTIONS_KEY,
  type GroupKeyName
} from '../../../../src/lib/config/keys.ts'
import { groupLayers, publishedLayers } from '../../../../src/lib/config/resolver.ts'
import { checkFeatureLevel } from '../../../../src/lib/metadata/feature-level.ts'
import { NO_CONFIGS, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Clock, Random, Timers } from '../../../../src/lib/ports.ts'
import type {
  ConfigEntry,
  QueueSettings,
  RelayedWorker,
  WorkerHeartbeatRequest,
  WorkerHeartbeatResponse
} from '../../../../src/lib/rpc/messages.ts'
import { faultOf, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { AdminCalls } from '../../../cluster/admin-calls.ts'
import { MetadataBarrier } from '../../../cluster/metadata-barrier.ts'
import { LEAVE_EPOCH } from '../../../group/consumer/consumer-checks.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { principalOf } from './job-source.ts'
import { planOptions } from './option-plan.ts'

const NAMES: readonly string[] = [
  'share.delivery.count.limit',
  'share.retry.backoff.ms',
  'share.retry.backoff.max.ms',
  DEAD_LETTER_TOPIC_KEY,
  'share.ordering',
  'share.ordering.block.on.dead',
  'share.rate.limit.max',
  'share.rate.limit.duration.ms'
] satisfies GroupKeyName[]
const NO_CONTROLLER = 'no active controller responds'
const ALTER_TIMEOUT_MS = 5_000
/** A worker's broker has given up on a request that has waited for this long. */
const WAIT_MS_MAX = 2_000

export interface WorkerSettingsDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly access: Access
  readonly calls: Pick<AdminCalls, 'alterConfigs' | 'describeConfigs'>
  readonly groups: Pick<GroupCoordinator, 'describeShareGroup'>
  image(): MetadataImage
}

export function checkWorkerSettings(
  image: MetadataImage,
  settings: QueueSettings | null | undefined
): Fault | undefined {
  if (!settings) return undefined
  const unused = new Set(NAMES)
  for (const { key, value } of settings.entries) {
    if (!unused.delete(key)) {
      const problem = `the setting ${quoteValue(key, 100)} is repeated, or cannot be set by a worker`
      return fault('INVALID_CONFIG', problem, `a worker can set ${NAMES.join(', ')}`)
    }
    const parsed = parseValue(key, lookup(GROUP_KEYS, key)!, value)
    if (!parsed.ok) return parsed.fault
  }
  return checkFeatureLevel(image, FEATURE_LEVELS.jobQueues, 'a worker option that configures the queue')
}

export class WorkerSettings {
  readonly #deps: WorkerSettingsDependencies
  readonly #barrier: MetadataBarrier
  readonly #lines = new StringMap<{ readonly queue: SerialQueue; length: number }>()
  /** The metadata offset after the latest change. */
  #changedOffset = 0

  constructor(deps: WorkerSettingsDependencies) {
    this.#deps = deps
    this.#barrier = new MetadataBarrier(deps)
  }

  /** Applies the settings in `request`, if any, and then calls `heartbeat`. Rejects with a WeirError. */
  async applyBefore(
    { memberEpoch, settings, worker }: WorkerHeartbeatRequest,
    heartbeat: () => Promise<WorkerHeartbeatResponse>
  ): Promise<WorkerHeartbeatResponse> {
    if (!settings || worker === null) return heartbeat()
    throwIf(checkWorkerSettings(this.#deps.image(), settings))
    const { clock } = this.#deps
    const deadlineMs = clock.monotonicMs() + WAIT_MS_MAX
    const line = getOrCreate(this.#lines, worker.group, () => ({ queue: new SerialQueue(), length: 0 }))
    line.length++
    try {
      return await line.queue.run(async () => {
        // A leave applies no settings. It is queued only so that it does not overtake the same member's join.
        if (memberEpoch === LEAVE_EPOCH) return heartbeat()
        if (clock.monotonicMs() > deadlineMs) throw notApplied(`other workers took more than ${WAIT_MS_MAX} ms`)
        const warning = await this.#apply(worker, settings.entries)
        return { ...(await heartbeat()), settingsOffset: this.#changedOffset, replaced: warning && statusOf(warning) }
      })
    } finally {
      if (--line.length === 0) this.#lines.delete(worker.group)
    }
  }

  /** Resolves with a warning if an option has replaced a stored value, or has yielded to one. */
  async #apply(worker: RelayedWorker, options: readonly ConfigEntry[]): Promise<Fault | undefined> {
    let plan = this.#plan(worker, options)
    if (plan.set.length + plan.overruled.length === 0 && plan.record === undefined) return undefined
    if (!(await this.#barrier.catchUp(NODE))) {
      if (plan.set.length > 0) throw notApplied(NO_CONTROLLER)
      // The record can wait for the next worker, so that this one starts without a controller.
      return plan.warning
    }
    plan = this.#plan(worker, options)
    const { record, set, warning } = plan
    if (set.length === 0 && record === undefined) return warning
    const { calls, random } = this.#deps
    const resource = wireResource({ scope: 'group', name: worker.group })
    const resources = [{ resource, set: record === undefined ? set : [...set, record], unset: [] }]
    const request = { resources, validateOnly: false, requestId: random.id() }
    throwIf(plan.conflict)
    const response = await calls.alterConfigs(request, { principal: principalOf(worker), timeoutMs: ALTER_TIMEOUT_MS })
    const error = set.length > 0 ? faultOf(response.resources[0]!.status) : undefined
    throwIf(error && { ...error, message: `the worker's options need ${textOf(set)}: ${error.message}` })
    if (!(await this.#barrier.catchUp(NODE))) throw notApplied(NO_CONTROLLER)
    this.#changedOffset = this.#deps.image().offset
    return warning
  }

  #plan(worker: RelayedWorker, options: readonly ConfigEntry[]) {
    const { access, brokerId } = this.#deps
    const { group } = worker
    const principal = principalOf(worker)
    const image = this.#deps.image()
    const stored = image.configs.groups.get(group) ?? NO_CONFIGS
    const values = groupConfig(groupLayers(image, group, publishedLayers(image, brokerId)), true)
    const hasOtherMembers = this.#hasOtherMembers(worker)
    const plan = planOptions(options, {
      stored,
      hasOtherMembers,
      mayAlter: access.isAuthorized(principal, 'alterGroupConfigs', group),
      canRecord: image.featureLevel >= GROUP_KEYS[WORKER_OPTIONS_KEY].featureLevel,
      isInForce: ({ key, value }) =>
        values[key as GroupKeyName] === valueOf(parseValue(key, lookup(GROUP_KEYS, key)!, value))
    })
    const current: CurrentText = (entries) =>
      access.isAuthorized(principal, 'describeGroupConfigs', group)
        ? entries.map(({ key }) => `${key}=${values[key as GroupKeyName]}`).join(', ')
        : 'different values'
    const replacing = plan.set.filter(({ key }) => stored.has(key))
    return {
      ...plan,
      warning: warningOf(group, replacing, plan.overruled, current),
      conflict: hasOtherMembers ? orderingConflict(group, replacing, current) : undefined
    }
  }

  /** Throws if this broker is not the coordinator. */
  #hasOtherMembers({ group, memberId }: RelayedWorker): boolean {
    const found = this.#deps.groups.describeShareGroup(group, NODE)
    if (!found.ok && found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND) return false
    return valueOf(found).members.some((member) => member.memberId !== memberId)
  }
}

/** Formats the values that the queue has for these settings. */
type CurrentText = (entries: readonly ConfigEntry[]) => string

function warningOf(
  group: string,
  replacing: readonly ConfigEntry[],
  overruled: readonly ConfigEntry[],
  current: CurrentText
): Fault | undefined {
  const replaced = `the worker's options set ${textOf(replacing)}, but queue ${group} had ${current(replacing)}`
  if (overruled.length === 0) {
    if (replacing.length === 0) return undefined
    return fault('INVALID_CONFIG', replaced, 'omit an option to manage its setting with `weir config alter group`')
  }
  const kept = `the worker's options ask for ${textOf(overruled)}, but queue ${group} keeps ${current(overruled)}`
  return fault(
    'INVALID_CONFIG',
    replacing.length === 0 ? kept : `${kept}; ${replaced}`,
    `change the options, or run \`weir config alter group ${group} --set ${textOf(overruled, ' --set ')}\``
  )
}

function orderingConflict(group: string, replacing: readonly ConfigEntry[], current: CurrentText): Fault | undefined {
  const ordering = replacing.filter(({ key }) => key === 'share.ordering')
  if (ordering.length === 0) return undefined
  return fault(
    'INVALID_CONFIG',
    `the worker's options need ${textOf(ordering)}, but the active workers of queue ${group} run with ${current(ordering)}`,
    'use the same options, or stop all workers before changing the ordering'
  )
}

function textOf(entries: readonly ConfigEntry[], separator = ', '): string {
  return entries.map(({ key, value }) => `${key}=${value}`).join(separator)
}

function notApplied(reason: string): Error {
  return weirError('REQUEST_TIMED_OUT', `the worker's options were not applied, because ${reason}`, 'retry')
}
