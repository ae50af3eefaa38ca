// Keeps Weir's connections out of the HTTP mocks msw and nock. They replace `Socket.prototype.connect`, and what they
// pass through arrives by a stand-in socket, on which neither HTTP/2 nor `onread` receives anything.

import { Socket } from 'node:net'

/** The description of the symbol with which the mocks mark a socket that they leave alone. Each copy has its own. */
const MARK = 'kPatched'

/** Returns a variant of `net.connect` or `tls.connect` whose sockets are not intercepted. */
export function unmocked<Connect extends (...args: never[]) => Socket>(connect: Connect): Connect {
  if (!String(Reflect.get(Socket.prototype, 'connect')).includes(MARK)) return connect
  const parent = Object.getPrototypeOf(Socket.prototype) as object
  // The symbols are private, so a proxy marks the socket when a mock looks one up.
  const marker = new Proxy(Object.create(parent) as object, {
    get: (target, key, socket: object): unknown =>
      typeof key === 'symbol' && key.description === MARK
        ? Reflect.defineProperty(socket, key, { value: true, writable: true })
        : Reflect.get(target, key, socket)
  })
  return ((...args) => {
    Object.setPrototypeOf(Socket.prototype, marker)
    try {
      return connect(...args)
    } finally {
      Object.setPrototypeOf(Socket.prototype, parent)
    }
  }) as Connect
}
