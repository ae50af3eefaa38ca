// The interfaces through which the servers and the SDK access time, randomness, disk, network, logging and metrics.
//
// There are production implementations (src/lib/os, src/lib/rpc), in-memory implementations for tests (src/testing), and
// deterministic implementations for the simulator (test/tools/sim). The same code runs on all of them.

import { shareClass } from './base/shared-class.ts'
import type { Fault } from './base/error-code.ts'
import type { ResponsePart } from './base/file-range.ts'
import type { Principal } from './base/principal.ts'
import type { ClientMemory } from './base/memory/client-memory.ts'
import type { MemoryBudget } from './base/memory/memory-budget.ts'
import type { EventLoop } from './base/scheduler.ts'
import type { OpenSchemaParser } from './schema/parser/port.ts'

// ---- time and randomness --------------------------------------------------------------------------------

export interface Clock {
  /**
   * Returns fractional milliseconds since an arbitrary origin. The value never decreases. Always use this clock for
   * timeouts and other time-based decisions.
   */
  monotonicMs(): number
  /**
   * Returns whole milliseconds since the Unix epoch. The value may jump in either direction, so use it only for
   * timestamps. On a node, it is the cluster's time (see src/lib/time/cluster-clock.ts).
   */
  wallMs(): number
}

/** The clock of a broker or controller. */
export interface NodeClock extends Clock {
  /**
   * Returns `wallMs()`, or undefined while that may be one machine's wrong time, as after a node's start. Whatever
   * deletes, expires or starts something at a stored time must wait for this value.
   */
  agreedMs(): number | undefined
  /** True if no time is agreed only because machines stay down. Queues then start, but still nothing expires. */
  isUnopposed?(): boolean
  /** Returns the time on this machine's own clock, which may be years off. */
  machineMs(): number
  /** The same for all processes that read one machine's clock. */
  readonly machineId?: number
}

export interface Timer {
  readonly id: unknown
  /** Lets the process exit while the timer is pending. */
  unref?(): void
}

export interface Timers extends EventLoop {
  /** Calls `fire` once, after at least `delayMs` (>= 0). `fire` must not throw. */
  after(delayMs: number, fire: () => void): Timer
  /** Guarantees that the callback will not run. Has no effect on a timer that has already fired or been canceled. */
  cancel(timer: Timer): void
}

export interface Random {
  /** Returns a uniformly distributed integer in [0, 2^32). */
  uint32(): number
  /** Returns a uniformly distributed integer in [0, bound), where 1 <= bound <= 2^32. */
  below(bound: number): number
  /** Returns 16 random bytes as 32 lowercase hex digits. Used for topic, incarnation and directory ids. */
  id(): string
  /** Returns an independent generator whose sequence depends only on the seed and `name`. */
  fork(name: string): Random
}

// ---- disk -----------------------------------------------------------------------------------------------

/**
 * File system access. Every method may fail with a `DiskError` whose `code` is the errno name, such as ENOENT, EIO or
 * ENOSPC. A failed write, sync or truncate leaves the file in an unknown state and must never be retried on the same
 * handle.
 */
/** The ways in which a file system restricts names. */
export interface NamingRules {
  /** True if names that differ only in case refer to the same file. */
  readonly ignoresCase: boolean
  /** True if names such as `aux` and `con.txt` refer to devices, as on Windows. */
  readonly reservesDeviceNames: boolean
}

