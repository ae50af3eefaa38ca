// Resolves the references of a schema to the texts that the parser needs.

import { throwIf } from '../../../src/lib/base/error-code.ts'
import { quote } from '../../../src/lib/schema/errors.ts'
import { MAX_REFERENCES } from '../../../src/lib/schema/limits.ts'
import type { ResolvedReference, SchemaReference, SchemaSource, SchemaType } from '../../../src/lib/schema/types.ts'
import type { PinnedReference } from './fingerprint.ts'
import { isLive, type RegistryState } from './registry-state.ts'
import { Rejection, versionText } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import type { VersionRecord } from './schema-records.ts'
import { checkName, LATEST } from './validation.ts'

/** The maximum total size of the schemas that one schema references, directly or indirectly. */
const REFERENCED_BYTES_MAX = 8 * 1024 * 1024

/** Validates and authorizes the references of a request, and replaces -1 with the latest version. */
export function pinReferences(
  { access, principal, state }: RequestScope,
  type: SchemaType,
  references: readonly SchemaReference[]
): readonly PinnedReference[] {
  checkCount(references.length)
  const idByName = new Map<string, number>()
  return references.map((reference) => {
    const { name, subject } = reference
    checkName('invalidSchema', 'reference name', name)
    checkName('invalidSchema', 'referenced subject', subject)
    throwIf(access.authorize(principal, 'readSubject', subject))
    const { id, version } = targetOf(state, reference)
    const targetType = state.schemas.get(id)!.type
    if (targetType !== type) throw invalidReference(reference, `has the type ${targetType}, not ${type}`)
    if ((idByName.get(name) ?? id) !== id)
      throw invalidReference(reference, 'conflicts with another reference of that name')
    idByName.set(name, id)
    return { name, subject, version, id }
  })
}

/** Checks that the references still name the same schemas, which may have been deleted during parsing. */
export function checkPinned(state: RegistryState, references: readonly PinnedReference[]): void {
  for (const reference of references) {
    if (targetOf(state, reference).id !== reference.id)
      throw invalidReference(reference, 'was replaced during the request')
  }
}

/** Only an import may add a reference to a soft-deleted version. */
export function checkLive(state: RegistryState, references: readonly SchemaReference[]): void {
  const deleted = references.find((reference) => targetOf(state, reference).deleted)
  if (deleted !== undefined) throw invalidReference(deleted, 'is soft-deleted')
}

/** Lists dependencies first. If a name occurs twice, its first occurrence counts. `onSubject` may throw to deny. */
export function resolveReferences(
  { lease, state }: RequestScope,
  direct: readonly SchemaReference[],
  onSubject?: (subject: string) => void
): readonly ResolvedReference[] {
  const names = new Set<string>()
  const resolved: ResolvedReference[] = []
  let bytes = 0
  const visit = (reference: SchemaReference): void => {
    if (names.has(reference.name)) return
    checkCount(names.add(reference.name).size)
    onSubject?.(reference.subject)
    const { body, references } = state.schemas.get(targetOf(state, reference).id)!
    bytes += body.textBytes
    if (bytes > REFERENCED_BYTES_MAX) {
      throw new Rejection(
        'tooLarge',
        `the referenced schemas have at least ${bytes} bytes, the limit is ${REFERENCED_BYTES_MAX}`
      )
    }
    for (const next of references) visit(next)
    resolved.push({ name: reference.name, schema: lease.textOf(body) })
  }
  for (const reference of direct) visit(reference)
  return resolved
}

/** A version must currently have the id. */
export function storedSource(scope: RequestScope, id: number, onSubject?: (subject: string) => void): SchemaSource {
  const { body, references, type } = scope.state.schemas.get(id)!
  return {
    schemaType: type,
    schema: scope.lease.textOf(body),
    references: resolveReferences(scope, references, onSubject)
  }
}

function targetOf(state: RegistryState, reference: SchemaReference): VersionRecord {
  const found =
    reference.version === LATEST ? state.versionsOf(reference.subject).findLast(isLive) : state.version(reference)
  if (found === undefined) throw invalidReference(reference, 'does not exist; register it first')
  return found
}

function checkCount(count: number): void {
  if (count <= MAX_REFERENCES) return
  throw new Rejection('invalidSchema', `the schema has at least ${count} references, the limit is ${MAX_REFERENCES}`)
}

function invalidReference(reference: SchemaReference, problem: string): Rejection {
  return new Rejection(
    'invalidSchema',
    `invalid reference ${quote(reference.name)}: ${versionText(reference)} ${problem}`
  )
}
