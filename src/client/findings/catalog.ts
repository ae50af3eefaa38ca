// The catalog of all findings. Code that loads with the SDK imports only `health-catalog.ts`, to keep the import light.

import { DIAGNOSIS_FINDINGS } from './diagnosis-catalog.ts'
import type { Severity } from './entry.ts'
import { HEALTH_FINDINGS } from './health-catalog.ts'

export type Catalog = typeof HEALTH_FINDINGS & typeof DIAGNOSIS_FINDINGS

export const FINDINGS: Catalog = { ...HEALTH_FINDINGS, ...DIAGNOSIS_FINDINGS }

type SeverityChoice<Entry> = Entry extends { severity: infer Usual; otherSeverities: (infer Other)[] }
  ? Extract<Usual | Other, Severity>
  : never

/** Returns the code and the severity of a finding. A caller can choose only among the severities of the entry. */
export function classify<Code extends keyof Catalog>(
  code: Code,
  severity?: SeverityChoice<Catalog[Code]>
): { readonly code: Code; readonly severity: Severity } {
  return { code, severity: severity ?? FINDINGS[code].severity }
}
