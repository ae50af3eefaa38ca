// Every effect that a server or the SDK has on the outside world goes through these interfaces.
//
// There are real implementations (src/os, src/rpc), in-memory ones for tests (src/testing), and deterministic ones for
// the simulator (test/sim). The same code runs on all of them.

import type { Principal } from './base/principal.ts'

// ---- time and chance ------------------------------------------------------------------------------------

export interface Clock {
  /**
   * Milliseconds from an arbitrary origin, fractional, never decreasing. Use only this clock for timeouts and
   * decisions.
   */
  monotonicMs(): number
  /** Milliseconds since the Unix epoch, integer. May jump forwards or backwards, so use it only for timestamps. */
  wallMs(): number
}

export interface Timer {
  readonly id: unknown
}

export interface Timers {
  /** Calls `fire` once, not before `delayMs` (>= 0) has passed. `fire` must not throw. */
  after(delayMs: number, fire: () => void): Timer
  /** After this returns `fire` will not run. Cancelling a fired or cancelled timer does nothing. */
  cancel(timer: Timer): void
  /** Calls `run` in a later turn of the event loop, after I/O that is ready now. Keeps call order. */
  soon(run: () => void): void
}

export interface Random {
  /** Uniform in [0, 2^32). */
  uint32(): number
  /** Uniform integer in [0, bound), 1 <= bound <= 2^32. */
  below(bound: number): number
  /** Sixteen random bytes as 32 lower-case hex digits: topic ids, incarnation ids, directory ids. */
  id(): string
  /** Another generator, whose sequence depends only on the seed and `name`. */
  fork(name: string): Random
}

// ---- disk -----------------------------------------------------------------------------------------------

/**
 * Files by path. Every method may fail with `DiskError` (`code` is the errno name: ENOENT, EIO, ENOSPC, EEXIST …).
 * A failed write, sync or truncate leaves the file in an unknown state: never retry it on the same handle.
 */
export interface Disk {
  /** Opens for reading and writing; `create` makes a missing file (its directory entry is durable after `syncDir`). */
  open(path: string, options: { readonly create: boolean }): Promise<DiskFile>
  /**
   * Creates and opens a new file synchronously (tens of microseconds), to roll a segment between two appends. Throws
   * DiskError, EEXIST when the file exists.
   */
  createNow(path: string): DiskFile
  /** Opens a file that exists, synchronously: an append or a small read may need a file that was closed while cold. */
  openNow(path: string): DiskFile
  /** Names in `dir`, sorted by code unit, without `.` and `..`. */
  list(dir: string): Promise<readonly string[]>
  exists(path: string): Promise<boolean>
  /**
   * Identifies the file or directory that is at `path` now, regardless of its content; undefined when there is none. A
   * replacement has another identity, at least while the original is open.
   */
  identityOf(path: string): Promise<string | undefined>
  /** When a file was last written, ms since the Unix epoch. Disks that keep no times lack this and the next method. */
  modifiedMs?(path: string): Promise<number>
  setModifiedMs?(path: string, ms: number): Promise<void>
  /** Creates `dir` and its missing parents. */
  makeDir(dir: string): Promise<void>
  rename(from: string, to: string): Promise<void>
  /** Removes a file, or a directory with all in it. A missing path is no error. */
  remove(path: string): Promise<void>
  /** Makes the entries of `dir` (creations, renames, removals) durable. */
  syncDir(dir: string): Promise<void>
  /** Space on the volume of `dir`. */
  space(dir: string): Promise<DiskSpace>
  /** Most files and connections that this process may have open; Infinity when unknown. */
  openFilesMax(): number
  /** Takes the exclusive lock `path`, or rejects with code EBUSY. Released by `release` or by process death. */
  lock(path: string): Promise<DiskLock>
}

/** `usableBytes` is what this process may still write. */
export interface DiskSpace {
  readonly totalBytes: number
  readonly usableBytes: number
}

export interface DiskLock {
  release(): Promise<void>
}

