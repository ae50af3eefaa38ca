// Connects the SDK's consumer to the cluster from inside a broker, with the identity of a subscriber.

import { noop } from '../../../../src/lib/base/async.ts'
import { delegatedMethod, type DelegatedUser } from '../../../../src/lib/base/delegation.ts'
import { ClusterClient } from '../../../../src/client/cluster/cluster-client.ts'
import type { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../../../../src/lib/metadata/image.ts'
import type { Clock, MessageStream, Method, Network, Peer, Random } from '../../../../src/lib/ports.ts'
import type { FetchStreamResponse, GetMetadataRequest, GetMetadataResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { topicMetadata } from '../../../../src/lib/rpc/topic-metadata.ts'

const TIMEOUT_MS = 30_000

export interface SubscriberClientDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly random: Random
  /** Returns the connection to a broker that all subscriptions share. */
  peerAt(address: string): Peer
  image(): MetadataImage
}

export class SubscriberClient extends ClusterClient {
  readonly #deps: SubscriberClientDependencies
  #refreshedOffset = -1
  #refreshed = Promise.resolve()

  /** Without a `user`, the calls are not delegated. */
  constructor(deps: SubscriberClientDependencies, boundary: ErrorBoundary, user: DelegatedUser | undefined) {
    const network = new SubscriberNetwork(deps, boundary, user)
    const ownAddress = deps.image().brokers.get(deps.brokerId)?.address ?? ''
    super({ clock: deps.clock, random: deps.random, timers: boundary, network }, [ownAddress], TIMEOUT_MS)
    this.#deps = deps
    this.lifetime.onEnd(() => boundary.soon(() => network.closeStreams()))
  }

  /** An idle consumer refreshes every second, which is skipped while this broker's metadata is unchanged. */
  override refresh(): Promise<void> {
    const { offset } = this.#deps.image()
    if (offset === this.#refreshedOffset) return this.#refreshed
    this.#refreshedOffset = offset
    // A refresh that is still in progress has read older metadata, so this one must not join it.
    this.#refreshed = this.#refreshed.catch(noop).then(() => super.refresh())
    return this.#refreshed
  }

  /** This broker always stays the first choice for requests that any broker can serve. */
  override markSuspect(): void {}
}

class SubscriberNetwork implements Network {
  readonly #deps: SubscriberClientDependencies
  readonly #boundary: ErrorBoundary
  readonly #user: DelegatedUser | undefined
  readonly #streams = new Set<Pick<MessageStream<never, never>, 'destroy'>>()
  readonly #described = new WeakSet<TopicImage>()
  #describedBrokers: MetadataImage['brokers'] | undefined

  constructor(deps: SubscriberClientDependencies, boundary: ErrorBoundary, user: DelegatedUser | undefined) {
    this.#deps = deps
    this.#boundary = boundary
    this.#user = user
  }

  listen(): Promise<never> {
    return Promise.reject(new Error('a subscriber does not listen'))
  }

  dial(address: string): Peer {
    return {
      address,
      call: <Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number) =>
        method.path === methods.data.getMetadata.path
          ? Promise.resolve(this.#describe(request as GetMetadataRequest) as Res)
          : this.#deps.peerAt(address).call(this.#asUser(method), request, timeoutMs),
      open: (method) => {
        const stream = this.#deps.peerAt(address).open(this.#asUser(method))
        return this.#track(stream, method.path === methods.data.fetchStream.path)
      },
      close: noop
    }
  }

  closeStreams(): void {
    for (const stream of this.#streams) stream.destroy('the subscription has ended')
  }

  #asUser<Req, Res>(method: Method<Req, Res>): Method<Req, Res> {
    return this.#user === undefined ? method : delegatedMethod(method, this.#user)
  }

  /**
   * Responds from this broker's metadata, and omits unchanged topics, which may have thousands of partitions.
   * The subscription itself checks that its topics exist and may be read.
   */
  #describe({ topics: names }: GetMetadataRequest): GetMetadataResponse {
    const image = this.#deps.image()
    const topics = names.flatMap((name) => topicByName(image, name) ?? [])
    const changed = topics.filter((topic) => image.brokers !== this.#describedBrokers || !this.#described.has(topic))
    this.#describedBrokers = image.brokers
    for (const topic of changed) this.#described.add(topic)
    const isOwn = ({ id }: { readonly id: number }) => Number(id === this.#deps.brokerId)
    return {
      clusterId: image.clusterId,
      clusterUuid: image.clusterUuid,
      metadataOffset: image.offset,
      controllerId: -1,
      brokers: [...image.brokers.values()].sort((a, b) => isOwn(b) - isOwn(a)),
      topics: changed.map((topic) => topicMetadata(topic, false))
    }
  }

  /** Runs the stream's handlers inside the boundary, because an error in a client's handler would end the process. */
  #track<Out, In>(stream: MessageStream<Out, In>, isFetch: boolean): MessageStream<Out, In> {
    const boundary = this.#boundary
    this.#streams.add(stream)
    return {
      send: (message, whenSent) => stream.send(message, whenSent),
      end: () => stream.end(),
      destroy: (reason) => stream.destroy(reason),
      pause: () => stream.pause(),
      resume: () => stream.resume(),
      handle: (handlers) => {
        stream.handle({
          borrows: isFetch,
          message: boundary.guard((message: In) =>
            handlers.message(isFetch ? (withOwnBatches(message as FetchStreamResponse) as In) : message)
          ),
          drain: boundary.guard(() => handlers.drain?.()),
          end: boundary.guard(() => handlers.end?.()),
          close: boundary.guard((error) => {
            this.#streams.delete(stream)
            handlers.close(error)
          })
        })
      }
    }
  }
}

/** Gives each partition's batches a buffer of their own, which the subscription frees once it has delivered them. */
function withOwnBatches({ partitions }: FetchStreamResponse): FetchStreamResponse {
  return { partitions: partitions.map((result) => ({ ...result, batches: Buffer.from(result.batches) })) }
}
