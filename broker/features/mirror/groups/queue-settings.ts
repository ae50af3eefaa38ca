// Copies the settings of queues. Without them, a queue would lose its ordering, isolation level or dead-letter topic.

import { errFrom, fault, ok, type Fault, type Result } from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { command } from '../../../../src/lib/base/shell-word.ts'
import { StringMap } from '../../../../src/lib/base/string-map.ts'
import { wireResource } from '../../../../src/lib/config/admin-resources.ts'
import { COPIED_SETTINGS_KEY, GROUP_KEYS, lookup, REPLACED_SETTINGS_KEY } from '../../../../src/lib/config/keys.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import { NO_CONFIGS, type ConfigEntries, type MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type { Logger } from '../../../../src/lib/ports.ts'
import type { MirrorProblem } from '../../../../src/lib/rpc/messages.ts'
import { faultOf } from '../../../../src/lib/rpc/status-codec.ts'
import { resultOf, type AdminCalls } from '../../../cluster/admin-calls.ts'
import { problem } from '../manager/problems.ts'
import {
  isSameValue,
  MIRROR_RECORDS,
  planSettings,
  replacedSettings,
  replacementWarning,
  setOption
} from './setting-plan.ts'
import { GROUPS_PER_REQUEST, sourceFault } from './source-groups.ts'

export interface QueueSettingsDependencies {
  readonly adminCalls: Pick<AdminCalls, 'alterConfigs'>
  readonly logger: Logger
  image(): MetadataImage
}

const GROUP_RESOURCE = 32
/** The source of a value that is set on the group itself. */
const DYNAMIC_GROUP_CONFIG = 8
/** Every release with queues describes this setting, and Kafka does not. */
const WEIR_ONLY_KEY = 'share.retry.backoff.max.ms'
const CALLER = { principal: NODE, timeoutMs: 5_000 }
const OMITTED = fault('UNKNOWN_SERVER_ERROR', "the source omitted the queue's settings from its response")

interface SourceSetting {
  readonly name: string
  readonly value: string | null
  readonly configSource: number
}

type SourceSettings = Result<readonly SourceSetting[]>

export async function readQueueSettings(
  source: KafkaSource,
  queues: readonly string[]
): Promise<readonly SourceSettings[]> {
  if (queues.length === 0) return []
  const resources = queues.map((name) => ({
    resourceType: GROUP_RESOURCE,
    resourceName: name,
    configurationKeys: null
  }))
  const described = await resultOf(source.send('any', describeConfigs, { resources }))
  return queues.map((queue) => {
    if (!described.ok) return described
    const result = described.value.results.find(({ resourceName }) => resourceName === queue)
    if (result === undefined) return errFrom(OMITTED)
    const error = sourceFault(result.errorCode, "describe the queue's settings")
    return error === undefined ? ok(result.configs) : errFrom(error)
  })
}

/** True only if the queue is known to have no workers. Releases 0.3 and 0.4 do not say, so their copies hold jobs. */
export function isKafkaGroup(settings: SourceSettings | undefined): boolean {
  if (settings?.ok !== true) return false
  const find = (key: string) => settings.value.find(({ name }) => name === key)
  const hold = find('share.hold.enable')
  return find(WEIR_ONLY_KEY) === undefined || (hold?.value === 'false' && hold.configSource !== DYNAMIC_GROUP_CONFIG)
}

/** Both operations resolve with a warning if settings of this cluster override the source, or have been replaced. */
export class QueueSettingsCopier {
  readonly #deps: QueueSettingsDependencies
  /** The mirror's records for each queue, while the feature level does not allow storing them. */
  readonly #unstored = new StringMap<ConfigEntries>()

  constructor(deps: QueueSettingsDependencies) {
    this.#deps = deps
  }