export interface Disk {
  /** True if `openNow` and `readNow` may have to wait for a device. */
  readonly mayBlock?: boolean | undefined
  /**
   * Opens a file for reading and writing. With `create`, a missing file is created. Its directory entry is durable only
   * after `syncDir`.
   */
  open(path: string, options: { readonly create: boolean }): Promise<DiskFile>
  /**
   * Creates and opens a new file synchronously (tens of microseconds), so that a segment can be rolled between two
   * appends. Throws DiskError EEXIST if the file exists.
   */
  createNow(path: string): DiskFile
  /** Opens an existing file synchronously, for an append or a small read on a file that was closed while idle. */
  openNow(path: string): DiskFile
  /**
   * Creates a file for direct I/O, or resolves with undefined if the file system does not support that. The file may
   * start with a block of zeros. Its directory entry is durable only after `syncDir`.
   */
  createDirect?(path: string): Promise<WriteThroughFile | undefined>
  /** Returns the names in `dir`, sorted by code unit, excluding `.` and `..`. */
  list(dir: string, hints?: ListHints): Promise<readonly string[]>
  exists(path: string): Promise<boolean>
  /** Returns the rules of the directory that contains `path`, an existing file whose name has a lowercase letter. */
  namingRules(path: string): Promise<NamingRules>
  /**
   * Returns an identifier of the file or directory at `path`, or undefined if the path does not exist. The identifier
   * does not depend on the content. If the file is replaced, the new file has a different identifier, at least while
   * the original file is still open.
   */
  identityOf(path: string): Promise<string | undefined>
  /**
   * Returns a file's modification time in ms since the Unix epoch. Implementations that do not track modification times
   * omit this method and `setModifiedMs`.
   */
  modifiedMs?(path: string): Promise<number>
  setModifiedMs?(path: string, ms: number): Promise<void>
  /** Creates `dir` and its missing parents. `isPrivate` limits `dir` to its owner and group, even if it exists. */
  makeDir(dir: string, options?: { readonly isPrivate: boolean }): Promise<void>
  rename(from: string, to: string): Promise<void>
  /** Creates the hard link `to`, which is durable after `syncDir`. Omitted by implementations without hard links. */
  link?(from: string, to: string): Promise<void>
  /** Removes a file, or a directory recursively. Succeeds if the path does not exist. */
  remove(path: string): Promise<void>
  /** Makes the entries of `dir` (creations, renames, removals) durable. */
  syncDir(dir: string): Promise<void>
  /** Returns the size and free space of the volume that contains `dir`. */
  space(dir: string): Promise<DiskSpace>
  /** Returns the maximum number of files and sockets that this process may have open, or Infinity if unknown. */
  openFilesMax(): number
  /** Acquires an exclusive lock on `path`, or rejects with EBUSY. The lock is held until `release` or process exit. */
  lock(path: string): Promise<DiskLock>
}

export interface ListHints {
  /** True if the directory was just read. Listing it at once is then cheaper than a call to the thread pool. */
  readonly isCached: boolean
}

/** The size of a volume. `usableBytes` is the free space available to this process. Both are 0 if they are unknown. */
export interface DiskSpace {
  readonly totalBytes: number
  readonly usableBytes: number
}

/** A file whose writes are durable when they complete. */
export interface WriteThroughFile {
  /**
   * The address and length of `bytes`, and `position`, must be multiples of 4 KiB (see `alignedBuffer`). The caller
   * must not modify `bytes` or close the file until the promise settles.
   */
  write(bytes: Uint8Array, position: number): Promise<void>
  close(): Promise<void>
}

export interface DiskLock {
  release(): Promise<void>
}

export interface DiskFile {
  /** Returns the file's length in bytes, as tracked through the writes and truncations on this handle. */
  size(): number
  /**
   * Fills the buffer `into` with data from the file, starting at `position`. Resolves with the number of bytes read,
   * which is less than the length of `into` only at the end of the file. The caller must not use `into` until the
   * promise settles.
   */
  read(into: Uint8Array, position: number): Promise<number>
  /** The synchronous version of `read`, for small reads from the page cache (a few microseconds). */
  readNow(into: Uint8Array, position: number): number
  /** Returns false if reading these bytes, or writing to a part of their pages, is likely to wait for the device. */
  isCached?(from: number, to: number): boolean
  /**
   * Synchronously writes `parts` to the page cache, in order, starting at `position`. The data is not durable until
   * `sync` completes. The caller may reuse the buffers on return. Throws DiskError if the write is incomplete.
   */
  writeNow(parts: readonly Uint8Array[], position: number): void
  /** Resolves when the file's length and all bytes written before the call are durable (fdatasync). */
  sync(): Promise<void>
  /** Sockets share the pages that were sent from the file. Their content may change, unless `keepsSentBytes` is set. */
  truncate(size: number, keepsSentBytes?: boolean): Promise<void>
  /** Prepares for zero-copy reads until `close`. Returns undefined if they are impossible or `sizeBytes` is small. */
  watchPages?(sizeBytes: number): FilePages | undefined
  /** After `watchPages`, returns the reason if zero-copy reads are impossible. */
  zeroCopyObstacle?(): string | undefined
  close(): Promise<void>
}

