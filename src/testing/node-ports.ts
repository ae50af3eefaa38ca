// Wraps the `Ports` of one node of an in-process cluster to inject faults. `crash` simulates kill -9: it stops the
// node's timers, calls, streams and file handles without flushing or responding. `isolate` simulates a network
// partition.

import { noop } from '../lib/base/async.ts'
import { weirError } from '../lib/base/error-code.ts'
import { schedule } from '../lib/base/scheduler.ts'
import {
  DiskError,
  NetworkError,
  type Caller,
  type Connection,
  type ConnectionHandlers,
  type Disk,
  type DiskFile,
  type ForwardedCaller,
  type Handler,
  type KeyValueStore,
  type Listener,
  type MessageStream,
  type Method,
  type Network,
  type ObjectStore,
  type Peer,
  type Ports,
  type Tcp,
  type Timer
} from '../lib/ports.ts'
import type { SchemaParser } from '../lib/schema/parser/port.ts'

export interface NodeControl {
  readonly ports: Ports
  /** Crashes the node. Resolves once its network ports and file handles are released, so that it can be restarted. */
  crash(): Promise<void>
  /** After a crash, resolves once the changes to files and directories that were in progress have ended. */
  diskIdle(): Promise<void>
  /** Drops all messages to and from the node. Connections stay open but carry no traffic. */
  isolate(): void
  /** Ends the isolation. Connections that lost traffic are reset, and new connections work normally. */
  heal(): void
}

/** The simulated faults of one node incarnation. The wrappers of all its system interfaces share this state. */
class FaultState {
  crashed = false
  isolated = false
  readonly onCrash = new Set<() => Promise<void> | void>()
  readonly onHeal = new Set<() => void>()
  readonly diskChanges = new Set<Promise<unknown>>()
  readonly onUse: () => void

  constructor(onUse: () => void) {
    this.onUse = onUse
  }

  /** Settles like `promise`, unless the node has crashed, in which case it never settles. */
  guard<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      promise.then(
        (value) => {
          if (!this.crashed) resolve(value)
        },
        (error: unknown) => {
          if (!this.crashed) reject(error)
        }
      )
    })
  }

  /** Like `guard`, for a change on the disk. A crashed node starts none, but one in progress cannot be cancelled. */
  changeDisk<T>(start: () => Promise<T>): Promise<T> {
    if (this.crashed) return new Promise(noop)
    const change = start()
    const forget = () => this.diskChanges.delete(change)
    this.diskChanges.add(change)
    change.then(forget, forget)
    return this.guard(change)
  }
}

/** Wraps `base` for fault injection. `onUse` is called for each client request that the node receives. */
export function nodePorts(
  base: Ports,
  onFatalError: (reason: string, cause?: unknown) => void,
  onUse: () => void
): NodeControl {
  const faults = new FaultState(onUse)
  const timers = new Set<Timer>()
  const { openObjectStore, openSchemaParser } = base
  const ports: Ports = {
    ...base,
    timers: {
      after: (delayMs, fire) => {
        if (faults.crashed) return { id: undefined }
        const timer = base.timers.after(delayMs, () => {
          timers.delete(timer)
          if (!faults.crashed) fire()
        })
        timers.add(timer)
        return timer
      },
      cancel: (timer) => {
        if (timers.delete(timer)) base.timers.cancel(timer)
      },
      schedule: (slice) => {
        const run = () => {
          if (!faults.crashed) slice.run()
        }
        schedule(base.timers, { ...slice, run })
      },
      soon: (run) => {
        base.timers.soon(() => {
          if (!faults.crashed) run()
        })
      }
    },
    disk: guardedDisk(base.disk, faults),
    openKeyValueStore: async (path) => guardedStore(await faults.guard(base.openKeyValueStore(path)), faults),
    ...(openObjectStore && { openObjectStore: (location) => guardedObjects(openObjectStore(location), faults) }),
    ...(openSchemaParser && { openSchemaParser: (limits) => guardedParser(openSchemaParser(limits), faults) }),
    network: guardedNetwork(base.network, faults),
    tcp: guardedTcp(base.tcp, faults),
    die: (reason, cause) => {
      if (!faults.crashed) onFatalError(reason, cause)
    }
  }
  return {
    ports,
    crash: async () => {
      faults.crashed = true
      for (const timer of timers) base.timers.cancel(timer)
      timers.clear()
      await Promise.all(
        [...faults.onCrash].map(async (release) => {
          await release()
        })
      )
      faults.onCrash.clear()
    },
    diskIdle: async () => {
      await Promise.allSettled(faults.diskChanges)
    },
    isolate: () => {
      faults.isolated = true
    },
    heal: () => {
      faults.isolated = false
      for (const reset of [...faults.onHeal]) reset()
    }
  }
}

