// Copies the versions of one new id into a replica, with a few requests however large the registries are.

import type { SchemaRegistry } from '../registry-types.ts'
import { needsKeys } from './copy-contracts.ts'

/**
 * Resolves with false, or rejects, if only a comparison can copy the id. The registries must have no conflict, so that
 * an id stands for the same schema in both.
 */
export async function copyId(source: SchemaRegistry, target: SchemaRegistry, id: number): Promise<boolean> {
  const usages = await source.listUsages(id)
  for (const { subject, version } of usages) {
    const found = await source.getVersion(subject, version)
    if (found.id !== id || found.unsupported !== undefined || needsKeys(found.ruleSet)) return false
    // If the source has replaced a referenced version, the id would get the wrong meaning forever.
    for (const reference of found.references) {
      const idIn = async (registry: SchemaRegistry) =>
        (await registry.getVersion(reference.subject, reference.version)).id
      if ((await idIn(source)) !== (await idIn(target))) return false
    }
    await target.register(subject, found, { id, version, guid: found.guid })
  }
  return usages.length > 0
}