export interface DiskFile {
  /** Current length in bytes, as this handle's writes and truncates left it. */
  size(): number
  /**
   * Reads into `into` from `position`; resolves with the bytes read, fewer only at end of file. `into` belongs to
   * the call until it settles.
   */
  read(into: Uint8Array, position: number): Promise<number>
  /** As `read`, but synchronous: for small reads from the page cache (a few microseconds). */
  readNow(into: Uint8Array, position: number): number
  /**
   * Writes `parts`, in order, at `position`, synchronously, to the page cache. Not durable before `sync`. The caller
   * may reuse the parts on return. Throws DiskError when not everything could be written.
   */
  writeNow(parts: readonly Uint8Array[], position: number): void
  /** Resolves when all bytes written before the call, and the length, are durable (fdatasync). */
  sync(): Promise<void>
  truncate(size: number): Promise<void>
  close(): Promise<void>
}

/** Thrown by Disk, DiskFile and KeyValueStore only. */
export class DiskError extends Error {
  readonly code: string
  readonly path: string
  constructor(code: string, path: string, message: string, cause?: unknown) {
    super(message, { cause })
    this.name = 'DiskError'
    this.code = code
    this.path = path
  }
}

// ---- key-value store ------------------------------------------------------------------------------------

export type KvOp =
  | { readonly kind: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: Uint8Array }

