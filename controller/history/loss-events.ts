// Stores and reads the history's entries about data loss.
//
// Release 0.3 records a loss as a change to the settings of `DATA_LOSS_OWNER`, and cannot load an entry of an unknown
// type. Losses are therefore stored in that form and decoded when they are read, so both releases assign the same ids
// and read each other's snapshots. From `FEATURE_LEVELS.diskFaults` on, the stored type is the real one, which has its
// own queue.

import { FEATURE_LEVELS } from '../../src/lib/base/features.ts'
import type { HistoryType } from '../../src/lib/base/history-kinds.ts'
import { DATA_LOSS_OWNER, decodeLoss } from '../../src/lib/metadata/data-loss.ts'
import type { ConfigRecord } from '../../src/lib/metadata/records.ts'
import type { Change, HistoryEvent } from './events.ts'

/** Returns the change that collects the loss records of a Raft entry, given the first of them. */
export function lossChange({ key, value }: ConfigRecord, featureLevel: number): Pick<Change, 'type' | 'broker'> {
  const type = value !== null && decodeLoss(key, value).acknowledged ? 'data-loss-acknowledged' : 'data-loss'
  return { type: featureLevel >= FEATURE_LEVELS.diskFaults ? type : 'config-changed', broker: DATA_LOSS_OWNER }
}

/** Returns the types under which entries of `types` may be stored. */
export function storedTypes(types: readonly HistoryType[]): readonly HistoryType[] {
  return types.some((type) => type.startsWith('data-loss')) ? [...types, 'config-changed'] : types
}

/** Decodes the losses of a stored event. Returns any other event as it is. */
export function withLosses(event: HistoryEvent): HistoryEvent {
  if (event.broker !== DATA_LOSS_OWNER) return event
  const { broker: _broker, settings = [], ...origin } = event
  const stored = settings.flatMap(({ key, after }) => (after === undefined ? [] : [decodeLoss(key, after)]))
  const losses = stored.filter(({ acknowledged }) => !acknowledged)
  if (losses.length === 0) return { ...origin, type: 'data-loss-acknowledged', losses: stored }
  return { ...origin, type: 'data-loss', cause: losses[0]!.cause, losses }
}
