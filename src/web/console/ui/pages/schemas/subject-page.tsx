// The page of one subject: its settings, its versions, and the selected version.

import './schemas.css'

import { useContext } from 'preact/hooks'

import { printable } from '../../../../../lib/base/printable.ts'
import type { CompatibilityLevel, SubjectSettings, VersionList, VersionRow } from '../../../api/schemas.ts'
import { Badge } from '../../components/badge.tsx'
import { Card, Page, Stat, Stats } from '../../components/page.tsx'
import { Loaded } from '../../components/states.tsx'
import { Pager, Table, type Column } from '../../components/table.tsx'
import { Ago } from '../../components/text.tsx'
import { PermissionContext } from '../../data/permissions.ts'
import { useList, type ListState } from '../../data/use-list.ts'
import { useQuery } from '../../data/use-query.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { NO_VALUE } from '../../format.ts'
import { paths } from '../../paths.ts'
import { FORMAT_NAMES, POLL_MS } from './schema-parts.tsx'
import { VersionCard, versionOf } from './version-card.tsx'

const VERSIONS_PER_PAGE = 12
const LEVELS: Readonly<Record<CompatibilityLevel, string>> = {
  NONE: 'any change is accepted',
  BACKWARD: 'a new version must read data of the latest',
  BACKWARD_TRANSITIVE: 'a new version must read data of all others',
  FORWARD: 'the latest version must read data of a new one',
  FORWARD_TRANSITIVE: 'all versions must read data of a new one',
  FULL: 'backward and forward, with the latest version',
  FULL_TRANSITIVE: 'backward and forward, with all versions'
}
const MODES: Readonly<Record<SubjectSettings['mode'], string>> = {
  READWRITE: 'accepts new versions',
  READONLY: 'rejects changes',
  IMPORT: 'accepts versions with their ids, unchecked'
}

function Summary({ latest }: { readonly latest: VersionRow }) {
  const isPermitted = useContext(PermissionContext)('describeSubjectConfigs')
  const { data, error } = useQuery<SubjectSettings>(
    isPermitted ? '/schemas/settings' : undefined,
    { subject: latest.subject },
    { intervalMs: POLL_MS }
  )
  const missing = isPermitted ? error?.message : 'requires describe-configs'
  const level = data?.compatibility
  const policy = data?.compatibilityPolicy === 'LENIENT' ? ' (lenient)' : ''
  return (
    <Stats>
      <Stat
        label="Latest version"
        value={latest.version}
        detail={
          <>
            registered <Ago timeMs={latest.registeredMs} />
          </>
        }
      />
      <Stat label="Compatibility" value={level ?? NO_VALUE} detail={level ? LEVELS[level] + policy : missing} />
      <Stat label="Mode" value={data?.mode ?? NO_VALUE} detail={data ? MODES[data.mode] : missing} />
    </Stats>
  )
}

function Versions({ list, selected }: { readonly list: ListState<VersionList>; readonly selected: number }) {
  const [{ page, view }] = useUrlState()
  const columns: readonly Column<VersionRow>[] = [
    {
      header: 'Version',
      cell: ({ deleted, subject, version }) => (
        <>
          <a class="nowrap" href={paths.subject(subject, { version, view, page })} aria-current={version === selected}>
            Version {version}
          </a>{' '}
          {deleted && <Badge tone="warn">Deleted</Badge>}
        </>
      )
    },
    { header: 'Id', numeric: true, cell: ({ id }) => id },
    { header: 'Registered', numeric: true, cell: ({ registeredMs }) => <Ago timeMs={registeredMs} /> }
  ]
  return (
    <Card flush>
      <Table label="Versions" columns={columns} rows={list.data?.items ?? []} rowKey={({ version }) => version} />
      <Pager list={list} label="Versions" />
    </Card>
  )
}

export function SubjectPage({ name }: { readonly name: string }) {
  const list = useList<VersionList>(
    '/schemas/versions',
    { subject: name },
    { limit: VERSIONS_PER_PAGE, intervalMs: POLL_MS }
  )
  const chosen = versionOf(useUrlState()[0]['version'])
  const badges = list.data && (
    <>
      <Badge>{FORMAT_NAMES[list.data.latest.type]}</Badge>
      {list.data.latest.deleted && <Badge tone="warn">Deleted</Badge>}
    </>
  )
  return (
    <Page title={printable(name)} parent={{ label: 'Schemas', href: paths.schemas }} badges={badges}>
      <Loaded query={list}>
        {({ latest, numbers }) => {
          const version = chosen ?? latest.version
          return (
            <>
              <Summary latest={latest} />
              <div class="subject">
                <Versions list={list} selected={version} />
                <VersionCard key={version} subject={name} version={version} numbers={numbers} />
              </div>
            </>
          )
        }}
      </Loaded>
    </Page>
  )
}
