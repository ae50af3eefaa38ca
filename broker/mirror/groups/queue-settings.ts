// Copies the settings of queues. Without them, a queue would lose its ordering, isolation level or dead-letter topic.

import { fault, type Fault } from '../../../src/base/error-code.ts'
import { NODE } from '../../../src/base/principal.ts'
import { wireResource } from '../../../src/config/admin-resources.ts'
import { GROUP_KEYS, lookup, parseValue } from '../../../src/config/keys.ts'
import type { KafkaSource } from '../../../src/kafka-client/kafka-source.ts'
import { describeConfigs } from '../../../src/kafka/messages/config-messages.ts'
import { QUEUE_HOLD_LEVEL } from '../../../src/metadata/feature-level.ts'
import { NO_CONFIGS, type MetadataImage } from '../../../src/metadata/image.ts'
import { faultOf } from '../../../src/rpc/status-codec.ts'
import { resultOf, type AdminCalls } from '../../cluster/admin-calls.ts'
import { sourceFault } from './source-groups.ts'

export interface QueueSettingsDependencies {
  readonly adminCalls: Pick<AdminCalls, 'alterConfigs'>
  image(): MetadataImage
}

const GROUP_RESOURCE = 32
/** The source of a value that is set on the group itself. */
const DYNAMIC_GROUP_CONFIG = 8
const CALLER = { principal: NODE, timeoutMs: 5_000 }
const OMITTED = fault('UNKNOWN_SERVER_ERROR', "the source omitted the queue's settings from its response")

/** Resolves with the error of each queue. */
export async function copyQueueSettings(
  deps: QueueSettingsDependencies,
  source: KafkaSource,
  queues: readonly string[]
): Promise<readonly (Fault | undefined)[]> {
  if (queues.length === 0) return []
  const resources = queues.map((name) => ({
    resourceType: GROUP_RESOURCE,
    resourceName: name,
    configurationKeys: null
  }))
  const described = await resultOf(source.send('any', describeConfigs, { resources }))
  const copy = async (queue: string) => {
    if (!described.ok) return described.fault
    const result = described.value.results.find(({ resourceName }) => resourceName === queue)
    if (result === undefined) return OMITTED
    // A worker queue holds its jobs by default, but its copy has no worker until after the promotion.
    const isHold = (name: string, value: string) =>
      name === 'share.hold.enable' && value === 'true' && deps.image().featureLevel >= QUEUE_HOLD_LEVEL
    const entries = result.configs.flatMap(({ configSource, name, value }) =>
      value !== null && (configSource === DYNAMIC_GROUP_CONFIG || isHold(name, value)) && lookup(GROUP_KEYS, name)
        ? [{ key: name, value }]
        : []
    )
    return sourceFault(result.errorCode, "describe the queue's settings") ?? replaceSettings(deps, queue, entries)
  }
  return Promise.all(queues.map(copy))
}

async function replaceSettings(
  deps: QueueSettingsDependencies,
  name: string,
  entries: readonly { readonly key: string; readonly value: string }[]
): Promise<Fault | undefined> {
  const stored = deps.image().configs.groups.get(name) ?? NO_CONFIGS
  const set = entries.filter(
    ({ key, value }) => !stored.has(key) || parsed(key, stored.get(key)!) !== parsed(key, value)
  )
  const unset = [...stored.keys()].filter((key) => !entries.some((entry) => entry.key === key))
  if (set.length + unset.length === 0) return undefined
  const resources = [{ resource: wireResource({ scope: 'group', name }), set, unset }]
  const altered = await resultOf(
    deps.adminCalls.alterConfigs({ resources, validateOnly: false, requestId: '' }, CALLER)
  )
  const error = altered.ok ? faultOf(altered.value.resources[0]!.status) : altered.fault
  return error && { ...error, message: `failed to copy the queue's settings: ${error.message}` }
}

function parsed(key: string, text: string): unknown {
  const result = parseValue(key, lookup(GROUP_KEYS, key)!, text)
  return result.ok ? result.value : text
}
