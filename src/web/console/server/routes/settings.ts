// The routes that read, preview and change the settings of a topic, broker or group.

import { affectsRetention } from '../../../../client/admin/retention-preview.ts'
import type { ConfigChange, ConfigResource } from '../../../../client/types.ts'
import { nullable, oneOf, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { Setting, SettingPreview, SettingResult } from '../../api/settings.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { changesNothing } from '../read-only.ts'

const RESOURCE = { scope: oneOf('topic', 'broker', 'group'), name: text(undefined, 1) }

export const settingRoutes = new Hono<ConsoleEnv>()
  .get('/settings', async (c) => {
    const { show, ...resource } = queryOf(c, { ...RESOURCE, show: optional(oneOf('all', 'changed'), 'all') })
    const settings = await c.var.weir.admin.describeConfigs(resource, { includeSynonyms: true })
    const shown = settings
      .filter(({ source }) => show === 'all' || source !== 'default')
      .map((setting): Setting => ({ ...setting, affectsRetention: affectsRetention(setting.key) }))
    return c.json(
      pageOf(c, shown, {
        text: ({ key, doc }) => `${key} ${doc}`,
        sorts: {
          key: ({ key }) => key,
          source: ({ source }) => (source === resource.scope ? 0 : source === 'default' ? 2 : 1)
        }
      })
    )
  })
  .post('/settings/preview', changesNothing, async (c) => {
    const { resource, change } = await changeOf(c)
    const retention = await c.var.weir.admin.previewRetention(resource, change)
    return c.json({ retention } satisfies SettingPreview)
  })
  .put('/settings', async (c) => {
    const { resource, change } = await changeOf(c)
    const warnings: string[] = []
    await c.var.weir.admin.alterConfigs(resource, { ...change, onWarning: (message) => warnings.push(message) })
    return c.json((warnings.length === 0 ? {} : { warnings }) satisfies SettingResult)
  })

async function changeOf(c: ConsoleContext): Promise<{ resource: ConfigResource; change: ConfigChange }> {
  const { key, value, ...resource } = await bodyOf(c, { ...RESOURCE, key: text(undefined, 1), value: nullable(text()) })
  return { resource, change: value === null ? { unset: [key] } : { set: { [key]: value } } }
}
