// The errors for requests that break a rule of the registry, with the codes of Confluent's REST API.

import { quote } from '../../../src/lib/schema/errors.ts'

const CODES = {
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  noSubjectConfig: 40408,
  noSubjectMode: 40409,
  incompatible: 40901,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidConfig: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  invalidSubject: 42208,
  tooLarge: 42209,
  storeFailed: 50001
} as const

export type RejectionReason = keyof typeof CODES

export class Rejection extends Error {
  override readonly name = 'Rejection'
  readonly code: number

  constructor(reason: RejectionReason, message: string) {
    super(message)
    this.code = CODES[reason]
  }
}

export function subjectNotFound(subject: string): Rejection {
  return new Rejection('subjectNotFound', `subject ${quote(subject)} not found`)
}

export function versionText({ subject, version }: { readonly subject: string; readonly version: number }): string {
  return `${version < 0 ? 'the latest version' : `version ${version}`} of subject ${quote(subject)}`
}
