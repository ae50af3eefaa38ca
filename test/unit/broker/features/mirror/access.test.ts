// Checks the copying and the comparison of random ACLs against the verdicts of two real authorizers.

import { expect } from 'chai'

import { compareAccess } from '../../../../../broker/features/mirror/compare/access.ts'
import type { Difference } from '../../../../../broker/features/mirror/compare/difference.ts'
import { aclScopeOf } from '../../../../../broker/features/mirror/manager/acl-plan.ts'
import { AclSync } from '../../../../../broker/features/mirror/manager/acl-sync.ts'
import { localPrincipalsOf } from '../../../../../broker/features/mirror/manager/certificate-names.ts'
import type {
  AccessSettings,
  MirrorDependencies
} from '../../../../../broker/features/mirror/manager/managed-mirror.ts'
import { selectTopics } from '../../../../../broker/features/mirror/manager/topic-selection.ts'
import { Authorizer, REPORTED_OPERATIONS } from '../../../../../src/lib/access/authorizer.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { describeAcls } from '../../../../../src/lib/kafka/messages/access-messages.ts'
import { describeConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { aclKey, type Acl } from '../../../../../src/lib/metadata/acl.ts'
import type { MirrorChanges } from '../../../../../src/lib/metadata/mirror-changes.ts'
import { SOURCE_REGISTRY } from '../../../../../src/lib/metadata/mirror.ts'
import { FakeKafka } from '../../../../support/fake-kafka.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { creationOf, HOSTS, kafkaPrincipal, NAMES, randomAcls, USERS } from '../../../../support/random-acls.ts'
import { MirrorCluster, sourceTopic } from '../../../controller/state/mirror-cluster.ts'
import { MIRROR } from '../../../src/lib/metadata/samples.ts'

const ALL = { include: [], exclude: [] }
const READ: Acl = {
  resourceType: 'TOPIC',
  resourceName: '*',
  patternType: 'LITERAL',
  principal: 'User:a',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW'
}

class Migration {
  acls: readonly Acl[] = []
  isOpen = false
  readonly kafka = new FakeKafka()
  readonly cluster
  readonly #time = new FakeTime()
  readonly #sync = new AclSync()
  readonly #source
  readonly #deps: MirrorDependencies

  constructor(settings: Partial<AccessSettings> = {}, topics = NAMES, exclude: readonly string[] = []) {
    this.cluster = MirrorCluster.with(...topics.map((name) => sourceTopic(name)))
    const { cluster, kafka } = this
    const selection = { topics: { ...ALL, exclude }, groups: ALL }
    cluster.alter({ action: 'update', settings: { ...cluster.mirror.settings, ...selection } })
    kafka.on(describeAcls, () => ({
      errorCode: 0,
      errorMessage: null,
      resources: this.acls.map(creationOf).map((acl) => ({ ...acl, patternType: acl.resourcePatternType, acls: [acl] }))
    }))
    kafka.on(describeConfigs, ({ resources: [resource] }) => {
      const configs = Object.entries({
        'allow.everyone.if.no.acl.found': String(this.isOpen),
        'ssl.principal.mapping.rules': 'DEFAULT'
      }).map(([name, value]) => ({ name, value, readOnly: true, isSensitive: false, synonyms: [] }))
      return { results: [{ ...resource!, errorCode: 0, errorMessage: null, configs }] }
    })
    const ports = { clock: this.#time, timers: this.#time, random: seededRandom(1), logger: new FakeLogger() }
    this.#source = kafka.open(ports)
    const syncAcls = (_name: string, change: MirrorChanges['syncAcls']) => {
      expect(cluster.alter({ action: 'syncAcls', ...change })).to.match(/^,*$/)
      return Promise.resolve({ faults: [] })
    }
    const defaults = { allowsIfNoAclFound: false, mappingRules: 'DEFAULT', acceptsCertificates: true }
    const accessSettings = { superUsers: new Set(['User:admin']), ...defaults, ...settings }
    this.#deps = { ...ports, accessSettings, image: () => cluster.image, calls: { syncAcls } } as never
  }

  async copy(): Promise<void> {
    const managed = { deps: this.#deps, source: this.#source, mirror: () => this.cluster.mirror }
    const groups = new Map(NAMES.map((name) => [name, [name]]))
    expect((await this.#time.result(this.#sync.run(managed, groups, new Set()))).problems).to.deep.equal([])
  }

  compare(isPlanned = false): Promise<readonly Difference[]> {
    const { image, mirror } = this.cluster
    const topics = selectTopics(image, mirror, undefined)
    const groups = NAMES.map((group) => ({ group, isQueue: false, isActive: false }))
    const sides = { deps: this.#deps, source: this.#source, mirror, topics, groups, deadlineMs: Infinity }
    return this.#time.result(
      compareAccess({ ...sides, isPlanned, isWhole: true, schemas: Promise.resolve({ problems: [], warnings: [] }) })
    )
  }

  async names(): Promise<string[]> {
    return (await this.compare()).map(({ effect, name }) => `${effect} ${name}`)
  }

  /** Returns the allowed requests. */
  allowed(side: 'source' | 'here'): Set<string> {
    const { allowsIfNoAclFound, mappingRules } = this.#deps.accessSettings
    const acls = side === 'here' ? this.cluster.image.acls : new Map(this.acls.map((acl) => [aclKey(acl), acl]))
    const authorizer = new Authorizer({
      acls: () => acls,
      hasMetadata: () => true,
      superUsers: new Set(),
      allowsIfNoAclFound: side === 'here' ? allowsIfNoAclFound : this.isOpen,
      onDenied: noop,
      onChange: noop
    })
    const allowed = new Set<string>()
    for (const user of USERS) {
      const name = side === 'here' && mappingRules === '' ? user.name : kafkaPrincipal(user).slice('User:'.length)
      for (const host of HOSTS) {
        for (const type of ['TOPIC', 'GROUP', 'TRANSACTIONAL_ID'] as const) {
          for (const resource of [...NAMES, 'app-future']) {
            for (const operation of REPORTED_OPERATIONS[type]) {
              if (!authorizer.decide({ type: 'User', name, host }, operation, type, resource).isAllowed) continue
              allowed.add(`${type} ${resource} ${operation} ${kafkaPrincipal(user)} ${host}`)
            }
          }
        }
      }
    }
    return allowed
  }
}

describe('mirror access: random ACLs', () => {
  const RUNS = 40
  const onlyIn = (one: Set<string>, other: Set<string>) => [...one].filter((request) => !other.has(request))

  for (const mappingRules of ['DEFAULT', '']) {
    it(`reports every changed verdict, and refuses exposure by ACLs, with the mapping rules "${mappingRules}"`, async () => {
      let unobjected = 0
      for (let seed = 1; seed <= RUNS; seed++) {
        const random = seededRandom(seed)
        const isRare = () => random.below(5) === 0
        const allowsIfNoAclFound = isRare()
        const migration = new Migration({ mappingRules, allowsIfNoAclFound }, NAMES, isRare() ? ['other'] : [])
        migration.isOpen = allowsIfNoAclFound !== isRare()
        migration.cluster.run({ kind: 'createAcls', acls: randomAcls(random, isRare() ? 3 : 0) })
        migration.acls = randomAcls(random, random.below(10))
        const predicted = await migration.compare(true)
        await migration.copy()
        expect(await migration.compare(), `the dry run of seed ${seed}`).to.deep.equal(predicted)
        migration.acls = randomAcls(random, 3 + random.below(12))
        await migration.copy()
        const differences = await migration.compare()
        const source = migration.allowed('source')
        const here = migration.allowed('here')
        const effects = new Set(differences.map(({ effect }) => effect))
        const isUnknown = effects.has('unknown')
        if (!isUnknown && !effects.has('deny')) expect(onlyIn(source, here), `seed ${seed}`).to.deep.equal([])
        if (!isUnknown && !effects.has('expose')) expect(onlyIn(here, source), `seed ${seed}`).to.deep.equal([])
        const isOpen = differences.some(({ effect, name }) => effect === 'expose' && name === 'access:default')
        if (!isUnknown && !isOpen && !differences.some(({ needsAction }) => needsAction)) {
          expect(onlyIn(here, source).join(), `seed ${seed}`).not.to.match(/TOPIC (?!app-future)/)
        }
        if (differences.length === 0) unobjected++
      }
      if (mappingRules !== '') expect(unobjected).to.be.above(RUNS / 4)
    })
  }

  it('never changes the access to a promoted topic', async () => {
    for (let seed = 1; seed <= RUNS; seed++) {
      const random = seededRandom(seed)
      const migration = new Migration({ allowsIfNoAclFound: random.below(2) === 0 })
      const promoted = () => [...migration.allowed('here')].filter((one) => / app-1 |^TRANSACTIONAL_ID/.test(one))
      migration.acls = randomAcls(random, 12)
      await migration.copy()
      migration.cluster.promote(['app-1'])
      const before = promoted()
      migration.acls = randomAcls(random, 12)
      await migration.copy()
      expect(promoted(), `seed ${seed}`).to.deep.equal(before)
    }
  })
})

describe('mirror access: the kinds of ACLs', () => {
  for (const [level, more] of [
    [3, []],
    [4, ['CLUSTER', 'SUBJECT']]
  ] as const) {
    it(`depend on the feature level at the mirror's creation: ${level}`, () => {
      const cluster = new MirrorCluster(level).brokers(1)
      cluster.alter({ action: 'create', ...MIRROR })
      cluster.alter({ action: 'update', settings: { ...MIRROR.settings, topics: ALL, groups: ALL } })
      const deps = {
        accessSettings: { mappingRules: '' } as AccessSettings,
        image: () => ({ ...cluster.image, featureLevel: 4 })
      }
      const mirror = { ...cluster.mirror, registry: SOURCE_REGISTRY }
      const { wholeTypes } = aclScopeOf(
        deps,
        mirror,
        { acls: [], isWeir: true },
        { topics: new Set(), groups: new Set() }
      )
      expect(wholeTypes).to.deep.equal(['TOPIC', 'GROUP', 'TRANSACTIONAL_ID', ...more])
    })
  }
})

describe('mirror access: the comparison', () => {
  it('gives many differing topics one name', async () => {
    const migration = new Migration(
      {},
      Array.from({ length: 21 }, (_, index) => `t${index}`)
    )
    migration.cluster.run({ kind: 'createAcls', acls: [READ] })
    expect(await migration.names()).to.deep.equal(['expose access:topics'])
  })

  it('refuses a certificate user who would be a super user here', async () => {
    const migration = new Migration({ mappingRules: '' })
    migration.acls = [{ ...READ, resourceName: 'pay', principal: 'User:CN=admin,O=Acme' }]
    await migration.copy()
    expect((await migration.compare())[0]).to.include({ name: 'access:certificates', needsAction: true })
  })

  it("refuses to give a password user's access to certificates with that common name", async () => {
    const migration = new Migration({ mappingRules: '' })
    migration.acls = [{ ...READ, resourceName: 'pay', principal: 'User:bob' }]
    await migration.copy()
    expect((await migration.compare())[0]).to.include({
      name: 'access:certificates',
      effect: 'expose',
      needsAction: true
    })
  })

  it('does not know about ACLs that it may not read or cannot evaluate', async () => {
    const migration = new Migration()
    migration.acls = [{ ...READ, principal: 'Group:ops' }]
    expect(await migration.names()).to.deep.equal(['unknown access:unsupported'])
    const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED
    migration.kafka.on(describeAcls, () => ({ errorCode, errorMessage: null, resources: [] }))
    expect(await migration.names()).to.deep.equal(['unknown access:acls'])
  })

  it('has nothing to expose if the source has no authorizer', async () => {
    const migration = new Migration({ superUsers: new Set() })
    const errorCode = ErrorCode.SECURITY_DISABLED
    migration.kafka.on(describeAcls, () => ({ errorCode, errorMessage: null, resources: [] }))
    expect(await migration.names()).to.deep.equal([])
  })

  it('gives up on too many combinations of users and hosts @slow', async () => {
    const migration = new Migration()
    migration.acls = Array.from({ length: 2_000 }, (_, index) => ({
      ...READ,
      principal: 'User:*',
      host: `10.0.${index >> 8}.${index & 255}`
    }))
    expect(await migration.names()).to.deep.equal(['unknown access:limit'])
  })

  it('derives the names that a certificate has here', () => {
    const subject = String.raw`User:CN=Doe\, J.+UID=7,O=A\,CN\=x`
    expect(localPrincipalsOf('')(subject)).to.deep.equal(['User:Doe, J.'])
    expect(localPrincipalsOf('DEFAULT')(subject)).to.deep.equal([subject])
    expect(localPrincipalsOf('RULE:^CN=(\\w+),O=B$/$1/')(subject)).to.deep.equal([])
    expect(localPrincipalsOf('')('User:bob')).to.deep.equal(['User:bob'])
  })
})
