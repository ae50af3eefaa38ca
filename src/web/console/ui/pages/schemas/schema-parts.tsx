// What the pages of schemas share with the views of decoded records.

import type { RegistryStatus, SchemaType } from '../../../api/schemas.ts'
import { useQuery } from '../../data/use-query.ts'
import { paths } from '../../paths.ts'

export const POLL_MS = 10_000
export const FORMAT_NAMES: Readonly<Record<SchemaType, string>> = {
  AVRO: 'Avro',
  PROTOBUF: 'Protobuf',
  JSON: 'JSON Schema'
}

/** Returns undefined while it loads. */
export function useRegistry(): RegistryStatus | undefined {
  return useQuery<RegistryStatus>('/schemas/registry', {}, { intervalMs: 0 }).data
}

/** Names the schema of a record. An external registry's id is not linked, since it means another schema here. */
export function SchemaLink({ id, type }: { readonly id: number | undefined; readonly type: SchemaType }) {
  const registry = useRegistry()
  const label = FORMAT_NAMES[type] + (id === undefined ? '' : `, id ${id}`)
  if (registry === undefined || registry.externalUrl !== undefined || id === undefined) {
    return <span title={registry?.externalUrl}>{label}</span>
  }
  return <a href={paths.schemaId(id)}>{label}</a>
}
