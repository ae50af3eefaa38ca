// The command with which a broker commits a backup round, or expires restore points. A round must continue the latest
// one, so two brokers that both coordinate cannot fork the backup.

import { err, errFrom } from '../../src/base/error-code.ts'
import { currentBackup, type BackupState, type RoundRef } from '../../src/metadata/backup.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { currentArchive } from '../../src/metadata/remote.ts'
import { pinnedSequence } from '../../src/metadata/restore.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { accept, type CommandResult } from './command-result.ts'

const KEY_LENGTH_MAX = 200

export interface CommitBackup extends RoundRef {
  readonly kind: 'commitBackup'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly archiveId: string
  /** One of `progress`, `point` and `floor`. */
  readonly role: string
}

export function commitBackup(image: MetadataImage, command: CommitBackup): CommandResult<undefined> {
  const { archiveId, key, role, sequence, timeMs } = command
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  if (currentArchive(image)?.id !== archiveId) return err('INVALID_UPDATE_VERSION', 'the archive is no longer current')
  const isValidKey = key.startsWith(`${archiveId}/`) && key.length <= KEY_LENGTH_MAX
  if (!isValidKey || !['progress', 'point', 'floor'].includes(role) || !Number.isSafeInteger(timeMs))
    return err('INVALID_REQUEST', 'invalid key, role or time of a backup round')
  const state = currentBackup(image)
  const round = { sequence, key, timeMs }
  if (role === 'floor') {
    if (state?.newest === undefined || sequence > state.newest.sequence)
      return err('INVALID_REQUEST', 'the newest restore point cannot expire')
    if (sequence > pinnedSequence(image))
      return err('INVALID_UPDATE_VERSION', 'a topic is being restored from an earlier point')
    return sequence > state.floor!.sequence ? save({ ...state, floor: round }) : accept(undefined, [])
  }
  if (state?.latest.key === key) return accept(undefined, [])
  const expected = (state?.latest.sequence ?? 0) + 1
  if (sequence !== expected)
    return err('INVALID_UPDATE_VERSION', `the next backup round is ${expected}, not ${sequence}`)
  const newest = role === 'point' ? round : state?.newest
  return save({ archiveId, latest: round, newest, floor: state?.floor ?? newest })
}

function save(state: BackupState): CommandResult<undefined> {
  return accept(undefined, [{ kind: 'backup', state }])
}
