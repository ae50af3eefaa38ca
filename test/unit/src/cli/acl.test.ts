// Tests how `weir acl`, `weir quota` and `weir context` parse their arguments, and which requests they send.

import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { addAcl } from '../../../../src/cli/commands/acl.ts'
import { addContext } from '../../../../src/cli/commands/context.ts'
import { addQuota } from '../../../../src/cli/commands/quota.ts'
import type { Acl, AclFilter, NewAcl } from '../../../../src/client/admin/access-types.ts'
import { currentContext } from '../../../../src/lib/os/contexts.ts'
import { scratch } from '../../../support/scratch.ts'
import { FakeWeir, run } from './fake-process.ts'

const READ: Acl = {
  resourceType: 'TOPIC',
  resourceName: 'orders',
  patternType: 'LITERAL',
  principal: 'User:alice',
  host: '*',
  operation: 'READ',
  permission: 'ALLOW'
}

describe('weir acl', () => {
  let added: readonly NewAcl[]
  let requests: AclFilter[]
  const weir = () =>
    new FakeWeir({
      addAcls: (acls) => {
        added = acls
        return Promise.resolve()
      },
      removeAcls: (filter) => {
        requests.push(filter)
        return Promise.resolve([READ])
      },
      listAcls: (filter) => {
        requests.push(filter!)
        return Promise.resolve([READ, { ...READ, resourceName: 'a', patternType: 'PREFIXED', permission: 'DENY' }])
      },
      explainAccess: ({ operation }) =>
        Promise.resolve(
          operation === 'READ'
            ? { allowed: true, reason: 'an ACL', acl: READ }
            : { allowed: false, reason: 'no ACL allows it', acl: undefined }
        )
    })
  const acl = (...args: readonly string[]) => run([addAcl], ['acl', ...args], { weir: weir() })
  beforeEach(() => {
    ;[added, requests] = [[], []]
  })

  it('accepts subjects, whose names may contain colons', async () => {
    await acl('add', 'alice', 'read', 'subject:a:b/*')
    expect(added[0]).to.include({ resourceType: 'SUBJECT', resourceName: 'a:b/', patternType: 'PREFIXED' })
  })

  it('adds a rule for each operation and resource', async () => {
    await acl('add', 'alice', 'read,describe-configs', 'topic:ord*', 'group:*', 'cluster')
    expect(
      added.map(({ operation, patternType, resourceName, resourceType }) =>
        [resourceType, resourceName, patternType, operation].join(' ')
      )
    ).to.deep.equal([
      'TOPIC ord PREFIXED READ',
      'TOPIC ord PREFIXED DESCRIBE_CONFIGS',
      'GROUP * LITERAL READ',
      'GROUP * LITERAL DESCRIBE_CONFIGS',
      'CLUSTER kafka-cluster LITERAL READ',
      'CLUSTER kafka-cluster LITERAL DESCRIBE_CONFIGS'
    ])
    await acl('add', '*', 'DescribeConfigs', 'group:a*', '--literal', '--deny', '--host', '10.0.0.1')
    expect(added).to.deep.equal([
      {
        resourceType: 'GROUP',
        resourceName: 'a*',
        patternType: 'LITERAL',
        principal: 'User:*',
        host: '10.0.0.1',
        operation: 'DESCRIBE_CONFIGS',
        permission: 'DENY'
      }
    ])
  })

  it('rejects an invalid resource', async () => {
    for (const wrong of ['orders', 'topics:x', 'topic:', ':x', '']) {
      expect((await acl('add', 'alice', 'read', wrong)).code, wrong).to.equal(2)
    }
  })

  it('removes, lists and explains ACLs', async () => {
    expect((await acl('remove', 'alice', 'read', 'topic:orders')).out).to.equal('1 removed\n')
    expect(requests).to.deep.equal([READ])
    const { out } = await acl('list', '--resource', 'topic:orders', '--user', 'alice')
    expect(out.split('\n').slice(1)).to.deep.equal([
      'alice  read       topic:orders  any',
      'alice  deny read  topic:a*      any',
      ''
    ])
    expect(requests[1]).to.include({ principal: 'User:alice', resourceName: 'orders', patternType: 'MATCH' })
    expect((await acl('explain', 'alice', 'read', 'topic:orders')).out).to.equal(
      'allowed: User:alice read on topic:orders\n'
    )
    expect((await acl('explain', 'alice', 'write', 'topic:orders')).out).to.equal('denied: no ACL allows it\n')
  })
})

