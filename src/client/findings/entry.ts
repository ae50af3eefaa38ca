// The shape of an entry in the catalog of findings.

/**
 * `error` means that something does not work now, and `warning` that something is degraded or at risk. `info` explains
 * normal behavior, such as why a segment has not been deleted yet.
 */
export type Severity = 'error' | 'warning' | 'info'

/** The list of a `HealthReport` that contains a finding. Only a problem makes the cluster unhealthy. */
export type HealthCategory = 'problem' | 'warning' | 'notice'

type DiagnosisCategory = 'partition' | 'storage' | 'group' | 'queue' | 'cluster' | 'connection' | 'setting'

export interface Entry {
  /**
   * Selects the public union that contains the code, and is independent of the severity. Programs may rely on most
   * unions being complete, so a new finding is a `problem` or a `notice`, or has no category if health never reports it.
   */
  readonly category?: HealthCategory | DiagnosisCategory
  /** The severity in `explain` and `doctor`. */
  readonly severity: Severity
  /** The severities that an assessment may choose instead, depending on the circumstances. */
  readonly otherSeverities?: readonly Severity[]
  /** The description in the manual, as Markdown with links relative to docs/. */
  readonly meaning: string
  /** The rules in deploy/prometheus/alerts.yaml that detect this condition from metrics. */
  readonly alerts?: readonly string[]
}

/** The wording of one occurrence, as clauses without a final period. A health report prints `text: remedy`. */
export interface Description {
  readonly text: string
  readonly remedy?: string | undefined
}

export interface HealthEntry extends Entry {
  readonly category: HealthCategory
  readonly describe: (...facts: never[]) => Description
  /** Advice that only `explain` and `doctor` print. */
  readonly nextStep?: string
  /** True for a problem with which the cluster still serves every request. The console shows it as a warning. */
  readonly tolerated?: true
  /** The page of the console that has the details. */
  readonly page?: 'topics' | 'moves'
}

export type CodeOf<Catalog, Category extends Entry['category']> = {
  [Code in keyof Catalog]: Catalog[Code] extends { readonly category: Category } ? Code : never
}[keyof Catalog]