// ---- disk -------------------------------------------------------------------------------------------------

function guardedDisk(disk: Disk, faults: FaultState): Disk {
  const guard = <T>(promise: Promise<T>) => faults.guard(promise)
  return {
    open: async (path, options) => guardedFile(await faults.changeDisk(() => disk.open(path, options)), path, faults),
    createNow: (path) => {
      if (faults.crashed) throw crashedError(path)
      return guardedFile(disk.createNow(path), path, faults)
    },
    openNow: (path) => {
      if (faults.crashed) throw crashedError(path)
      return guardedFile(disk.openNow(path), path, faults)
    },
    mayBlock: disk.mayBlock,
    list: (dir) => guard(disk.list(dir)),
    exists: (path) => guard(disk.exists(path)),
    namingRules: (path) => guard(disk.namingRules(path)),
    identityOf: (path) => guard(disk.identityOf(path)),
    ...(disk.modifiedMs === undefined
      ? {}
      : {
          modifiedMs: (path) => guard(disk.modifiedMs!(path)),
          setModifiedMs: (path, ms) => faults.changeDisk(() => disk.setModifiedMs!(path, ms))
        }),
    makeDir: (dir, options) => faults.changeDisk(() => disk.makeDir(dir, options)),
    rename: (from, to) => faults.changeDisk(() => disk.rename(from, to)),
    ...(disk.link === undefined ? {} : { link: (from, to) => faults.changeDisk(() => disk.link!(from, to)) }),
    remove: (path) => faults.changeDisk(() => disk.remove(path)),
    syncDir: (dir) => guard(disk.syncDir(dir)),
    space: (dir) => guard(disk.space(dir)),
    openFilesMax: () => disk.openFilesMax(),
    lock: async (path) => {
      const lock = await guard(disk.lock(path))
      const release = () => lock.release()
      faults.onCrash.add(release)
      return {
        release: () => {
          faults.onCrash.delete(release)
          return guard(lock.release())
        }
      }
    }
  }
}

function crashedError(path: string): DiskError {
  return new DiskError('EBADF', path, `${path}: the node was killed`)
}

function guardedFile(file: DiskFile, path: string, faults: FaultState): DiskFile {
  const close = () => file.close()
  faults.onCrash.add(close)
  const alive = () => {
    if (faults.crashed) throw crashedError(path)
  }
  return {
    size: () => file.size(),
    read: (into, position) => faults.guard(file.read(into, position)),
    readNow: (into, position) => {
      alive()
      return file.readNow(into, position)
    },
    writeNow: (parts, position) => {
      alive()
      file.writeNow(parts, position)
    },
    sync: () => faults.guard(file.sync()),
    truncate: (size, keepsSentBytes) => faults.guard(file.truncate(size, keepsSentBytes)),
    isCached: (from, to) => file.isCached?.(from, to) !== false,
    zeroCopyObstacle: () => file.zeroCopyObstacle?.(),
    watchPages: (sizeBytes) => file.watchPages?.(sizeBytes),
    close: () => {
      faults.onCrash.delete(close)
      return faults.guard(file.close())
    }
  }
}

function guardedStore(store: KeyValueStore, faults: FaultState): KeyValueStore {
  const close = () => store.close()
  faults.onCrash.add(close)
  return {
    get: (key) => faults.guard(store.get(key)),
    write: (batch, durability) => faults.guard(store.write(batch, durability)),
    range: (from, to, limit) => faults.guard(store.range(from, to, limit)),
    erase: (from, to) => faults.guard(store.erase?.(from, to) ?? Promise.resolve()),
    lostFile: () => faults.guard(store.lostFile()),
    close: () => {
      faults.onCrash.delete(close)
      return faults.guard(store.close())
    }
  }
}

