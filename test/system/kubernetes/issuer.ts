// Stands in for cert-manager and its CA issuer. The commands use ca.crt and ca.key in the operator's directory.

import { ofKind, render } from '../deploy/helm-chart.ts'

const ISSUE = 'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
/** Like a renewal by cert-manager, a repetition changes the key and keeps the subject. */
export const CREATE_CA = `${ISSUE} -keyout ca.key -out ca.crt -subj /CN=ca`
export const LEAF = `${ISSUE} -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt -addext basicConstraints=CA:false`

type Certificate = Record<'secretName' | 'commonName', string> &
  Record<'dnsNames' | 'uris' | 'usages', string[]> & { ipAddresses?: string[] }

/** Returns the commands that create or renew the Secret of each Certificate that the chart requests, by pod name. */
export async function issueCommands(values: string): Promise<ReadonlyMap<string, string>> {
  const certificates = ofKind(await render(values, 'tls.issuerRef.name=ca'), 'Certificate')
  return new Map(certificates.map(({ metadata, spec }) => [metadata.name, issue(spec as unknown as Certificate)]))
}

function issue({ secretName, commonName, dnsNames, ipAddresses = [], uris, usages }: Certificate): string {
  const names = Object.entries({ DNS: dnsNames, IP: ipAddresses, URI: uris }).flatMap(([kind, all]) =>
    all.map((name) => `${kind}:${name}`)
  )
  const extended = usages.filter((usage) => usage.endsWith(' auth')).map((usage) => usage.replace(' a', 'A'))
  return `${LEAF} -subj /CN=${commonName} -addext subjectAltName=${names.join(',')} -addext extendedKeyUsage=${extended.join(',')}
    kubectl create secret generic ${secretName} --type kubernetes.io/tls --from-file ca.crt,tls.crt,tls.key \\
      --dry-run=client -o json | kubectl apply -f -`
}
