// Parses the subjects, versions and references on a command line.

import type { VersionSelector } from '../../client/schema/registry-types.ts'
import { oneOf, parseInteger, quoted, UsageError } from '../parse.ts'

export interface ReferenceArgument {
  readonly name: string
  readonly subject: string
  readonly version: VersionSelector
}

/** An empty subject, as from an unset shell variable, must not select the whole registry. */
export function parseSubject(text: string): string {
  if (text.trim() === '') throw new UsageError('the subject must not be empty')
  return text
}

export function parseVersion(text: string): VersionSelector {
  if (text === 'latest') return text
  if (!/^\d+$/.test(text)) throw new UsageError(`invalid version ${quoted(text)}`, 'expected a number or latest')
  return parseInteger(text, 1, 2 ** 31 - 1)
}

export function collectReference(text: string, previous: readonly ReferenceArgument[] = []): ReferenceArgument[] {
  const [, name, subject, version = 'latest'] = /^([^=]+)=(.+?)(?::(\d+|latest))?$/.exec(text) ?? []
  if (name === undefined || subject === undefined)
    throw new UsageError(`invalid reference ${quoted(text)}`, 'expected NAME=SUBJECT or NAME=SUBJECT:VERSION')
  if (previous.some((other) => other.name === name)) throw new UsageError(`duplicate reference ${quoted(name)}`)
  return [...previous, { name, subject, version: parseVersion(version) }]
}

/** Returns a parser for constants such as FULL_TRANSITIVE, which also accepts `full-transitive`. */
export function constantOf<T extends string>(values: readonly T[]): (text: string) => T {
  return (text) => oneOf(values, text.toUpperCase().replaceAll('-', '_'))
}
