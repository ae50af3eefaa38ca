// Type tests that work across realms. Jest runs each test file in a context with its own built-in classes, so there an
// error that Node.js throws is not `instanceof Error`.

type Class<Instance> = abstract new (...args: never[]) => Instance

/** Tests whether `value` is an error of any realm, and of the built-in class `type` if one is given. */
export function isError<Kind extends Error = Error>(value: unknown, type?: Class<Kind>): value is Kind {
  return isInstance(value, type ?? Error)
}

/** Like `instanceof` for a built-in class, but also accepts the class of the same name in another realm. */
export function isInstance<Instance>(value: unknown, type: Class<Instance>): value is Instance {
  if (value instanceof type) return true
  if (typeof value !== 'object') return false
  for (let link = value; link !== null;) {
    link = Object.getPrototypeOf(link) as object | null
    if (link?.constructor?.name === type.name) return true
  }
  return false
}
