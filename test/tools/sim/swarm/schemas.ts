// Registers, reads and deletes schemas during a swarm simulation. Each request goes to a broker of the workload's choice,
// so that a deposed coordinator keeps getting requests.

import { supports } from '../../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { builtinRegistry } from '../../../../src/client/schema/builtin-registry.ts'
import { SchemaRegistryError } from '../../../../src/client/schema/registry-error.ts'
import type { SchemaDefinition, SchemaRegistry, SchemaVersion } from '../../../../src/client/schema/registry-types.ts'
import { SCHEMAS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import { dialNode, nodeName } from '../../../../src/lib/rpc/recipient.ts'
import { SchemaHistory } from '../checkers/schema-history.ts'
import type { SimNode } from '../sim-node.ts'
import { CommitTimes } from './bucket/commit-times.ts'
import type { CheckedPoint } from './bucket/point-observer.ts'
import type { Operator } from './operator.ts'
import { pick } from './swarm-plan.ts'
import type { Swarm } from './swarm.ts'

const UNREADABLE = 's-unreadable'
const UNWRITABLE = 's-unwritable'
const SHARED_SUBJECTS = ['s-a', 's-a', 's-b']
const TIMEOUT_MS = 1_000
const SERVED_WITHIN_MS = 15_000
const FREQUENT_COMPACTION = { 'segment.ms': '2000', 'min.cleanable.dirty.ratio': '0.01', 'delete.retention.ms': '500' }

interface Field {
  readonly name: string
  readonly type: readonly ['null', string]
}

export class SchemaWorkload {
  readonly #swarm: Swarm
  readonly #history: SchemaHistory
  readonly #clients = new Map<string, SchemaRegistry>()
  readonly #commits: CommitTimes

  constructor(swarm: Swarm) {
    const { world } = swarm
    this.#swarm = swarm
    this.#history = new SchemaHistory({
      nowMs: () => world.nowMs,
      areCompatible,
      fail: (what) => world.fail('schemas', what)
    })
    this.#commits = new CommitTimes(swarm, SCHEMAS_TOPIC)
  }

  async run(operator: Operator): Promise<void> {
    const swarm = this.#swarm
    await swarm.world.until(() => supports(swarm.cluster.image!, 'schemaRegistry') || !swarm.isRunning, Infinity, 250)
    if (!swarm.isRunning) return
    // The ACLs precede the topic in the metadata log, so every coordinator has them.
    if (swarm.has('ACLs')) await addAcls(operator)
    await Promise.all([
      // With ACLs, only a super user may configure the topic.
      !swarm.has('ACLs') && this.#compactOften(operator),
      swarm.has('ACLs') && swarm.repeat('schema-denied', 3_000, (random) => this.#expectDenial(random)),
      swarm.repeat('schema-race', 700, (random, step) => this.#registerConcurrently(random, step)),
      swarm.repeat('schema-read', 700, (random) => this.#readEverywhere(random)),
      swarm.repeat('schema-delete', 3_000, (random) => this.#deleteShared(random)),
      swarm.repeat('schema-remove', 2_000, (random, step) => this.#removeWhileReferencing(random, step))
    ])
  }

  /** The faults must be healed. */
  async checkAtEnd(): Promise<void> {
    if (this.#history.versions.length === 0) return
    await this.#audit(this.#swarm, 'last', this.#swarm.world.nowMs)
    this.#swarm.used('schemas')
  }

  /** A restored registry must have what was acknowledged before the cut, and must not reuse the ids from after it. */
  async checkRestored(target: Swarm, point: CheckedPoint): Promise<void> {
    await this.#audit(target, 'restored', this.#commits.cutMs(point, 0))
    if (point.image.topicIdByName.has(SCHEMAS_TOPIC)) target.used('schemas')
  }

  /**
   * Isolates an idle coordinator permanently, right after the highest id was deleted. Under random faults, a pending write
   * blocks the stale reads of a deposed coordinator, and a new schema soon follows the deleted one.
   */
  async deposeCoordinator(): Promise<void> {
    const { cluster, note, world } = this.#swarm
    if ((cluster.image!.topics.get(this.#topicId ?? '')?.partitions[0]!.isr.length ?? 0) < 3) return
    const old = cluster.leaderOf(SCHEMAS_TOPIC)
    const stale = this.#clientOf(old)
    const current = this.#clientOf(cluster.brokers.find((node) => node !== old)!)
    await this.#register(stale, 's-highest', recordWith('highest', 'int'))
      .then((highest) => this.#remove(stale, highest))
      .catch(note)
    cluster.split([old.name], [...cluster.machines.keys()])
    await expectSuccess(this.#swarm, () => this.#register(current, 's-next', recordWith('next', 'int')))
    await world.sleep(1)
    await this.#list(stale, world.nowMs).catch(note)
  }

  get #topicId(): string | undefined {
    return this.#swarm.cluster.image?.topicIdByName.get(SCHEMAS_TOPIC)
  }

  async #audit(swarm: Swarm, name: string, asOfMs: number): Promise<void> {
    const registry = this.#clientOf(swarm.cluster.brokers[0]!)
    await expectSuccess(swarm, () => this.#list(registry, asOfMs))
    await expectSuccess(swarm, () => this.#register(registry, `s-${name}`, recordWith(name, 'int')))
  }

  async #compactOften(operator: Operator): Promise<void> {
    const swarm = this.#swarm
    await swarm.world.until(() => this.#topicId !== undefined || !swarm.isRunning, Infinity, 250)
    if (!swarm.isRunning) return
    await operator.retryUntilSuccess(() =>
      operator.admin.alterConfigs({ scope: 'topic', name: SCHEMAS_TOPIC }, { set: FREQUENT_COMPACTION })
    )
  }

  /** The schemas of one step are compatible with all earlier ones, and either equal or incompatible with each other. */
  async #registerConcurrently(random: Random, step: string): Promise<void> {
    await Promise.all(
      SHARED_SUBJECTS.map((subject) => {
        const schema = recordWith(step, pick(random, ['int', 'string']))
        return this.#register(this.#anyClient(random), subject, schema).catch(this.#swarm.note)
      })
    )
  }

  async #readEverywhere(random: Random): Promise<void> {
    const { cluster, note } = this.#swarm
    await Promise.all(cluster.brokers.map((node) => this.#read(this.#clientOf(node), random).catch(note)))
  }

  async #read(registry: SchemaRegistry, random: Random): Promise<void> {
    const history = this.#history
    const beganMs = this.#swarm.world.nowMs
    const { versions } = history
    if (versions.length === 0 || random.below(8) === 0) return this.#list(registry, beganMs)
    const wanted = pick(random, [versions.at(-1)!, pick(random, versions)])
    const { id, references, schema, subject, version } = wanted
    const by = pick(random, ['id', 'subject'] as const)
    try {
      if (by === 'id') history.sawSchema(id, (await registry.getSchema(id)).schema)
      else if (random.below(2) === 0) history.sawVersion(await registry.getVersion(subject, version), beganMs)
      else history.sawVersion(await registry.lookup(subject, { schema, references }), beganMs)
    } catch (error) {
      if (!(error instanceof SchemaRegistryError) || error.status !== 404) throw error
      history.sawNotFound(wanted, by, beganMs)
    }
  }

  async #deleteShared(random: Random): Promise<void> {
    const shared = this.#history.versions.filter(({ subject }) => SHARED_SUBJECTS.includes(subject))
    if (shared.length === 0) return
    const target = pick(random, shared)
    await this.#delete(this.#anyClient(random), target, false)
    if (random.below(3) === 0) await this.#register(this.#anyClient(random), target.subject, { schema: target.schema })
  }

  /** Deletes the schema with the highest id permanently, at about the time at which a reference to it is parsed. */
  async #removeWhileReferencing(random: Random, step: string): Promise<void> {
    const { note, world } = this.#swarm
    const registry = this.#anyClient(random)
    const target = await this.#register(registry, `s-${step}`, recordWith(step, 'int', 'Part'))
    const references = [{ name: 'Part', subject: target.subject, version: target.version }]
    await Promise.all([
      this.#register(registry, 's-referrers', { ...recordWith(step, 'Part'), references }).catch(note),
      world.sleep(random.below(15)).then(() => this.#remove(registry, target).catch(note))
    ])
  }

  async #expectDenial(random: Random): Promise<void> {
    const schema = recordWith('denied', 'int')
    const { id } = await this.#anyClient(random).register(UNREADABLE, schema)
    this.#history.sawSchema(id, schema.schema)
    const registry = this.#anyClient(random)
    const isRead = random.below(2) === 0
    await (isRead ? registry.getSchema(id) : registry.register(UNWRITABLE, schema))
    this.#swarm.world.fail('schemas', `Y8: a denied client ${isRead ? 'reads' : 'registers'} schema ${id}`)
  }

  async #register(registry: SchemaRegistry, subject: string, schema: SchemaDefinition): Promise<SchemaVersion> {
    const beganMs = this.#swarm.world.nowMs
    const registered = await registry.register(subject, schema)
    this.#history.sawSchema(registered.id, schema.schema)
    this.#history.sawVersion(registered, beganMs)
    return registered
  }

  async #delete(registry: SchemaRegistry, target: SchemaVersion, permanent: boolean): Promise<void> {
    const acknowledge = this.#history.deleting(target, permanent)
    await registry.deleteVersion(target.subject, target.version, { permanent })
    acknowledge()
  }

  async #remove(registry: SchemaRegistry, target: SchemaVersion): Promise<void> {
    for (const permanent of [false, true]) await this.#delete(registry, target, permanent)
  }

  async #list(registry: SchemaRegistry, beganMs: number): Promise<void> {
    this.#history.sawListing(await registry.listSchemas({ deleted: true }), beganMs)
  }

  #anyClient(random: Random): SchemaRegistry {
    return this.#clientOf(pick(random, this.#swarm.cluster.brokers))
  }

  #clientOf({ address, id }: SimNode): SchemaRegistry {
    return getOrCreate(this.#clients, address, () => {
      const { network } = this.#swarm.cluster.clientPorts('registrar')
      // `deposeCoordinator` relies on reaching this very broker.
      const peer = dialNode(network, address, { node: nodeName('broker', id) })
      return builtinRegistry((method, request) => peer.call(method, request, TIMEOUT_MS))
    })
  }
}

