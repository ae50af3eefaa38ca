// Checks that the feature level never decreases, and that nothing is stored or sent at level 1 that release 0.2 does not
// know (M11). The lists in this file describe that release, and are independent of the levels that the product declares.

import { decodeEntry, entryKey } from '../../../../controller/store/log-codec.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, formatValue, lookup } from '../../../../src/lib/config/keys.ts'
import { topicSettingLevel } from '../../../../src/lib/config/level-one-settings.ts'
import { decodeRecord, splitRecords } from '../../../../src/lib/metadata/codec.ts'
import { isLossRecord } from '../../../../src/lib/metadata/data-loss.ts'
import { isJobLossRecord } from '../../../../src/lib/metadata/job-loss.ts'
import { isConflictRecord } from '../../../../src/lib/metadata/log-conflict.ts'
import { recordsOf } from '../../../../src/lib/metadata/image.ts'
import type { MetadataRecord, RecordKind } from '../../../../src/lib/metadata/records.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { VOTERS_FILE } from '../../../../src/lib/storage/file-names.ts'
import type { BrokerNode, ControllerNode, ObservedCluster } from './observed-cluster.ts'

const LEVEL_ONE_KINDS: ReadonlySet<RecordKind> = new Set([
  'clusterId',
  'topic',
  'partition',
  'partitionChange',
  'removeTopic',
  'config',
  'registerBroker',
  'brokerChange',
  'unregisterBroker',
  'producerIds',
  'request',
  'credential',
  'removeCredential',
  'acl',
  'removeAcl',
  'quota'
])

export class FeatureLevels {
  readonly #cluster: ObservedCluster
  #level = 1
  #checkedTo = 0

  constructor(cluster: ObservedCluster) {
    this.#cluster = cluster
  }

  /** Checks the membership, the newly applied log entries, and the records that a snapshot would have. */
  checkController({ controller: inside, dir, name, stores }: ControllerNode): void {
    const level = this.#cluster.image?.featureLevel ?? 1
    if (level < this.#level) this.#cluster.world.fail('levels', `M11: the feature level decreased to ${level}`)
    this.#level = level
    if (level > 1 || inside === undefined) return
    if (inside.driver.raft.membership.index > 0) this.#fail(`${name} has logged a membership`)
    const { image } = inside.controller
    if (image.offset <= this.#checkedTo) return
    const records = recordsOf(image)
    while (this.#checkedTo < image.offset) {
      const value = stores.peek(`${dir}/meta`, entryKey(++this.#checkedTo))
      const stored = value && decodeEntry(this.#checkedTo, value)
      if (stored?.ok === true) records.push(...splitRecords(stored.value.entry.data).map(decodeRecord))
    }
    const tooNew = records.find((record) => !isLevelOne(record))
    if (tooNew !== undefined) this.#fail(`${name} has applied ${JSON.stringify(tooNew)}`)
  }

  checkBroker({ dir, disk, name }: Pick<BrokerNode, 'dir' | 'disk' | 'name'>): void {
    if (this.#level === 1 && disk.peek(`${dir}/${VOTERS_FILE}`) !== undefined) this.#fail(`${name} has ${VOTERS_FILE}`)
  }

  checkSent({ name }: Pick<BrokerNode, 'name'>, path: string): void {
    if (this.#level === 1 && path === methods.brokerLink.reportLoad.path) this.#fail(`${name} calls ${path}`)
  }

  #fail(what: string): void {
    this.#cluster.world.fail('levels', `M11: a newer feature is used at feature level 1: ${what}`)
  }
}

/** Release 0.2 stores broker settings, but only with their built-in default. It keeps and ignores data losses. */
function isLevelOne(record: MetadataRecord): boolean {
  if (record.kind !== 'config' || record.value === null) return LEVEL_ONE_KINDS.has(record.kind)
  if (isLossRecord(record) || isJobLossRecord(record) || isConflictRecord(record)) return true
  if (record.scope === 'topic') return topicSettingLevel(record.key, record.value) === 1
  const key = lookup(BROKER_KEYS, record.key) ?? lookup(CONTROLLER_KEYS, record.key)
  return record.scope === 'broker' && key !== undefined && record.value === formatValue(key.default)
}
