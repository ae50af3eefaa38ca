// A condition is one occurrence of a health finding. Unlike the public forms, it keeps its text and its remedy apart.

import type { Description, HealthEntry } from './entry.ts'
import { HEALTH_FINDINGS, type HealthCatalog, type HealthCode } from './health-catalog.ts'

export interface Condition extends Description {
  readonly code: HealthCode
}

export function condition<Code extends HealthCode>(
  code: Code,
  ...facts: Parameters<HealthCatalog[Code]['describe']>
): Condition & { readonly code: Code } {
  const entry: HealthEntry = HEALTH_FINDINGS[code]
  return { code, ...entry.describe(...(facts as never[])) }
}

export function messageOf({ remedy, text }: Description): string {
  return remedy === undefined ? text : `${text}: ${remedy}`
}
