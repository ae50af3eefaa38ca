// Shows one version of a subject: its text and references, or its changes from another version.

import { useMemo } from 'preact/hooks'

import { printable } from '../../../../../lib/base/printable.ts'
import type { VersionDetail } from '../../../api/schemas.ts'
import { Badge } from '../../components/badge.tsx'
import { Checkbox, Segmented, Select } from '../../components/form.tsx'
import { Card, Facts } from '../../components/page.tsx'
import { Empty, Loaded, Notice } from '../../components/states.tsx'
import { CopyButton } from '../../components/text.tsx'
import { useQuery } from '../../data/use-query.ts'
import { useUrlState } from '../../data/use-url-state.ts'
import { formatCount, formatNumber } from '../../format.ts'
import { paths } from '../../paths.ts'
import { SchemaCode } from './schema-code.tsx'
import { CHANGED_LINES_MAX, DIFF_MS_MAX, diffSchemas, foldUnchanged, schemaLines } from './schema-lines.ts'
import { FORMAT_NAMES } from './schema-parts.tsx'

const VIEWS = [
  { value: '', label: 'Schema' },
  { value: 'diff', label: 'Changes' }
]

/** Parses a parameter of the URL. */
export function versionOf(text = ''): number | undefined {
  return /^\d{1,10}$/.test(text) ? Number(text) : undefined
}

function useVersion(subject: string, version: number) {
  return useQuery<VersionDetail>('/schemas/version', { subject, version }, { intervalMs: 0 })
}

function References({ references, referrerCount, referrers }: VersionDetail) {
  if (references.length === 0 && referrerCount === 0) return null
  const outgoing = references.map(({ name, subject, version }) => (
    <p key={name} class="wrap">
      <code>{printable(name)}</code> from{' '}
      <a href={paths.subject(subject, { version })}>
        {printable(subject)}, version {version}
      </a>
    </p>
  ))
  const incoming = (
    <div class="row">
      {referrers.map((id) => (
        <a key={id} href={paths.schemaId(id)}>
          Schema id {id}
        </a>
      ))}
      {referrerCount > referrers.length && <span>and {formatNumber(referrerCount - referrers.length)} more</span>}
    </div>
  )
  return (
    <div class="toolbar">
      <Facts
        facts={[
          ['References', references.length > 0 ? outgoing : undefined],
          ['Referenced by', referrerCount > 0 ? incoming : undefined]
        ]}
      />
    </div>
  )
}

function SchemaText({ detail }: { readonly detail: VersionDetail }) {
  const lines = useMemo(() => schemaLines(detail), [detail])
  return (
    <>
      <References {...detail} />
      <SchemaCode label="Schema text" lines={lines} />
    </>
  )
}

function Diff({ after, before }: { readonly before: VersionDetail; readonly after: VersionDetail }) {
  const [{ lines: shown }, setUrl] = useUrlState()
  const lines = useMemo(() => diffSchemas(before, after), [before, after])
  if (lines === undefined) {
    return (
      <Empty icon="warn" tone="warn" title="These versions differ too much to compare here">
        The limits are {formatCount(CHANGED_LINES_MAX, 'changed line')} and {DIFF_MS_MAX / 1000} s. Save each version
        with <code>weir schema get</code>, and compare the files.
      </Empty>
    )
  }
  const count = (wanted: string) => lines.filter(({ kind }) => kind === wanted).length
  const added = count('added')
  const removed = count('removed')
  if (added + removed === 0) return <Empty icon="ok" tone="ok" title="The text and the references are the same" />
  return (
    <>
      <div class="toolbar">
        <Badge tone={added > 0 ? 'ok' : 'neutral'}>{formatCount(added, 'line')} added</Badge>
        <Badge tone={removed > 0 ? 'danger' : 'neutral'}>{formatCount(removed, 'line')} removed</Badge>
        <span class="spacer" />
        <Checkbox
          label="Show all lines"
          value={shown === 'all'}
          onChange={(all) => setUrl({ lines: all ? 'all' : '' })}
        />
      </div>
      <SchemaCode
        isDiff
        label={`Changes from version ${before.version} to ${after.version}`}
        lines={shown === 'all' ? lines : foldUnchanged(lines)}
      />
    </>
  )
}

function Changes({ base, detail }: { readonly base: number; readonly detail: VersionDetail }) {
  return <Loaded query={useVersion(detail.subject, base)}>{(before) => <Diff before={before} after={detail} />}</Loaded>
}

export function VersionCard(props: {
  readonly subject: string
  readonly version: number
  /** All versions of the subject, newest first. */
  readonly numbers: readonly number[]
}) {
  const { numbers, subject, version } = props
  const [url, setUrl] = useUrlState()
  const query = useVersion(subject, version)
  const { data } = query
  const others = numbers.filter((other) => other !== version)
  const base = versionOf(url['base']) ?? others.find((other) => other < version) ?? others.at(-1)
  const isDiff = url['view'] === 'diff' && base !== undefined
  const actions = data && (
    <>
      {isDiff && (
        <Select
          label="Compare with"
          hideLabel
          value={String(base)}
          options={others.map((other) => ({ value: String(other), label: `From version ${other}` }))}
          onChange={(to) => setUrl({ version, base: to })}
        />
      )}
      {base !== undefined && (
        <Segmented
          label="View"
          options={VIEWS}
          value={isDiff ? 'diff' : ''}
          onChange={(view) => setUrl({ version, view })}
        />
      )}
      <CopyButton text={data.schema} label="Copy the schema" />
    </>
  )
  return (
    <Card
      flush
      title={`Version ${version}`}
      description={data ? `${FORMAT_NAMES[data.type]}, id ${data.id}` : '\u00A0'}
      actions={actions}
    >
      {data?.deleted && (
        <Notice tone="warn" title="This version is soft-deleted.">
          It still decodes its records, but compatibility checks ignore it.
        </Notice>
      )}
      <Loaded query={query} rows={8}>
        {(detail) => (isDiff ? <Changes key={base} base={base} detail={detail} /> : <SchemaText detail={detail} />)}
      </Loaded>
    </Card>
  )
}
