// A schema registry on virtual time, with the real router, shard, codec, parser and authorizer, and a log in memory.

import { RegistryRouter } from '../../../../../broker/features/schema/registry-router.ts'
import { RegistryShard } from '../../../../../broker/features/schema/registry-shard.ts'
import { registryCodec } from '../../../../../broker/features/schema/schema-record-codec.ts'
import type { AuditedChange } from '../../../../../src/lib/access/audit.ts'
import { Authorizer } from '../../../../../src/lib/access/authorizer.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ok, valueOf, type Result } from '../../../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { builtinRegistry } from '../../../../../src/client/schema/builtin-registry.ts'
import { SchemaRegistryError } from '../../../../../src/client/schema/registry-error.ts'
import type { SchemaDefinition, SchemaRegistry } from '../../../../../src/client/schema/registry-types.ts'
import { aclKey, type Acl, type Operation } from '../../../../../src/lib/metadata/acl.ts'
import { EMPTY_IMAGE, type MetadataImage, type TopicImage } from '../../../../../src/lib/metadata/image.ts'
import { SCHEMAS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import type { Method } from '../../../../../src/lib/ports.ts'
import { loadFormat } from '../../../../../src/lib/schema/load-format.ts'
import { InProcessParser } from '../../../../support/in-process-parser.ts'
import type { SchemaParser } from '../../../../../src/lib/schema/parser/port.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

export const TOPIC_ID = 'a'.repeat(32)
export const NO_TOPIC: MetadataImage = { ...EMPTY_IMAGE, offset: 1, featureLevel: 3 }
const ADMIN = { type: 'User', name: 'admin' }

export function imageWithTopic(leader = 1): MetadataImage {
  const topic = { id: TOPIC_ID, name: SCHEMAS_TOPIC, partitions: [{ leader }] } as unknown as TopicImage
  return {
    ...NO_TOPIC,
    topics: new Map([[TOPIC_ID, topic]]),
    topicIdByName: new Map([[SCHEMAS_TOPIC, TOPIC_ID]]),
    configs: { ...NO_TOPIC.configs, topics: new Map([[TOPIC_ID, new Map([['cleanup.policy', 'compact']])]]) }
  }
}

export class RegistryFixture {
  readonly time = new FakeTime()
  readonly parser: SchemaParser = new InProcessParser(loadFormat)
  readonly audited: AuditedChange[] = []
  readonly config = {
    'schema.registry.listen': 'localhost:0',
    'schema.registry.max.schema.bytes': 10_000,
    'schema.registry.max.bytes': 1_000_000,
    'schema.registry.max.versions': 10_000
  }
  image = imageWithTopic()
  /** The controller's metadata, or undefined if it does not respond. */
  controllerImage: MetadataImage | undefined = NO_TOPIC
  log: ReturnType<typeof registryCodec.encode>[] = []
  replicate = (): Promise<Result<undefined>> => Promise.resolve(ok(undefined))
  confirmLeadership = this.replicate
  onInternalError = (error: unknown): void => {
    throw error
  }
  #acls = new Map<string, Acl>()
  readonly access = new Authorizer({
    acls: () => this.#acls,
    hasMetadata: () => true,
    superUsers: new Set(['User:admin']),
    allowsIfNoAclFound: false,
    onDenied: noop,
    onChange: (_principal, change) => this.audited.push(change)
  })
  readonly #deps = {
    access: this.access,
    clock: this.time,
    timers: this.time,
    logger: new FakeLogger(),
    onInternalError: (error: unknown) => this.onInternalError(error),
    config: this.config,
    image: () => this.image,
    parser: () => this.parser
  }
  shard = this.#load()
  readonly router = new RegistryRouter({
    ...this.#deps,
    brokerId: 1,
    random: seededRandom(1),
    // Every other broker is frozen.
    brokerCalls: { call: () => new Promise(noop) },
    runtime: {
      findLoaded: () =>
        Promise.resolve(
          ok({
            call: <T>(use: (shard: RegistryShard) => T) => use(this.shard),
            callAsync: <T>(use: (shard: RegistryShard) => Promise<T>) => use(this.shard)
          })
        )
    },
    catchUp: () => {
      this.image = this.controllerImage ?? this.image
      return Promise.resolve(this.controllerImage !== undefined)
    },
    createTopic: () => {
      this.image = imageWithTopic()
      return Promise.resolve()
    }
  })
  readonly admin = this.clientOf(ADMIN)

  call<Req, Res>(method: Method<Req, Res>, request: Req, principal: Principal = ADMIN): Promise<Res> {
    const { signal } = new AbortController()
    return this.router.call(method, request, { principal, forwarded: undefined, signal, timeoutMs: 5_000 })
  }

  clientOf(principal: Principal): SchemaRegistry {
    return builtinRegistry((method, request) => this.call(method, request, principal))
  }

  /** Adds a permission to the user `alice`, and returns her client. */
  grant(operation: Operation, resourceName: string, resourceType: Acl['resourceType'] = 'SUBJECT'): SchemaRegistry {
    const acl: Acl = {
      resourceType,
      resourceName,
      operation,
      patternType: 'LITERAL',
      principal: 'User:alice',
      host: '*',
      permission: 'ALLOW'
    }
    this.#acls = new Map([...this.#acls, [aclKey(acl), acl]])
    return this.clientOf({ type: 'User', name: 'alice' })
  }

  /** Compacts the log before `end`, including its tombstones, and loads a new shard. */
  failOver(end = this.log.length): void {
    const keys = this.log.map(({ key }) => Buffer.from(key).toString('hex'))
    this.log = this.log.filter(({ value }, at) => at >= end || (value !== null && keys.lastIndexOf(keys[at]!) === at))
    this.shard.stop()
    this.shard = this.#load()
  }

  #load(): RegistryShard {
    const shard: RegistryShard = new RegistryShard(
      {
        awaitReplication: () => this.replicate(),
        readBarrier: () => this.replicate().then((result) => (result.ok ? this.confirmLeadership() : result)),
        write: (records) => {
          for (const one of records) shard.replay(one, this.log.push(registryCodec.encode(one)) - 1)
          return { isAppended: true, replication: this.replicate() }
        }
      },
      this.#deps
    )
    for (const [at, { key, value }] of this.log.entries()) shard.replay(valueOf(registryCodec.decode(key, value))!, at)
    shard.start()
    return shard
  }
}

/** Returns an Avro record. A field is `name:type`, and has a default if it ends with `?`. */
export function record(name: string, ...specs: readonly string[]): SchemaDefinition {
  const fields = specs.map((spec) => {
    const [field, type] = spec.replace('?', '').split(':')
    return { name: field, type, ...(spec.endsWith('?') && { default: type === 'string' ? '' : 0 }) }
  })
  return { schema: JSON.stringify({ type: 'record', name, fields }) }
}

/** Returns a record with a field of the type `target`, which is version 1 of the subject of that name. */
export function referrer(name: string, target: string): SchemaDefinition {
  return { ...record(name, `x:${target}`), references: [{ name: target, subject: target, version: 1 }] }
}

/** Resolves with the code and the message of the request's error, or with "ok". */
export async function outcome(request: Promise<unknown>): Promise<string> {
  try {
    await request
    return 'ok'
  } catch (error) {
    if (!(error instanceof SchemaRegistryError)) throw error
    return `${error.errorCode} ${error.message}`
  }
}
