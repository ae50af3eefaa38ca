// The expanded view of one record. If the list has only the beginning of the record, it loads more.

import type { ListedRecord } from '../../../../api/records.ts'
import { Facts } from '../../../components/page.tsx'
import { ErrorNotice } from '../../../components/states.tsx'
import { apiUrl } from '../../../data/api.ts'
import { useQuery } from '../../../data/use-query.ts'
import { formatCount, formatNumber, formatTime } from '../../../format.ts'
import { paths } from '../../../paths.ts'
import { ContentView, HeaderList } from './content-view.tsx'

const TRANSACTIONS = {
  committed: 'Committed',
  aborted: 'Aborted. Consumers with read_committed skip this record.',
  pending: 'Pending. Consumers with read_committed wait for this or an earlier transaction to end.'
}

function Headers({ record }: { readonly record: ListedRecord }) {
  const { headerCount, headers, headersTruncated } = record
  return (
    <div class="record-content">
      <strong>Headers</strong>
      <HeaderList headers={headers} />
      {headersTruncated && (
        <p class="muted">
          Showing the beginning of {formatCount(headerCount, 'header')}. Download the record to see all of them.
        </p>
      )}
    </div>
  )
}

export function RecordDetail(props: {
  readonly topic: string
  readonly topicId: string
  readonly decode: boolean | undefined
  readonly record: ListedRecord
}) {
  const { decode, topic, topicId } = props
  const { offset, partition, producerId, timestamp, transaction, truncated } = props.record
  const location = { topic, topicId, partition, offset }
  const longer = useQuery<ListedRecord>(
    truncated ? '/records/record' : undefined,
    { ...location, decode },
    { intervalMs: 0 }
  )
  const record = longer.data ?? props.record
  const isolation = transaction === undefined || transaction === 'committed' ? undefined : 'read_uncommitted'
  const link = paths.topic(topic, 'records', {
    from: 'offset',
    partition,
    offset,
    isolation,
    raw: decode ? undefined : true
  })
  const ranges = `${partition}:${offset}-${offset + 1}`
  return (
    <div class="record-detail">
      <div class="stack">
        <ErrorNotice error={longer.error} />
        {record.value && <ContentView label="Value" bytes={record.value} location={location} />}
        {record.value === null && (
          <p class="muted">The value is null. In a compacted topic, this tombstone deletes the key.</p>
        )}
        {record.key && <ContentView label="Key" bytes={record.key} location={location} />}
      </div>
      <div class="stack">
        <Facts
          facts={[
            ['Partition', partition],
            ['Offset', formatNumber(offset)],
            ['Time', timestamp < 0 ? 'None' : formatTime(timestamp, { millis: true })],
            ['Timestamp', timestamp < 0 ? undefined : timestamp],
            ['Producer id', producerId < 0 ? undefined : producerId],
            ['Transaction', transaction && TRANSACTIONS[transaction]]
          ]}
        />
        {record.headerCount > 0 && <Headers record={record} />}
        <div class="row record-links">
          <a href={link}>Link to this record</a>
          <a href={apiUrl('/records/export', { topic, topicId, ranges, isolation, decode })} download="">
            Download as JSON
          </a>
        </div>
      </div>
    </div>
  )
}
