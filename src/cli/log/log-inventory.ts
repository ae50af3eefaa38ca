// Lists the replicas in a broker's data directory for `weir log inventory`, and reads such a list for a restore.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import type { BrokerInventory, StoredReplica } from '../../../controller/quorum/quorum-restore.ts'
import { weirError } from '../../lib/base/error-code.ts'
import { topicNameFault } from '../../lib/metadata/topic-name.ts'
import { partitionLeaderEpoch } from '../../lib/records/batch.ts'
import { LOG_SUFFIX, parseOffsetFileName, parsePartitionDir, partitionNameOf } from '../../lib/storage/file-names.ts'
import { decodeLayout } from '../../lib/storage/log-layout.ts'
import { isProcessDir } from '../../lib/storage/process-dirs.ts'
import {
  decodePartitionMetadata,
  IDENTITY_FILE,
  parseProperties,
  PARTITION_METADATA_FILE
} from '../../lib/storage/properties.ts'
import { UNPROMOTED_EPOCH, type DataDirIdentity } from '../../lib/storage/replica-state.ts'
import { parseUuidText } from '../../lib/storage/uuid-text.ts'
import { batchesOfFile, readEpochs } from './log-files.ts'
import { NO_JOURNAL, type JournalView } from './log-journal.ts'
import { readStoredState } from './log-stored-state.ts'

const VERSION = 1
const EPOCHS_FILE = 'leader-epoch-checkpoint'

/** Reads `dir` without changing it. Errors from node:fs are propagated. */
export function takeInventory(
  dir: string,
  warn: (text: string) => void,
  journal = NO_JOURNAL
): BrokerInventory & { version: number } {
  const names = readdirSync(dir).sort()
  const { identity, records } = readStoredState(dir)
  const { clusterId, directoryId, nodeId: brokerId } = identity ?? readIdentity(dir)
  const replicas: StoredReplica[] = []
  for (const name of names) {
    if (isProcessDir(name)) warn(`${join(dir, name)} belongs to another broker, which needs its own inventory`)
    const found = parsePartitionDir(name)
    const isDeleted = found?.suffix === 'retained'
    if (found === undefined || (found.suffix !== undefined && !isDeleted)) continue
    const { firstLocalEpoch, layout, topicId: storedId = '' } = records.get(partitionNameOf(name)) ?? {}
    const topicId =
      storedId !== '' ? storedId : decodePartitionMetadata(textOf(join(dir, name, PARTITION_METADATA_FILE)))
    if (topicId === undefined) warn(`skipping ${name}, because its ${PARTITION_METADATA_FILE} is missing or corrupt`)
    else
      replicas.push({
        topic: found.topic,
        topicId,
        partition: found.partition,
        lastEpoch: (layout && decodeLayout(layout))?.epochs.at(-1)?.epoch ?? lastEpochIn(join(dir, name), journal),
        ...(isDeleted && { isDeleted }),
        ...(firstLocalEpoch !== undefined && {
          promotedEpoch: firstLocalEpoch === UNPROMOTED_EPOCH ? -1 : firstLocalEpoch
        })
      })
  }
  return { version: VERSION, clusterId, brokerId, directoryId, replicas }
}

function readIdentity(dir: string): DataDirIdentity {
  const identity = new Map(parseProperties(textOf(join(dir, IDENTITY_FILE))))
  const clusterId = identity.get('cluster.id')
  const nodeId = Number(identity.get('node.id'))
  const directoryId = parseUuidText(identity.get('directory.id') ?? '')
  if (clusterId === undefined || directoryId === undefined || !isInt32(nodeId, 0) || identity.has('role')) {
    throw weirError('INVALID_REQUEST', `${dir} is not the data directory of a broker`, "specify the broker's data.dir")
  }
  return { clusterId, nodeId, directoryId }
}

function textOf(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : ''
}

function lastEpochIn(dir: string, journal: JournalView): number {
  const files = readdirSync(dir).sort()
  const saved = files.includes(EPOCHS_FILE) ? readEpochs(join(dir, EPOCHS_FILE)).entries.at(-1)?.epoch : undefined
  if (saved !== undefined) return saved
  // The broker stopped before it wrote the checkpoint, so the log is young enough to scan its newest records.
  for (const file of files.filter((one) => parseOffsetFileName(one)?.suffix === LOG_SUFFIX).toReversed()) {
    let epoch = -1
    for (const { at, bytes, problem } of batchesOfFile(join(dir, file), journal.patchesOf(join(dir, file)))) {
      if (problem === undefined) epoch = partitionLeaderEpoch(bytes, at)
    }
    if (epoch >= 0) return epoch
  }
  return -1
}

/** Parses the output of `weir log inventory`. Throws a WeirError that refers to it as `name` if it is invalid. */
export function parseInventory(text: string, name: string): BrokerInventory {
  const invalid = (reason: string) =>
    weirError('INVALID_REQUEST', `${name} is not a valid inventory: ${reason}`, 'run `weir log inventory` again')
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw invalid((error as SyntaxError).message)
  }
  const { brokerId, clusterId, directoryId, replicas, version } = (parsed ?? {}) as Record<string, unknown>
  if (version !== VERSION) throw invalid(`expected version ${VERSION}`)
  if (typeof clusterId !== 'string' || !isId(directoryId) || !isInt32(brokerId, 0)) {
    throw invalid('it does not identify a broker')
  }
  if (!Array.isArray(replicas) || !replicas.every(isReplica)) throw invalid('its list of replicas is malformed')
  return { clusterId, brokerId, directoryId, replicas }
}

function isReplica(value: unknown): value is StoredReplica {
  const { lastEpoch, partition, promotedEpoch = -1, topic, topicId } = (value ?? {}) as Record<string, unknown>
  const isTopic = typeof topic === 'string' && topicNameFault(topic) === undefined && isId(topicId)
  return isTopic && isInt32(partition, 0) && isInt32(lastEpoch, -1) && isInt32(promotedEpoch, -1)
}

function isId(value: unknown): value is string {
  return typeof value === 'string' && /^[0-9a-f]{32}$/.test(value)
}

function isInt32(value: unknown, min: number): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= min && value < 2 ** 31
}
