// The globals that test tools fake or remove, as Node.js provides them. The build substitutes these exports for the
// globals of the same name in the SDK and in the test cluster's servers, including the libraries that they bundle
// (src/tools/bundle/test-isolation.ts). Fake timers therefore never reach Weir, even if they were enabled first.

import type * as Timers from 'node:timers'

import { builtinModule, mainRealm } from './main-realm.ts'
import { SCHEDULER_TIMERS } from './scheduler-timers.ts'

const timersModule = builtinModule('node:timers')

/** Each fake of Sinon, on which Jest's and Vitest's are based, refers to a clock that keeps the original. */
function original<Owner extends object, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const { clock } = owner[name] as { readonly clock?: Readonly<Record<string, Owner[Name]>> }
  return clock?.[`_${name}`] ?? owner[name]
}

/** The fakes of `node:test` are bound functions, and their originals are out of reach. */
function timerPair<Kind extends 'Timeout' | 'Interval' | 'Immediate'>(kind: Kind) {
  const set = `set${kind}` as const
  const clear = `clear${kind}` as const
  const owner = timersModule[set].name.startsWith('bound ') ? SCHEDULER_TIMERS : timersModule
  return { [set]: original(owner, set), [clear]: original(owner, clear) } as Pick<
    typeof Timers,
    typeof set | typeof clear
  >
}

const timers = { ...timerPair('Timeout'), ...timerPair('Interval'), ...timerPair('Immediate') }
export const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate } = timers

// Node.js's http2 module keeps the timer functions that it finds when it is first loaded.
if (timersModule.setImmediate !== setImmediate || timersModule.setTimeout !== setTimeout) {
  const fakes = Object.fromEntries(Object.keys(timers).map((name) => [name, timersModule[name as keyof typeof timers]]))
  Object.assign(timersModule, timers)
  builtinModule('node:http2')
  Object.assign(timersModule, fakes)
}

export const queueMicrotask = original(mainRealm, 'queueMicrotask')
const nextTick = original(mainRealm.process, 'nextTick')
const hrtime = original(mainRealm.process, 'hrtime')

/** A fake `Date` is a subclass, or returns real dates. The class is that of the caller's realm, as are its results. */
function realDate(): DateConstructor {
  let prototype: object = new globalThis.Date(0)
  while (!Object.hasOwn(prototype, 'getUTCDay')) prototype = Object.getPrototypeOf(prototype) as object
  return prototype.constructor as DateConstructor
}

export const Date = realDate()
const isNowReal = Date.now.name === 'now' && String(Date.now).includes('[native code]')
const dateNow = isNowReal ? Date.now : () => new Date().getTime()

// Fakes replace the object, or shadow the method of its prototype. Bun has the method on the object itself.
const { performance } = builtinModule('node:perf_hooks')
const inherited = Object.getPrototypeOf(performance) as typeof performance
const performanceNow = (Object.hasOwn(inherited, 'now') ? inherited : performance).now.bind(performance)

export {
  dateNow as 'Date.now',
  hrtime as 'process.hrtime',
  nextTick as 'process.nextTick',
  performanceNow as 'performance.now'
}

// jsdom omits these, or has its own, which Node.js's functions reject.
export const { AbortController, AbortSignal, MessageChannel, structuredClone } = mainRealm
export const { TextDecoder, TextEncoder } = builtinModule('node:util')
export const { URL, URLSearchParams } = builtinModule('node:url')
export const { Buffer } = builtinModule('node:buffer')
export const Uint8Array = Object.getPrototypeOf(Buffer) as Uint8ArrayConstructor
export const ArrayBuffer = new Uint8Array().buffer.constructor as ArrayBufferConstructor

/** A test may mock HTTP requests, such as those for an OAuth token. */
export const fetch: typeof globalThis.fetch = (...request) => (globalThis.fetch ?? mainRealm.fetch)(...request)
