// Replaces DNS in this thread for the names under `.invalid`.

import dns from 'node:dns'

export class FakeDns {
  /** The IPv4 addresses of each name. A name without an entry does not exist. */
  readonly hosts = new Map<string, readonly string[]>()
  readonly #realLookup = dns.lookup

  constructor() {
    const lookup = (host: string, options: object, done: (error: unknown, all?: object[]) => void) => {
      if (!host.endsWith('.invalid')) {
        Reflect.apply(this.#realLookup, dns, [host, options, done].filter(Boolean))
        return
      }
      const all = this.hosts.get(host)?.map((address) => ({ address, family: 4 }))
      const unknown = Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), {
        code: 'ENOTFOUND',
        syscall: 'getaddrinfo'
      })
      setImmediate(() => done(all === undefined ? unknown : null, all))
    }
    Object.assign(dns, { lookup })
  }

  close(): void {
    Object.assign(dns, { lookup: this.#realLookup })
  }
}
