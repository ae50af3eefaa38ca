// Calls the C library through the optional package koffi, for system calls that Node.js has no API for.

import type { Socket } from 'node:net'

import { isError } from '../base/realms.ts'
import { loadNativePackage } from './native-package.ts'

const LIBRARIES: Partial<Record<NodeJS.Platform, string>> = { linux: 'libc.so.6', darwin: 'libSystem.B.dylib' }

type NativeArgument = number | string | ArrayBufferView | readonly (string | null)[]
type NativeFunction = (...args: readonly NativeArgument[]) => number
export type NativeFunctions<Name extends string> = Readonly<Record<Name, NativeFunction>>

/** The part of koffi that is used. Its own types are not imported, because the package may be absent. */
interface Koffi {
  load(library: string): { func(declaration: string): NativeFunction }
}

/** Returns a getter that loads the declared C functions on first use. It returns undefined if they are unavailable. */
export function lazyLibc<Name extends string>(
  declarations: Readonly<Record<Name, string>>
): () => NativeFunctions<Name> | undefined {
  let loaded: { readonly functions: NativeFunctions<Name> | undefined } | undefined
  return () => (loaded ??= { functions: load(declarations) }).functions
}

function load<Name extends string>(declarations: Readonly<Record<Name, string>>): NativeFunctions<Name> | undefined {
  const name = LIBRARIES[process.platform]
  if (name === undefined) return undefined
  try {
    const library = (loadNativePackage('koffi') as Koffi | undefined)?.load(name)
    if (library === undefined) return undefined
    const entries = Object.entries<string>(declarations).map(([key, text]) => [key, library.func(text)])
    return Object.fromEntries(entries) as NativeFunctions<Name>
  } catch (error) {
    // The library or one of its functions is missing.
    if (!isError(error)) throw error
    return undefined
  }
}

/** Returns undefined if the socket is closed. The number may be reused as soon as the caller yields. */
export function descriptorOf(socket: Socket): number | undefined {
  const fd = (Reflect.get(socket, '_handle') as { fd?: number } | null | undefined)?.fd
  return fd === undefined || fd < 0 ? undefined : fd
}
