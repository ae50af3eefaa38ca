// The columns and badges that the tables of queues and of their partitions share.

import { countJobs, countName, JOB_STATES } from '../../../../../lib/base/job-state.ts'
import type { QueueCounts } from '../../../api/queues.ts'
import { Badge } from '../../components/badge.tsx'
import type { Column } from '../../components/table.tsx'
import { formatDuration, formatNumber, NO_VALUE } from '../../format.ts'
import { STATES } from './job-states.ts'

function Count({ value }: { readonly value: number }) {
  return <span class={value === 0 ? 'muted' : undefined}>{formatNumber(value)}</span>
}

export function formatAge({ oldestMs }: QueueCounts): string {
  return oldestMs > 0 ? formatDuration(oldestMs) : NO_VALUE
}

export const COUNT_COLUMNS: readonly Column<QueueCounts>[] = [
  ...JOB_STATES.map((state) => ({
    header: STATES[state].label,
    sort: countName(state),
    numeric: true,
    secondary: state !== 'ready' && state !== 'dead',
    cell: (row: QueueCounts) => <Count value={countJobs(row, state)} />
  })),
  { header: 'Oldest', sort: 'oldest', numeric: true, secondary: true, cell: formatAge }
]

export function ExpiringBadge({ expiring }: Pick<QueueCounts, 'expiring'>) {
  if (expiring === 0) return null
  return (
    <Badge tone="warn" title="Retention will soon delete these unfinished records">
      {formatNumber(expiring)} expiring
    </Badge>
  )
}
