// Kafka names a certificate user by the whole subject, such as `CN=bob,O=Acme`. Unless this cluster has the same
// `ssl.principal.mapping.rules`, it has another name for that user, which other certificates and a password may share.

import { parsePrincipalMapping } from '../../../../src/lib/base/principal-mapping.ts'

const USER = 'User:'
const SUBJECT = /^(CN|OU?|C|L|ST|STREET|DC|UID|\d+(\.\d+)+)=/
const ATTRIBUTE = /(?:\\.|[^\\,+])+/gs

/**
 * Returns the principals that this cluster may see for a principal of the source: the same one unless it is a
 * certificate's subject, and none if that certificate maps to no user.
 */
export type LocalPrincipals = (principal: string) => readonly string[]

export function localPrincipalsOf(mappingRules: string): LocalPrincipals {
  const mapping = mappingRules === '' ? undefined : parsePrincipalMapping(mappingRules)
  return (principal) => {
    const subject = principal.slice(USER.length)
    if (!principal.startsWith(USER) || !SUBJECT.test(subject)) return [principal]
    const names = mapping ? [mapping(subject) ?? ''] : commonNames(subject)
    return names.filter((name) => name !== '').map((name) => USER + name)
  }
}

function commonNames(subject: string): string[] {
  return (subject.match(ATTRIBUTE) ?? [])
    .filter((attribute) => attribute.startsWith('CN='))
    .map((attribute) => attribute.slice('CN='.length).replaceAll(/\\(.)/gs, '$1'))
}
