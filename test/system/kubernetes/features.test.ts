// Runs a release with cert-manager's kind of Secrets, racks, external access and backups, and restores a backup.

import { expect } from 'chai'
import { readdirSync, readFileSync } from 'node:fs'

import { CORE } from './control-plane.ts'
import { CREATE_CA, issueCommands, LEAF } from './issuer.ts'
import { guide, Release, SHORT_WAITS } from './release.ts'

const VALUES =
  `${SHORT_WAITS},image.repository=weir,tls.enabled=true,tls.nodeSecrets=true,backup.keep=2,` +
  'broker.rackLabel=topology.kubernetes.io/zone,external.host=weir-broker-$(WEIR_NODE_ID).external.test'

describe('a release with the optional features', function () {
  const release = new Release(this)
  const shell = (script: string) => release.plane.shell(script)

  it('starts with a Secret for each node, and takes racks from zones', async () => {
    await release.createNamespace()
    await shell([CREATE_CA, ...(await issueCommands(VALUES)).values()].join('\n'))
    await shell(`helm install weir deploy/helm/weir --set '${VALUES}'`)
    await release.settle()
    await release.exchange()
    const { nodes } = JSON.parse(await release.weir('node list --format json')) as { nodes: { rack: string }[] }
    expect(nodes.map(({ rack }) => rack)).to.deep.equal(['zone-1', 'zone-2', 'zone-3'])
  })

  it('serves a Kafka client under the external names', async () => {
    await shell(`${LEAF} -subj /CN=admin`)
    const pem = (name: string, file: string) => [
      '-X',
      `ssl.${name}.pem=${readFileSync(release.plane.path(file), 'utf8')}`
    ]
    const kcat = (...args: readonly string[]) =>
      release.pods.containers
        .get('weir-controller-1')!
        .exec([
          ...['kcat', '-b', 'weir-broker-1.external.test:9094', '-m', '30', '-X', 'security.protocol=ssl'],
          ...[...pem('ca', 'ca.crt'), ...pem('certificate', 'tls.crt'), ...pem('key', 'tls.key'), ...args]
        ])
    expect(await kcat('-L')).to.include('weir-broker-3.external.test:9094')
    expect((await kcat('-C', '-t', 'events', '-e', '-q')).trim().split('\n')).to.have.length(20)
  })

  it('takes backups, and keeps the newest', async () => {
    await release.plane.api('POST', `${CORE}/persistentvolumeclaims`, {
      metadata: { name: 'weir-backups' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    })
    await shell(guide('Scheduled backups'))
    const [dir] = release.pods.containers
      .get('backup')!
      .spec.volumes.find((one) => one.includes(':/backups'))!
      .split(':')
    const [first] = readdirSync(dir!)
    for (const days of [100, 200]) {
      await release.weir(`topic alter events --set retention.ms=${days}d`)
      await shell(`kubectl create job backup-${days} --from cronjob/weir-backup
        kubectl wait job/backup-${days} --for condition=Complete --timeout 5m`)
    }
    expect(readdirSync(dir!)).to.have.length(2).and.not.include(first)
  })

  it('restores the newest backup and keeps the old metadata and the later records', async () => {
    await release.weir('topic create later --partitions 1 --replication-factor 3')
    await release.weir('produce later', 'kept\n')
    await release.weir('topic alter events --set retention.ms=300d')
    await shell(guide('Restoring a backup'))
    expect(await shell('kubectl -n streams exec weir-controller-2 -- ls /var/lib/weir')).to.include('data.old-')
    await release.settle()
    await release.exchange()
    expect(await release.weir('consume later --from start --until end --print %v')).to.equal('kept\n')
    expect(await release.weir('config describe topic events --format json')).to.include(`${200 * 86_400_000}`)
  })
})