  async copy(mirrorId: number, queue: string, described: SourceSettings): Promise<Result<string | undefined>> {
    if (!described.ok) return described
    const { configs, featureLevel } = this.#deps.image()
    const source = copiedSettings(described.value, featureLevel)
    const stored = configs.groups.get(queue) ?? NO_CONFIGS
    const current = this.#withRecords(queue, stored)
    const isRecorded = canRecord(featureLevel)
    const plan = planSettings(queue, mirrorId, source, current, isRecorded)
    const settings = isRecorded ? plan.settings : source
    const replaced = plan.settings.get(REPLACED_SETTINGS_KEY)
    if (replaced !== undefined && replaced !== current.get(REPLACED_SETTINGS_KEY)) {
      this.#deps.logger.warn('mirror replaces queue settings of this cluster', { queue, replaced })
      // A change can take effect although its call fails.
      if (!isRecorded) this.#keepRecords(queue, current.set(REPLACED_SETTINGS_KEY, replaced))
    }
    const set = [...settings].filter(([key]) => !isSameValue(key, settings, stored))
    const unset = [...stored.keys()].filter((key) => !settings.has(key))
    const error = await alterSettings(this.#deps, queue, set, unset)
    // A queue without settings needs only the record, and must not fail at the limits on groups that have settings.
    if (error !== undefined && source.size + stored.size > 0) return errFrom(error)
    if (isRecorded) this.#unstored.delete(queue)
    else this.#keepRecords(queue, plan.settings)
    const warnings = [plan.warning, replacementWarning(queue, plan.settings, isRecorded)]
    return ok(warnings.filter((warning) => warning !== undefined).join('; ') || undefined)
  }

  /** Once a queue is used here, its settings are this cluster's. If it is deleted and copied again, they are all replaced. */
  async release(queue: string): Promise<Result<string | undefined>> {
    const { configs, featureLevel } = this.#deps.image()
    const stored = configs.groups.get(queue) ?? NO_CONFIGS
    const error = await alterSettings(
      this.#deps,
      queue,
      [],
      stored.has(COPIED_SETTINGS_KEY) ? [COPIED_SETTINGS_KEY] : []
    )
    if (error !== undefined) return errFrom(error)
    return ok(replacementWarning(queue, this.#withRecords(queue, stored), canRecord(featureLevel)))
  }

  /** Forgets the queues that the source no longer has. */
  retain(queues: { has(queue: string): boolean }): void {
    for (const queue of [...this.#unstored.keys()]) if (!queues.has(queue)) this.#unstored.delete(queue)
  }

  #withRecords(queue: string, stored: ConfigEntries): Map<string, string> {
    return new Map([...(this.#unstored.get(queue) ?? []), ...stored])
  }

  #keepRecords(queue: string, settings: ConfigEntries): void {
    this.#unstored.set(queue, new Map([...settings].filter(([key]) => MIRROR_RECORDS.includes(key))))
  }
}

function canRecord(featureLevel: number): boolean {
  return featureLevel >= GROUP_KEYS[COPIED_SETTINGS_KEY].featureLevel
}

/** Warns of the settings in this cluster that the first copies of `queues` would replace. */
export async function previewQueueSettings(
  { configs, featureLevel }: MetadataImage,
  source: KafkaSource,
  queues: readonly string[]
): Promise<MirrorProblem[]> {
  const configured = queues.filter((queue) => configs.groups.has(queue))
  const awaited = canRecord(featureLevel) ? 'its first copy' : 'the promotion'
  const warnings: MirrorProblem[] = []
  for (let at = 0; at < configured.length; at += GROUPS_PER_REQUEST) {
    const some = configured.slice(at, at + GROUPS_PER_REQUEST)
    for (const [index, read] of (await readQueueSettings(source, some)).entries()) {
      const group = some[index]!
      const copied = read.ok ? copiedSettings(read.value, featureLevel) : NO_CONFIGS
      const options = replacedSettings(copied, configs.groups.get(group)!).map(setOption)
      if (options.length === 0) continue
      const remedy = `to keep them, wait for ${awaited}, and run ${command('config alter group', group, options.join(' '))}`
      const text = `copying the queue ${read.ok ? 'replaces' : 'may replace'} settings that are stored here; ${remedy}`
      warnings.push(problem('setting', text, { group }))
    }
  }
  return warnings
}

function copiedSettings(described: readonly SourceSetting[], featureLevel: number): ConfigEntries {
  // A worker queue holds its jobs by default, even if the first member of its copy is a Kafka consumer.
  const isHold = (name: string, value: string) =>
    name === 'share.hold.enable' && value === 'true' && featureLevel >= FEATURE_LEVELS.queueHolds
  const isCopied = (name: string) => !MIRROR_RECORDS.includes(name) && lookup(GROUP_KEYS, name) !== undefined
  return new Map(
    described.flatMap(({ configSource, name, value }) =>
      value !== null && (configSource === DYNAMIC_GROUP_CONFIG || isHold(name, value)) && isCopied(name)
        ? [[name, value] as const]
        : []
    )
  )
}

async function alterSettings(
  deps: QueueSettingsDependencies,
  name: string,
  entries: readonly (readonly [string, string])[],
  unset: readonly string[]
): Promise<Fault | undefined> {
  if (entries.length + unset.length === 0) return undefined
  const set = entries.map(([key, value]) => ({ key, value }))
  const resources = [{ resource: wireResource({ scope: 'group', name }), set, unset }]
  const altered = await resultOf(
    deps.adminCalls.alterConfigs({ resources, validateOnly: false, requestId: '' }, CALLER)
  )
  const error = altered.ok ? faultOf(altered.value.resources[0]!.status) : altered.fault
  return error && { ...error, message: `failed to copy the queue's settings: ${error.message}` }
}