// ---- TCP connections --------------------------------------------------------------------------------------

function guardedTcp(tcp: Tcp, faults: FaultState): Tcp {
  return {
    connect: guardedConnect(tcp, faults),
    listen: async (address, accept, ...options) => {
      const listener = await faults.guard(
        tcp.listen(address, (connection) => guardedConnection(connection, accept, faults), ...options)
      )
      const close = () => listener.close()
      faults.onCrash.add(close)
      return {
        address: listener.address,
        close: () => {
          faults.onCrash.delete(close)
          return faults.guard(listener.close())
        }
      }
    }
  }
}

function guardedConnect(tcp: Tcp, faults: FaultState): Tcp['connect'] {
  return (address, handlers, tls) => {
    if (faults.crashed) return { write: noop, destroy: noop }
    const destroy = (): void => connection.destroy()
    const live = () => {
      if (faults.isolated) faults.onHeal.add(destroy)
      return !faults.crashed && !faults.isolated
    }
    const guarded: typeof handlers = {
      open: () => {
        if (live()) handlers.open()
      },
      nextBuffer: () => handlers.nextBuffer(),
      data: (bytes) => {
        if (live()) handlers.data(bytes)
      },
      close: (reason) => {
        faults.onHeal.delete(destroy)
        faults.onCrash.delete(destroy)
        if (!faults.crashed) handlers.close(reason)
      }
    }
    const connection = tcp.connect(address, guarded, tls)
    faults.onCrash.add(destroy)
    return {
      write: (parts) => {
        if (live()) connection.write(parts)
      },
      destroy
    }
  }
}

function guardedConnection(
  connection: Connection,
  accept: (connection: Connection) => ConnectionHandlers,
  faults: FaultState
): ConnectionHandlers {
  const reset = () => {
    connection.destroy()
  }
  const live = () => {
    if (faults.isolated) faults.onHeal.add(reset)
    return !faults.crashed && !faults.isolated
  }
  const handlers = accept({
    ...connection,
    write: (parts, whenSent) => !live() || connection.write(parts, whenSent),
    end: () => {
      if (live()) connection.end()
    }
  })
  return {
    data: (bytes) => {
      faults.onUse()
      if (live()) handlers.data(bytes)
    },
    drain: () => {
      if (live()) handlers.drain()
    },
    close: () => {
      faults.onHeal.delete(reset)
      if (!faults.crashed) handlers.close()
    }
  }
}

// ---- network ----------------------------------------------------------------------------------------------

function guardedNetwork(network: Network, faults: FaultState): Network {
  return {
    listen: async (address, handlers, memory, identity) => {
      const listener = await faults.guard(
        network.listen(
          address,
          handlers.map((handler) => guardedHandler(handler, faults)),
          memory,
          identity
        )
      )
      const close = () => listener.close(0)
      faults.onCrash.add(close)
      const wrapped: Listener = {
        address: listener.address,
        setServing: (serving) => {
          listener.setServing(serving)
        },
        close: (graceMs) => {
          faults.onCrash.delete(close)
          return faults.guard(listener.close(graceMs))
        }
      }
      return wrapped
    },
    dial: (address) => guardedPeer(network.dial(address), faults)
  }
}

function guardedPeer(peer: Peer, faults: FaultState): Peer {
  const close = () => {
    peer.close()
  }
  faults.onCrash.add(close)
  return {
    address: peer.address,
    call: async <Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller) => {
      if (faults.isolated) return simulateNoResponse<Res>(faults, timeoutMs)
      const response = await faults.guard(peer.call(method, request, timeoutMs, forwarded))
      return faults.isolated ? simulateNoResponse<Res>(faults, timeoutMs) : response
    },
    open: (method) => guardedStream(peer.open(method), faults),
    close: () => {
      faults.onCrash.delete(close)
      peer.close()
    }
  }
}

/**
 * Simulates a call while the node is cut off from the network. Rejects with a timeout, or with a connection reset if
 * the network is restored first.
 */