describe('weir quota', () => {
  const sent: unknown[] = []
  const quota = (...args: readonly string[]) =>
    run([addQuota], ['quota', ...args], {
      weir: new FakeWeir({
        setQuota: (...given) => {
          sent.push(given)
          return Promise.resolve()
        },
        listQuotas: () => Promise.resolve([{ entity: { user: null }, limits: { producer_byte_rate: 5 } }])
      })
    })

  it('sets limits for the given entity, and rejects incomplete or invalid options', async () => {
    await quota('set', '--user', 'alice', '--client-id', '*', '--produce', '1000', '--consume', 'none')
    expect(sent).to.deep.equal([
      [
        { user: 'alice', clientId: null },
        { producer_byte_rate: 1000, consumer_byte_rate: null }
      ]
    ])
    expect((await quota('set', '--produce', '5')).code).to.equal(2)
    expect((await quota('set', '--user', 'a')).code).to.equal(2)
    expect((await quota('set', '--user', 'a', '--produce', '-5')).code).to.equal(2)
    expect((await quota('list')).out).to.match(/\n\* .* 5 /)
  })
})

describe('weir context', () => {
  const newDir = scratch('context')
  let before: string | undefined
  beforeEach(() => {
    before = process.env['XDG_CONFIG_HOME']
    process.env['XDG_CONFIG_HOME'] = newDir()
  })
  afterEach(() => {
    if (before === undefined) delete process.env['XDG_CONFIG_HOME']
    else process.env['XDG_CONFIG_HOME'] = before
  })
  const weir = (...args: readonly string[]) => run([addContext], args)

  it('stores named contexts in a file that only its owner can read', async () => {
    expect(currentContext()).to.equal(undefined)
    const password = join(newDir(), 'password')
    writeFileSync(password, 'hush\n')
    await weir(
      '--bootstrap',
      'prod:7201',
      'context',
      'add',
      'prod',
      '--ca',
      '/ca.pem',
      '--user',
      'alice',
      '--password-file',
      password
    )
    await weir('--bootstrap', 'test:7201', 'context', 'add', 'test')
    expect(currentContext()).to.deep.equal({ bootstrap: ['test:7201'] })
    await weir('context', 'use', 'prod')
    expect(currentContext()).to.deep.equal({
      bootstrap: ['prod:7201'],
      tls: { ca: '/ca.pem' },
      user: 'alice',
      password: 'hush'
    })
    const { out } = await weir('context', 'list')
    expect(out)
      .to.match(/\* +prod +prod:7201 +alice/)
      .and.not.include('hush')
    const file = join(process.env['XDG_CONFIG_HOME']!, 'weir', 'contexts.json')
    expect(statSync(file).mode & 0o777).to.equal(0o600)
    await weir('context', 'remove', 'prod')
    expect(currentContext()).to.equal(undefined)
    for (const wrong of [
      ['use', 'prod'],
      ['remove', '__proto__'],
      ['add', 'a b']
    ]) {
      expect((await weir('context', ...wrong)).code, wrong.join(' ')).to.equal(2)
    }
  })

  it('names the contexts file when it is invalid', async () => {
    const dir = join(process.env['XDG_CONFIG_HOME']!, 'weir')
    mkdirSync(dir)
    writeFileSync(join(dir, 'contexts.json'), '{')
    const { code, err } = await weir('context', 'list')
    expect([code, err.includes('contexts.json')]).to.deep.equal([1, true])
  })
})
