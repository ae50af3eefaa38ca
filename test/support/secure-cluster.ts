// An in-process cluster of one controller and one broker that a test can restart with TLS and custom settings.

import { join } from 'node:path'

import { secureClient, secureNodes } from '../../src/cli/secure/secure-files.ts'
import { connect, type Weir } from '../../src/client/index.ts'
import { startCluster, type Cluster } from '../../src/testing/cluster.ts'
import { until } from './ledger.ts'

type Settings = Readonly<Record<string, string>>

export interface SecureCluster {
  readonly cluster: Cluster
  readonly ca: string
  /** The path of the superuser's certificate. */
  readonly adminCert: string
  /**
   * Restarts both nodes with the settings of `weir secure` plus the given ones, and waits until the broker is active.
   */
  restart(settings?: Settings, brokerSettings?: Settings, controllerSettings?: Settings): Promise<void>
  asAdmin(): Promise<Weir>
}

/** Starts the cluster and creates the CA and the certificates in `dir`. The caller must close `cluster`. */
export async function secureCluster(dir: string): Promise<SecureCluster> {
  const clusterId = { 'cluster.id': 'secure' }
  const options = { controllers: 1, brokers: 1, brokerConfig: clusterId, controllerConfig: clusterId }
  const cluster = await startCluster(options)
  const controller = cluster.controller(1)
  const broker = cluster.broker(1)
  const nodes = await secureNodes(
    dir,
    'secure',
    [controller, broker].map(({ id, kind }) => ({ kind, id, hosts: ['127.0.0.1', '::1'] })),
    30
  )
  await secureClient(dir, 'admin', cluster, 30)
  const ca = join(dir, 'ca.pem')
  const adminCert = join(dir, 'clients', 'admin.pem')
  const asAdmin = () => connect({ bootstrap: cluster.bootstrap, tls: { ca, cert: adminCert } })
  return {
    cluster,
    ca,
    adminCert,
    asAdmin,
    restart: async (settings = {}, brokerSettings = {}, controllerSettings = {}) => {
      await broker.stop()
      await controller.stop()
      options.controllerConfig = { ...clusterId, ...nodes.get('controller-1'), ...settings, ...controllerSettings }
      options.brokerConfig = { ...clusterId, ...nodes.get('broker-1'), ...settings, ...brokerSettings }
      await controller.start()
      await broker.start()
      await until(() => Promise.resolve(broker.isActive ? undefined : `the broker is ${broker.detail}`))
    }
  }
}
