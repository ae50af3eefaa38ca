// Tests what programs for release 0.2 rely on beyond its declared interfaces: lenient arguments, file patterns on the
// command line, and the fields of the audit log.

import { expect } from 'chai'
import { inspect } from 'node:util'

import type { ActiveController } from '../../../controller/active-controller.ts'
import { ALTER_QUOTAS, DELETE_ACLS, CREATE_ACLS } from '../../../controller/service/access-service.ts'
import { AdminAudit } from '../../../controller/service/admin-audit.ts'
import {
  TRANSFER_LEADERSHIP,
  RESUME_BROKER,
  DRAIN_BROKER,
  ELECT_LEADERS
} from '../../../controller/service/cluster-service.ts'
import { ALTER_CONFIGS } from '../../../controller/service/config-service.ts'
import { DECOMMISSION_BROKER, MOVE_PARTITIONS } from '../../../controller/service/reassignment-service.ts'
import { ADD_PARTITIONS, DELETE_TOPICS, CREATE_TOPICS } from '../../../controller/service/topic-service.ts'
import { ALTER_USERS } from '../../../controller/service/user-service.ts'
import { createOpenAccess } from '../../../src/lib/access/access.ts'
import { AuditLog } from '../../../src/lib/access/audit.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { userPrincipal } from '../../../src/lib/base/principal.ts'
import { fileKind } from '../../../src/cli/log/log-files.ts'
import { connect } from '../../../src/client/index.ts'
import { EMPTY_IMAGE } from '../../../src/lib/metadata/image.ts'
import type { Caller, Method } from '../../../src/lib/ports.ts'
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
  const set = [{ key: 'log.level', value: 'v'.repeat(400) }]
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
    [CREATE_TOPICS, { topics: [{ name: 'a', partitions: 2 }] }, { partitions: 2 }],
    [DELETE_TOPICS, { names: ['a'] }, {}],
    [ADD_PARTITIONS, { topics: [{ name: 'a', total: 2 }] }, { total: 2 }],
    [ALTER_CONFIGS, { resources: [{ resource: { scope: 1, name: '1' }, set }] }, { set }],
    [MOVE_PARTITIONS, { partitions: [{ topic: 'a', replicas: [1] }] }, { replicas: [1] }],
    [ELECT_LEADERS, { partitions: [{ topic: 'a', partition: 1 }], unclean: true }, { partition: 1 }],
    [DRAIN_BROKER, { id: 2 }, {}],
    [RESUME_BROKER, { id: 2 }, {}],
    [DECOMMISSION_BROKER, { id: 2 }, {}],
    [TRANSFER_LEADERSHIP, { to: 2 }, {}],
    [ALTER_USERS, { users: [{ user: 'bob', remove: ['M'] }] }, { remove: ['M'] }],
    [CREATE_ACLS, { acls: [acl] }, { operation: 'READ' }],
    [DELETE_ACLS, { filters: [{ principal: 'User:bob' }] }, { operation: 'READ' }],
    [ALTER_QUOTAS, { quotas: [{ entity: [{ type: 'user' }], unset: ['k'] }] }, { unset: ['k'] }]
  ] as const

  for (const [method, request, fields] of REQUESTS) {
    it(`has the fields of releases 0.2 and 0.3 for ${method.path}`, async () => {
      const clock = new FakeTime()
      const logger = new FakeLogger()
      const controller = { latestImage: EMPTY_IMAGE, leadership: { leaderId: 1 } } as ActiveController
      const audit = new AdminAudit(controller, createOpenAccess(new AuditLog({ clock, logger })), clock)
      const handle = audit.audited(method as Method<unknown, unknown>, () => Promise.resolve(response))
      await handle(request, { principal: userPrincipal('alice', '127.0.0.1') } as Caller)
      expect(JSON.parse(String(logger.lines[0]?.fields?.['request']))).to.deep.include({ ...request, ...fields })
    })
  }
})
