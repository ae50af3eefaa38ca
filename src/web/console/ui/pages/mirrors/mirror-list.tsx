// The page that lists the mirrors.

import type { MirrorRow } from '../../../api/mirrors.ts'
import { Badge, Status } from '../../components/badge.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty } from '../../components/states.tsx'
import { ListTable, type Column } from '../../components/table.tsx'
import { Command } from '../../components/text.tsx'
import { useList, type ListPage } from '../../data/use-list.ts'
import { formatCount, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { STATE_TONES } from './mirror-columns.tsx'

const COLUMNS: readonly Column<MirrorRow>[] = [
  { header: 'Mirror', sort: 'name', cell: ({ name }) => <a href={paths.mirror(name)}>{name}</a> },
  {
    header: 'State',
    cell: ({ state, stoppedTopics }) => (
      <>
        <Status tone={STATE_TONES[state]}>{state}</Status>{' '}
        {stoppedTopics > 0 && <Badge tone="danger">{formatCount(stoppedTopics, 'topic')} stopped</Badge>}
      </>
    )
  },
  { header: 'Source', secondary: true, cell: ({ source }) => source.join(', ') },
  { header: 'Mirrored topics', numeric: true, cell: (row) => formatNumber(row.copyingTopics + row.stoppedTopics) },
  { header: 'Promoted topics', numeric: true, secondary: true, cell: (row) => formatNumber(row.promotedTopics) }
]

export function MirrorsPage() {
  const list = useList<ListPage<MirrorRow>>('/mirrors', {}, { sort: 'name' })
  return (
    <Page title="Mirrors" description="A mirror copies topics and groups from Kafka or Weir, and keeps every offset.">
      <Card flush>
        <ListTable
          list={list}
          label="Mirrors"
          columns={COLUMNS}
          rowKey={({ name }) => name}
          empty={
            <Empty icon="copy" title="No mirrors">
              <Command text="weir mirror create NAME --from HOST:PORT" />
            </Empty>
          }
        />
      </Card>
    </Page>
  )
}
