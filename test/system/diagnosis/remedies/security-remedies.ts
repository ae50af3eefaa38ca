// The states of certificates, logins, permissions and connection limits for which a command is recommended. They need
// real sockets, so they share one cluster in this process.

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect as connectTls } from 'node:tls'

import { noop } from '../../../../src/lib/base/async.ts'
import { secureClient, secureNode } from '../../../../src/cli/secure/secure-files.ts'
import { connect, type Admin } from '../../../../src/client/index.ts'
import type { SecureCluster } from '../../../support/secure-cluster.ts'
import type { Operator, Remedy } from './remedy.ts'

interface SecureState extends SecureCluster {
  readonly dir: string
  readonly admin: Admin
  /** Writes the client file with which the diagnosis runs. By default, it has the certificate of `alice`. */
  readonly useClient: (settings: object) => void
  readonly useCertificate: (name: string) => void
}

export interface SecurityRemedy extends Remedy {
  readonly stage?: (state: SecureState) => unknown
  readonly finish?: (state: SecureState, output: string) => unknown
}

const DOCTOR = 'doctor --client FILE'
const explain = (subject: string) => `explain ${subject} --client FILE`

const reissue = (host: string, days: number) => (state: SecureState) => {
  state.useCertificate('admin')
  return secureNode(state.dir, 'secure', { kind: 'broker', id: 1, hosts: [host] }, days)
}

/** The connections end when the cluster closes. */
async function openConnections({ adminCert, ca, cluster, useCertificate }: SecureState, count: number): Promise<void> {
  useCertificate('admin')
  const port = Number(cluster.broker(1).kafkaAddress.split(':')[1])
  const pem = readFileSync(adminCert)
  const options = { host: '127.0.0.1', port, ca: readFileSync(ca), cert: pem, key: pem }
  for (let index = 0; index < count; index++) await once(connectTls(options).on('error', noop).unref(), 'secureConnect')
}

export const SECURITY_REMEDIES: readonly SecurityRemedy[] = [
  { state: 'no ACL', ask: explain('hidden'), code: 'not-authorized', fix: ['topic: acl add'] },
  { state: 'no ACL', ask: explain('group g'), code: 'not-authorized', fix: ['group: acl add'] },
  { state: 'no ACL', ask: explain('mirror m'), code: 'not-authorized', fix: ['mirror: acl add'] },
  {
    state: 'only DESCRIBE',
    stage: async ({ admin }) => {
      await admin.createTopic({ name: 't' })
      await admin.addAcls([
        { principal: 'User:alice', operation: 'DESCRIBE', resourceType: 'TOPIC', resourceName: 't' }
      ])
    },
    ask: explain('t'),
    code: 'not-authorized',
    says: /No ACL allows/,
    fix: ['topic: acl add']
  },
  {
    state: 'a plaintext client',
    stage: ({ useClient }) => useClient({}),
    ask: DOCTOR,
    code: 'tls-required',
    fix: ['tls: secure client'],
    values: { NAME: 'bob' },
    finish: ({ useCertificate }) => useCertificate('bob')
  },
  {
    state: 'no certificate',
    stage: ({ ca, useClient }) => useClient({ tls: { ca } }),
    ask: DOCTOR,
    code: 'client-certificate-required',
    fix: ['tls: secure client'],
    values: { NAME: 'carol' },
    finish: ({ useCertificate }) => useCertificate('carol')
  },
  {
    state: "the client's certificate",
    stage: ({ cluster, dir }) => secureClient(dir, 'alice', cluster, 3),
    ask: DOCTOR,
    code: 'certificate-expiring',
    fix: ['tls: secure client'],
    values: { NAME: 'alice' }
  },
  {
    state: "the broker's certificate",
    stage: reissue('127.0.0.1', 3),
    ask: DOCTOR,
    code: 'certificate-expiring',
    fix: ['tls: secure node']
  },
  {
    state: "the broker's certificate",
    stage: reissue('::1', 30),
    ask: DOCTOR,
    code: 'certificate-name-mismatch',
    fix: ['secure node']
  },
  {
    state: 'a missing client file',
    ask: 'doctor --client DIR/clients/dave.json',
    code: 'client-config-invalid',
    fix: ['client-file: secure client'],
    values: { NAME: 'dave' }
  },
  {
    state: 'too many connections',
    stage: async (state) => {
      await state.admin.alterConfigs({ scope: 'broker', name: '1' }, { set: { 'max.connections.per.ip': '1' } })
      await openConnections(state, 1)
    },
    ask: DOCTOR,
    code: 'connection-limit',
    fix: ['endpoint: config alter broker'],
    values: { N: '100' }
  },
  {
    state: 'too many new connections',
    stage: async (state) => {
      await state.admin.setQuota({ ip: '127.0.0.1' }, { connection_creation_rate: 0.001 })
      await openConnections(state, 2)
    },
    ask: DOCTOR,
    code: 'connection-limit',
    fix: ['endpoint: quota set'],
    values: { ADDRESS: '127.0.0.1', N: '1000' }
  },
  {
    state: 'a wrong password',
    stage: async (state) => {
      await state.restart({ 'tls.client.auth': 'none', 'sasl.enabled.mechanisms': 'SCRAM-SHA-256' })
      state.useClient({ tls: { ca: state.ca }, user: 'erin', password: 'forgotten' })
    },
    ask: DOCTOR,
    code: 'login-failed',
    fix: ['endpoint: user set'],
    finish: ({ ca, useClient }, output) =>
      useClient({ tls: { ca }, user: 'erin', password: /password:?\s+(\S+)/.exec(output)![1] })
  }
]

export async function stageSecure(remedy: SecurityRemedy, secure: SecureCluster, dir: string): Promise<Operator> {
  const file = join(dir, 'client.json')
  const useClient = (settings: object) =>
    writeFileSync(file, JSON.stringify({ bootstrap: secure.cluster.bootstrap, ...settings }))
  const useCertificate = (name: string) =>
    useClient({ tls: { ca: secure.ca, cert: join(dir, 'clients', `${name}.pem`) } })
  await secureClient(dir, 'alice', secure.cluster, 30)
  useCertificate('alice')
  await using weir = await secure.asAdmin()
  const state = { ...secure, dir, admin: weir.admin, useClient, useCertificate }
  await remedy.stage?.(state)
  return {
    io: { connect, nowMs: () => performance.now(), sleep },
    options: ['--client', join(dir, 'clients', 'admin.json'), '--timeout', '1m'],
    values: { DIR: dir, FILE: file, HOSTS: '127.0.0.1', ID: 'secure', NODE: 'broker-1', USER: 'alice' },
    finish: (output) => remedy.finish?.(state, output)
  }
}
