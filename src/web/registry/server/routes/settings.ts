// The routes for the configuration and the mode, of the registry and of a subject.

import { storesContracts } from '../../../../client/schema/import/copy-contracts.ts'
import { flagsOf, subjectOf } from '../parameters.ts'
import { configOf, modeOf } from '../request-bodies.ts'
import { configBody } from '../response-bodies.ts'
import { route, type Route, type RouteRequest } from '../route.ts'

export const SETTING_ROUTES: readonly Route[] = ['', '/:subject'].flatMap((scope) => [
  route('GET', `/config${scope}`, async (r) =>
    configBody(await r.registry.getConfig({ ...scopeOf(r), ...flagsOf(r, 'defaultToGlobal') }))
  ),
  route('PUT', `/config${scope}`, async (r) => {
    const config = { ...configOf(r) }
    // Release 0.4 ignored this field, so a request with it must not fail during an upgrade.
    if (config.validateNewSchemas === false && !(await storesContracts(r.registry))) delete config.validateNewSchemas
    await r.registry.setConfig(config, scopeOf(r))
    return config
  }),
  route('DELETE', `/config${scope}`, async (r) => configBody(await r.registry.deleteConfig(scopeOf(r)))),
  route('GET', `/mode${scope}`, async (r) => ({
    mode: await r.registry.getMode({ ...scopeOf(r), ...flagsOf(r, 'defaultToGlobal') })
  })),
  route('PUT', `/mode${scope}`, async (r) => {
    const mode = modeOf(r)
    await r.registry.setMode(mode, { ...scopeOf(r), ...flagsOf(r, 'force') })
    return { mode }
  }),
  route('DELETE', `/mode${scope}`, async (r) => ({ mode: await r.registry.deleteMode(scopeOf(r)) }))
])

function scopeOf(r: RouteRequest): { readonly subject: string | undefined } {
  return { subject: subjectOf(r) || undefined }
}