function simulateNoResponse<T>(faults: FaultState, timeoutMs: number): Promise<T> {
  return new Promise((_resolve, reject) => {
    const end = (code: 'TIMEOUT' | 'UNAVAILABLE') => {
      clearTimeout(timer)
      faults.onHeal.delete(reset)
      faults.onCrash.delete(stop)
      if (!faults.crashed) reject(new NetworkError(code, `isolated: ${code}`))
    }
    const timer = setTimeout(() => {
      end('TIMEOUT')
    }, timeoutMs)
    const reset = () => {
      end('UNAVAILABLE')
    }
    const stop = () => {
      clearTimeout(timer)
    }
    faults.onHeal.add(reset)
    faults.onCrash.add(stop)
  })
}

/**
 * Matches background calls, which are ignored when deciding whether the cluster is idle. These are metadata requests
 * and node-to-node calls. Clients request metadata even when they are idle.
 */
const IN_BACKGROUND = /[.](Raft|BrokerLink|Replica)\/|\/GetMetadata$/

function guardedHandler(handler: Handler, faults: FaultState): Handler {
  const onUse = IN_BACKGROUND.test(handler.method.path) ? noop : faults.onUse
  if (handler.kind === 'stream') {
    const run: typeof handler.run = (incoming, caller) => {
      if (!faults.crashed) handler.run(guardedStream(incoming, faults, onUse), caller)
    }
    return { ...handler, run }
  }
  const run: typeof handler.run = async (request, caller) => {
    onUse()
    if (faults.isolated) return lostResponse(faults, caller)
    const response = await faults.guard(handler.run(request, caller))
    return faults.isolated ? lostResponse(faults, caller) : response
  }
  return { ...handler, run }
}

/**
 * Drops the response of an isolated node. The caller gets a timeout error, or a connection reset if the isolation ends
 * before the timeout.
 */
async function lostResponse(faults: FaultState, caller: Caller): Promise<never> {
  try {
    return await simulateNoResponse<never>(faults, caller.timeoutMs)
  } catch (error) {
    throw weirError('NETWORK_EXCEPTION', String(error), 'retry')
  }
}

function guardedStream<Out, In>(
  inner: MessageStream<Out, In>,
  faults: FaultState,
  onMessage: () => void = noop
): MessageStream<Out, In> {
  // If a stream has lost a message, it must not continue, so it is reset when the isolation ends.
  const reset = () => {
    inner.destroy('the node was isolated from the network')
  }
  const cut = () => {
    if (!faults.isolated) return false
    faults.onHeal.add(reset)
    return true
  }
  return {
    send: (message, whenSent) => faults.crashed || cut() || inner.send(message, whenSent),
    end: () => {
      if (!faults.crashed && !cut()) inner.end()
    },
    destroy: (reason) => {
      inner.destroy(reason)
    },
    pause: () => {
      inner.pause()
    },
    resume: () => {
      inner.resume()
    },
    handle: (handlers) => {
      const live = () => !faults.crashed && !cut()
      inner.handle({
        borrows: handlers.borrows === true,
        message: (message) => {
          onMessage()
          if (live()) handlers.message(message)
        },
        drain: () => {
          if (live()) handlers.drain?.()
        },
        end: () => {
          if (live()) handlers.end?.()
        },
        close: (error) => {
          faults.onHeal.delete(reset)
          if (!faults.crashed) handlers.close(error)
        }
      })
    }
  }
}

/** Closes `resource` when the node crashes. Returns a function that closes it earlier. */
function closeOnCrash(resource: { close(): void }, faults: FaultState): () => void {
  const close = () => {
    faults.onCrash.delete(close)
    resource.close()
  }
  if (faults.crashed) close()
  else faults.onCrash.add(close)
  return close
}

function guardedParser(parser: SchemaParser, faults: FaultState): SchemaParser {
  return {
    parse: (source) => faults.guard(parser.parse(source)),
    check: (check) => faults.guard(parser.check(check)),
    serialize: (source) => faults.guard(parser.serialize(source)),
    warm: () => parser.warm(),
    close: closeOnCrash(parser, faults)
  }
}

function guardedObjects(store: ObjectStore, faults: FaultState): ObjectStore {
  const close = closeOnCrash(store, faults)
  return {
    put: (key, parts, signal) => faults.guard(store.put(key, parts, signal)),
    get: (key, range, signal) => faults.guard(store.get(key, range, signal)),
    list: (request, signal) => faults.guard(store.list(request, signal)),
    delete: (keys, signal) => faults.guard(store.delete(keys, signal)),
    close
  }
}
