// The tree of names that a schema and its imports declare, with Protobuf's rules for looking them up.

import type { FileDescriptorProto } from '@bufbuild/protobuf/wkt'

import { InvalidSchemaError, quote } from '../errors.ts'
import type { Element } from './source-file.ts'

const MAX_FULL_NAME_LENGTH = 512

export function checkName(name: string): void {
  if (!/^[a-z_]\w*$/i.test(name)) throw new InvalidSchemaError(`invalid name ${quote(name)}`)
}

export class Scope {
  readonly parent: Scope | undefined
  readonly fullName: string
  /** A package has neither an element nor a file. */
  readonly element: Element | undefined
  readonly file: FileDescriptorProto | undefined
  #children: Map<string, Scope> | undefined

  constructor(parent?: Scope, name = '', element?: Element, file?: FileDescriptorProto) {
    this.parent = parent
    this.fullName = parent?.fullName ? `${parent.fullName}.${name}` : name
    this.element = element
    this.file = file
  }

  declare(name: string, element?: Element, file?: FileDescriptorProto): Scope {
    checkName(name)
    const existing = this.#children?.get(name)
    if (existing) {
      if (!existing.element && !element) return existing
      const where = existing.file && existing.file !== file ? ` in ${quote(existing.file.name)}` : ''
      throw new InvalidSchemaError(`${existing.fullName} is already declared${where}`)
    }
    const child = new Scope(this, name, element, file)
    if (child.fullName.length > MAX_FULL_NAME_LENGTH) {
      throw new InvalidSchemaError(
        `the full name ${quote(child.fullName)} exceeds the limit of ${MAX_FULL_NAME_LENGTH} characters`
      )
    }
    this.#children ??= new Map()
    this.#children.set(name, child)
    return child
  }

  /** Looks a name up from this scope outward, or only in the root if it starts with a dot. */
  find(name: string, accepts: (found: Scope) => boolean): Scope | undefined {
    return this.#find(name.replace(/^\./, '').split('.', MAX_FULL_NAME_LENGTH), name.startsWith('.'), accepts)
  }

  #find(parts: readonly string[], isAbsolute: boolean, accepts: (found: Scope) => boolean): Scope | undefined {
    const found = isAbsolute && this.parent ? undefined : this.#descend(parts, 0)
    if (found && accepts(found)) return found
    return this.parent && this.parent.#find(parts, isAbsolute, accepts)
  }

  #descend(parts: readonly string[], index: number): Scope | undefined {
    const part = parts[index]
    if (part === undefined) return this
    const child = this.#children?.get(part)
    return child && child.#descend(parts, index + 1)
  }

  /** Whether a full name needs a leading dot here, because a nearer declaration hides its first part. */
  hides(fullName: string): boolean {
    return this.#find(fullName.split('.', 1), false, (found) => found.parent?.fullName !== '') !== undefined
  }
}
