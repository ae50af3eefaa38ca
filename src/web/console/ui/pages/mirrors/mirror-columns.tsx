// The columns of the tables of a mirror's topics and groups.

import type { MirrorGroupStatus, MirrorTopicStatus } from '../../../api/mirrors.ts'
import { Status, type Tone } from '../../components/badge.tsx'
import type { Column } from '../../components/table.tsx'
import { Prose } from '../../components/text.tsx'
import { formatBytes, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'

/** The tones of the states of mirrors, topics and groups. Any other state is neutral. */
export const STATE_TONES: Readonly<Record<string, Tone>> = {
  active: 'info',
  copying: 'info',
  behind: 'info',
  copied: 'ok',
  moved: 'ok',
  promoted: 'ok',
  paused: 'warn',
  retrying: 'warn',
  blocked: 'danger',
  failed: 'danger',
  stopped: 'danger'
}

/** The cluster reports an unknown figure as -1. */
export function known(value: number): number | undefined {
  return value < 0 ? undefined : value
}

/** A mirror no longer measures a promoted topic. */
function figure(
  { progress, state }: MirrorTopicStatus,
  field: keyof MirrorTopicStatus['progress']
): number | undefined {
  return state === 'promoted' ? undefined : known(progress[field])
}

const STATE: Column<{ readonly state: string; readonly reason: string }> = {
  header: 'State',
  sort: 'state',
  cell: ({ reason, state }) => (
    <>
      <Status tone={STATE_TONES[state]}>{state}</Status>
      {reason !== '' && (
        <p class="muted">
          <Prose text={reason} />
        </p>
      )}
    </>
  )
}

export const TOPIC_COLUMNS: readonly Column<MirrorTopicStatus>[] = [
  {
    header: 'Topic',
    wide: true,
    sort: 'name',
    cell: ({ name, state }) =>
      state === 'pending' || state === 'blocked' ? name : <a href={paths.topic(name)}>{name}</a>
  },
  STATE,
  { header: 'Partitions', numeric: true, secondary: true, cell: (topic) => formatNumber(topic.partitionCount) },
  { header: 'Copied', numeric: true, secondary: true, cell: (topic) => formatNumber(figure(topic, 'copiedOffsets')) },
  { header: 'Lag', sort: 'lag', numeric: true, cell: (topic) => formatNumber(figure(topic, 'lagOffsets')) },
  {
    header: 'Size',
    sort: 'size',
    numeric: true,
    secondary: true,
    cell: (topic) => formatBytes(figure(topic, 'sizeBytes'))
  }
]

export const GROUP_COLUMNS: readonly Column<MirrorGroupStatus>[] = [
  {
    header: 'Group',
    wide: true,
    sort: 'name',
    cell: ({ group, isQueue }) => <a href={isQueue ? paths.queue(group) : paths.group(group)}>{group}</a>
  },
  STATE,
  { header: 'At the source', cell: ({ isActive }) => (isActive ? 'has members' : 'no members') }
]
