// The list of records. Each row expands to show the whole record.

import { useState } from 'preact/hooks'

import type { ListedRecord } from '../../../../api/records.ts'
import { Badge } from '../../../components/badge.tsx'
import { Button } from '../../../components/button.tsx'
import { Table, type Column } from '../../../components/table.tsx'
import { formatBytes, formatCount, formatNumber, formatTime, NO_VALUE } from '../../../format.ts'
import { DecodeBadge, Preview } from './content-view.tsx'
import { RecordDetail } from './record-detail.tsx'
import type { RecordView } from './record-view.ts'

const idOf = ({ offset, partition }: ListedRecord) => `${partition}:${offset}`

function ValueCell({ record, view }: { readonly record: ListedRecord; readonly view: RecordView }) {
  const { marker, producerId, transaction, value } = record
  if (marker !== undefined) {
    return (
      <div class="record-line">
        <Badge tone={marker === 'commit' ? 'ok' : 'warn'}>{marker === 'commit' ? 'Commit' : 'Abort'} marker</Badge>
        <span class="truncate muted">Ends a transaction of producer {producerId}</span>
      </div>
    )
  }
  return (
    <div class="record-line">
      {transaction === 'aborted' && <Badge tone="danger">Aborted</Badge>}
      {transaction === 'pending' && <Badge tone="info">Pending</Badge>}
      <DecodeBadge record={record} />
      {value === null ? (
        <Badge>Tombstone</Badge>
      ) : (
        <span class="truncate mono">
          <Preview bytes={value} highlight={view.selection} />
        </span>
      )}
    </div>
  )
}

/** Returns the number of offsets that are missing between each record and the previous row of its partition. */
function gapsOf(records: readonly ListedRecord[]): ReadonlyMap<ListedRecord, number> {
  const last = new Map<number, number>()
  const gaps = new Map<ListedRecord, number>()
  for (const record of records) {
    const gap = Math.abs(record.offset - (last.get(record.partition) ?? record.offset)) - 1
    if (gap > 0) gaps.set(record, gap)
    last.set(record.partition, record.offset)
  }
  return gaps
}

export function RecordTable(props: {
  readonly view: RecordView
  readonly topicId: string
  readonly records: readonly ListedRecord[]
  readonly onExpand: () => void
}) {
  const { records, topicId, view } = props
  const { decode, isolation, offset, partition, topic } = view.selection
  // A link to a record opens it.
  const [expanded, setExpanded] = useState<ReadonlySet<string>>(new Set([`${partition}:${offset}`]))
  const toggle = (id: string) => {
    if (!expanded.has(id)) props.onExpand()
    setExpanded(new Set(expanded.has(id) ? [...expanded].filter((other) => other !== id) : [...expanded, id]))
  }
  const gaps = gapsOf(view.hasFilter || view.start === 'live' ? [] : records)
  const cause = isolation === 'read_uncommitted' ? 'compaction' : 'compaction, transaction markers or aborted records'
  const columns: readonly Column<ListedRecord>[] = [
    {
      header: 'Details',
      actions: true,
      cell: (record) =>
        record.marker === undefined && (
          <Button
            variant="ghost"
            small
            icon="right"
            label={`Record ${record.offset} of partition ${record.partition}`}
            expanded={expanded.has(idOf(record))}
            onClick={() => toggle(idOf(record))}
          />
        )
    },
    {
      header: 'Time',
      secondary: true,
      cell: ({ timestamp }) => (timestamp < 0 ? NO_VALUE : formatTime(timestamp, { millis: true }))
    },
    { header: 'Partition', numeric: true, secondary: true, cell: (record) => record.partition },
    {
      header: 'Offset',
      numeric: true,
      cell: (record) => (
        <>
          {gaps.has(record) && (
            <span
              class="record-gap"
              title={`${formatCount(gaps.get(record)!, 'offset')} not listed, because of ${cause}`}
            >
              gap of {formatNumber(gaps.get(record))}
            </span>
          )}
          {formatNumber(record.offset)}
        </>
      )
    },
    {
      header: 'Key',
      cell: ({ key, marker }) =>
        marker === undefined && (
          <span class="truncate mono record-key">
            <Preview bytes={key} highlight={view.selection} />
          </span>
        )
    },
    { header: 'Value', cell: (record) => <ValueCell record={record} view={view} /> },
    {
      header: 'Size',
      numeric: true,
      secondary: true,
      cell: ({ marker, value }) => (marker !== undefined || value === null ? NO_VALUE : formatBytes(value.size))
    }
  ]
  const detail = (record: ListedRecord) =>
    record.marker === undefined &&
    expanded.has(idOf(record)) && <RecordDetail topic={topic} topicId={topicId} decode={decode} record={record} />
  return (
    <div class="records">
      <Table label="Records" columns={columns} rows={records} rowKey={idOf} detail={detail} />
    </div>
  )
}
