// The dialog that downloads the listed records, or all selected records, as JSON Lines.

import type { ListedRecord, SearchWarning } from '../../../../api/records.ts'
import { LinkButton } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Command } from '../../../components/text.tsx'
import { apiUrl } from '../../../data/api.ts'
import { formatCount } from '../../../format.ts'
import { useRegistry } from '../../schemas/schema-parts.tsx'
import { SearchWarnings } from './record-status.tsx'
import { commandOf, type RecordView } from './record-view.ts'

/** Returns the range of offsets that the records span in each partition, in the format of the export route. */
function rangesOf(records: readonly ListedRecord[]): string {
  const ranges = new Map<number, readonly [number, number]>()
  for (const { offset, partition } of records) {
    const [start, end] = ranges.get(partition) ?? [offset, offset]
    ranges.set(partition, [Math.min(start, offset), Math.max(end, offset + 1)])
  }
  return [...ranges].map(([partition, [start, end]]) => `${partition}:${start}-${end}`).join(',')
}

export function DownloadDialog(props: {
  readonly view: RecordView
  readonly topicId: string
  readonly records: readonly ListedRecord[]
  /** True if the list omits some records between its first and its last one. */
  readonly hasSkipped: boolean
  readonly warnings: readonly SearchWarning[]
  readonly onClose: () => void
}) {
  const { hasFilter, selection } = props.view
  const records = props.records.filter(({ marker }) => marker === undefined)
  const registry = useRegistry()
  const listed = apiUrl('/records/export', { ...selection, topicId: props.topicId, ranges: rangesOf(records) })
  return (
    <Dialog title="Download records" onClose={props.onClose}>
      <div class="dialog-body">
        <SearchWarnings warnings={props.warnings.filter(({ code }) => code !== 'timestamp-order')} />
        <p>
          The file has one whole record per line, as JSON. <code class="nowrap">weir produce --jsonl</code> reads it
          back with its keys, headers and timestamps.
        </p>
        {selection.decode && (
          <p>
            Keys and values that have a schema are decoded, so reading them back needs{' '}
            <code class="nowrap">--schema</code> or <code class="nowrap">--key-schema</code>. For the stored bytes, turn
            off Decode.
          </p>
        )}
        <p class="muted">
          A download reads at most 1 GiB of the topic. If it is incomplete, its name or last line says so. This command
          has no limit:
        </p>
        <Command text={commandOf(selection, registry?.externalUrl)} />
      </div>
      <div class="dialog-footer">
        <LinkButton icon="download" href={apiUrl('/records/export', { ...selection })} download="">
          {hasFilter ? 'All matches' : 'All records'}
        </LinkButton>
        {records.length > 0 && !props.hasSkipped && (
          <LinkButton variant="primary" icon="download" href={listed} download="">
            {formatCount(records.length, 'listed record')}
          </LinkButton>
        )}
      </div>
    </Dialog>
  )
}
