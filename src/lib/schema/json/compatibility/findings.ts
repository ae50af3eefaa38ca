// The wording of incompatibilities. A remedy is always a change to the new schema, which is the reader in a backward
// check and the writer in a forward check.

import { quote } from '../../errors.ts'
import type { NewSchema } from '../../format.ts'
import type { Incompatibility } from '../../types.ts'

/** The paths are relative to the compared value. */
export type Findings = readonly Incompatibility[]

const USE_LENIENT = "set the subject's compatibilityPolicy to LENIENT"
const CLOSE_OBJECT = 'register one version with "additionalProperties": false under the compatibility level NONE'

export function under(step: string, findings: Findings): Findings {
  return findings.map((finding) => ({ ...finding, path: step + finding.path }))
}

export class Wording {
  readonly #newSchema: NewSchema

  constructor(newSchema: NewSchema) {
    this.#newSchema = newSchema
  }

  /** The writer allows `what`, and the reader does not. */
  rejected(what: string): Findings {
    return this.#choose(
      [`the new schema no longer allows ${what}`, `keep allowing ${what}`],
      [`the new schema allows ${what}, which the old one rejects`, `do not allow ${what}`]
    )
  }

  /** The reader has a constraint that the writer does not guarantee. */
  constrained(constraint: string): Findings {
    return this.#choose(
      [
        `the new schema has ${constraint}, which old data may violate`,
        'remove the constraint, or restore its old value'
      ],
      [`the old schema has ${constraint}, which new data may violate`, 'keep the constraint']
    )
  }

  required(name: string): Findings {
    return this.#choose(
      [
        `the property ${quote(name)} is now required, but old data may lack it`,
        'remove it from "required", or give it a default'
      ],
      [`the old schema requires the property ${quote(name)}, but new data may lack it`, 'keep it in "required"']
    )
  }

  /** Only the reader declares the property, and the writer allows any value for it. */
  openModel(name: string): Findings {
    return this.#choose(
      [
        `the property ${quote(name)} was added to an open content model, so old data may already have it with any value`,
        `to add optional properties, ${USE_LENIENT}, or ${CLOSE_OBJECT}`
      ],
      [
        `the property ${quote(name)} was removed from an open content model, so new data may have it with any value`,
        `keep the property, add "additionalProperties": false, or ${USE_LENIENT}`
      ]
    )
  }

  /** Only the writer declares the property, and the reader allows no others. */
  closedModel(name: string): Findings {
    return this.#choose(
      [
        `the property ${quote(name)} was removed from a closed content model, so old data that has it is rejected`,
        `keep it as an optional property, or ${USE_LENIENT}`
      ],
      [
        `the property ${quote(name)} was added to a closed content model, so the old schema rejects it`,
        `remove the property, use the compatibility level BACKWARD, or ${USE_LENIENT}`
      ]
    )
  }

  #choose(backward: readonly [string, string], forward: readonly [string, string]): Findings {
    const [problem, remedy] = this.#newSchema === 'reader' ? backward : forward
    return [{ path: '', problem, remedy }]
  }
}