/** The state of an open file in the page cache. No method waits for the disk. */
export interface FilePages {
  /** Identifies the file to a `Connection` of the same platform. */
  readonly handle: unknown
  /** True if the file system is known to support zero-copy reads. */
  readonly canSend: boolean
  isCached(from: number, to: number): boolean
  /** Returns a counter that changes when the file may have been read or written through another handle. */
  outsideAccesses(): number
}

/** An I/O error. Thrown only by Disk, DiskFile and KeyValueStore. */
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

/** Returns true if `error` means that the volume is full, or that the user's disk quota is exhausted. */
export function isOutOfSpace(error: unknown): error is DiskError & { readonly code: 'ENOSPC' | 'EDQUOT' } {
  return error instanceof DiskError && (error.code === 'ENOSPC' || error.code === 'EDQUOT')
}

// ---- object store ---------------------------------------------------------------------------------------

/**
 * The objects under one URL. An object appears whole or not at all. Every call may hang, or fail with an
 * `ObjectStoreError`, and a failed or aborted change may still take effect later. Use it through src/lib/archive/bucket.ts.
 * A call reports with `onProgress` that bytes have moved, which postpones its timeout.
 */
export interface ObjectStore {
  /** Durably stores the concatenation of `parts`. It keeps no reference to them after it has returned. */
  put(
    key: string,
    parts: readonly Uint8Array[],
    signal: AbortSignal,
    onProgress?: () => void
  ): Promise<StoredObject | void>
  /** The caller owns the result, which may be short or corrupt. */
  get(key: string, range: ObjectRange | undefined, signal: AbortSignal, onProgress?: () => void): Promise<Uint8Array>
  list(request: ObjectListRequest, signal: AbortSignal, onProgress?: () => void): Promise<ObjectPage>
  /** Deletes up to 1,000 objects. Missing objects are ignored. */
  delete(keys: readonly string[], signal: AbortSignal, onProgress?: () => void): Promise<void>
  close(): void
}

export interface StoredObject {
  /** True if the store keeps the object's content after it is deleted. */
  readonly isVersioned: boolean
}

export interface ObjectRange {
  readonly position: number
  readonly length: number
}

export interface ObjectListRequest {
  /** Empty, or ends with a slash. */
  readonly prefix: string
  /** Lists one level only. A deeper key appears as its prefix up to and including the next slash. */
  readonly isShallow: boolean
  readonly token: string | undefined
}

/** Keys have no order, neither within a page nor between pages. Only the last page has no `nextToken`. */
export interface ObjectPage {
  readonly keys: readonly string[]
  /** The bytes of each object, in the order of `keys`. A shallow listing needs none. */
  readonly sizes?: readonly number[]
  readonly nextToken: string | undefined
}

export interface ObjectStoreLocation {
  /** See src/lib/base/bucket-url.ts. */
  readonly url: string
  /** Empty for the AWS default, like `region`. */
  readonly endpoint: string
  readonly region: string
  /** The server-side encryption of uploads. Absent or empty for the bucket's default, like `kmsKeyId`. */
  readonly encryption?: string | undefined
  readonly kmsKeyId?: string | undefined
}

export type ObjectFaultCode = 'missing' | 'corrupt' | 'denied' | 'no-bucket' | 'timeout' | 'unavailable'