export interface KvEntry {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** Ordered by unsigned byte comparison of keys. Failures reject with `DiskError`; a failed write may have happened. */
export interface KeyValueStore {
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** Writes all of the batch or nothing. With 'sync' it is durable when the promise resolves. */
  write(batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void>
  /** Entries with from <= key < to, ascending, at most `limit`. */
  range(from: Uint8Array, to: Uint8Array, limit: number): Promise<readonly KvEntry[]>
  /**
   * Path of a file of the store that was removed or replaced from outside; undefined when there is none. The store also
   * replaces files itself, so only a path that is returned twice in a row is really lost.
   */
  lostFile(): Promise<string | undefined>
  close(): Promise<void>
}

/** Opens the store in directory `path`, creating it when missing. */
export type OpenKeyValueStore = (path: string) => Promise<KeyValueStore>

// ---- network --------------------------------------------------------------------------------------------

/** One method of a service, with its encoding, so that the simulator can transport encoded bytes. */
export interface Method<Req, Res> {
  /** `/weir.v1.Service/Name` */
  readonly path: string
  readonly kind: 'unary' | 'stream'
  encodeRequest(request: Req): Uint8Array
  /** Throws RangeError on malformed bytes and on an int64 beyond ±(2^53−1). */
  decodeRequest(bytes: Uint8Array): Req
  encodeResponse(response: Res): Uint8Array
  decodeResponse(bytes: Uint8Array): Res
  /** The same in steps, for servers. Each returns undefined for a message so small that it needs none. */
  readonly inSteps?: {
    decodeRequest(bytes: Uint8Array): Steps<Req> | undefined
    encodeResponse(response: Res, hasLargeItems: boolean): Steps<Uint8Array> | undefined
    decodeResponse(bytes: Uint8Array): Steps<Res> | undefined
  }
}

/** A long computation. Each call of `next` takes a few milliseconds. */
export type Steps<T> = Iterator<void, T>

/** For whom a broker forwards a call, and which broker that is. */
export interface ForwardedCaller {
  readonly principal: Principal
  readonly brokerId: number
  /** Of the broker's current registration. Controllers believe no other. */
  readonly brokerEpoch: number
}

/** What a handler knows about its caller. */
export interface Caller {
  /** Who sent the request over this connection. */
  readonly principal: Principal
  /**
   * What the sender says about a call that it forwards. Unchecked: only controllers believe it, after a check. Brokers
   * do not forward such a call once more.
   */
  readonly forwarded?: ForwardedCaller | undefined
  /**
   * Which node of the cluster the caller is, like `broker-3`; empty when it is none. Undefined where callers need no
   * certificate, so that nobody can tell.
   */
  readonly node?: string | undefined
  /** The user in the caller's certificate; undefined unless that is from a trusted authority and names one. */
  readonly certificate?: string | undefined
  /** The header `authorization`, as it came. */
  readonly authorization?: string | undefined
  /** Remote address, for logs and limits. */
  readonly peer: string
  /** host:port that the client dialled, which `advertised: auto` returns to it. */
  readonly dialled: string
  /** Time left until the caller's deadline when the call arrived, ms. Infinity on streams without one. */
  readonly timeoutMs: number
  /** Aborted when the caller disconnects or its deadline passes. */
  readonly signal: AbortSignal
}

/** One end of a bidirectional stream of messages, ordered, at most once. */
export interface MessageStream<Out, In> {
  /**
   * Queues one message. False when too much is buffered: wait for `drain` before sending more bulk data. `whenSent` is
   * called at most once, when the stream no longer needs the bytes in the message.
   */
  send(message: Out, whenSent?: () => void): boolean
  /** Half-close: no more `send`; the peer sees `end`. */
  end(): void
  /** Drops the stream now; the peer sees `close` with an error. `close` is still delivered here. */
  destroy(reason: string): void
  /** Must be called exactly once, in the turn in which the stream was received or opened. */
  handle(handlers: StreamHandlers<In>): void
  /** Stop and continue delivery of `message` (back-pressure reaches the sender). */
  pause(): void
  resume(): void
}

export interface StreamHandlers<In> {
  /** True when `message` keeps none of the bytes in a message: they may be freed when it returns. */
  readonly borrows?: boolean
  message(message: In): void
  /** Called when the buffer has space again after a `send` that returned false. */
  drain?(): void
  /** The peer half-closed. */
  end?(): void
  /** Last event, exactly once: undefined after an orderly end of both sides. */
  close(error: NetworkError | undefined): void
}

interface Authenticating {
  /**
   * Rejects with WeirError when the caller may make no such call. A listener uses it to read nothing from strangers and
   * to time out their connections; `run` does not rely on that.
   */
  readonly authenticate?: (caller: Caller) => Promise<unknown>
}

export type Handler = Authenticating &
  (
    | {
        readonly kind: 'unary'
        readonly method: Method<never, never>
        readonly run: (request: never, caller: Caller) => Promise<unknown>
      }
    | {
        readonly kind: 'stream'
        readonly method: Method<never, never>
        readonly run: (stream: MessageStream<never, never>, caller: Caller) => void
      }
  )

/** Typed constructors for Handler. `run` may reject with WeirError: the caller gets that code. */
export function unary<Req, Res>(
  method: Method<Req, Res>,
  run: (request: Req, caller: Caller) => Promise<Res>
): Handler {
  return { kind: 'unary', method: method as unknown as Method<never, never>, run }
}
export function stream<Req, Res>(
  method: Method<Req, Res>,
  run: (stream: MessageStream<Res, Req>, caller: Caller) => void
): Handler {
  return { kind: 'stream', method: method as unknown as Method<never, never>, run }
}

export interface Listener {
  /** The bound host:port (the port chosen when 0 was asked for). */
  readonly address: string
  /** Sets the status in the standard health service, which is serving at first. */
  setServing(serving: boolean): void
  /** Accepts no new call; resolves when running calls ended, or were cut after `graceMs`. */
  close(graceMs: number): Promise<void>
}

export interface Network {
  /** Serves `handlers` on host:port. Rejects with NetworkError (code EADDRINUSE …). */
  listen(address: string, handlers: readonly Handler[]): Promise<Listener>
  /** Never fails: a peer connects on first use and reconnects when needed. */
  dial(address: string): Peer
}

export interface Peer {
  readonly address: string
  /**
   * Rejects with WeirError when the server refused (its code), else with NetworkError: UNAVAILABLE (not connected,
   * connection lost: outcome unknown) or TIMEOUT after `timeoutMs` (required, > 0). `forwarded`: the call is made for
   * somebody else.
   */
  call<Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller): Promise<Res>
  open<Req, Res>(method: Method<Req, Res>): MessageStream<Req, Res>
  /** Ends the connection; open calls fail with UNAVAILABLE. */
  close(): void
}

export class NetworkError extends Error {
  readonly code: 'UNAVAILABLE' | 'TIMEOUT' | 'EADDRINUSE' | 'EACCES' | 'INVALID_ADDRESS' | 'OVERSIZE' | 'CANCELLED'
  constructor(code: NetworkError['code'], message: string, cause?: unknown) {
    super(message, { cause })
    this.name = 'NetworkError'
    this.code = code
  }
}

/** Who asks the HTTP endpoint. */
export interface HttpClient {
  /** See `Caller`. */
  readonly certificate: string | undefined
  readonly authorization: string | undefined
  readonly peer: string
}

// ---- TCP connections --------------------------------------------------------------------------------------

/** Raw TCP, for the Kafka protocol. */
export interface Tcp {
  /**
   * Serves host:port; port 0 = any free one. Rejects with NetworkError (code EADDRINUSE …). `tlsMode`: of the
   * connections, when it differs from that of the whole node.
   */
  listen(
    address: string,
    accept: (connection: Connection) => ConnectionHandlers,
    tlsMode?: TlsMode
  ): Promise<TcpListener>
}

/** No TLS; TLS; or TLS with a certificate of the client. */
export type TlsMode = 'plain' | 'tls' | 'mtls'

export interface TcpListener {
  /** The bound host:port. */
  readonly address: string
  /** Stops listening and closes all connections; resolves when the port is free. */
  close(): Promise<void>
}

export interface Connection {
  readonly principal: Principal
  /** Whether the client has shown a certificate of a trusted authority that names a user. */
  readonly hasClientCertificate?: boolean
  /** Remote address without port. */
  readonly peer: string
  /** The address of this machine that the client reached, without port. */
  readonly dialled: string
  /**
   * Sends `parts` in order, without copying: they must not change until `whenSent` is called. A broken connection never
   * calls it. False when too much is buffered: wait for `drain` before sending more.
   */
  write(parts: readonly Uint8Array[], whenSent?: () => void): boolean
  /** Stop and continue `data` (back-pressure reaches the peer). */
  pause(): void
  resume(): void
  /** Closes the connection once everything written is sent. */
  end(): void
  /** Closes the connection now; `close` is still called. */
  destroy(): void
}

export interface ConnectionHandlers {
  /** The handler owns the bytes. */
  data(bytes: Uint8Array): void
  drain(): void
  /** Last event, exactly once. */
  close(): void
}

// ---- log lines and figures ------------------------------------------------------------------------------

export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>

/** Use constant texts, and fields for values. Do not log per record. */
export interface Logger {
  debug(text: string, fields?: LogFields): void
  info(text: string, fields?: LogFields): void
  warn(text: string, fields?: LogFields): void
  error(text: string, fields?: LogFields): void
  /** A logger that adds `fields` to each line. */
  with(fields: LogFields): Logger
}

/** Metrics are listed in src/observe/metrics-table.ts; an unknown name fails an assertion. */
export interface Metrics {
  count(name: string, by?: number): void
  /** `labels`: one for each label of the metric. The value undefined removes such a gauge. */
  gauge(name: string, value: number | undefined, labels?: Readonly<Record<string, string>>): void
  /** One observation of a histogram, in the unit its name ends with. */
  observe(name: string, value: number): void
}

/** Everything that `startController` and `startBroker` need from outside. */
export interface Ports {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly openKeyValueStore: OpenKeyValueStore
  readonly network: Network
  readonly tcp: Tcp
  readonly logger: Logger
  readonly metrics: Metrics
  /**
   * Ends this node at once after an error that it must not survive, such as a failed write of Raft state or a violated
   * invariant. In production the process exits with code 70; in tests and the simulator the node stops as by kill -9.
   */
  readonly die: (reason: string, cause?: unknown) => void
  /**
   * Reports a bug whose effect was contained: see src/error-boundary.ts. In production it is logged and counted; in
   * tests and the simulator it fails the run.
   */
  readonly onInternalError: (error: unknown, place: LogFields) => void
}
