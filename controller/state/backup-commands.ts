// The command with which a broker commits a backup round, or expires restore points. A round must continue the latest
// one, so two brokers that both coordinate cannot fork the backup.

import { err, errFrom } from '../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import {
  backupRecord,
  currentBackup,
  DAMAGED_KEYS_MAX,
  upkeepOf,
  type BackupState,
  type RoundRef
} from '../../src/lib/metadata/backup.ts'
import { checkFeatureLevel } from '../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { currentArchive } from '../../src/lib/metadata/remote.ts'
import { pinnedSequence } from '../../src/lib/metadata/restore.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'

const KEY_LENGTH_MAX = 200
const UPKEEP_ROLES = [
  'next-floor',
  'identity',
  'damage',
  'older-damage',
  'omitted',
  'older-omitted',
  'suspect',
  'checked',
  'scan'
]

export interface CommitBackup extends RoundRef {
  readonly kind: 'commitBackup'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly archiveId: string
  /** See CommitBackupRequest. */
  readonly role: string
  readonly keys?: readonly string[]
}

export function commitBackup(image: MetadataImage, command: CommitBackup): CommandResult<undefined> {
  const { archiveId, key, role, sequence, timeMs } = command
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  if (currentArchive(image)?.id !== archiveId) return err('INVALID_UPDATE_VERSION', 'the archive is no longer current')
  const isValidKey = key.startsWith(`${archiveId}/`) && key.length <= KEY_LENGTH_MAX
  if (!isValidKey || !['progress', 'point', 'floor', ...UPKEEP_ROLES].includes(role) || !Number.isSafeInteger(timeMs))
    return err('INVALID_REQUEST', 'invalid key, role or time of a backup round')
  const state = currentBackup(image)
  const round = { sequence, key, timeMs }
  if (role === 'floor' || role === 'next-floor') {
    if (state?.newest === undefined || sequence > state.newest.sequence)
      return err('INVALID_REQUEST', 'the newest restore point cannot expire')
    if (sequence > pinnedSequence(image))
      return err('INVALID_UPDATE_VERSION', 'a topic is being restored from an earlier point')
    if (sequence <= state.floor!.sequence) return accept(undefined, [])
    if (role === 'floor') return save({ ...state, floor: round })
  }
  if (UPKEEP_ROLES.includes(role)) return saveUpkeep(image, command)
  if (state?.latest.key === key) return accept(undefined, [])
  const expected = (state?.latest.sequence ?? 0) + 1
  if (sequence !== expected)
    return err('INVALID_UPDATE_VERSION', `the next backup round is ${expected}, not ${sequence}`)
  const newest = role === 'point' ? round : state?.newest
  return save({ ...state, archiveId, latest: round, newest, floor: state?.floor ?? newest })
}

function saveUpkeep(image: MetadataImage, command: CommitBackup): CommandResult<undefined> {
  const { keys = [], role, sequence, timeMs } = command
  const unsupported = checkFeatureLevel(image, FEATURE_LEVELS.backupUpkeep, 'recording the upkeep of the backup')
  if (unsupported !== undefined) return errFrom(unsupported)
  const state = currentBackup(image)
  if (state === undefined) return err('INVALID_UPDATE_VERSION', 'the archive has no backup round')
  if (keys.length > DAMAGED_KEYS_MAX || keys.some(({ length }) => length > KEY_LENGTH_MAX))
    return err('INVALID_REQUEST', `expected at most ${DAMAGED_KEYS_MAX} keys of ${KEY_LENGTH_MAX} characters`)
  const upkeep = { ...upkeepOf(state) }
  if (role === 'identity') upkeep.createdMs = timeMs
  else if (role === 'damage') upkeep.damagedKeys = keys
  else if (role === 'older-damage') upkeep.olderKeys = keys
  else if (role === 'omitted') upkeep.omittedSequence = sequence
  else if (role === 'older-omitted') upkeep.olderOmittedSequence = sequence
  else if (role === 'suspect') upkeep.suspectKeys = [...new Set([...upkeep.suspectKeys, ...keys])]
  else if (role === 'checked') upkeep.suspectKeys = upkeep.suspectKeys.filter((key) => !keys.includes(key))
  else if (role === 'scan') Object.assign(upkeep, { scanCursor: keys[0] ?? '', scanStartMs: timeMs })
  else upkeep.nextFloorSequence = Math.max(upkeep.nextFloorSequence, sequence)
  if (upkeep.suspectKeys.length > DAMAGED_KEYS_MAX)
    return err('INVALID_UPDATE_VERSION', `at most ${DAMAGED_KEYS_MAX} objects can wait for their verification`)
  return save({ ...state, upkeep })
}

function save(state: BackupState): CommandResult<undefined> {
  return accept(undefined, [backupRecord(state)])
}
