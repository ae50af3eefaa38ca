// The routes that browse the built-in schema registry. An external one is not offered, because the console would read it
// with the broker's credentials instead of the user's.

import type { BuiltinRegistry, VersionSelection } from '../../../../client/schema/builtin-registry.ts'
import { collect } from '../../../../client/schema/listings.ts'
import { boolean, integer, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { RegistryStatus, SubjectSettings, VersionDetail, VersionList, VersionRow } from '../../api/schemas.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf, scanPage } from '../paging.ts'
import { queryOf } from '../parameters.ts'

const INT32_MAX = 2 ** 31 - 1
const REFERRERS_MAX = 20
const SUBJECT = text(1_024, 1)

export const schemaRoutes = new Hono<ConsoleEnv>()
  .get('/schemas/registry', (c) => {
    const { isEnabled, url } = c.env.settings.schemaRegistry
    return c.json({ isEnabled, externalUrl: url || undefined } satisfies RegistryStatus)
  })
  .get('/schemas', async (c) => {
    const { deleted, id, topic } = queryOf(c, {
      deleted: optional(boolean, false),
      topic: optional(text(249, 1)),
      id: optional(integer(0, INT32_MAX))
    })
    const prefix = topic === undefined ? '' : `${topic}-`
    const rows = scan(c, {
      prefix,
      latestOnly: true,
      deletedOnly: deleted,
      ...(id !== undefined && { id, deleted: true })
    })
    // The prefix is followed by "key", "value" or a record's name. With a further hyphen, it belongs to another topic.
    const isSelected = (subject: string) => topic === undefined || !subject.includes('-', prefix.length)
    return c.json(await scanPage(c, rows, ({ subject }) => (isSelected(subject) ? subject : undefined)))
  })
  .get('/schemas/versions', async (c) => {
    const { subject } = queryOf(c, { subject: SUBJECT })
    const rows = (await collect(scan(c, { subject, deleted: true }))).toReversed()
    const latest = rows.find(({ deleted }) => !deleted) ?? rows[0]!
    return c.json({ ...pageOf(c, rows), numbers: rows.map(({ version }) => version), latest } satisfies VersionList)
  })
  .get('/schemas/version', async (c) => {
    const { subject, version } = queryOf(c, { subject: SUBJECT, version: integer(1, INT32_MAX) })
    const { schemas } = c.var.weir
    const found = await schemas.getVersion(subject, version, { deleted: true })
    const ids = await schemas.listReferrers(subject, version)
    return c.json({
      ...found,
      referrers: ids.slice(0, REFERRERS_MAX),
      referrerCount: ids.length
    } satisfies VersionDetail)
  })
  .get('/schemas/settings', async (c) => {
    const scope = { ...queryOf(c, { subject: SUBJECT }), defaultToGlobal: true }
    const { schemas } = c.var.weir
    return c.json({ ...(await schemas.getConfig(scope)), mode: await schemas.getMode(scope) } satisfies SubjectSettings)
  })

function scan(c: ConsoleContext, selection: VersionSelection): AsyncIterable<VersionRow> {
  return (c.var.weir.schemas as BuiltinRegistry).scanSummaries(selection)
}
