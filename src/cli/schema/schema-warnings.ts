// Finds the warnings of `weir schema check` and `register`. The command parses the schemas itself, so that it also warns
// with an external registry, and the registrations of producers do no extra work.

import { SchemaRegistryError } from '../../client/schema/registry-error.ts'
import type { SchemaDefinition, SchemaRegistry, VersionSelector } from '../../client/schema/registry-types.ts'
import { SchemaLoader } from '../../client/schema/schema-loader.ts'
import { InvalidSchemaError } from '../../lib/schema/errors.ts'
import { FORBIDDEN, NOT_FOUND, unlessStatus } from './expected-status.ts'

const WARNINGS_MAX = 20

/** By default, a schema is compared with the versions that the subject's compatibility level covers. */
interface Comparison {
  readonly against?: VersionSelector | undefined
  /** The schema's own version, or 0 if it has none. */
  readonly version?: number
}

/** A failure becomes a warning too, because the registry has already given its verdict. */
export async function findWarnings(
  registry: SchemaRegistry,
  subject: string,
  definition: SchemaDefinition,
  comparison: Comparison
): Promise<readonly string[]> {
  const loader = new SchemaLoader(registry, { isolate: true })
  const changes = new Map<string, string>()
  let own: readonly string[] = []
  const failures: string[] = []
  try {
    const { parsed, type } = await loader.parse(definition)
    own = parsed.warnings?.() ?? []
    for (const version of parsed.changeWarnings ? await versionsToCompare(registry, subject, comparison) : []) {
      const older = await registry.getVersion(subject, version)
      if (older.type !== type) continue
      for (const change of parsed.changeWarnings!((await loader.parse(older)).parsed))
        changes.set(change, `${change} (compared with version ${older.version}); add a new field instead`)
    }
  } catch (error) {
    if (!(error instanceof SchemaRegistryError || error instanceof InvalidSchemaError)) throw error
    failures.push(`could not check for ignored keywords and changed logical types: ${error.message}`)
  }
  const all = [...failures, ...changes.values(), ...own]
  return all.length > WARNINGS_MAX ? [...all.slice(0, WARNINGS_MAX), `and ${all.length - WARNINGS_MAX} more`] : all
}

async function versionsToCompare(
  registry: SchemaRegistry,
  subject: string,
  { against, version = 0 }: Comparison
): Promise<readonly VersionSelector[]> {
  if (version === 1) return []
  const all = (await unlessStatus(registry.listVersions(subject), NOT_FOUND)) ?? []
  if (against !== undefined && all.length > 0) return [against]
  const earlier = all.filter((one) => version === 0 || one < version)
  const config = await unlessStatus(registry.getConfig({ subject, defaultToGlobal: true }), FORBIDDEN, NOT_FOUND)
  return config?.compatibility?.endsWith('_TRANSITIVE') ? earlier : earlier.slice(-1)
}
