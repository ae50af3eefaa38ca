// Continues the copy of a repartition topic after Kafka Streams has deleted records that it had processed.

import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import type { TopicResumption } from '../../../../src/lib/metadata/mirror-changes.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import { listSourceGroups } from '../groups/source-groups.ts'
import { readSourceOffsets, type SourceOffset } from '../groups/source-offsets.ts'
import { readOffsets } from './source-offsets.ts'
import type { SelectedTopic } from './topic-selection.ts'

export function mayBePurged({ copy, name }: Pick<SelectedTopic, 'copy' | 'name'>): boolean {
  return copy?.mirror.stop?.code === 'gap' && name.endsWith('-repartition')
}

/** Finds the stopped topics whose application has committed every deleted offset. Its id is a prefix of their names. */
export async function findPurges(source: KafkaSource, selected: readonly SelectedTopic[]): Promise<TopicResumption[]> {
  const stopped = selected.filter(mayBePurged)
  if (stopped.length === 0) return []
  // The starts are read first, since a running application commits and then deletes.
  const allStarts = await readOffsets(
    source,
    stopped.flatMap(({ original }) => original ?? []),
    'start'
  )
  const { fault, groups } = await listSourceGroups(source, { include: [], exclude: [] })
  if (fault !== undefined) return []
  const commits = new Map<string, readonly SourceOffset[]>()
  const unreadable: string[] = []
  for (const one of groups) {
    if (one.isQueue || !stopped.some(({ name }) => name.startsWith(`${one.group}-`))) continue
    const read = await resultOf(readSourceOffsets(source, [one], { requireStable: false }))
    if (read.ok && read.value[0]?.ok) commits.set(one.group, read.value[0].value)
    else unreadable.push(one.group)
  }
  return stopped.flatMap(({ copy, name }) => {
    const starts = allStarts.get(name)
    if (starts?.ok !== true || unreadable.some((group) => name.startsWith(`${group}-`))) return []
    const readers = [...commits]
      .filter(([group]) => name.startsWith(`${group}-`))
      .map(([, offsets]) => offsets.filter(({ errorCode, topic }) => topic === name && errorCode === 0))
      .filter(({ length }) => length > 0)
    const hasProcessed = (offsets: readonly SourceOffset[]) =>
      starts.value.every((start, index) => start <= (offsets.find(({ partition }) => partition === index)?.offset ?? 0))
    return readers.length > 0 && readers.every(hasProcessed) ? [{ topicId: copy!.id, startOffsets: starts.value }] : []
  })
}
