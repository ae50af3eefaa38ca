// Loads the certificates of Kafka listeners that have their own files. They are kept apart from the node's, which alone
// serve the gRPC and HTTP ports, so a CA that only a Kafka listener trusts can never vouch for a node.

import { LISTENER_FILE_SETTINGS, readListenerFiles, type ListenerFileConfig } from '../base/listeners.ts'
import { Certificates, type CertificateFiles } from '../os/certificates.ts'
import type { Logger } from '../ports.ts'

/** Returns the certificates by listener name. `node` supplies the defaults. Throws WeirError INVALID_CONFIG. */
export function listenerCertificates(
  config: ListenerFileConfig,
  node: CertificateFiles,
  logger: Logger
): ReadonlyMap<string, Certificates> {
  const settings = LISTENER_FILE_SETTINGS.map((setting) => new Map(readListenerFiles(config[setting])))
  const loaded = new Map<string, Certificates>()
  for (const listener of new Set(settings.flatMap((paths) => [...paths.keys()]))) {
    const [cert, key, ca, crl] = settings.map((paths) => paths.get(listener))
    const hasOwnCa = ca !== undefined && ca !== node.ca
    // The node's CRLs would reject every certificate of another CA, because each CA needs its own CRL.
    const files = {
      cert: cert ?? node.cert,
      key: key ?? cert ?? node.key,
      ca: ca ?? node.ca,
      crl: crl ?? (hasOwnCa ? '' : node.crl)
    }
    if (files.crl === '' && node.crl !== '') {
      logger.warn('listener with its own CAs does not check revocation; set kafka.tls.crl.file', { listener })
    }
    const onFault = (reason: string) => {
      logger.error('failed to reload TLS certificates, keeping the previous ones', { listener, reason })
    }
    loaded.set(listener, new Certificates(files, onFault))
  }
  return loaded
}
