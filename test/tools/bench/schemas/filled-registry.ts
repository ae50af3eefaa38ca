// Starts a cluster of three brokers, and fills its registry with distinct schemas.

import type { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../../src/client/index.ts'
import type { SchemaRegistry } from '../../../../src/client/schema/registry-types.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { numberedSchema } from '../../../support/registry-cluster.ts'
import { withCluster } from '../comparison.ts'

const VERSIONS_PER_SUBJECT = 10
const WRITERS = 100

export interface FilledRegistry {
  readonly name: string
  readonly cluster: LocalCluster
  readonly weir: Weir
  /** The id of each `numberedSchema`. */
  readonly ids: readonly number[]
}

export function withRegistry<T>(
  dir: string,
  versions: number,
  use: (registry: FilledRegistry) => Promise<T>
): Promise<T> {
  return withCluster(dir, { brokers: 3, schemaRegistry: true }, async (cluster) => {
    const weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: 60_000 })
    try {
      // Compatibility checks would only make the filling slower.
      await weir.schemas.setConfig({ compatibility: 'NONE' })
      const ids = await fill(weir.schemas, 'orders-', versions)
      await weir.schemas.deleteConfig()
      return await use({ name: `${versions.toLocaleString('en')} versions`, cluster, weir, ids })
    } finally {
      await weir.close()
    }
  })
}

/** Returns the id of each `numberedSchema`. */
export async function fill(
  registry: SchemaRegistry,
  subjectPrefix: string,
  versions: number
): Promise<readonly number[]> {
  const ids = Array.from({ length: versions }, () => 0)
  const subjects = versions / VERSIONS_PER_SUBJECT
  let next = 0
  const write = async () => {
    for (let number = next++; number < versions; number = next++)
      ids[number] = (
        await registry.register(`${subjectPrefix}${number % subjects}`, { schema: numberedSchema(number) })
      ).id
  }
  await Promise.all(Array.from({ length: Math.min(WRITERS, subjects) }, write))
  return ids
}
