// Injects failures into methods of production classes in this process. `restoreMethods` undoes the changes.

import { AssertionError } from '../../src/lib/base/assert.ts'

type ArgumentsOf<F> = F extends (...args: infer A) => unknown ? A : never

const restores: (() => void)[] = []

/**
 * Replaces a method. The first argument to `replacement` is a function that calls the original method. The remaining
 * arguments are those of the method call.
 */
export function replaceMethod<T extends object, K extends keyof T>(
  prototype: T,
  name: K,
  replacement: (original: () => unknown, ...args: ArgumentsOf<T[K]>) => unknown
): void {
  const original = prototype[name]
  if (typeof original !== 'function') throw new TypeError(`${String(name)} is not a method`)
  restores.push(() => {
    prototype[name] = original
  })
  prototype[name] = function (this: T, ...args: ArgumentsOf<T[K]>) {
    return replacement(() => Reflect.apply(original, this, args), ...args)
  } as T[K]
}

/** Makes the next `times` calls (default 1) that match `when` throw an AssertionError, or reject with one. */
export function injectBug<T extends object, K extends keyof T>(
  prototype: T,
  name: K,
  options: {
    readonly when?: (...args: ArgumentsOf<T[K]>) => boolean
    readonly times?: number
    readonly rejects?: boolean
  } = {}
): void {
  let left = options.times ?? 1
  replaceMethod(prototype, name, (original, ...args) => {
    if (options.when?.(...args) === false || left-- <= 0) return original()
    const bug = new AssertionError(`injected into ${String(name)}`)
    if (options.rejects === true) return Promise.reject(bug)
    throw bug
  })
}

export function restoreMethods(): void {
  for (const restore of restores.splice(0).toReversed()) restore()
}
