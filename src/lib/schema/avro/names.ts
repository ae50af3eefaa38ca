// Checks the names in a type. Java's parser accepts more than the specification, and registries hold such schemas.

import { quote } from '../errors.ts'
import { type NamedType, namespaceOf, shortName } from './avro-type.ts'

const PORTABLE_NAME = /^[A-Za-z_]\w*$/
const NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u
/** Connectors derive namespaces from the names of servers and topics. */
const NAMESPACE_PART = /^[\p{L}\p{Nd}_-]+$/u

/** Describes the names that a new schema must not have. */
export function findNameDefects(type: NamedType): string[] {
  return findMismatches(type, NAME, NAMESPACE_PART).map(
    (name) => `invalid ${name}: use only letters, digits and "_", and do not start with a digit`
  )
}

export function findNameWarnings(type: NamedType): string[] {
  return findMismatches(type, PORTABLE_NAME, PORTABLE_NAME).map(
    (name) => `the Avro specification does not allow the ${name}, so some libraries reject this schema`
  )
}

function findMismatches(type: NamedType, name: RegExp, namespacePart: RegExp): string[] {
  const among = (what: string, names: readonly string[]) =>
    names.filter((one) => !name.test(one)).map((one) => `${what} ${quote(one)}`)
  const namespace = namespaceOf(type.name)
  const isNamespaceValid = namespace === '' || namespace.split('.').every((part) => namespacePart.test(part))
  return [
    ...(isNamespaceValid ? [] : [`namespace ${quote(namespace)}`]),
    ...among(`${type.kind} name`, [shortName(type.name)]),
    ...among('field name', type.kind === 'record' ? [...type.fields.keys()] : []),
    ...among('symbol', type.kind === 'enum' ? type.symbols : [])
  ]
}
