// Assigns a manager to each mirror, in the same Raft entry as the change that makes a new one necessary.

import { isActive, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { MetadataRecord, RecordKind } from '../../../src/lib/metadata/records.ts'
import { imageAfter } from '../config-commands.ts'

const RELEVANT: ReadonlySet<RecordKind> = new Set(['mirror', 'registerBroker', 'brokerChange', 'unregisterBroker'])

/** Adds the assignments that the records of a command require. */
export function withMirrorManagers(
  image: MetadataImage,
  records: readonly MetadataRecord[]
): readonly MetadataRecord[] {
  if (image.mirrors.size === 0 && records[0]?.kind !== 'mirror') return records
  const relevant = records.filter(({ kind }) => RELEVANT.has(kind))
  if (relevant.length === 0) return records
  // A command may be split into several entries, so the assignments directly follow the record that causes them.
  const at = records.lastIndexOf(relevant.at(-1)!) + 1
  return records.toSpliced(at, 0, ...assignments(imageAfter(image, relevant)))
}

function* assignments({ brokers, mirrors, offset }: MetadataImage): Generator<MetadataRecord> {
  const unfenced = [...brokers.values()].filter(({ fenced }) => !fenced)
  const candidates = (unfenced.some(isActive) ? unfenced.filter(isActive) : unfenced).map(({ id }) => id)
  const managers = [...mirrors.values()].map(({ manager }) => manager.brokerId)
  const loadOf = (id: number) => managers.filter((manager) => manager === id).length
  for (const { manager, name, state } of mirrors.values()) {
    const eligible = state === 'promoted' ? [] : candidates
    if (eligible.includes(manager.brokerId)) continue
    const brokerId = eligible.toSorted((a, b) => loadOf(a) - loadOf(b) || a - b)[0] ?? -1
    if (brokerId === manager.brokerId) continue
    managers.push(brokerId)
    yield { kind: 'mirrorManager', name, brokerId, epoch: offset }
  }
}
