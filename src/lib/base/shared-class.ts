// Lets `instanceof` work across copies of a module. After Jest has reset its module registry, the layers that the SDK
// loads on demand receive their own copies of the error classes.

export function shareClass(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`weir.${name}`)
  Object.defineProperty(type.prototype, brand, { value: true })
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // Subclasses inherit this method, and keep the standard check.
      return this === type ? brand in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value)
    }
  })
}
