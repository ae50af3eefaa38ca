// Computes the digests that identify schemas. They are stored, so their inputs must never change.

import { createHash } from 'node:crypto'

import type { SchemaReference, SchemaType } from '../../../src/lib/schema/types.ts'

export const DIGEST_BYTES = 32

/** A reference, and the id of the version that it names. */
export interface PinnedReference extends SchemaReference {
  readonly id: number
}

/** Returns the SHA-256 of a value's JSON, with one character for each byte. */
export function digestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest().toString('latin1')
}

/** Covers the referenced ids, because a version number can name another schema after a permanent deletion. */
export function fingerprintOf(type: SchemaType, text: string, references: readonly PinnedReference[]): string {
  return digestOf([type, text, references.map(({ id, name, subject, version }) => [name, subject, version, id])])
}

/** Takes the place of the second fingerprint in a schema that could not be parsed. */
export const VERBATIM = '\0'.repeat(DIGEST_BYTES)

export function isVerbatim({ equivalence }: { readonly equivalence: string }): boolean {
  return equivalence === VERBATIM
}