function expectSuccess(swarm: Swarm, call: () => Promise<unknown>): Promise<void> {
  return swarm.expectNo('Y9: the registry responds', SERVED_WITHIN_MS, () => call().then(() => undefined, String))
}

function addAcls(operator: Operator): Promise<void> {
  const all = { resourceType: 'SUBJECT', resourceName: '*', principal: 'User:*', operation: 'ALL' } as const
  const deny = (operation: 'READ' | 'WRITE', resourceName: string) =>
    ({ ...all, permission: 'DENY', operation, resourceName }) as const
  return operator.retryUntilSuccess(() =>
    operator.admin.addAcls([all, deny('READ', UNREADABLE), deny('WRITE', UNWRITABLE)])
  )
}

/** Returns an Avro record with one optional field, in the form in which the registry prints it. */
export function recordWith(field: string, type: string, name = 'Whole'): SchemaDefinition {
  const fields = [{ name: field.replaceAll(/\W/g, '_'), type: ['null', type], default: null }]
  return { schema: JSON.stringify({ type: 'record', name, fields }) }
}

/** Judges two results of `recordWith` without the production code. */
function areCompatible(older: string, newer: string): boolean {
  const fieldOf = (schema: string) => (JSON.parse(schema) as { fields: [Field] }).fields[0]
  const before = fieldOf(older)
  const after = fieldOf(newer)
  return before.name !== after.name || before.type[1] === after.type[1]
}