/** Its message never contains a credential. */
export class ObjectStoreError extends Error {
  readonly code: ObjectFaultCode
  /** Refines the code `corrupt`. With `newer-format`, the object is intact, but this release cannot decode it. */
  readonly subcode: 'newer-format' | undefined
  constructor(code: ObjectFaultCode, message: string, subcode?: 'newer-format') {
    super(message)
    this.name = 'ObjectStoreError'
    this.code = code
    this.subcode = subcode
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

/**
 * A store whose keys are ordered by unsigned byte comparison. Methods reject with `DiskError`. A write that failed may
 * still have been applied.
 */
export interface KeyValueStore {
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** Writes the batch atomically. With 'sync', the batch is durable when the promise resolves. */
  write(batch: readonly KvOp[], durability: 'sync' | 'lazy'): Promise<void>
  /** Returns up to `limit` entries with from <= key < to, in ascending order. */
  range(from: Uint8Array, to: Uint8Array, limit: number): Promise<readonly KvEntry[]>
  /**
   * Removes the deleted values with from <= key <= to from the store's files, if it has any. Every key in that range
   * must have been deleted.
   */
  erase?(from: Uint8Array, to: Uint8Array): Promise<void>
  /**
   * Returns the path of a store file that was removed or replaced by another process, if any. The store also replaces
   * files itself, so a file is considered lost only if its path is returned by two consecutive calls.
   */
  lostFile(): Promise<string | undefined>
  close(): Promise<void>
}

/** Opens the store in the directory `path`, creating it if necessary. */
export type OpenKeyValueStore = (path: string) => Promise<KeyValueStore>

// ---- network --------------------------------------------------------------------------------------------

/** The node for which a call is meant. A field that is absent or empty matches every node. */
export interface Recipient {
  readonly clusterId?: string | undefined
  /** Distinguishes clusters with the same id. */
  readonly clusterUuid?: string | undefined
  /** A node such as `broker-3`, or a kind of node: `broker` or `controller`. */
  readonly node?: string | undefined
}

/** A node's own identity. `clusterUuid` is undefined until the node has loaded its metadata. */
export interface NodeIdentity extends Recipient {
  readonly clusterId: string
  readonly node: string
}

/** An RPC method with its codec. The codec is exposed so that the simulator can transport encoded bytes. */
export interface Method<Req, Res> {
  /** The gRPC path, such as `/weir.v1.Service/Name`. */
  readonly path: string
  readonly kind: 'unary' | 'stream'
  /** Replaces the client's `authorization` header. See src/lib/base/delegation.ts. */
  readonly authorization?: string
  /** Any other node rejects the call with UNAVAILABLE, and the peer reconnects. See src/lib/rpc/recipient.ts. */
  readonly recipient?: Recipient
  encodeRequest(request: Req): Uint8Array
  /** Throws RangeError if the bytes are malformed or contain an int64 outside ±(2^53−1). */
  decodeRequest(bytes: Uint8Array): Req
  encodeResponse(response: Res): Uint8Array
  decodeResponse(bytes: Uint8Array): Res
  /**
   * Incremental versions of the codec, which servers use to avoid blocking the event loop. Each returns undefined if
   * the message is small enough to process at once.
   */
  readonly inSteps?: {
    decodeRequest(bytes: Uint8Array): Steps<Req> | undefined
    encodeResponse(response: Res, hasLargeItems: boolean): Steps<Uint8Array> | undefined
    /** An untrusted response has the limits of a request. */
    decodeResponse(bytes: Uint8Array, isUntrusted?: boolean): Steps<Res> | undefined
  }
}

/** An incremental computation. Each call to `next` takes a few milliseconds. */
export type Steps<T> = Iterator<void, T>

/** Identifies the original principal of a forwarded call, and the broker that forwarded it. */
export interface ForwardedCaller {
  readonly principal: Principal
  readonly brokerId: number
  /** The epoch of the broker's current registration. Controllers reject any other epoch. */
  readonly brokerEpoch: number
  /** Set unless the client sent this very request over gRPC. */
  readonly via?: 'kafka' | 'auto-creation' | undefined
}

/** Information about the caller of an RPC handler. */
export interface Caller {
  /** The principal that sent the request on this connection. */
  readonly principal: Principal
  /**
   * Set if the sender claims to forward the call for another principal. The transport does not verify this claim, so a
   * controller must verify it before use. Brokers do not trust the claim, and never forward such a call a second time.
   */
  readonly forwarded?: ForwardedCaller | undefined
  /**
   * The name of the calling cluster node, such as `broker-3`, or empty if the caller is not a node. Undefined if
   * certificates are not required, in which case nodes cannot be distinguished from clients.
   */
  readonly node?: string | undefined
  /**
   * The user name in the caller's certificate. Undefined if the certificate is absent, is not from a trusted CA, or
   * contains no user name.
   */
  readonly certificate?: string | undefined
  /** The raw value of the `authorization` header. */
  readonly authorization?: string | undefined
  /** The remote address, used for logging and connection limits. */
  readonly peer: string
  /** The host:port that the client connected to. With `advertised: auto`, this address is advertised to the client. */
  readonly dialled: string
  /**
   * The time that remained until the caller's deadline when the call arrived. Infinity for a stream without a deadline.
   */
  readonly timeoutMs: number
  /** Aborted when the caller disconnects or its deadline passes. */
  readonly signal: AbortSignal
  /** The connection's share of the memory budget. Undefined if no budget applies to the call. */
  readonly memory?: ClientMemory | undefined
}

/** One end of a bidirectional message stream. Messages are delivered in order and at most once. */
export interface MessageStream<Out, In> {
  /**
   * Queues a message. Returns false if the buffer is full, in which case the caller should wait for `drain` before
   * sending more bulk data. `whenSent` is called at most once, when the stream no longer needs the message's buffers.
   */
  send(message: Out, whenSent?: () => void): boolean
  /** Half-closes the stream. `send` must not be called afterwards, and the peer receives `end`. */
  end(): void
  /**
   * Aborts the stream. The peer receives `close` with an error, and this end also receives `close`. With a string, the
   * queued messages are discarded. If a server passes a Fault, they are written first, and the call ends with the gRPC
   * status of the fault. The client's error then has the corresponding WeirError as its cause.
   */
  destroy(reason: string | Fault): void
  /**
   * Registers the handlers. Must be called exactly once, in the same tick in which the stream was accepted or opened.
   */
  handle(handlers: StreamHandlers<In>): void
  /** Suspends the delivery of messages until `resume` is called, which applies backpressure to the sender. */
  pause(): void
  resume(): void
}

export interface StreamHandlers<In> {
  /**
   * True if the `message` handler does not retain a message's buffers, so they can be freed when the handler returns.
   */
  readonly borrows?: boolean
  message(message: In): void
  /** Called when the buffer has space again after a `send` that returned false. */
  drain?(): void
  /** Called when the peer has half-closed the stream. */
  end?(): void
  /** Called exactly once, as the last event. `error` is undefined if both sides ended the stream normally. */
  close(error: NetworkError | undefined): void
}

interface HandlerAuthentication {
  /**
   * Rejects with WeirError if the caller may not use the handler's RPC method. A listener calls `authenticate` before
   * it reads a request, and closes connections that do not authenticate in time. Calling `authenticate` is optional,
   * because `run` performs the same check.
   */
  readonly authenticate?: (caller: Caller) => Promise<unknown>
}

export type Handler = HandlerAuthentication &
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

/** Creates a type-checked unary Handler. If `run` rejects with WeirError, the caller receives that error code. */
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
  /** The bound host:port. If port 0 was requested, this contains the port that was assigned. */
  readonly address: string
  /** Sets the status reported by the standard gRPC health service. The initial status is SERVING. */
  setServing(serving: boolean): void
  /** Stops accepting calls. Resolves when the calls in progress have finished, or have been aborted after `graceMs`. */
  close(graceMs: number): Promise<void>
}

export interface Network {
  /**
   * Serves `handlers` on host:port. Rejects with a NetworkError such as EADDRINUSE. `memory` limits clients. Calls whose
   * recipient differs from `identity` are rejected.
   */
  listen(
    address: string,
    handlers: readonly Handler[],
    memory?: MemoryBudget,
    identity?: () => NodeIdentity
  ): Promise<Listener>
  /** Returns a client for `address`. Never fails, because the client connects on first use and reconnects as needed. */
  dial(address: string): Peer
}

export interface Peer {
  readonly address: string
  /**
   * Makes a unary call. Rejects with WeirError if the server returned an error. Rejects with the NetworkError
   * UNAVAILABLE if there is no connection. The same error is used if the connection is lost, in which case the outcome
   * is unknown. Rejects with the NetworkError TIMEOUT after `timeoutMs`, which must be positive. `forwarded` is set
   * when the call is made on behalf of another principal.
   */
  call<Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller): Promise<Res>
  open<Req, Res>(method: Method<Req, Res>): MessageStream<Req, Res>
  /** Closes the connection. Calls in progress fail with UNAVAILABLE. */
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
shareClass(NetworkError, 'NetworkError')

/** The credentials and address of a client of the HTTP endpoint. */
export interface HttpClient {
  /** The user name in the client's certificate. `Caller` describes the fields of this interface in more detail. */
  readonly certificate: string | undefined
  readonly authorization: string | undefined
  readonly peer: string
}

// ---- TCP connections --------------------------------------------------------------------------------------

/** Raw TCP, for the Kafka protocol. */
export interface Tcp {
  /**
   * Listens on host:port. Port 0 selects a free port. Rejects with a NetworkError such as EADDRINUSE. `tlsMode`
   * overrides the node's TLS settings for this listener, and `name` selects its own certificates, if it has any.
   */
  listen(
    address: string,
    accept: (connection: Connection) => ConnectionHandlers,
    tlsMode?: TlsMode,
    name?: string
  ): Promise<TcpListener>
  /** Starts to connect to host:port, without a timeout. Never throws, and calls no handler before it has returned. */
  connect(address: string, handlers: OutgoingHandlers, tls?: ClientTls): OutgoingConnection
}

/** Certificates and the key are in PEM format. An empty `ca` trusts the system's CAs, and an empty `cert` sends none. */
export interface ClientTls {
  readonly ca: string
  readonly cert: string
  readonly key: string
  readonly skipHostnameCheck: boolean
}

export interface OutgoingConnection {
  /** May be called only after the `open` event. */
  write(parts: readonly Uint8Array[]): void
  /** Closes the connection immediately, or abandons the attempt to connect. */
  destroy(): void
}

export interface OutgoingHandlers {
  open(): void
  /** Offers memory for the next read. If it is used, `data` receives a view of its start. */
  nextBuffer(): Uint8Array | undefined
  /** Other than in offered memory, `bytes` is valid only during the call. */
  data(bytes: Uint8Array): void
  /** Called if the connection fails or the peer closes it. It may also be called after `destroy`. */
  close(reason: string): void
}

/** Plaintext, TLS, or mutual TLS (the client must present a certificate). */
export type TlsMode = 'plain' | 'tls' | 'mtls'

export interface TcpListener {
  /** The bound host:port. */
  readonly address: string
  /** Stops listening and closes all connections. Resolves when the port has been released. */
  close(): Promise<void>
}

export interface Connection {
  readonly principal: Principal
  /** True if the client presented a certificate that is from a trusted CA and contains a user name. */
  readonly hasClientCertificate?: boolean
  /** The remote address, without the port. */
  readonly peer: string
  /** The local address that the client connected to, without the port. */
  readonly dialled: string
  /**
   * Sends `parts` in order without copying them, so they must not be modified until `whenSent` is called. `whenSent` is
   * never called if the connection breaks. Returns false if the buffer is full, in which case the caller should wait
   * for `drain`. `isLast` is a hint that no other write is about to follow, so there is nothing to gain by waiting.
   */
  write(parts: readonly ResponsePart[], whenSent?: () => void, isLast?: boolean): boolean
  /** The size from which a file range is cheaper to send than a copy. If undefined, `write` accepts no file ranges. */
  readonly fileRangeBytesMin?: number | undefined
  /** Sets the size of the socket's receive buffer. Returns false if that is not possible. */
  setReceiveBufferSize?(bytes: number): boolean
  /** Suspends `data` events until `resume` is called, which applies backpressure to the peer. */
  pause(): void
  resume(): void
  /** Closes the connection after all buffered data has been sent. */
  end(): void
  /** Closes the connection immediately. The `close` handler is still called. */
  destroy(): void
}

export interface ConnectionHandlers {
  /** Called with received data. `bytes` is valid only during the call. */
  data(bytes: Uint8Array): void
  drain(): void
  /** Called exactly once, as the last event. */
  close(): void
}

// ---- logging and metrics --------------------------------------------------------------------------------

export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>

/** A structured logger. Use a constant message and put values in fields. Do not log once per record. */
export interface Logger {
  debug(text: string, fields?: LogFields): void
  info(text: string, fields?: LogFields): void
  warn(text: string, fields?: LogFields): void
  error(text: string, fields?: LogFields): void
  /** Returns a child logger that adds `fields` to every line. */
  with(fields: LogFields): Logger
  /** Changes the minimum severity for this logger, its parents and all their children. */
  setLevel?(level: 'debug' | 'info' | 'warn' | 'error' | 'silent'): void
  /** Returns a child logger that `setLevel` can make more verbose, but never quieter than the initial level. */
  neverQuieter?(): Logger
}

export type MetricLabels = Readonly<Record<string, string>>

/** Receives the current values of the metrics in src/lib/observe/sampled-metrics-table.ts. */
export interface MetricSamples {
  /** Adds one series of a gauge or counter. `labels` must contain every label of the metric. */
  add(name: string, value: number, labels?: MetricLabels): void
  /** `counts` has the number of observations in each bucket, not cumulative, and then the number above the last. */
  addHistogram(name: string, counts: readonly number[], sum: number, labels: MetricLabels): void
}

/** Records the metrics defined in src/lib/observe/metrics-table.ts. An unknown name fails an assertion. */
export interface Metrics {
  count(name: string, by?: number): void
  /** Sets a gauge. `labels` must contain every label of the metric. An undefined value removes the labeled series. */
  gauge(name: string, value: number | undefined, labels?: Readonly<Record<string, string>>): void
  /** Adds an observation to a histogram. The unit is given by the suffix of the metric's name. */
  observe(name: string, value: number): void
  /** Calls `sample` for every scrape. A series that it does not add is absent from that scrape. */
  onScrape(sample: (samples: MetricSamples) => void): void
}

/** All external dependencies of `startController` and `startBroker`. */
export interface Ports {
  readonly clock: NodeClock
  readonly timers: Timers
  readonly random: Random
  readonly disk: Disk
  readonly openKeyValueStore: OpenKeyValueStore
  /** Performs no I/O. Without this port, every bucket is unavailable. */
  readonly openObjectStore?: (location: ObjectStoreLocation) => ObjectStore
  /** Without this port, the schema registry cannot parse schemas. */
  readonly openSchemaParser?: OpenSchemaParser
  readonly network: Network
  readonly tcp: Tcp
  readonly logger: Logger
  readonly metrics: Metrics
  /**
   * Terminates this node immediately after a fatal error, such as a failed write of Raft state or a violated invariant.
   * In production, the process exits with code 70. In tests and the simulator, the node stops as if by kill -9.
   */
  readonly die: (reason: string, cause?: unknown) => void
  /**
   * Reports an unexpected error that was caught by an error boundary (see src/lib/error-boundary.ts). In production, the
   * error is logged and counted. In tests and the simulator, it fails the run.
   */
  readonly onInternalError: (error: unknown, context: LogFields) => void
}
