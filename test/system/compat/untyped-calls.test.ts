// Tests what programs for release 0.2 rely on beyond its declared interfaces: lenient arguments, file patterns on the
// command line, and the fields of the audit log.

import { expect } from 'chai'
import { inspect } from 'node:util'

import type { ActiveController } from '../../../controller/active-controller.ts'
import { AdminAudit } from '../../../controller/service/admin-audit.ts'
import { createOpenAccess } from '../../../src/lib/access/access.ts'
import { AuditLog } from '../../../src/lib/access/audit.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { userPrincipal } from '../../../src/lib/base/principal.ts'
import { fileKind } from '../../../src/cli/log/log-files.ts'
import { connect } from '../../../src/client/index.ts'
import { EMPTY_IMAGE } from '../../../src/lib/metadata/image.ts'
import type { Caller } from '../../../src/lib/ports.ts'
import * as fileNames from '../../../src/lib/storage/file-names.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'
import { TOPIC, UNTYPED_CALLS, type Sdk } from './untyped-calls.ts'

describe('untyped SDK calls of release 0.2', () => {
  const emitWarning = process.emitWarning.bind(process)
  let cluster: Cluster
  let sdk: Sdk
  before(async () => {
    process.emitWarning = noop
    cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: TOPIC, replicationFactor: 1 }] })
    sdk = { connect, startCluster, bootstrap: cluster.bootstrap, weir: await cluster.connect() }
    await sdk.weir.producer().send({ topic: TOPIC, value: 'first' })
  })
  after(() => {
    process.emitWarning = emitWarning
    return cluster.close()
  })

  for (const [title, call, values] of UNTYPED_CALLS) {
    for (const value of values) {
      it(`accepts ${inspect(value, { breakLength: Infinity })} for ${title}`, () => call(sdk, value as never))
    }
  }
})

describe('`weir log dump DIR/*-checkpoint`', () => {
  it('recognizes every checkpoint that a broker writes', () => {
    const names = Object.values(fileNames)
      .map(String)
      .filter((name) => name.endsWith('-checkpoint'))
    expect(names).to.include('purged-offset-checkpoint')
    expect(names.filter((name) => fileKind(name) === undefined)).to.deep.equal([])
  })
})

describe('the request in the audit log', () => {
  const acl = {
    resourceType: 'TOPIC',
    resourceName: 'a',
    principal: 'User:bob',
    operation: 'READ',
    host: '*',
    patternType: 'LITERAL',
    permission: 'ALLOW'
  }
  const set = [{ key: 'k', value: 'v'.repeat(400) }]
  const status = { code: 0 }
  const response = {
    topics: [],
    resources: [],
    partitions: [],
    users: [],
    acls: [],
    quotas: [],
    filters: [{ status, acls: [acl] }]
  }
  /** Release 0.2 logged the request itself, and release 0.3 only the fields in the last column. */
  const REQUESTS = [
    ['CreateTopics', { topics: [{ name: 'a', partitions: 2 }] }, { partitions: 2 }],
    ['DeleteTopics', { names: ['a'] }, {}],
    ['AddPartitions', { topics: [{ name: 'a', total: 2 }] }, { total: 2 }],
    ['AlterConfigs', { resources: [{ resource: { scope: 1, name: '1' }, set }] }, { set }],
    ['MovePartitions', { partitions: [{ topic: 'a', replicas: [1] }] }, { replicas: [1] }],
    ['ElectLeaders', { partitions: [{ topic: 'a', partition: 1 }], unclean: true }, { partition: 1 }],
    ['DrainBroker', { id: 2 }, {}],
    ['ResumeBroker', { id: 2 }, {}],
    ['DecommissionBroker', { id: 2 }, {}],
    ['TransferLeadership', { to: 2 }, {}],
    ['AlterUsers', { users: [{ user: 'bob', remove: ['M'] }] }, { remove: ['M'] }],
    ['CreateAcls', { acls: [acl] }, { operation: 'READ' }],
    ['DeleteAcls', { filters: [{ principal: 'User:bob' }] }, { operation: 'READ' }],
    ['AlterQuotas', { quotas: [{ entity: [{ type: 'user' }], unset: ['k'] }] }, { unset: ['k'] }]
  ] as const

  for (const [method, request, fields] of REQUESTS) {
    it(`has the fields of releases 0.2 and 0.3 for ${method}`, async () => {
      const [clock, logger] = [new FakeTime(), new FakeLogger()]
      const controller = { latestImage: EMPTY_IMAGE, leadership: { leaderId: 1 } } as ActiveController
      const audit = new AdminAudit(controller, createOpenAccess(new AuditLog({ clock, logger })), clock)
      const handle = audit.audited(`/weir.v1.Admin/${method}`, () => Promise.resolve(response))
      await handle(request, { principal: userPrincipal('alice', '127.0.0.1') } as Caller)
      expect(JSON.parse(String(logger.lines[0]?.fields?.['request']))).to.deep.include({ ...request, ...fields })
    })
  }
})
