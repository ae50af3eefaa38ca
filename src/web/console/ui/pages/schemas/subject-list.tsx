// The lists of subjects: all of them, those of a topic, and those that have a schema id.

import './schemas.css'

import type { ComponentChildren } from 'preact'
import { useLocation } from 'preact-iso/router'
import { useEffect } from 'preact/hooks'

import { printable } from '../../../../../lib/base/printable.ts'
import type { VersionRow } from '../../../api/schemas.ts'
import { Badge } from '../../components/badge.tsx'
import { LinkButton } from '../../components/button.tsx'
import { Segmented } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Empty, Loading, Notice } from '../../components/states.tsx'
import { ListTable, type Column, type ListTableProps } from '../../components/table.tsx'
import { Ago, Command, shellQuote } from '../../components/text.tsx'
import { useSession } from '../../data/session.ts'
import { useList, type ListPage } from '../../data/use-list.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { paths, type Query } from '../../paths.ts'
import { FORMAT_NAMES, POLL_MS, useRegistry } from './schema-parts.tsx'

const STATES = [
  { value: '', label: 'Active' },
  { value: 'true', label: 'Deleted' }
]
const COLUMNS: readonly Column<VersionRow>[] = [
  {
    header: 'Subject',
    wide: true,
    cell: ({ deleted, subject, version }) => (
      <>
        <a class="wrap subject-name" href={paths.subject(subject, { version })}>
          {printable(subject)}
        </a>{' '}
        {deleted && <Badge tone="warn">Deleted version</Badge>}
      </>
    )
  },
  { header: 'Format', cell: ({ type }) => <Badge>{FORMAT_NAMES[type]}</Badge> },
  { header: 'Version', numeric: true, cell: ({ version }) => version },
  { header: 'Schema id', numeric: true, secondary: true, cell: ({ id }) => id },
  { header: 'Registered', numeric: true, secondary: true, cell: ({ registeredMs }) => <Ago timeMs={registeredMs} /> }
]

function useSubjects(query: Query) {
  return useList<ListPage<VersionRow>>('/schemas', query, { intervalMs: POLL_MS })
}

function SubjectTable(props: Pick<ListTableProps<VersionRow>, 'list' | 'search' | 'toolbar' | 'empty'>) {
  const externalUrl = useRegistry()?.externalUrl
  return (
    <>
      {externalUrl && (
        <Notice title="Records are decoded with an external registry.">
          This page shows only the built-in one. To see the other, run{' '}
          <code class="wrap">weir schema list --registry {shellQuote(externalUrl)}</code>.
        </Notice>
      )}
      <Card flush>
        <ListTable {...props} label="Subjects" columns={COLUMNS} rowKey={({ subject }) => subject} />
      </Card>
    </>
  )
}

function NoSubjects(props: {
  readonly title: string
  readonly action: ComponentChildren
  readonly children: ComponentChildren
}) {
  const registry = useRegistry()
  const { loginRequired } = useSession()
  if (registry === undefined) return <Loading />
  if (!registry.isEnabled) {
    return (
      <Empty icon="schema" title="The schema registry is off on this broker">
        To store Avro, Protobuf and JSON schemas in this cluster, set <code>schema.registry.listen</code> to a host and
        port, and restart the broker.
        {registry.externalUrl === undefined && (
          <>
            {' '}
            To decode records with a registry that you already run, set <code>schema.registry.url</code>.
          </>
        )}
      </Empty>
    )
  }
  return (
    <Empty icon="schema" title={props.title} action={props.action}>
      {props.children}
      {loginRequired && ' You see only subjects that you may describe.'}
    </Empty>
  )
}

export function SchemasPage() {
  const deleted = useUrlState()[0]['deleted'] === 'true' ? 'true' : ''
  const list = useSubjects({ deleted })
  const empty = deleted ? (
    <Empty icon="schema" title="No deleted versions">
      A soft-deleted version appears here, and still decodes its records.
    </Empty>
  ) : (
    <NoSubjects title="No schemas yet" action={<Command text="weir schema register orders-value order.avsc" />}>
      A subject appears here when a serializer or this command registers its first schema.
    </NoSubjects>
  )
  return (
    <Page
      title="Schemas"
      description="A subject holds the versions of one schema, usually for a topic’s keys or values."
    >
      <SubjectTable
        list={list}
        search="Filter by subject"
        toolbar={
          <Segmented
            label="State"
            value={deleted}
            options={STATES}
            onChange={(to) => list.setFilter({ deleted: to })}
          />
        }
        empty={empty}
      />
    </Page>
  )
}

export function TopicSchemasTab({ topic }: { readonly topic: string }) {
  const empty = (
    <NoSubjects
      title="No subject is named after this topic"
      action={<LinkButton href={paths.schemas}>Show all subjects</LinkButton>}
    >
      By default, serializers use <code>{topic}-key</code> and <code>{topic}-value</code>. A decoded record links to its
      schema, whatever the subject.
    </NoSubjects>
  )
  return <SubjectTable list={useSubjects({ topic })} empty={empty} />
}

/** Redirects to the subject if only one has the id. */
export function SchemaIdPage({ id }: { readonly id: string }) {
  const list = useSubjects({ id })
  const { route } = useLocation()
  const only = list.data?.total === 1 ? list.data.items[0] : undefined
  useEffect(() => {
    if (only !== undefined) route(paths.subject(only.subject, { version: only.version }), true)
  }, [only])
  return (
    <Page
      title={`Schema id ${id}`}
      parent={{ label: 'Schemas', href: paths.schemas }}
      description="The subjects that have this schema."
    >
      <SubjectTable
        list={list}
        empty={<Empty icon="lock" title="You may not describe any subject that has this id" />}
      />
    </Page>
  )
}
